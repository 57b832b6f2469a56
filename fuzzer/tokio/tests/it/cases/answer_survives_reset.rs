// The peer answers and closes; we write once more and are reset. Linux still hands out the answer.
pub(super) const RIGHT: &str = "Ok(42)";
pub(super) async fn server(mut env: Env) -> io::Result<()> {
    let (mut stream, _) = env.listen().await?.accept().await?;
    stream.write_u8(42).await?;
    drop(stream);
    for _ in 0..3 { env.meet().await?; }
    Ok(())
}
pub(super) async fn client(mut env: Env) -> io::Result<String> {
    let mut stream = env.connect().await?;
    env.meet().await?;
    stream.write_all(b"late").await?;
    env.meet().await?;
    env.meet().await?;
    Ok(show(stream.read_u8().await))
}
