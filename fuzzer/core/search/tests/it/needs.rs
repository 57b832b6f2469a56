//! Two bugs that fail with one fingerprint are two failures where they need different faults; duplicates are
//! one.

use crate::common::{run, setup};
use misrule_search::{Campaign, Entry, Options};
use misrule_world::{
    Argument, BootError, Checker, ChoiceKind, Context, Expectation, Fields, Input, Operation, Report,
    Schedule, Seen, System, Target, Violation, Vocabulary, target,
};
use std::fmt::Display;

/// Nodes that count requests.
struct Counters(Vocabulary);

#[derive(Clone, Default)]
struct Count(u32);

impl Fields for Count {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        visit("count", &self.0);
    }
}

impl System for Counters {
    type Node = u32;
    type Message = ();
    type View = Count;

    fn vocabulary(&self) -> &Vocabulary {
        &self.0
    }

    fn boot(&self, _cx: &mut Context<()>) -> Result<u32, BootError> {
        Ok(0)
    }

    fn handle(&self, node: &mut u32, _input: Input<()>, _cx: &mut Context<()>) {
        *node += 1;
    }

    fn view(&self, node: &u32, out: &mut Count) {
        out.0 = *node;
    }

    fn kind(&self, _message: &()) -> u8 {
        0
    }
}

/// Two bugs: a node stops, or a node has counted to four. Both look the same.
struct Serves;

impl Checker<Counters> for Serves {
    fn reset(&mut self, _seen: &Seen<'_, Counters>, _report: &mut Report) {}

    fn after(&mut self, seen: &Seen<'_, Counters>, report: &mut Report) {
        if seen.up != 3 || seen.views.iter().any(|view| view.0 > 3) {
            report.violation.get_or_insert(Violation::new("counters", "serves", "a node does not serve"));
        }
    }
}

fn counters() -> Target {
    target("counters", |_| {
        let count = Operation { name: "count", argument: Argument::Fresh, weight: 1 };
        let names = Vocabulary { nodes: 2, operations: vec![count], ..Vocabulary::default() };
        Ok((Counters(names), Serves))
    })
}

#[test]
fn bugs_with_one_fingerprint_are_told_apart_by_the_faults_that_they_need() {
    let target = counters();
    let options = Options {
        guidance: "random".to_owned(),
        stop_after_executions: Some(2_000),
        stop_after_failures: 0,
        ..Options::default()
    };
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
    let options =
        Options { guidance: "random".to_owned(), stop_after_executions: Some(2_000), ..Options::default() };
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
