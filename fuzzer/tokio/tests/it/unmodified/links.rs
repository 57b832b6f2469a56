//! Links and large files, compared with Linux.

use crate::world::watched;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt, symlink};
use std::path::Path;

fn told<T: std::fmt::Debug>(result: io::Result<T>) -> String {
    format!("{:?}", result.map_err(|error| error.raw_os_error()))
}

fn use_links(directory: &Path) -> Vec<String> {
    let at = |name| directory.join(name);
    vec![
        told(fs::write(at("a"), "x")),
        told(fs::hard_link(at("a"), at("b"))),
        told(fs::hard_link(at("a"), at("b"))),
        told(fs::hard_link(at("gone"), at("c"))),
        told(fs::metadata(at("b")).map(|it| it.nlink())),
        told(symlink("b", at("s"))),
        told(symlink("loop", at("loop"))),
        told(fs::remove_file(at("a"))),
        told(fs::read(at("s"))),
        told(fs::read(at("loop"))),
        told(fs::read_link(at("s"))),
        told(fs::read_link(at("b"))),
        told(fs::symlink_metadata(at("s")).map(|it| (it.is_symlink(), it.len()))),
        told(fs::metadata(at("s")).map(|it| (it.is_file(), it.nlink()))),
        told(fs::canonicalize(at("s")).map(|path| path.ends_with("b"))),
        told(fs::create_dir(at("d")).and_then(|()| symlink("..", at("d/up")))),
        told(fs::remove_dir_all(at("d"))),
        told(fs::read(at("b"))),
    ]
}

#[test]
fn links_behave_as_on_linux() {
    let (_world, seen) = watched(1, |_, seen| async move { seen.add_all(use_links(Path::new("/tmp"))) });
    assert_eq!(seen.take(), use_links(tempfile::tempdir().unwrap().path()));
}

#[test]
fn links_and_holes_survive_a_crash() {
    let (mut world, seen) = watched(1, |_, seen| async move {
        if !fs::exists("a")? {
            let file = File::create("a")?;
            file.set_len(1 << 30)?;
            file.sync_all()?;
            fs::hard_link("a", "b")?;
            symlink("b", "s")?;
            File::open("/")?.sync_all()?;
        }
        let mut byte = [9];
        File::open("s")?.read_at(&mut byte, 1 << 29)?;
        File::options().write(true).open("a")?.write_at(&[byte[0] + 1], 1 << 29)?;
        File::open("b")?.sync_all()?;
        seen.add(format!("{byte:?} {}", fs::metadata("b")?.len()));
        std::future::pending::<io::Result<()>>().await
    });
    world.restart(0);
    assert_eq!(seen.take(), ["[0] 1073741824", "[1] 1073741824"], "{}", world.said());
}

#[test]
fn a_file_has_the_time_of_its_last_change_or_the_one_that_was_set() {
    use std::time::{Duration, SystemTime};
    let mut world = crate::world::start(1, |_| async {
        let modified = |path| std::fs::metadata(path).unwrap().modified().unwrap();
        std::fs::write("old", "a").unwrap();
        std::fs::write("new", "a").unwrap();
        tokio::time::sleep(Duration::from_millis(500)).await;
        std::fs::write("new", "b").unwrap();
        assert!(modified("new") <= SystemTime::now());
        let age = modified("new").duration_since(modified("old")).unwrap();
        std::fs::File::open("old").unwrap().set_modified(SystemTime::UNIX_EPOCH).unwrap();
        assert_eq!(modified("old"), SystemTime::UNIX_EPOCH);
        Err::<(), _>(age.as_millis())
    });
    while world.said() == "nothing" {
        world.tick(0);
    }
    assert_eq!(world.said(), "500");
}
