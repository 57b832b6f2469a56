// A peer that never reads must stop the writer at some point.
pub(super) const RIGHT: &str = "first write is partial: true, writer waits: true";
pub(super) async fn server(mut env: Env) -> io::Result<()> {
    let (_unread, _) = env.listen().await?.accept().await?;
    env.meet().await
}
pub(super) async fn client(mut env: Env) -> io::Result<String> {
    let mut stream = env.connect().await?;
    let big = vec![7u8; 12 << 20];
    let first = stream.write(&big).await?;
    let waits = timeout(ms(300), stream.write_all(&big[first..])).await.is_err();
    Ok(format!("first write is partial: {}, writer waits: {waits}", first < big.len()))
}
