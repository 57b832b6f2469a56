//! A limit of misrule is no failure of the target, and a real stall stays one.

use crate::common::{Canceled, replayed};
use crate::toy::{Liveness, Toy, names};
use misrule_engine::RecoveryEnd;
use misrule_world::{
    Choice, Context, Contract, Input, NodeId, Recovering, Recovers, Recovery, Run, Vocabulary, World,
};

const TICK: Choice = Choice::Timer { node: 0, timer: 0 };
const STEPS_MAX: u32 = 100;
const NEVER: u64 = u64::MAX;

type Counter = Toy<u64>;

/// What the checker tells about the count.
#[derive(Clone, Copy, Debug)]
enum Tells {
    Nothing,
    /// The count, in words only.
    Text,
    /// The count in words, and a measure that falls until the count has this value.
    MeasureUntil(u64),
}

struct Promise {
    goal: u64,
    rounds_max: u32,
    tells: Tells,
}

impl Recovers<Counter> for Promise {
    fn policy(&self) -> Recovery {
        let rounds_max = self.rounds_max;
        let timers = vec![1_000_000];
        Recovery { rounds_max, steps_max: STEPS_MAX, timers, ..Recovery::default() }
    }

    fn progressed(&self, now: &Recovering<'_, Counter>) -> bool {
        now.views[0].0 >= self.goal
    }

    fn remaining(&self, now: &Recovering<'_, Counter>) -> Option<u64> {
        let Tells::MeasureUntil(until) = self.tells else { return None };
        Some(until.saturating_sub(now.views[0].0))
    }

    fn waits_for(&self, now: &Recovering<'_, Counter>, _: NodeId) -> String {
        match self.tells {
            Tells::Nothing => "the goal".to_owned(),
            Tells::Text | Tells::MeasureUntil(_) => format!("more than {}", now.views[0].0),
        }
    }
}

/// One node that counts its steps, one per round. Its timer makes a file `bytes` longer. It counts in local
/// steps, like a node that works off a queue, or in messages to itself.
fn world(bytes: u64, has_queue: bool, goal: Promise) -> impl Run {
    let next = move |cx: &mut Context<()>| if has_queue { cx.enable_local(0) } else { cx.send(0, ()) };
    let names = Vocabulary { locals: vec!["count"], ..names(1, &["Next"], &["write"], &[]) };
    let counter = Counter::new(names, move |count, input, cx| {
        *count += 1;
        let Input::Timer(timer) = input else { return next(cx) };
        let file = cx.disk().open_or_create("file").expect("a file");
        file.set_len(*count * bytes).expect("room");
        cx.set_timer(timer);
    });
    let counter = counter.booting(move |cx| {
        next(cx);
        cx.set_timer(0);
        Ok(0)
    });
    World::new(counter, Liveness(Some(goal)), Contract::default())
}

/// The count rises by one per step and round.
#[test]
fn a_core_that_still_advances_is_inconclusive_and_a_livelock_stalls() {
    use RecoveryEnd::{Inconclusive, Progressed, Stalled};
    for (goal, rounds_max, tells, end) in [
        (80, 400, Tells::Nothing, Progressed),
        // Gets there after the step limit.
        (101, 400, Tells::Nothing, Inconclusive),
        (700, 400, Tells::Nothing, Inconclusive),
        (300, 400, Tells::MeasureUntil(10), Inconclusive),
        // Far from there, and visibly on its way.
        (1_000_000, 400, Tells::MeasureUntil(1_000_000), Inconclusive),
        (1_000_000, 50, Tells::MeasureUntil(1_000_000), Inconclusive),
        (1_000_000, 2_000_000, Tells::Text, Inconclusive),
        // The count grows forever and achieves nothing.
        (NEVER, 50, Tells::Text, Stalled),
        (NEVER, 400, Tells::Text, Stalled),
        (NEVER, 2_000_000, Tells::Nothing, Stalled),
        (NEVER, 50, Tells::MeasureUntil(10), Stalled),
        (NEVER, 2_000_000, Tells::MeasureUntil(10), Stalled),
    ] {
        let case = format!("goal {goal}, {rounds_max} rounds, {tells:?}");
        let shown = replayed(
            &mut world(0, false, Promise { goal, rounds_max, tells }),
            &[Choice::Recover { core: 1 }],
        );
        let recovered = shown.recovery.unwrap();
        assert_eq!(recovered.end, end, "{case}");
        assert_eq!(shown.violation.is_some(), end == Stalled, "{case}");
        assert_eq!(shown.inconclusive().is_some(), end == Inconclusive, "{case}");
        // The grace period is in no trace and no count.
        assert!(recovered.steps <= STEPS_MAX, "{case}");
        assert_eq!(shown.trace.steps.len(), recovered.steps as usize + 2, "{case}");
    }
}

#[test]
fn a_queue_that_the_measure_does_not_see_counts_until_the_promised_time_is_over() {
    for (rounds_max, end) in [(2_000_000, RecoveryEnd::Inconclusive), (400, RecoveryEnd::Stalled)] {
        let promise = Promise { goal: 1_000_000, rounds_max, tells: Tells::MeasureUntil(10) };
        let shown = replayed(&mut world(0, true, promise), &[Choice::Recover { core: 1 }]);
        assert_eq!(shown.recovery.unwrap().end, end);
    }
}

#[test]
fn a_stall_is_described_as_it_was_at_the_step_limit() {
    let goal = Promise { goal: NEVER, rounds_max: 400, tells: Tells::Text };
    let message =
        replayed(&mut world(0, false, goal), &[Choice::Recover { core: 1 }]).violation.unwrap().message;
    assert!(message.contains("(100 steps), all nodes run: n1 waits for more than 100;"), "{message}");
}

#[test]
fn a_canceled_replay_is_not_blamed_on_a_full_disk() {
    let promise = Promise { goal: NEVER, rounds_max: 10, tells: Tells::Nothing };
    let mut run = Canceled { run: Box::new(world(0, false, promise)) };
    for choice in [TICK, Choice::Recover { core: 1 }] {
        let why = replayed(&mut run, &[choice]).inconclusive();
        assert_eq!(why.as_deref(), Some("inconclusive: the execution was canceled"), "{choice:?}");
    }
}

#[test]
#[ignore = "slow"]
fn files_that_grow_over_many_steps_end_the_execution_undecided() {
    let mut run = world(48 << 20, false, Promise { goal: NEVER, rounds_max: 10, tells: Tells::Nothing });
    let full = replayed(&mut run, &[TICK, TICK, TICK, TICK, Choice::Recover { core: 1 }]);
    assert_eq!((full.steps(), &full.violation, full.recovery, full.drift.len()), (3, &None, None, 0));
    assert!(full.inconclusive().unwrap().contains("128 MiB"));
    let in_recovery = replayed(&mut run, &[TICK, TICK, TICK, Choice::Recover { core: 1 }]);
    assert_eq!((in_recovery.ended_early, in_recovery.violation), (true, None));
    let large = replayed(&mut run, &[TICK, TICK]);
    assert_eq!((large.steps(), large.inconclusive(), large.violation), (2, None, None));
    assert_eq!(run.about().tally.undecided, [("disk-bytes-per-node", 2)]);
}
