//! What a contract excludes does not happen: in no campaign, whatever the strategy, and in no schedule.

use crate::common::{run, setup};
use misrule_engine::replay;
use misrule_search::{Options, STRATEGIES};
use misrule_world::{
    Argument, BootError, Checker, Choice, ChoiceKind, Context, DiskFile, DiskOutcome, FaultProfile, Fields,
    Input, Keep, MessageId, NO_CLIENT, Operation, Report, Schedule, Seen, System, Target, Violation,
    Vocabulary, Watch, target,
};
use std::fmt::Display;

/// Nodes that write to a file with each request and tell the next node.
struct Writers(Vocabulary);

impl Writers {
    fn new() -> Self {
        let put = Operation { name: "put", argument: Argument::Fresh, weight: 1 };
        Self(Vocabulary { nodes: 5, kinds: vec!["Put"], operations: vec![put], ..Vocabulary::default() })
    }
}

#[derive(Clone, Default)]
struct Nothing;

impl Fields for Nothing {
    fn fields(&self, _visit: &mut dyn FnMut(&str, &dyn Display)) {}
}

impl System for Writers {
    type Node = Option<DiskFile>;
    type Message = u32;
    type View = Nothing;

    fn vocabulary(&self) -> &Vocabulary {
        &self.0
    }

    fn boot(&self, cx: &mut Context<u32>) -> Result<Option<DiskFile>, BootError> {
        Ok(cx.disk().open_or_create("log").ok())
    }

    fn handle(&self, node: &mut Option<DiskFile>, input: Input<u32>, cx: &mut Context<u32>) {
        let (Some(file), Input::Request { argument, .. }) = (node, input) else { return };
        if file.write_at(0, &argument.to_le_bytes()).and_then(|()| file.sync_all()).is_ok() {
            cx.send((cx.me() + 1) % cx.nodes(), argument);
        }
    }

    fn view(&self, _node: &Option<DiskFile>, _out: &mut Nothing) {}

    fn kind(&self, _message: &u32) -> u8 {
        0
    }
}

/// Fails where more nodes are down than the contract allows.
struct Down(u32);

impl Checker<Writers> for Down {
    fn reset(&mut self, _seen: &Seen<'_, Writers>, _report: &mut Report) {}

    fn after(&mut self, seen: &Seen<'_, Writers>, report: &mut Report) {
        if seen.views.len() as u32 - seen.up.count_ones() > self.0 {
            report.violation.get_or_insert(Violation::new("down", "few-are-down", "too many are down"));
        }
    }
}

fn writers(contract: &str, down: u32) -> Target {
    target("writers", move |_| Ok((Writers::new(), Down(down)))).contract(contract)
}

#[test]
#[ignore = "slow"]
fn nightly_no_strategy_lets_more_nodes_crash_than_the_contract() {
    for strategy in STRATEGIES {
        for (contract, down) in [("no-crash", 0), ("posix-min,down=1", 1), ("posix-min,down=2", 2)] {
            let target = writers(contract, down);
            let options = Options {
                guidance: strategy.name.to_owned(),
                faults: FaultProfile::Heavy,
                stop_after_executions: Some(300),
                steps_max: 200,
                ..Options::default()
            };
            let outcome = run(&target, &setup(&target, &[], &["trace"]), &options);
            assert_eq!(outcome.failures, [], "{} under {contract}", strategy.name);
            let crashes = outcome.summary.choices[ChoiceKind::Crash as usize];
            let some = crashes.applied > 0;
            assert!(some || down == 0 || strategy.name != "random", "random draws crashes");
            assert!(!some || down > 0, "{} under {contract}: {crashes:?}", strategy.name);
        }
    }
}

/// Fails where two requests have the same value, which [`Argument::Fresh`] rules out.
#[derive(Default)]
struct Distinct(Vec<u32>);

impl Checker<Writers> for Distinct {
    fn reset(&mut self, _seen: &Seen<'_, Writers>, _report: &mut Report) {
        self.0.clear();
    }

    fn after(&mut self, seen: &Seen<'_, Writers>, report: &mut Report) {
        let Choice::Request { argument, .. } = seen.choice else { return };
        if self.0.contains(&argument) {
            report.violation.get_or_insert(Violation::new(
                "values",
                "values-are-fresh",
                "a value came twice",
            ));
        }
        self.0.push(argument);
    }
}

#[test]
#[ignore = "slow"]
fn mutants_never_use_a_fresh_value_twice() {
    let target = target("writers", |_| Ok((Writers::new(), Distinct::default())));
    let options = Options {
        guidance: "frontier".to_owned(),
        stop_after_executions: Some(1_500),
        steps_max: 60,
        ..Options::default()
    };
    let outcome = run(&target, &setup(&target, &[], &["trace"]), &options);
    assert_eq!(outcome.failures, []);
    assert!(outcome.summary.mutators.iter().any(|it| it.name == "act" && it.executions > 10));
}

#[test]
fn a_schedule_is_told_what_the_contract_excludes() {
    let crash = |node| Choice::Crash { node, keep: Keep::NONE };
    let point = |node| Choice::CrashAt { node, at: 1, keep: Keep::NONE };
    let put = |node| Choice::Request { node, operation: 0, argument: 1, client: NO_CLIENT };
    let sent = MessageId::new(0, 1, 0, 1);
    let disk = Choice::Disk { node: 0, outcome: DiskOutcome::SyncFails, at: 1 };
    let none = "the contract excludes crashes";
    let one = "the contract does not let more nodes be down";
    for (contract, choices, drift) in [
        (
            "fifo",
            vec![put(0), Choice::Drop(sent)],
            Some((1, "the contract does not let a link lose messages")),
        ),
        (
            "reorder+loss",
            vec![put(0), Choice::Duplicate(sent)],
            Some((1, "the contract does not let a link duplicate messages")),
        ),
        ("posix-min", vec![disk], Some((0, "the contract excludes the outcome"))),
        ("fifo+loss+dup,fsync-keeps", vec![put(0), Choice::Duplicate(sent), Choice::Drop(sent), disk], None),
        ("no-crash", vec![crash(0)], Some((0, none))),
        ("no-crash", vec![point(0)], Some((0, none))),
        ("down=1", vec![crash(0), crash(1)], Some((1, one))),
        ("down=1", vec![crash(0), point(1)], Some((1, one))),
        ("down=1", vec![crash(0), Choice::Restart { node: 0 }, crash(1)], None),
        // A node that crashes while it starts is down already.
        ("down=1", vec![crash(0), point(0), Choice::Restart { node: 0 }], None),
        // The crash point was allowed, and is not any more when its call comes.
        ("down=1", vec![point(0), crash(1), put(0)], None),
    ] {
        let target = writers(contract, 1);
        let mut run = target.open(&setup(&target, &[], &[])).expect("a valid setup");
        let schedule = Schedule { choices, tail: None };
        let shown = replay(&mut *run, 1, &schedule, Watch::default(), true, &mut |_, _| {});
        assert_eq!(
            (shown.drift, shown.violation),
            (Vec::from_iter(drift), None),
            "{contract}: {:?}",
            schedule.choices
        );
    }
}
