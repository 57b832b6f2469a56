//! The table of situations and verdicts, with a `patience` of 20 seconds.

use super::Round::{EnoughServe, Lacks, NoneServes, TestsPointer, TooFewServe, Writes};
use super::Verdict::{Again, AgainAfter, Inconclusive, Loss, Pass, Stall, TestPointer, Write, WrongPointer};
use super::{Facts, LAG_WORK_MAX, Lag, Round, Source, Verdict, judge};
use crate::doubt::Doubt;
use std::time::Duration;

/// A sound start, and nothing that could excuse the cluster.
const PLAIN: Facts = Facts {
    patience: seconds(20),
    is_hurried: false,
    passed: Duration::ZERO,
    outage: Duration::ZERO,
    has_bad_disk: false,
    has_been_operated: false,
    has_had_allowed_exit: false,
    is_whole: true,
    asks_all: true,
    served_at_start: true,
    has_lacked: false,
    can_write: true,
    has_written: false,
    has_ever_written: true,
    is_pointer_unproven: false,
};
const BAD_DISK: Facts = Facts { has_bad_disk: true, ..PLAIN };
const OPERATED: Facts = Facts { has_been_operated: true, ..PLAIN };
const EXITED: Facts = Facts { has_had_allowed_exit: true, ..PLAIN };
const PARTIAL: Facts = Facts { is_whole: false, asks_all: false, ..PLAIN };
const HURRIED: Facts = Facts { is_hurried: true, ..PLAIN };
const WRITTEN: Facts = Facts { has_written: true, ..PLAIN };
const UNPROVEN: Facts = Facts { is_pointer_unproven: true, ..PLAIN };

/// Each row has the seconds after which its verdict is due.
const TABLE: &[(Round, Facts, u64, Verdict)] = &[
    (EnoughServe, PLAIN, 0, Write),
    (EnoughServe, BAD_DISK, 0, Write),
    (EnoughServe, WRITTEN, 0, Pass),
    (EnoughServe, PARTIAL, 0, Pass),
    (EnoughServe, Facts { can_write: false, ..PLAIN }, 0, Pass),
    (Writes, WRITTEN, 0, Pass),
    (Writes, PLAIN, 100, Stall),
    (Writes, HURRIED, 20, Stall),
    (TooFewServe, HURRIED, 20, Stall),
    (NoneServes, HURRIED, 20, Stall),
    (Writes, BAD_DISK, 20, Inconclusive(Doubt::NoWrite)),
    (Writes, OPERATED, 20, Inconclusive(Doubt::Operated)),
    (Writes, EXITED, 20, Inconclusive(Doubt::Operated)),
    (Writes, Facts { has_bad_disk: true, ..OPERATED }, 20, Inconclusive(Doubt::Operated)),
    (Writes, Facts { has_ever_written: false, ..PLAIN }, 20, Inconclusive(Doubt::NoWrite)),
    (Writes, Facts { has_ever_written: false, ..OPERATED }, 20, Inconclusive(Doubt::NoWrite)),
    (TooFewServe, PLAIN, 100, Stall),
    (TooFewServe, Facts { served_at_start: false, ..PLAIN }, 20, Inconclusive(Doubt::TooFew)),
    (TooFewServe, BAD_DISK, 20, Inconclusive(Doubt::TooFewExcused)),
    (TooFewServe, PARTIAL, 20, Inconclusive(Doubt::TooFewExcused)),
    (TooFewServe, Facts { served_at_start: false, ..BAD_DISK }, 20, Inconclusive(Doubt::TooFewExcused)),
    (TooFewServe, OPERATED, 20, Inconclusive(Doubt::Operated)),
    (TooFewServe, EXITED, 20, Inconclusive(Doubt::Operated)),
    (TooFewServe, Facts { has_bad_disk: true, ..EXITED }, 20, Inconclusive(Doubt::Operated)),
    (NoneServes, PLAIN, 100, Stall),
    (NoneServes, PARTIAL, 100, Stall),
    (NoneServes, EXITED, 100, Stall),
    (NoneServes, Facts { asks_all: false, ..EXITED }, 100, Inconclusive(Doubt::Operated)),
    (NoneServes, OPERATED, 100, Inconclusive(Doubt::Operated)),
    (NoneServes, BAD_DISK, 100, Inconclusive(Doubt::NoneServes)),
    (NoneServes, Facts { has_bad_disk: true, ..OPERATED }, 100, Inconclusive(Doubt::NoneServes)),
    (NoneServes, Facts { has_lacked: true, ..PLAIN }, 100, Inconclusive(Doubt::NoneServes)),
    (TestsPointer, PLAIN, 0, Loss),
    (TestsPointer, Facts { has_written: true, ..UNPROVEN }, 20, WrongPointer),
    (TestsPointer, UNPROVEN, 20, Inconclusive(Doubt::NoValue)),
];

const fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}

fn just_before(time: Duration) -> Option<Duration> {
    time.checked_sub(Duration::from_millis(1))
}

#[test]
fn each_verdict_comes_at_its_time_and_no_sooner() {
    for &(round, facts, due, verdict) in TABLE {
        let at = |time| judge(round, &Facts { passed: time, outage: time, ..facts });
        assert_eq!(at(seconds(due)), verdict, "{round:?} {facts:?}");
        assert_eq!(at(seconds(1_000)), verdict, "{round:?} {facts:?}");
        assert!(just_before(seconds(due)).is_none_or(|time| at(time) == Again), "{round:?} {facts:?}");
    }
}

#[test]
fn an_outage_that_has_just_begun_gets_its_time_in_a_long_phase() {
    for round in [TooFewServe, NoneServes] {
        for facts in [PLAIN, BAD_DISK] {
            assert_eq!(judge(round, &Facts { passed: seconds(1_000), outage: seconds(19), ..facts }), Again);
        }
    }
}

/// A node that has lacked the same data from the start.
fn lacking(source: Source, work: u64, time: Duration, facts: Facts) -> Verdict {
    judge(Lacks(Lag { source, waited: time, work, unchanged: time }), &Facts { passed: time, ..facts })
}

#[test]
fn nothing_excuses_lost_data_but_a_source_gets_time() {
    for (source, work, due) in [
        (Source::None, 0, 20),
        (Source::Possible, 0, 100),
        (Source::Known, LAG_WORK_MAX, 900),
        (Source::Known, LAG_WORK_MAX + 1, 100),
    ] {
        let early = just_before(seconds(due)).expect("it takes time");
        let waits = if source == Source::None { Again } else { AgainAfter(Duration::from_millis(1)) };
        for facts in [PLAIN, BAD_DISK, OPERATED, EXITED, PARTIAL] {
            assert_eq!(lacking(source, work, early, facts), waits, "{source:?} {facts:?}");
            assert_eq!(lacking(source, work, seconds(due), facts), Loss, "{source:?} {facts:?}");
        }
        assert_eq!(lacking(source, work, seconds(due), UNPROVEN), TestPointer, "{source:?}");
        assert_eq!(lacking(source, work, seconds(20), HURRIED), Loss, "{source:?}");
    }
}

#[test]
fn reads_get_rarer_while_a_node_lags() {
    let pauses = [0, 20, 60, 420, 890].map(|time| lacking(Source::Known, 0, seconds(time), PLAIN));
    assert_eq!(pauses, [0, 0, 10, 100, 10].map(|pause| AgainAfter(seconds(pause))));
}

#[test]
fn a_node_that_still_gets_data_has_lost_none() {
    for (passed, unchanged, verdict) in
        [(99, 0, Again), (100, 0, Inconclusive(Doubt::CatchesUp)), (100, 19, Again), (100, 20, Loss)]
    {
        let passed = seconds(passed);
        let lag = Lag { source: Source::None, waited: passed, work: 0, unchanged: seconds(unchanged) };
        assert_eq!(judge(Lacks(lag), &Facts { passed, ..PLAIN }), verdict, "{lag:?}");
    }
}
