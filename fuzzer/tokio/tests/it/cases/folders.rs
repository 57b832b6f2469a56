// A directory exists once it is made, and a file needs its directory.
pub(super) const RIGHT: &str = "exists Ok(true), list Ok(()), open Ok(()), file without folder Err(NotFound)";
pub(super) async fn client(env: Env) -> io::Result<String> {
    fs::create_dir_all(env.path("data")).await?;
    let exists = show(fs::try_exists(env.path("data")).await);
    let list = show(fs::read_dir(env.path("data")).await.map(drop));
    let open = show(fs::File::open(env.path("data")).await.map(drop));
    let orphan = show(fs::write(env.path("nowhere/x"), "x").await);
    Ok(format!("exists {exists}, list {list}, open {open}, file without folder {orphan}"))
}
pub(super) async fn server(_: Env) -> io::Result<()> { Ok(()) }
