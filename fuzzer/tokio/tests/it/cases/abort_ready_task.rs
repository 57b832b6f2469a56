// A task that could run is aborted before it does, as when a JoinSet is dropped once a quorum has answered.
// Everything else goes on.
pub(super) const RIGHT: &str = "went on";
pub(super) async fn client(_: Env) -> io::Result<String> {
    let mut tasks = rt::task::JoinSet::new();
    let (tell, told) = rt::sync::oneshot::channel();
    let first = rt::spawn(async move { drop(told.await) });
    tasks.spawn(async {});
    _ = tell.send(tasks); // `first` drops the set, and so aborts the second task.
    first.await?;
    Ok("went on".into())
}
pub(super) async fn server(_: Env) -> io::Result<()> { Ok(()) }
