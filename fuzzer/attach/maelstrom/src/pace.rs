//! How fast time may pass, and how long messages take.

use misrule_world::{Settings, mix};
use std::time::Duration;

/// Maelstrom's clients give up after this long.
pub(crate) const CLIENT_TIMEOUT: Duration = Duration::from_secs(5);
/// The most time that passes in one step while no message is in flight.
const JUMP_MAX: Duration = Duration::from_secs(10);
/// In a recovery a message takes at least this long, so that time passes while nodes keep talking.
const LATENCY_MIN: Duration = Duration::from_micros(250);

/// How the latencies of messages are distributed.
#[derive(Clone, Copy, Debug)]
enum Distribution {
    Constant,
    Uniform,
    Exponential,
}

/// The settings that concern time.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Pace {
    /// The most time that passes without output while a message is in flight.
    pub(crate) wait: Duration,
    /// The longest that a message may take.
    delay: Option<Duration>,
    latency: (Duration, Distribution),
    /// How long clients send steady requests at the start of a recovery, and the mean time between those
    /// requests.
    pub(crate) load: Duration,
    interval: Duration,
}

impl Pace {
    pub(crate) fn of(settings: &Settings) -> Self {
        let milliseconds = |name| Duration::from_millis(settings.integer(name));
        let distribution = match settings.word("latency-dist") {
            "uniform" => Distribution::Uniform,
            "exponential" => Distribution::Exponential,
            _ => Distribution::Constant,
        };
        Self {
            wait: milliseconds("wait"),
            delay: Some(milliseconds("delay")).filter(|delay| !delay.is_zero()),
            latency: (milliseconds("latency"), distribution),
            load: Duration::from_secs(settings.integer("load")),
            interval: Duration::from_micros(settings.integer("interval")),
        }
    }

    /// Up to when the step `wait` may let time pass. `oldest` is when the oldest message in flight was sent,
    /// and `active` when a timer last made a node write something.
    ///
    /// Without a limit on delays, timers that make nodes write often may overtake a message any number of
    /// times. A silence that is longer than `wait` may not, so a lone timeout does not fire merely because
    /// the schedule holds a message back.
    pub(crate) fn horizon(&self, now: Duration, oldest: Option<Duration>, active: Duration) -> Duration {
        match (oldest, self.delay) {
            (None, _) => now + JUMP_MAX.max(self.wait),
            (Some(sent), Some(delay)) => sent + delay,
            (Some(sent), None) => sent.max(active) + self.wait,
        }
    }

    /// How long the message with this number takes in a recovery.
    pub(crate) fn latency(&self, number: u64) -> Duration {
        let (mean, distribution) = self.latency;
        let factor = match distribution {
            Distribution::Constant => 1.0,
            Distribution::Uniform => 2.0 * fraction(number),
            Distribution::Exponential => -(1.0 - fraction(number)).ln(),
        };
        mean.mul_f64(factor).max(LATENCY_MIN)
    }

    /// The time between the request with this number and the next.
    pub(crate) fn interval(&self, number: u64) -> Duration {
        self.interval.mul_f64(2.0 * fraction(!number))
    }
}

/// A number from 0 to below 1 that depends on nothing but `seed`.
fn fraction(seed: u64) -> f64 {
    f64::from(mix(seed) as u32) / 2_f64.powi(32)
}
