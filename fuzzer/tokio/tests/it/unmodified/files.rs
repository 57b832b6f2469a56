//! Files, and what a crash leaves of them.

use crate::world::{World, start, watched, watched_under};
use misrule_tokio::Service;
use misrule_world::{Choice, DiskOutcome, Keep, Rng};
use std::fs::{self, File};
use std::future::pending;
use std::io::{self, Read, Write};
use std::path::Path;
use std::time::Duration;
use tokio::io::AsyncWriteExt;

fn sync(path: &str) -> io::Result<()> {
    File::open(path)?.sync_all()
}

/// All paths below a directory, in order.
fn tree(directory: &Path) -> Vec<String> {
    let paths = fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    let below = |path: &Path| if path.is_dir() { tree(path) } else { Vec::new() };
    paths
        .flat_map(|path| [vec![path.display().to_string().replace("./", "")], below(&path)].concat())
        .collect()
}

/// The paths that are left of what `change` does, after a crash that keeps nothing unsynced.
fn survivors(change: fn() -> io::Result<()>) -> String {
    let (mut world, seen) = watched(1, move |_, seen| async move {
        seen.add(tree(".".as_ref()).join(" "));
        tokio::time::sleep(Duration::from_millis(1)).await;
        change().unwrap();
        pending::<()>().await;
    });
    world.tick(0);
    assert_eq!(world.said(), "nothing");
    world.restart(0);
    seen.take().remove(1)
}

#[test]
fn each_directory_has_its_own_sync() {
    fn two() -> io::Result<()> {
        ["a", "b"]
            .into_iter()
            .try_for_each(|name| fs::create_dir(name).and(fs::write(format!("{name}/x y"), "")))
    }
    assert_eq!(survivors(|| two().and(sync("a"))), "");
    assert_eq!(survivors(|| two().and(sync("."))), "a b");
    assert_eq!(survivors(|| two().and(sync("a")).and(sync("."))), "a a/x y b");
    // Syncing the old directory later does not bring the old name back.
    assert_eq!(
        survivors(|| two().and(fs::rename("a/x y", "b/z")).and(sync("b")).and(sync("a")).and(sync("."))),
        "a b b/x y b/z"
    );
    assert_eq!(
        survivors(|| two().and(sync("a")).and(fs::rename("a", "c")).and(fs::create_dir("a")).and(sync("."))),
        "a b c c/x y"
    );
}

#[test]
fn any_crash_leaves_a_tree_that_can_be_used() {
    let (mut world, seen) = watched_under("posix-min", 1, |_, seen| async move {
        let before = tree(".".as_ref());
        let mut seed = [0; 8];
        File::open("/dev/urandom")?.read_exact(&mut seed)?;
        let mut rng = Rng::new(u64::from_le_bytes(seed));
        let path = |rng: &mut Rng| ["a", "b", "a/a", "a/b", "b/a"][rng.below(5) as usize];
        for _ in 0..12 {
            let (first, second) = (path(&mut rng), path(&mut rng));
            let result = match rng.below(6) {
                0 => fs::write(first, "x"),
                1 | 2 => fs::create_dir(first),
                3 => fs::rename(first, second),
                4 => fs::remove_dir_all(first).or_else(|_| fs::remove_file(first)),
                _ => sync(first),
            };
            assert_ne!(result.err().and_then(|error| error.raw_os_error()), Some(libc::EIO));
        }
        seen.add(before.join(" "));
        pending::<io::Result<()>>().await
    });
    let mut rng = Rng::new(1);
    for seed in 0..100 {
        world.reset(seed);
        for _ in 0..5 {
            let keep = Keep::bits(rng.below(256) | rng.below(256)).within(world.run.enabled().unsynced[0]);
            world.step(Choice::Crash { node: 0, keep });
            world.step(Choice::Restart { node: 0 });
            assert_eq!(world.said(), "nothing", "seed {seed}");
        }
    }
    let trees = seen.take();
    assert!(trees.len() > 100 * 6 && trees.iter().any(|tree| tree.contains('/')));
}

#[test]
fn a_file_outlives_its_name() {
    let world = start(1, |_| async {
        let (mut writer, mut reader) = (File::create("log").unwrap(), File::open("log").unwrap());
        fs::remove_file("log").and(sync(".")).and(writer.write_all(b"still here")).unwrap();
        panic!("{}", io::read_to_string(&mut reader).unwrap());
    });
    assert_eq!(world.said(), "still here");
}

#[test]
fn a_crash_may_come_while_tokio_syncs() {
    for (syncs, left) in [(false, ""), (true, "text")] {
        let (mut world, seen) = watched(1, |_, seen| async move {
            seen.add(fs::read_to_string("log").unwrap_or_default());
            let mut file = tokio::fs::File::create("log").await?;
            sync(".")?;
            file.write_all(b"text").await?;
            file.sync_all().await?;
            pending::<io::Result<()>>().await
        });
        if syncs {
            world.settle();
        } else {
            world.deliver();
        }
        world.restart(0);
        assert_eq!(seen.take(), ["", left]);
    }
}

