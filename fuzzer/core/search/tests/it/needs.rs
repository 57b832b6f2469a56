//! Two bugs that fail with one fingerprint are two failures where they need different faults; duplicates are one.

use crate::common::{run, setup};
use misrule_search::Options;
use misrule_world::{
    Argument, BootError, Checker, ChoiceKind, Context, Fields, Input, Operation, Report, Seen, System,
    Target, Violation, Vocabulary, target,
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
    assert_eq!(needs, [vec![], vec![ChoiceKind::Crash]], "two failures");
    assert_eq!(all.failures[0].fingerprint, all.failures[1].fingerprint);
    assert_eq!(
        all.failures.iter().map(|failure| failure.count).sum::<u64>(),
        2_000,
        "duplicates are counted"
    );
}
