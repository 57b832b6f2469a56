//! A C program waits for half an hour, in every way that Linux offers.

#![cfg(all(target_os = "linux", target_arch = "x86_64", not(misrule_portable)))]

use misrule_warp::{Clock, Traced};
use std::fs;
use std::io::read_to_string;
use std::process::{Command, Stdio};
use std::time::Duration;

/// Whether all threads of a process and of its children sleep.
fn sleeps(process: &str) -> bool {
    let Ok(threads) = fs::read_dir(format!("/proc/{process}/task")) else { return false };
    threads.flatten().all(|thread| {
        let read = |name| fs::read_to_string(thread.path().join(name)).unwrap_or_default();
        read("stat").contains(") S ") && read("children").split_whitespace().all(sleeps)
    })
}

#[test]
fn every_wait_ends_at_its_simulated_deadline() {
    assert!(misrule_warp::is_available().unwrap());
    let program = format!("{}/waits", env!("CARGO_TARGET_TMPDIR"));
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/waits.c");
    assert!(Command::new("gcc").args([source, "-pthread", "-o", &program]).status().unwrap().success());
    let clock = Clock::new().unwrap();
    let mut child =
        misrule_warp::command(program).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let traced = Traced::attach(&mut child, &clock).unwrap();
    let process = child.id().to_string();
    while traced.status().is_none() {
        // Threads are looked at one by one, so one look is not enough.
        let due = traced.due().filter(|due| (0..3).all(|_| sleeps(&process) && traced.due() == Some(*due)));
        if let Some(due) = due {
            clock.advance_to(due);
            traced.wake();
        }
        std::thread::yield_now();
    }
    assert_eq!(read_to_string(child.stdout.take().unwrap()).unwrap(), "done\n");
    assert!(clock.now() > Duration::from_secs(1_000) && !traced.needs_real_time());
}