#[test]
fn a_sync_does_not_report_the_error_of_a_write() {
    macro_rules! write_with {
        ($fs:path, $seen:ident) => {{
            use $fs as fs;
            let mut file = fs::File::create("log").await.unwrap();
            tokio::time::sleep(Duration::from_millis(1)).await;
            let results = [file.write_all(b"text").await, file.sync_all().await, file.flush().await];
            $seen.add(format!("{:?}", results.map(|result| result.is_ok())));
        }};
    }
    for is_unmodified in [true, false] {
        let (mut world, seen) = watched_under("media=no-space", 1, move |_, seen| async move {
            if is_unmodified { write_with!(tokio::fs, seen) } else { write_with!(misrule_tokio::fs, seen) }
        });
        world.settle();
        world.step(Choice::Draw { node: 0, name: 1, value: 0 });
        world.step(Choice::Disk { node: 0, outcome: DiskOutcome::NoSpace, at: 1 });
        world.step(crate::world::CLOCK);
        world.settle();
        assert_eq!(seen.take(), ["[true, true, false]"]);
    }
}

#[test]
fn real_files_are_read_only_where_the_adapter_says_so_and_never_changed() {
    let real = tempfile::tempdir().unwrap();
    let path = real.path().join("settings");
    fs::write(&path, "real").unwrap();
    let service = || {
        let path = path.clone();
        Service::new("test", 1, move |_| {
            let path = path.clone();
            async move {
                let before = fs::read_to_string(&path)?;
                fs::create_dir_all(path.parent().unwrap().join("more")).and(fs::write(&path, "own")).ok();
                Err::<(), _>(io::Error::other(format!("{before}, {}", fs::read_to_string(&path)?)))
            }
        })
    };
    let message = World::of(service(), "").report.violation.unwrap().message;
    assert!(message.contains("/settings`; `Service::reads`"), "{message}");
    assert_eq!(World::of(service().reads(real.path()), "").said(), "real, own");
    assert_eq!(
        (fs::read_to_string(&path).unwrap().as_str(), fs::read_dir(&real).unwrap().count()),
        ("real", 1)
    );
}

/// It renames with `rustix`, which does not use libc.
#[test]
#[cfg(target_arch = "x86_64")]
fn tempfile_stays_on_the_simulated_disk() {
    let world = start(1, |_| async {
        let mut file = tempfile::NamedTempFile::new_in(".").unwrap();
        file.write_all(b"moved").unwrap();
        file.persist("state").unwrap();
        tempfile::tempfile().unwrap().write_all(b"nameless").unwrap();
        panic!("{:?} {}", tree(".".as_ref()), fs::read_to_string("state").unwrap());
    });
    assert_eq!(world.said(), r#"["state"] moved"#);
}

#[test]
fn a_thread_that_never_stops_writing_fails() {
    let mut world = start(1, |_| async {
        tokio::task::spawn_blocking(|| {
            let file = File::create("log").unwrap();
            while file.set_len(0).is_ok() {}
        });
        pending::<()>().await;
    });
    world.settle();
    assert_eq!(world.said(), "disk-operations-per-step");
}

#[test]
fn the_name_tmp_is_free_beside_the_temporary_directory() {
    let world = start(1, |_| async {
        fs::write("/tmp/x", "").and(fs::write("tmp", "moved")).and(fs::rename("tmp", "state")).unwrap();
        panic!("{:?} {:?}", tree(".".as_ref()), tree(&std::env::temp_dir().canonicalize().unwrap()));
    });
    assert_eq!(world.said(), r#"["state"] ["/tmp/x"]"#);
}

#[test]
fn the_destructor_of_a_thread_local_uses_the_simulated_disk() {
    struct Writes(std::path::PathBuf);
    impl Drop for Writes {
        fn drop(&mut self) {
            fs::write(&self.0, "last").and(File::open(&self.0).and_then(|file| file.sync_all())).unwrap();
        }
    }
    thread_local!(static LAST: std::cell::RefCell<Option<Writes>> = const { std::cell::RefCell::new(None) });
    let real = tempfile::tempdir().unwrap();
    let directory = real.path().to_owned();
    let world = start(1, move |_| {
        let path = directory.join("file");
        async move {
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            let writes = Writes(path.clone());
            std::thread::spawn(move || LAST.set(Some(writes))).join().unwrap();
            panic!("{}", fs::read_to_string(path).unwrap());
        }
    });
    assert_eq!((world.said(), fs::read_dir(&real).unwrap().count()), ("last", 0));
}
