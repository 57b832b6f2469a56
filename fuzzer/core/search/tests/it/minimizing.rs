//! Failures while they are minimized: they are shown first, and minimizing ends when the observer wants it.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{setup, two_phase_commit};
use misrule_engine::{Attempts, Failure, Fingerprint, replay_recorded};
use misrule_search::{Campaign, Found, Observer, Options, Progress};
use misrule_testing::campaign;
use misrule_world::{Choice, Schedule, Violation, mix};

#[derive(Default)]
struct Watching {
    stop_after: Option<u64>,
    found: Vec<(Violation, Vec<Choice>)>,
    /// The length of the best schedule, after each execution.
    lengths: Vec<usize>,
    better: Vec<Choice>,
}

impl Observer for Watching {
    fn progress(&mut self, _: &Progress) -> bool {
        false
    }

    fn failed(&mut self, found: &Found) {
        assert!(self.lengths.is_empty(), "shown before it is minimized");
        self.found.push((found.violation.clone(), found.choices.clone()));
    }

    fn minimizing(&mut self, attempts: &Attempts<'_>) -> bool {
        assert_eq!(self.found.len(), 1);
        self.lengths.push(attempts.steps());
        self.better = attempts.choices();
        self.stop_after.is_some_and(|stop| attempts.executions >= stop)
    }
}

fn watched(stop_after: Option<u64>) -> (Watching, Failure) {
    let target = two_phase_commit();
    let setup = setup(&target, &[("bug", "stale-vote-counted")], &[]);
    let options = Options { guidance: "random".to_owned(), ..Options::default() };
    let mut watching = Watching { stop_after, ..Watching::default() };
    let asked = Campaign { target: &target, setup: &setup, options: &options, corpus: &[] };
    let failure = campaign(&asked, &mut watching).unwrap().failures.remove(0);
    let shrunk = failure.shrunk.iter().map(|it| (&*it.name, &*it.to));
    let settings = misrule_engine::settings_with(&target, &setup.settings, shrunk).unwrap();
    let smallest = misrule_world::Setup { settings, ..setup.clone() };
    let (violation, found) = &watching.found[0];
    let fingerprint = Fingerprint::of(violation);
    // What was found fails, and so does the best schedule at any moment.
    for (setup, choices) in [(&setup, found), (&setup, &watching.better), (&smallest, &failure.minimized)] {
        let mut run = target.open(setup).unwrap();
        let schedule = Schedule { choices: choices.clone(), tail: None };
        let wanted = fingerprint.to_string();
        let replay = replay_recorded(&mut *run, mix(1), &schedule, Some(&wanted), false, &mut |_, _| {});
        assert_eq!(replay.fingerprint(), Some(fingerprint));
    }
    (watching, failure)
}

#[test]
#[ignore = "slow"]
fn a_failure_is_shown_before_it_is_minimized() {
    let (watching, failure) = watched(None);
    assert!(failure.minimal && watching.lengths.len() as u64 >= failure.executions_minimize);
    assert!(watching.lengths.windows(2).all(|pair| pair[1] <= pair[0]), "{:?}", watching.lengths);
    assert_eq!(watching.found[0].1, failure.found);
}

#[test]
fn minimizing_ends_with_the_observer() {
    let (watching, failure) = watched(Some(20));
    assert!(!failure.minimal && failure.minimized.len() < failure.found.len());
    // What is under way when it stops may take some executions more.
    assert!((20..40).contains(&watching.lengths.len()), "{}", watching.lengths.len());
}
