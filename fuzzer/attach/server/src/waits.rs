//! The timers by which a schedule lets time pass.

use misrule_world::Cluster;
use std::time::Duration;

/// These outlast the leases and timeouts of applications. They follow [`Cluster::WAITS`], but are never
/// listed as enabled: a busy cluster takes minutes to simulate an hour, so only a sampler that knows the cost
/// may draw one.
const LONG: [(&str, u64); 4] = [("10s", 10_000), ("1m", 60_000), ("10m", 600_000), ("1h", 3_600_000)];

/// The timer `3s`.
pub(crate) const THREE_SECONDS: u8 = Cluster::SECOND + 1;
/// The first of the long timers.
pub(crate) const TEN_SECONDS: u8 = Cluster::WAITS.len() as u8;

/// The timer that ends once the cluster is [quiet](crate::quiet), and after a second at the latest. It is not
/// listed as enabled either.
pub(crate) const QUIET: u8 = (Cluster::WAITS.len() + LONG.len()) as u8;

/// A step that lets time pass.
#[derive(Clone, Copy)]
pub(crate) struct Wait {
    pub(crate) timer: u8,
    /// When it ends at the latest.
    pub(crate) until: Duration,
    /// When the cluster last did something, and its count of writes to disks then.
    pub(crate) active: Duration,
    pub(crate) writes: u64,
}

fn all() -> impl Iterator<Item = (&'static str, u64)> {
    Cluster::WAITS.into_iter().chain(LONG).chain([("quiet", 1_000)])
}

pub(crate) fn names() -> Vec<&'static str> {
    all().map(|(name, _)| name).collect()
}

pub(crate) fn length(timer: u8) -> Duration {
    let (_, milliseconds) = all().nth(timer.into()).expect("the vocabulary has the timer");
    Duration::from_millis(milliseconds)
}

/// The timers beyond `3s`, the shortest first.
pub(crate) fn long() -> std::ops::Range<u8> {
    THREE_SECONDS + 1..THREE_SECONDS + 1 + LONG.len() as u8
}
