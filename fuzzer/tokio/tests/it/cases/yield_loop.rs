// A task that yields in a loop does not stop the clock.
pub(super) const RIGHT: &str = "the other timer fired";
pub(super) async fn client(_: Env) -> io::Result<String> {
    let busy = rt::spawn(async { loop { rt::task::yield_now().await } });
    sleep(ms(20)).await;
    busy.abort();
    Ok("the other timer fired".into())
}
pub(super) async fn server(_: Env) -> io::Result<()> { Ok(()) }
