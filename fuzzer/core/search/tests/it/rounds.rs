//! What `rounds` and `mixed` draw, counted over many executions.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::toy::{Toy, names};
use misrule_engine::Execution;
use misrule_search::{Archive, Plan, Source, StrategyEntry};
use misrule_small_raft::small_raft;
use misrule_world::{
    Argument, Choice, ChoiceKind, Context, Effect, FaultProfile, Input, Operation, Report, Rng, Run, Target,
    Vocabulary, Watch, target,
};

/// Runs a strategy for this many steps, and returns its plans with their choices. Every choice must be
/// possible.
fn sample(name: &str, run: &mut dyn Run, steps: usize) -> Vec<(Plan, Vec<Choice>)> {
    let mut strategy = StrategyEntry::named(name).unwrap().make(FaultProfile::Default, 30_000, 2, false);
    let archive = Archive::new(1);
    let mut rng = Rng::new(1);
    let mut report = Report::default();
    let mut all = Vec::new();
    let mut done = 0;
    while done < steps {
        let plan = strategy.plan(&archive, &mut rng);
        let mut execution = Execution::default();
        run.reset(1, Watch::default(), &mut report);
        // A recipe would draw it, much as `rounds` does.
        if plan.source == Source::Root {
            execution.choices = sample("rounds", run, 1).remove(0).1;
        }
        while execution.steps() < plan.tail
            && let Some(choice) = strategy.pick(run, &mut rng)
        {
            run.step(choice, &mut report);
            assert_eq!((report.effect, &report.violation), (Effect::Applied, &None), "{choice:?}");
            execution.choices.push(choice);
        }
        assert!(strategy.learn(&plan, &execution).is_continue());
        done += execution.choices.len();
        all.push((plan, execution.choices));
    }
    all
}

fn open(target: &Target, contract: &str) -> Box<dyn Run> {
    target.open(&target.setup(&[], contract, &[]).unwrap()).unwrap()
}

fn rounds(target: &Target, contract: &str) -> Vec<Vec<Choice>> {
    sample("rounds", &mut *open(target, contract), 50_000).into_iter().map(|(_, choices)| choices).collect()
}

const SERVER: u8 = 3;
const SAVE: u8 = 1;

/// Five nodes, of which only [`SERVER`] acts on requests. It sends a message for each, and writes a file for
/// [`SAVE`].
fn one_server() -> Target {
    let handle = |(): &mut (), input, cx: &mut Context<()>| {
        let (SERVER, Input::Request { operation, .. }) = (cx.me(), input) else { return };
        (0..SERVER).for_each(|to| cx.send(to, ()));
        if operation == SAVE
            && let Ok(file) = cx.disk().open_or_create("data")
        {
            // Operations fail from a crash point on.
            let _ = (0..3).try_for_each(|at| file.write_at(at, b"x").and_then(|()| file.sync_all()));
        }
    };
    target("one-server", move |_| {
        let operations = ["ping", "save"].map(|name| Operation::new(name, Argument::None)).into();
        Ok((Toy::new(Vocabulary { operations, ..names(5, &["Note"], &[], &[]) }, handle), ()))
    })
}

#[test]
fn clients_find_the_node_that_acts_on_requests() {
    let choices = rounds(&one_server(), "reorder,no-crash").concat();
    let asked: Vec<_> =
        choices.iter().filter(|it| it.kind() == ChoiceKind::Request).map(Choice::node).collect();
    let hits = asked.iter().filter(|node| **node == Some(SERVER)).count();
    assert!(hits * 2 > asked.len(), "{hits} of {}; by chance it would be a fifth", asked.len());
    assert!((0..5).all(|node| asked.contains(&Some(node))));
}

#[test]
fn clients_retry_more_often_than_they_give_up() {
    let choices = rounds(&small_raft(), "").concat();
    let [retried, abandoned] = [ChoiceKind::Retry, ChoiceKind::Abandon]
        .map(|kind| choices.iter().filter(|it| it.kind() == kind).count());
    assert!(retried > abandoned && abandoned > 0, "{retried} retried, {abandoned} abandoned");
}

#[test]
fn crash_points_hit_the_calls_that_write_including_the_first() {
    let executions = rounds(&one_server(), "reorder,posix-min");
    let interrupted = |choices: &[Choice], wanted: u8| -> Vec<bool> {
        let is_call = |pair: &&[Choice]| match pair[1] {
            Choice::Request { node: SERVER, operation, .. } => operation == wanted,
            _ => false,
        };
        choices.windows(2).filter(is_call).map(|pair| matches!(pair[0], Choice::CrashAt { .. })).collect()
    };
    let count = |operation| interrupted(&executions.concat(), operation).iter().filter(|it| **it).count();
    assert!(count(SAVE) > 10 * count(0).max(1), "{} against {}", count(SAVE), count(0));
    assert!(executions.iter().any(|choices| interrupted(choices, SAVE).first() == Some(&true)));
}

#[test]
#[ignore = "slow"]
fn rounds_keep_to_the_contract_and_use_what_it_allows() {
    use ChoiceKind::{Clog, Drop, Jump};
    for (contract, expected) in [
        ("reorder,capacity=1", [].as_slice()),
        ("reorder=2+loss", &[Drop]),
        ("tcp,down=1", &[]),
        ("fifo,clock=within-10%,jumps=9", &[Jump]),
        ("reorder,clock=within-10%,delay=5", &[Clog]),
    ] {
        let choices = rounds(&small_raft(), contract).concat();
        let count = |kind: ChoiceKind| choices.iter().filter(|choice| choice.kind() == kind).count();
        // Unless delays are bounded, a partition holds messages back without clogs, and only stray ones are
        // drawn.
        let least = |kind| if kind == Clog { choices.len() / 200 } else { 0 };
        let drawn: Vec<_> =
            [Clog, Drop, Jump].into_iter().filter(|kind| count(*kind) > least(*kind)).collect();
        assert_eq!(drawn, expected, "{contract}");
        assert!(count(ChoiceKind::Deliver) > choices.len() / 10, "{contract}");
    }
}

#[test]
#[ignore = "slow"]
fn nodes_reboot_between_deliveries_and_crash_together() {
    use ChoiceKind::{Crash, Deliver, Restart};
    let count = |target: Target, pattern: &[ChoiceKind]| {
        let executions = sample("rounds", &mut *open(&target, "reorder,posix-min"), 300_000);
        let kinds: Vec<_> = executions.iter().flat_map(|(_, choices)| choices).map(Choice::kind).collect();
        kinds.windows(pattern.len()).filter(|window| *window == pattern).count()
    };
    let outages = count(one_server(), &[Crash; 5]);
    let reboots = count(small_raft(), &[Deliver, Crash, Restart, Deliver]);
    // Without these two faults the counts are 25 and 0.
    assert!(outages > 80 && reboots > 80, "{outages} outages, {reboots} reboots");
}

#[test]
#[ignore = "slow"]
fn long_walks_never_exceed_their_share_of_mixed() {
    let mut walked = 0;
    let mut all = 0;
    for (plan, choices) in sample("mixed", &mut *open(&small_raft(), ""), 300_000) {
        all += choices.len();
        // Rounds end by themselves; `random` and `pct` use up their plan.
        walked += if !plan.keys && choices.len() == plan.tail as usize { choices.len() } else { 0 };
        assert!(walked * 20 <= all + all / 100, "{walked} of {all}");
    }
    assert!(walked * 64 > all, "{walked} of {all}");
}
