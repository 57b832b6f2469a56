//! Files in memory, and what else an embedded database needs.

#![expect(unsafe_code, reason = "C code calls libc like this")]

use crate::world::{start, watched, watched_under};
use misrule_world::{Choice, Keep};
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::future::pending;
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::time::Duration;

const LEN: usize = 8_192;

fn create(name: &str) -> File {
    let file = File::options().read(true).write(true).create(true).truncate(false).open(name).unwrap();
    file.set_len(LEN as u64).unwrap();
    file
}

fn map(file: &File, flags: i32) -> io::Result<*mut u8> {
    let protection = libc::PROT_READ | libc::PROT_WRITE;
    let at = unsafe { libc::mmap(std::ptr::null_mut(), LEN, protection, flags, file.as_raw_fd(), 0) };
    if at == libc::MAP_FAILED { Err(io::Error::last_os_error()) } else { Ok(at.cast()) }
}

/// What mappings and descriptors of one file see of each other.
fn coherence(name: &str) -> String {
    let file = create(name);
    file.write_all_at(b"a", 0).unwrap();
    let [one, other] = [(); 2].map(|()| map(&file, libc::MAP_SHARED).unwrap());
    let private = map(&file, libc::MAP_PRIVATE).unwrap();
    let mut seen = Vec::new();
    unsafe {
        one.add(5_000).write_volatile(b'b');
        private.add(1).write_volatile(b'c');
        file.write_all_at(b"d", 5_001).unwrap();
        seen.extend([0, 1, 5_000, 5_001].map(|at| other.add(at).read_volatile()));
        one.add(2).write_volatile(b'e');
        let read = fs::read(name).unwrap();
        seen.extend([0, 1, 2, 5_000, 5_001].map(|at| read[at]));
        file.set_len(1).unwrap();
        file.set_len(LEN as u64).unwrap();
        seen.extend([0, 2].map(|at| other.add(at).read_volatile()));
    }
    let read_only = map(&File::open(name).unwrap(), libc::MAP_SHARED).unwrap_err();
    fs::remove_file(name).unwrap();
    drop(file);
    unsafe { one.write_volatile(b'f') };
    seen.push(unsafe { other.read_volatile() });
    format!("{} {read_only}", seen.escape_ascii())
}

#[test]
fn mappings_are_coherent_as_on_linux() {
    let directory = tempfile::tempdir().unwrap();
    let on_linux = coherence(directory.path().join("f").to_str().unwrap());
    let (world, seen) = watched(1, |_, seen| async move { seen.add(coherence("f")) });
    assert_eq!((world.said(), seen.take()), ("nothing", vec![on_linux]));
}

#[test]
fn a_store_is_an_unsynced_write_until_msync() {
    for (syncs, keep, byte) in [(false, Keep::NONE, "0"), (false, Keep::ALL, "7"), (true, Keep::NONE, "7")] {
        let (mut world, seen) = watched_under("posix-min", 1, move |_, seen| async move {
            let file = create("f");
            file.sync_all().unwrap();
            File::open(".").unwrap().sync_all().unwrap();
            let at = map(&file, libc::MAP_SHARED).unwrap();
            drop(file);
            seen.add(unsafe { at.read_volatile() }.to_string());
            unsafe { at.write_volatile(7) };
            if syncs {
                assert_eq!(unsafe { libc::msync(at.cast(), LEN, libc::MS_SYNC) }, 0);
            }
            pending::<()>().await;
        });
        world.step(Choice::Crash { node: 0, keep });
        world.step(Choice::Restart { node: 0 });
        assert_eq!(seen.take(), ["0", byte]);
    }
}

#[test]
fn msync_syncs_only_the_file_that_is_mapped_there() {
    let (mut world, seen) = watched_under("posix-min", 1, |_, seen| async move {
        let [index, _] = ["index", "log"].map(|name| {
            let file = create(name);
            file.sync_all().unwrap();
            File::open(".").unwrap().sync_all().unwrap();
            let at = map(&file, libc::MAP_SHARED).unwrap();
            seen.add(unsafe { at.replace(7) }.to_string());
            at
        });
        let moved = unsafe { libc::mremap(index.cast(), LEN, 1_000 * LEN, libc::MREMAP_MAYMOVE) };
        assert_eq!(unsafe { libc::msync(moved, LEN, libc::MS_SYNC) }, 0);
        pending::<()>().await;
    });
    world.restart(0);
    assert_eq!(seen.take(), ["0", "0", "7", "0"]);
}

#[test]
fn no_other_process_holds_a_lock() {
    let world = start(1, |_| async {
        let mut lock: libc::flock = unsafe { std::mem::zeroed() };
        lock.l_type = libc::F_WRLCK as _;
        assert_eq!(unsafe { libc::fcntl(create("f").as_raw_fd(), libc::F_GETLK, &raw mut lock) }, 0);
        Err::<(), _>(i32::from(lock.l_type) == libc::F_UNLCK)
    });
    assert_eq!(world.said(), "true");
}

#[test]
fn files_of_different_nodes_are_different_files() {
    let (mut world, seen) = watched(2, |_, seen| async move {
        let status = create("f").metadata().unwrap();
        seen.add(format!("{} {}", status.dev(), status.ino()));
    });
    world.restart(0);
    assert_eq!(seen.take().into_iter().collect::<BTreeSet<_>>().len(), 3);
}

#[test]
fn a_thread_keeps_its_turn_while_it_holds_a_mutex_of_c_code() {
    static mut MUTEX: libc::pthread_mutex_t = libc::PTHREAD_MUTEX_INITIALIZER;
    let work = || unsafe {
        // A thread that waited here would hang the test.
        assert_eq!(libc::pthread_mutex_trylock(&raw mut MUTEX), 0, "another thread holds the mutex");
        create("f").sync_all().unwrap();
        libc::pthread_mutex_unlock(&raw mut MUTEX);
    };
    let (mut world, seen) = watched(2, move |_, seen| async move {
        for thread in [(); 3].map(|()| tokio::task::spawn_blocking(work)) {
            thread.await.unwrap();
        }
        seen.add("done");
    });
    for seed in 0..20 {
        seen.take();
        world.reset(seed);
        world.settle();
        assert_eq!((world.said(), seen.take().len()), ("nothing", 2), "seed {seed}");
    }
}

#[test]
fn with_a_journal_sync_data_makes_a_new_file_durable() {
    for (contract, left) in [("names=journalled", "before new"), ("names=dir-sync", "")] {
        let (mut world, seen) = watched_under(contract, 1, |_, seen| async move {
            let names = ["before", "new", "after"];
            seen.add(
                names.into_iter().filter(|name| fs::exists(name).unwrap()).collect::<Vec<_>>().join(" "),
            );
            tokio::time::sleep(Duration::from_millis(1)).await;
            names.map(create)[1].sync_data().unwrap();
            pending::<()>().await;
        });
        world.tick(0);
        world.restart(0);
        assert_eq!(seen.take(), ["", left]);
    }
}
