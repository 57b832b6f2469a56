//! The steps of an overtime, and the table of its conclusions, with a `patience` of 20 seconds.

use super::Conclusion::{Inconclusive, Pass, Upheld};
use super::Missing::{Agreement, Data, Progress};
use super::{Facts, Missing, Overtime, Step};
use crate::doubt::Doubt::{AgreesLate, CatchesUp, FinalRequests, HalfOpen, Late, Operated};
use misrule_world::Direction;
use std::time::Duration;

const START: Facts = Facts { now: Duration::ZERO, work: 0, patience: Duration::from_secs(20) };
const KEEPALIVES: Option<Duration> = Some(Duration::from_mins(40));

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
        (&[Progress], 0, KEEPALIVES, &[18, 23, 7, 1, 7]),
        (&[Agreement], 0, None, &[18]),
        (&[Progress, Data], 0, KEEPALIVES, &[]),
    ] {
        let mut overtime = missing(all);
        assert_eq!(runs(&steps(work, |facts| overtime.next(facts, keepalives))), expected, "{all:?} {work}");
    }
}

#[test]
fn the_skips_pass_an_hour_and_end_before_the_keepalives_of_tcp() {
    let all: Duration = (0..).map_while(super::skip_number).sum();
    assert_eq!(all.as_secs() / 60, 80);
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
        steps(0, |facts| overtime.next(facts, keepalives));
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
