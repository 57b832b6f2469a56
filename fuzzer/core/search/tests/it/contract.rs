//! What a contract excludes does not happen: in no campaign, whatever the strategy, and in no schedule.

use crate::common::{executions, run, setup};
use crate::toy::{Toy, after, names, request};
use misrule_engine::replay;
use misrule_search::{Options, STRATEGIES};
use misrule_world::{
    Checker, Choice, ChoiceKind, DiskFile, DiskOutcome, FaultProfile, Input, Keep, MessageId, Report,
    Schedule, Seen, Target, Violation, Watch, target,
};

type Writers = Toy<Option<DiskFile>, u32>;

/// Nodes that write to a file with each request and tell the next node.
fn five_writers() -> Writers {
    let writers = Writers::new(names(5, &["Put"], &[], &["put"]), |node, input, cx| {
        let (Some(file), Input::Request { argument, .. }) = (node, input) else { return };
        if file.write_at(0, &argument.to_le_bytes()).and_then(|()| file.sync_all()).is_ok() {
            cx.send((cx.me() + 1) % cx.nodes(), argument);
        }
    });
    writers.booting(|cx| Ok(cx.disk().open_or_create("log").ok()))
}

/// Fails if more than `down` nodes are down.
fn writers(contract: &str, down: u32) -> Target {
    let check = move |seen: &Seen<'_, Writers>, report: &mut Report| {
        if seen.views.len() as u32 - seen.up.count_ones() > down {
            report.violation.get_or_insert(Violation::new("down", "few-are-down", "too many are down"));
        }
    };
    target("writers", move |_| Ok((five_writers(), after(check)))).contract(contract)
}

#[test]
#[ignore = "slow"]
fn nightly_no_strategy_lets_more_nodes_crash_than_the_contract() {
    for strategy in STRATEGIES {
        for (contract, down) in [("no-crash", 0), ("posix-min,down=1", 1), ("posix-min,down=2", 2)] {
            let target = writers(contract, down);
            let options =
                Options { faults: FaultProfile::Heavy, steps_max: 200, ..executions(strategy.name, 300) };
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
            report.violation = Some(Violation::new("values", "values-are-fresh", "a value came twice"));
        }
        self.0.push(argument);
    }
}

#[test]
#[ignore = "slow"]
fn mutants_never_use_a_fresh_value_twice() {
    let target = target("writers", |_| Ok((five_writers(), Distinct::default())));
    let options = Options { steps_max: 60, ..executions("frontier", 1_500) };
    let outcome = run(&target, &setup(&target, &[], &["trace"]), &options);
    assert_eq!(outcome.failures, []);
    assert!(outcome.summary.mutators.iter().any(|it| it.name == "act" && it.executions > 10));
}

#[test]
fn a_schedule_is_told_what_the_contract_excludes() {
    let crash = |node| Choice::Crash { node, keep: Keep::NONE };
    let point = |node| Choice::CrashAt { node, at: 1, keep: Keep::NONE };
    let put = |node| request(node, 0, 1);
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
