//! Two bugs that fail with one fingerprint are two failures where they need different faults; duplicates are
//! one.

use crate::common::{executions, run, setup};
use crate::toy::{Toy, after, names};
use misrule_engine::bugs::{Bug, Rule};
use misrule_search::{Campaign, Entry, Observer, Options, Progress};
use misrule_world::{ChoiceKind, Expectation, Report, Schedule, Seen, Target, Violation, target};

/// Nodes that count requests, with two bugs: a node stops, or it has counted to four. Both look the same.
fn counters() -> Target {
    let serves = |seen: &Seen<'_, Toy<u32>>, report: &mut Report| {
        if seen.up != 3 || seen.views.iter().any(|view| view.0 > 3) {
            report.violation.get_or_insert(Violation::new("counters", "serves", "a node does not serve"));
        }
    };
    let counters = || Toy::new(names(2, &[], &[], &["count"]), |count, _, _| *count += 1);
    target("counters", move |_| Ok((counters(), after(serves))))
}

#[test]
fn bugs_with_one_fingerprint_are_told_apart_by_the_faults_that_they_need() {
    let target = counters();
    let options = Options { stop_after_failures: 0, ..executions("random", 2_000) };
    let all = run(&target, &setup(&target, &[], &[]), &options);
    let mut needs: Vec<_> = all.failures.iter().map(misrule_engine::Failure::needs).collect();
    needs.sort();
    assert_eq!(needs, [vec![], vec![ChoiceKind::Crash.word()]], "two failures");
    assert_eq!(all.failures[0].fingerprint, all.failures[1].fingerprint);
    assert_eq!(
        all.failures.iter().map(|failure| failure.count).sum::<u64>(),
        2_000,
        "duplicates are counted"
    );
}

#[test]
fn a_kept_failure_hides_no_other_bug_with_its_fingerprint() {
    let target = counters();
    let setup = setup(&target, &[], &[]);
    let options = executions("random", 2_000);
    let both = run(&target, &setup, &Options { stop_after_failures: 0, ..options.clone() }).failures;
    let kept = |failure: &misrule_engine::Failure| Entry {
        name: "kept".to_owned(),
        setup: setup.clone(),
        seed: 0,
        schedule: Schedule { choices: failure.minimized.clone(), tail: None },
        expect: Expectation::Fail {
            property: "serves".to_owned(),
            fingerprint: failure.fingerprint.to_string(),
        },
        has_outdated_fingerprint: false,
        before_fix: None,
        target: None,
    };
    let entries: Vec<Entry> = both.iter().map(kept).collect();
    // The faults that each new failure needs, and whether the campaign ended early.
    let new_with = |corpus: &[Entry]| {
        let campaign = Campaign { target: &target, setup: &setup, options: &options, corpus };
        let outcome = misrule_testing::campaign(&campaign, &mut ()).unwrap();
        let new = outcome.failures.iter().filter(|failure| !failure.known);
        (new.map(misrule_engine::Failure::needs).collect::<Vec<_>>(), outcome.summary.executions < 2_000)
    };
    assert_eq!(new_with(&entries[..1]), (vec![both[1].needs()], true));
    assert_eq!(new_with(&entries[1..]), (vec![both[0].needs()], true));
    assert_eq!(new_with(&entries), (Vec::new(), false));
}

#[test]
fn a_task_ends_at_the_first_failure_that_an_open_bug_may_excuse() {
    struct Counts(Vec<u64>);
    impl Observer for Counts {
        fn progress(&mut self, progress: &Progress) -> bool {
            self.0.push(progress.executions);
            self.0.len() == 2
        }
    }
    let target = counters();
    let rules = vec![Rule { properties: vec!["serves".to_owned()], ..Rule::default() }];
    let options = Options {
        bugs: [Bug { rules, ..Bug::default() }].into(),
        guidance: "random".to_owned(),
        ..Options::default()
    };
    let campaign =
        Campaign { target: &target, setup: &setup(&target, &[], &[]), options: &options, corpus: &[] };
    let mut counts = Counts(Vec::new());
    let outcome = misrule_testing::campaign(&campaign, &mut counts).unwrap();
    assert!(outcome.failures[0].known);
    assert_eq!(counts.0, [1, 1], "the second execution is the first of another task");
}
