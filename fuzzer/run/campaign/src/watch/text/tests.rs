//! The status as people read it.

use super::{block, duration, line, short};
use misrule_files::status::{FailureStatus, Recent, Status, WorkerStatus};
use xxhash_rust::xxh3::xxh3_64;

fn failure(property: &str, count: u64, steps: u64) -> FailureStatus {
    FailureStatus { property: property.to_owned(), count, steps, ..FailureStatus::default() }
}

fn workers(count: usize, rate: f64) -> Vec<WorkerStatus> {
    vec![WorkerStatus { rate, ..WorkerStatus::default() }; count]
}

/// A campaign that goes well.
fn running() -> Status {
    Status {
        target: "omnipaxos".to_owned(),
        seconds: 8_070.0,
        seconds_left: Some(2_700.0),
        executions: 12_345_678,
        steps: 1_924_000_000,
        cells: 20_361,
        recent: Recent { seconds: 60.0, executions: 91_200, steps: 14_400_000, cells: 12 },
        workers: workers(8, 190.0),
        ..Status::default()
    }
}

/// The same with failures, one of which is being minimized.
fn failing() -> Status {
    let minimizing =
        FailureStatus { steps_found: 7_913, minimizing: true, ..failure("recovers-after-heal", 1, 312) };
    let known = FailureStatus { known: true, ..failure("no-panic", 12, 28) };
    let mut status = running();
    status.failures = vec![failure("decided-logs-agree", 361, 21), known, minimizing];
    status.workers[3].restarts = 2;
    status
}

/// One that has seen everything, on many machines.
fn tired() -> Status {
    Status {
        target: "raft".to_owned(),
        seconds: 273_600.0,
        steps: 7_500_000_000,
        steps_limit: Some(10_000_000_000),
        executions: 61_000,
        cells: 1_204,
        seconds_since_new: 15_000.0,
        recent: Recent { seconds: 60.0, executions: 200, steps: 400_000, cells: 0 },
        workers: workers(200, 0.02),
        warnings: vec!["a lens is full".to_owned(), "no client call has ever succeeded".to_owned()],
        ..Status::default()
    }
}

/// More than there can be of everything.
fn huge() -> Status {
    let long = "long\u{1b}[2J\n".repeat(20);
    let minimizing =
        FailureStatus { steps_found: u64::MAX, minimizing: true, ..failure(&long, u64::MAX, u64::MAX - 1) };
    Status {
        target: long.clone(),
        seconds: f64::MAX,
        seconds_left: Some(f64::NAN),
        steps: u64::MAX,
        executions: u64::MAX,
        cells: u64::MAX,
        recent: Recent { seconds: 1.0, executions: u64::MAX, steps: u64::MAX, cells: u64::MAX - 1 },
        failures: vec![minimizing; 1_000],
        workers: vec![WorkerStatus { rate: f64::MAX, restarts: u32::MAX, ..WorkerStatus::default() }; 10_000],
        warnings: vec![long; 3],
        ..Status::default()
    }
}

