//! Wall time and CPU time. Executions read neither.

use crate::process::{Stat, children, read_of_each_thread};
use misrule_interpose::snapshots;
use misrule_world::programs::ORPHANS_CPU_TIME;
use rustix::time::{ClockId, clock_gettime};
use std::time::{Duration, Instant, SystemTime};

/// Measures elapsed time.
#[derive(Clone, Copy, Debug)]
pub struct Stopwatch(Instant);

impl Stopwatch {
    /// Starts now.
    #[expect(clippy::disallowed_methods, reason = "the driver owns the clock")]
    pub fn start() -> Self {
        Self(Instant::now())
    }

    /// Time since the start.
    pub fn elapsed(self) -> Duration {
        self.0.elapsed()
    }
}

/// CPU time that all threads of this process have used since it started, with the process that holds its
/// snapshots, or the programs that are its nodes.
pub fn cpu_seconds() -> f64 {
    let own = Duration::try_from(clock_gettime(ClockId::ProcessCPUTime)).unwrap_or_default();
    let others = ORPHANS_CPU_TIME.get().map_or_else(snapshots::cpu_time, |of_orphans| {
        let process = std::process::id();
        of_orphans() + Stat::of(process).map_or_default(|stat| cpu_time_below(process, &stat))
    });
    (own + others).as_secs_f64()
}

/// Like [`cpu_seconds`] for another process, with a resolution of 10 ms. It lacks the programs that were
/// killed together with their parents. `None` without Linux's `/proc`.
pub fn cpu_time_of(process: u32) -> Option<Duration> {
    Stat::of(process).map(|stat| stat.cpu_time + cpu_time_below(process, &stat))
}

/// The CPU time of all descendants. `stat` is read first, so a child that ends meanwhile never counts twice.
fn cpu_time_below(process: u32, stat: &Stat) -> Duration {
    stat.reaped_cpu_time + children(process).into_iter().filter_map(cpu_time_of).sum()
}

/// How long the threads of another process were ready to run and waited for a processor, as far as Linux
/// tells. That includes the process that holds its snapshots, because a worker sleeps while that one runs a
/// branch.
pub fn time_waited_by(process: u32) -> Duration {
    let processes = snapshot_holders(process).into_iter().chain([process]);
    let statistics = processes.flat_map(|process| read_of_each_thread(process, "schedstat"));
    let nanoseconds = statistics.filter_map(|text| text.split(' ').nth(1)?.parse::<u64>().ok());
    Duration::from_nanos(nanoseconds.sum())
}

fn snapshot_holders(process: u32) -> Vec<u32> {
    let is_holder =
        |child: &u32| Stat::of(*child).is_some_and(|stat| stat.name.as_bytes() == snapshots::NAME.to_bytes());
    children(process).into_iter().filter(is_holder).collect()
}

/// Sleeps for `time`.
#[expect(clippy::disallowed_methods, reason = "between polls of child processes")]
pub fn pause(time: Duration) {
    std::thread::sleep(time);
}

/// Time since 1970, for directory names and random seeds.
#[expect(clippy::disallowed_methods, reason = "the driver owns the clock")]
pub fn since_1970() -> Duration {
    SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default()
}

/// `20261201T053411Z`.
pub fn utc(since_1970: Duration) -> String {
    humantime::format_rfc3339_seconds(moment(since_1970)).to_string().replace(['-', ':'], "")
}

/// The day of a moment that [`utc`] has written, or of the name of a run: `2026-12-01`.
pub fn day_of(utc: &str) -> Option<String> {
    let (digits, _) =
        utc.split_once('T').filter(|(it, _)| it.len() == 8 && it.bytes().all(|it| it.is_ascii_digit()))?;
    Some(format!("{}-{}-{}", &digits[..4], &digits[4..6], &digits[6..]))
}

/// The present day in UTC.
pub fn today() -> String {
    day_of(&utc(since_1970())).unwrap_or_default()
}

/// The present moment, for a line of a log: `2026-12-01T05:34:11.123456Z`.
pub fn timestamp() -> String {
    humantime::format_rfc3339_micros(moment(since_1970())).to_string()
}

fn moment(since_1970: Duration) -> SystemTime {
    // RFC 3339 ends with the year 9999.
    SystemTime::UNIX_EPOCH + since_1970.min(Duration::from_secs(253_402_300_799))
}

#[cfg(test)]
mod tests {
    use super::{cpu_seconds, utc};
    use std::time::Duration;

    #[test]
    #[expect(clippy::disallowed_methods, reason = "some targets run on a thread of their own")]
    fn cpu_time_includes_other_threads() {
        let end = cpu_seconds() + 0.02;
        std::thread::spawn(move || while cpu_seconds() < end {}).join().unwrap();
        assert!(cpu_seconds() >= end);
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn a_process_has_waited_while_the_holder_of_its_snapshots_has() {
        use std::io::{BufRead, BufReader};
        use std::process::{Command, Stdio};
        // The subshell takes the holder's name, and prints how long it has waited for a processor.
        let script = "(printf snapshots >/proc/self/comm; read -r line </proc/self/schedstat; echo $line; \
            read -r line); :";
        let mut shell = Command::new("sh");
        let mut parent =
            shell.args(["-c", script]).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let nanoseconds = |schedstat: &str| schedstat.split(' ').nth(1).unwrap().parse::<u64>().unwrap();
        let holder = BufReader::new(parent.stdout.take().unwrap()).lines().next().unwrap().unwrap();
        let own = std::fs::read_to_string(format!("/proc/{}/schedstat", parent.id())).unwrap();
        let holders = super::snapshot_holders(parent.id());
        let waited = super::time_waited_by(parent.id());
        parent.wait().unwrap();
        assert_eq!(holders.len(), 1);
        assert!(waited >= Duration::from_nanos(nanoseconds(&own) + nanoseconds(&holder)));
    }

    #[test]
    fn dates_are_gregorian() {
        for (seconds, text) in [
            (0, "19700101T000000Z"),
            (951_782_400, "20000229T000000Z"),
            (951_868_799, "20000229T235959Z"),
            (1_709_251_200, "20240301T000000Z"),
            (1_798_694_451, "20261231T052051Z"),
        ] {
            assert_eq!(utc(Duration::from_secs(seconds)), text);
        }
    }
}
