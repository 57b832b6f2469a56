// The peer has closed in order. One write succeeds, the next has a broken pipe, and a read still sees the
// end.
pub(super) const RIGHT: &str = "first Ok(1), later Err(BrokenPipe), read Ok(0)";
pub(super) async fn server(mut env: Env) -> io::Result<()> {
    drop(env.listen().await?.accept().await?);
    env.meet().await?;
    env.meet().await
}
pub(super) async fn client(mut env: Env) -> io::Result<String> {
    let mut stream = env.connect().await?;
    assert_eq!(stream.read(&mut [0]).await?, 0);
    let first = show(stream.write(b"x").await);
    env.meet().await?;
    env.meet().await?;
    let later = show(stream.write(b"x").await);
    let read = show(stream.read(&mut [0]).await);
    Ok(format!("first {first}, later {later}, read {read}"))
}
