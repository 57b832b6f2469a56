//! Seeded random sequences of calls must give the same results on Linux as in a node without faults.
//!
//! `MISRULE_SEQUENCES=10000` runs that many of each kind.

mod files;
mod sockets;

use crate::world::watched;
use std::fmt::Debug;
use std::io;
use std::time::Duration;

/// Runs the sequence of a seed, with this pause after each call, and returns a line for each call.
type Sequence = fn(u64, Duration) -> Vec<String>;

fn show<T: Debug>(result: io::Result<T>) -> String {
    format!("{:?}", result.map_err(|error| error.to_string()))
}

fn simulated(sequence: Sequence, seed: u64) -> Vec<String> {
    let (mut world, seen) = watched(1, move |_, seen| async move {
        tokio::time::sleep(Duration::from_millis(1)).await;
        seen.add_all(sequence(seed, Duration::ZERO));
    });
    world.tick(0);
    assert_eq!(world.report.violation, None);
    seen.take()
}

fn compare(sequence: Sequence) {
    let count = std::env::var("MISRULE_SEQUENCES").map_or(100, |count| count.parse().unwrap());
    let differences: Vec<String> = (0..count)
        .filter_map(|seed| {
            let simulated = simulated(sequence, seed);
            assert!(!simulated.is_empty());
            // A busy machine may deliver a packet only after the call that sent it has returned.
            let mut real = Vec::new();
            let agrees = [0, 1, 10].into_iter().any(|pause| {
                real = sequence(seed, Duration::from_millis(pause));
                real == simulated
            });
            let at = real
                .iter()
                .zip(&simulated)
                .position(|(real, simulated)| real != simulated)
                .filter(|_| !agrees)?;
            Some(format!(
                "seed {seed}:\n{}\nLinux:     {}\nsimulated: {}",
                real[..at].join("\n"),
                real[at],
                simulated[at]
            ))
        })
        .take(5)
        .collect();
    let shortest = differences.iter().min_by_key(|text| text.len());
    assert!(shortest.is_none(), "{}", shortest.unwrap());
}

#[test]
#[ignore = "slow"]
fn sockets_agree_with_linux() {
    compare(sockets::sequence);
}

#[test]
#[ignore = "slow"]
fn files_agree_with_linux() {
    compare(files::sequence);
}
