//! Which panic is reported, and which a disk fault excuses.

use crate::world::{CLOCK, World, start};
use misrule_tokio::Service;
use misrule_world::{Choice, DiskOutcome};
use std::fs::{self, File};
use std::io::{self, Write};
use std::time::Duration;

#[test]
fn the_first_of_several_panics_is_reported() {
    let world = start(1, |_| async {
        std::thread::spawn(|| panic!("the cause")).join().unwrap_or_else(|_| panic!("an effect"))
    });
    assert_eq!(world.said(), "the cause");
}

/// Whether the service fails if it reacts like this to a write that has failed.
fn fails(react: fn(io::Result<()>)) -> bool {
    let main = move |_| async move {
        let mut file = File::create("a").unwrap();
        tokio::time::sleep(Duration::from_millis(1)).await;
        let written = file.write_all(b"data");
        assert!(written.is_err(), "the test has no fault");
        react(written);
    };
    let mut world = World::of(Service::new("test", 1, main), "media=write-error");
    world.step(Choice::Disk { node: 0, outcome: DiskOutcome::WriteError, at: 1 });
    world.step(CLOCK);
    assert_ne!(world.said(), "the test has no fault");
    world.report.violation.is_some()
}

#[test]
fn a_disk_fault_excuses_only_the_panic_that_it_has_caused() {
    assert!(!fails(|written| written.unwrap()));
    assert!(!fails(|written| fs::remove_file("a").and(written).expect("cannot write the log")));
    assert!(!fails(|written| assert!(written.is_ok())));
    assert!(!fails(|_| panic!("cannot write the log")));
    assert!(fails(|_| assert!(fs::read("a").unwrap() == b"data")));
    assert!(fails(|_| assert!(fs::read("a").unwrap() == b"data", "the data is lost")));
    assert!(fails(|_| assert!(fs::read("a").and(fs::read("b")).is_ok())));
    assert!(fails(|written| assert_eq!(written.map_or("Disconnected", |()| "Up"), "Up")));
    assert!(fails(|written| assert_eq!(usize::from(written.is_ok()), 1)));
}
