//! The steps of an overtime, and the table of its conclusions, with a `patience` of 20 seconds.

use super::Conclusion::{Inconclusive, Pass, Upheld};
use super::Missing::{Agreement, Data, Progress};
use super::{Facts, Missing, Overtime, Step, Timers};
use crate::doubt::Doubt::{AgreesLate, CatchesUp, FinalRequests, HalfOpen, Late, Operated};
use misrule_world::Direction;
use std::time::Duration;

const START: Facts = Facts { now: Duration::ZERO, work: 0, patience: Duration::from_secs(20) };
const NO_TIMERS: Option<Timers> = Some(Timers { keepalives: None, last: None });
const KEEPALIVES: Option<Timers> = Some(Timers { keepalives: Some(Duration::from_mins(40)), last: None });
const A_WEEK: Option<Timers> = Some(Timers { keepalives: None, last: Some(Duration::from_hours(7 * 24)) });

fn verdict(number: usize) -> Direction {
    Direction::Stalled(number.to_string())
}

/// An overtime after checks that have missed these things. Each verdict has the number of its check.
fn missing(all: &[Missing]) -> Overtime {
    let mut overtime = Overtime::default();
    for (number, missing) in all.iter().enumerate() {
        overtime.suspend(*missing, verdict(number));
    }
    overtime
}

/// Takes steps until there is none, in a cluster that makes `work` system calls in each.
fn steps(work: u64, mut next: impl FnMut(Facts) -> Option<Step>) -> Vec<Step> {
    let mut facts = START;
    let take = || {
        let step = next(facts)?;
        facts.work += work;
        facts.now += match step {
            Step::BeforeSkips => Duration::from_secs(10),
            Step::Skip(skip) => skip,
            Step::AfterSkips => Duration::from_secs(3),
        };
        Some(step)
    };
    std::iter::from_fn(take).collect()
}

/// The length of each run of steps of one kind.
fn runs(steps: &[Step]) -> Vec<usize> {
    steps.chunk_by(|a, b| std::mem::discriminant(a) == std::mem::discriminant(b)).map(<[_]>::len).collect()
}

#[test]
fn time_passes_as_usual_before_and_after_the_skips() {
    for (all, work, keepalives, expected) in [
        (&[][..], 0, None, &[][..]),
        (&[Data], 0, None, &[18, 23, 7]),
        (&[Progress], 0, None, &[18, 23, 7]),
        (&[Data], 10_000, None, &[4, 23, 7]),
        (&[Progress], 0, KEEPALIVES, &[18, 23, 7, 1, 7, 17, 7]),
        (&[Data], 0, NO_TIMERS, &[18, 23, 7, 17, 7]),
        (&[Data], 0, A_WEEK, &[18, 23, 7, 17, 7, 13, 7]),
        (&[Data], 10_000, A_WEEK, &[4, 23, 7]),
        (&[Agreement], 0, None, &[18]),
        (&[Progress, Data], 0, KEEPALIVES, &[]),
    ] {
        let mut overtime = missing(all);
        assert_eq!(runs(&steps(work, |facts| overtime.next(facts, keepalives))), expected, "{all:?} {work}");
    }
}

#[test]
fn the_first_skips_end_before_the_keepalives_of_tcp_and_later_ones_pass_a_day_and_the_last_timer() {
    let minutes = |timers| {
        let mut overtime = missing(&[Data]);
        let all = steps(0, |facts| overtime.next(facts, timers)).into_iter();
        all.map(|step| if let Step::Skip(skip) = step { skip.as_secs() } else { 0 }).sum::<u64>() / 60
    };
    assert_eq!([minutes(None), minutes(NO_TIMERS) / 60, minutes(A_WEEK) / 60], [80, 36, 37 + 7 * 24]);
}

#[test]
fn long_skips_can_clear_the_servers_but_raise_no_doubt() {
    let mut overtime = missing(&[Data]);
    steps(0, |facts| overtime.next(facts, KEEPALIVES));
    overtime.suspend(Data, verdict(1));
    assert_eq!(overtime.conclude(true, None), Some(Pass));
    assert_eq!(overtime.conclude(false, Some(FinalRequests)), Some(Upheld(verdict(0))));
}

#[test]
fn costly_checks_run_once_before_the_first_skip() {
    let mut overtime = missing(&[Data]);
    assert_eq!(steps(0, |facts| overtime.next_between_checks(facts)), [Step::BeforeSkips; 18]);
    overtime.suspend(Data, verdict(1));
    let later = Facts { now: Duration::from_mins(3), ..START };
    assert_eq!(overtime.next_between_checks(later), Some(Step::Skip(Duration::from_secs(2))));
}

#[test]
fn only_data_that_comes_before_the_keepalives_is_a_pass() {
    // What was missing, the keepalives, whether the phase has progressed, and its doubt.
    for (all, keepalives, has_progressed, doubt, expected) in [
        (&[Data][..], None, true, None, Pass),
        (&[Data], KEEPALIVES, true, None, Inconclusive(HalfOpen)),
        (&[Progress], None, true, None, Inconclusive(Late)),
        (&[Progress], KEEPALIVES, true, None, Inconclusive(HalfOpen)),
        (&[Agreement], None, true, None, Inconclusive(AgreesLate)),
        (&[Data], None, false, None, Upheld(verdict(0))),
        (&[Data], KEEPALIVES, false, None, Upheld(verdict(0))),
        (&[Agreement], None, false, None, Upheld(verdict(0))),
        (&[Data], None, false, Some(Operated), Upheld(verdict(0))),
        (&[Data], None, false, Some(CatchesUp), Inconclusive(Late)),
        (&[Data], None, false, Some(FinalRequests), Inconclusive(Late)),
        (&[Data, Data], None, false, None, Upheld(verdict(1))),
        (&[Data, Progress], None, false, None, Upheld(verdict(0))),
        (&[Progress, Progress], None, false, None, Upheld(verdict(0))),
        (&[Progress, Data], None, false, None, Inconclusive(Late)),
    ] {
        let mut overtime = missing(all);
        // Such a busy cluster gets no long skips.
        steps(10_000, |facts| overtime.next(facts, keepalives));
        assert_eq!(
            overtime.conclude(has_progressed, doubt),
            Some(expected),
            "{all:?} {keepalives:?} {doubt:?}"
        );
    }
    assert_eq!(missing(&[]).conclude(true, None), None);
}

#[test]
fn what_has_come_is_not_blamed_later() {
    let mut overtime = missing(&[Data]);
    overtime.settle();
    overtime.suspend(Data, verdict(1));
    assert_eq!(overtime.next(START, KEEPALIVES), None);
    assert_eq!(overtime.conclude(false, None), Some(Inconclusive(Late)));
}
