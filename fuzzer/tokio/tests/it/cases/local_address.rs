// A socket keeps the address that it was bound to.
pub(super) const RIGHT: &str = "listener 127.0.0.1, peer 127.0.0.1";
pub(super) async fn client(_: Env) -> io::Result<String> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let _stream = TcpStream::connect(("127.0.0.1", listener.local_addr()?.port())).await?;
    Ok(format!("listener {}, peer {}", listener.local_addr()?.ip(), listener.accept().await?.1.ip()))
}
pub(super) async fn server(_: Env) -> io::Result<()> { Ok(()) }
