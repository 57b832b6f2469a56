// A connected datagram socket hears only its peer, and may be connected anew.
pub(super) const RIGHT: &str = "heard peer, connect again Ok(())";
pub(super) async fn client(_: Env) -> io::Result<String> {
    let bind = || UdpSocket::bind("127.0.0.1:0");
    let (me, peer, stranger) = (bind().await?, bind().await?, bind().await?);
    me.connect(peer.local_addr()?).await?;
    stranger.send_to(b"else", me.local_addr()?).await?;
    peer.send_to(b"peer", me.local_addr()?).await?;
    let mut heard = [0; 4];
    me.recv(&mut heard).await?;
    let again = show(me.connect(stranger.local_addr()?).await);
    Ok(format!("heard {}, connect again {again}", String::from_utf8_lossy(&heard)))
}
pub(super) async fn server(_: Env) -> io::Result<()> { Ok(()) }
