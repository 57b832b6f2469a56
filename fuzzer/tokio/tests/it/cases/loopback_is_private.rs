// A listener on 127.0.0.1 is out of reach of other hosts.
pub(super) const RIGHT: &str = "Err(ConnectionRefused)";
pub(super) async fn server(mut env: Env) -> io::Result<()> {
    let _listener = TcpListener::bind(("127.0.0.1", env.port)).await?;
    env.meet().await?;
    env.meet().await
}
pub(super) async fn client(mut env: Env) -> io::Result<String> {
    Ok(show(env.connect().await.map(drop)))
}