#[test]
fn blocks_read_as_documented() {
    let new = Status { target: "kv".to_owned(), seconds: 0.3, ..Status::default() };
    for (status, expected) in [
        (
            new,
            "\
campaign   kv for 0 s, no limit
progress   0 executions, 0 steps
coverage   none yet
failures   none yet
workers    none yet",
        ),
        (
            running(),
            "\
campaign   omnipaxos for 2 h 14 min, 45 min left
progress   12.3 M executions (1,520/s), 1.92 G steps (240,000/s)
coverage   20,361 points, 12 new in the last minute
failures   none yet
workers    8, 190/s each",
        ),
        (
            failing(),
            "\
campaign   omnipaxos for 2 h 14 min, 45 min left
progress   12.3 M executions (1,520/s), 1.92 G steps (240,000/s)
coverage   20,361 points, 12 new in the last minute
failures   2 new, 1 known
           recovers-after-heal  once, 312 steps
           decided-logs-agree   361 times, 21 steps
           no-panic             12 times, 28 steps, known
workers    8, 190/s each, 2 restarts
minimizing recovers-after-heal: 7,913 -> 312 steps",
        ),
        (
            tired(),
            "\
campaign   raft for 3 d 4 h, 2.50 G steps left
progress   61,000 executions (200/min), 7.50 G steps (6,666/s)
coverage   1,204 points, none new for 4 h 10 min
failures   none yet
workers    200, 1/min each
warnings   2, the last: no client call has ever succeeded",
        ),
        (
            huge(),
            "\
campaign   long\\u{1b}[2J\\nlong\\u{1b}[2J\\n… for 213 T d 7 h, 0 s left
progress   18.4 E executions (18.4 E/s), 18.4 E steps (18.4 E/s)
coverage   18.4 E points, 18.4 E new in the last 1 s
failures   1,000 new
           long\\u{1b}[2J\\nlong\\u{1b}[2J\\n…  18.4 E times, 18.4 E steps
           and 999 more
workers    10,000, 30.7 T/s each, 42.9 T restarts
minimizing long\\u{1b}[2J\\nlong\\u{1b}[2J\\n…: 18.4 E -> 18.4 E steps, and 999 m…
warnings   3, the last: long\\u{1b}[2J\\nlong\\u{1b}[2J\\nlong\\u{1b}[2J\\nlong\\u{1b…",
        ),
    ] {
        assert_eq!(block(&status, 80, false).join("\n"), expected);
    }
    let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../docs/guides/long-campaigns.md");
    assert!(std::fs::read_to_string(page).unwrap().contains(&block(&failing(), 80, false).join("\n")));
}

#[test]
fn the_first_points_do_not_count_as_growth() {
    let recent = Recent { seconds: 3.0, cells: 541, ..Recent::default() };
    let status = Status { cells: 541, seconds_since_new: 2.0, recent, ..Status::default() };
    assert_eq!(block(&status, 80, false)[2], "coverage   541 points, none new for 2 s");
}

#[test]
fn a_line_has_the_same_for_logs() {
    assert_eq!(
        line(&failing()),
        "2 h 14 min, 45 min left; 12.3 M executions (1,520/s); coverage: 20,361 points, 12 new in the last \
         minute; failures: 2 new, 1 known; workers: 8, 190/s each, 2 restarts; minimizing \
         recovers-after-heal: 7,913 -> 312 steps"
    );
    assert!(!line(&huge()).contains(char::is_control));
}

#[test]
fn new_failures_and_warnings_are_red() {
    let red = |status: &Status| {
        let lines = block(status, 80, true);
        lines.iter().filter(|line| line.starts_with("\u{1b}[1;31m")).count()
    };
    assert_eq!([red(&running()), red(&failing()), red(&tired()), red(&huge())], [0, 1, 1, 2]);
}

#[test]
fn numbers_and_times_are_short() {
    let numbers = [999_999, 1_000_000, 12_399_999, 999_999_999, u64::MAX].map(short);
    assert_eq!(numbers, ["999,999", "1.00 M", "12.3 M", "999 M", "18.4 E"]);
    let times = [-1.0, 59.9, 60.0, 3_599.0, 86_399.0, 90_000.0].map(duration);
    assert_eq!(times, ["0 s", "59 s", "1 min", "59 min 59 s", "23 h 59 min", "1 d 1 h"]);
}

/// Numbers of all sizes, and names of all lengths.
struct Random(u64);

impl Random {
    fn number(&mut self) -> u64 {
        self.0 += 1;
        let bits = xxh3_64(&self.0.to_le_bytes());
        bits >> (bits % 64)
    }

    fn below(&mut self, end: usize) -> usize {
        self.number() as usize % end
    }

    fn seconds(&mut self) -> f64 {
        if self.below(4) == 0 { f64::from_bits(self.number()) } else { f64::from(self.number() as u32) }
    }

    fn name(&mut self) -> String {
        let letters = ['a', 'b', '-', ' ', 'é', '漢', '🦀', '\u{301}', '\u{1b}', '\n', '\t', '\u{9b}'];
        (0..self.below(60)).map(|_| letters[self.below(letters.len())]).collect()
    }

    fn status(&mut self) -> Status {
        let failure = |random: &mut Self| FailureStatus {
            on_base: random.below(2) == 0,
            first_seen: Some(random.name()),
            failure: None,
            bug: Some("a-bug-whose-name-is-long-enough-to-fill-the-rest-of-a-line".to_owned()),
            id: random.name(),
            property: random.name(),
            seconds_found: random.seconds(),
            count: random.number(),
            known: random.below(2) == 0,
            steps_found: random.number(),
            steps: random.number(),
            minimizing: random.below(4) == 0,
        };
        let worker = |random: &mut Self| WorkerStatus {
            name: random.name(),
            rate: random.seconds(),
            task: random.name(),
            restarts: random.number() as u32,
        };
        let recent = Recent {
            seconds: self.seconds(),
            executions: self.number(),
            steps: self.number(),
            cells: self.number(),
        };
        Status {
            target: self.name(),
            seconds: self.seconds(),
            seconds_left: (self.below(2) == 0).then(|| self.seconds()),
            executions: self.number(),
            steps: self.number(),
            steps_limit: (self.below(2) == 0).then(|| self.number()),
            executions_limit: (self.below(2) == 0).then(|| self.number()),
            cells: self.number(),
            seconds_since_new: self.seconds(),
            recent,
            generations: self.number() as u32,
            failures: (0..self.below(6)).map(|_| failure(self)).collect(),
            workers: (0..self.below(4)).map(|_| worker(self)).collect(),
            warnings: (0..self.below(3)).map(|_| self.name()).collect(),
            ..Status::default()
        }
    }
}

#[test]
#[ignore = "slow"]
fn nightly_every_line_fits() {
    let mut random = Random(0);
    // Wide enough to show a line that is too long, and to tell how long it is.
    let mut terminal = vt100::Parser::new(2.try_into().unwrap(), 300.try_into().unwrap(), 0);
    for at in 0..10_000 {
        let status = random.status();
        let width = if at % 2 == 0 { 80 } else { random.below(100) };
        let lines = block(&status, width, at % 3 == 0);
        assert!((5..=9).contains(&lines.len()), "{lines:?}");
        for line in lines {
            terminal.process(format!("\r{line}").as_bytes());
            let (row, column) = terminal.screen().cursor_position();
            assert!(
                row == 0 && usize::from(column) <= width.min(80),
                "{column} columns of {width}: {line:?}"
            );
        }
    }
}

#[test]
fn printed_counts_and_durations_are_accepted_as_flags() {
    use misrule_host::numbers;
    for number in [0, 999, 182_995, 1_000_000, 12_300_000, 1_920_000_000, 5_000_000_000_000] {
        assert_eq!(numbers::count(&super::short(number)), Ok(number));
    }
    for seconds in [12_u32, 245, 8_040, 273_600] {
        let time = numbers::time(&super::duration(f64::from(seconds)));
        assert_eq!(time.map(|time| time.as_secs()), Ok(u64::from(seconds)));
    }
}

#[test]
fn a_campaign_that_has_ended_expects_nothing_more() {
    let status = Status { ended: Some("its time is over".to_owned()), ..Status::default() };
    assert_eq!(block(&status, 80, false)[2..], ["coverage   none", "failures   none", "workers    none"]);
}
