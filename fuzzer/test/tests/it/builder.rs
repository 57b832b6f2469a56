//! `cluster`, `system` and what they build.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use misrule::world::bits;
use misrule::{
    Actor, Actors, Campaign, Checker, Choice, Context, Kinds, Report, Run, Seen, Target, TargetBuilder,
    Violation, Watch, cluster, names,
};

names! {
    /// Variants of every form.
    #[derive(PartialEq)]
    enum Message { Unit, Tuple(u8, u8), Struct { count: u32 }, }
    enum Timer { Count, Stop, Never }
}

#[derive(Clone, Debug)]
struct Counter {
    count: u32,
    #[expect(dead_code, reason = "reports show it")]
    name: &'static str,
}

impl Actor for Counter {
    type Message = Message;
    type Timer = Timer;

    fn start(cx: &mut Context<Message>) -> Self {
        cx.set(Timer::Count);
        cx.set(Timer::Stop);
        Self { count: 0, name: "a, b" }
    }

    fn receive(&mut self, _: u8, _: Message, _: &mut Context<Message>) {}

    fn timeout(&mut self, timer: Timer, cx: &mut Context<Message>) {
        match timer {
            Timer::Count => {
                self.count += 1;
                cx.set(Timer::Count);
            }
            Timer::Stop => cx.cancel(Timer::Count),
            Timer::Never => panic!("nobody sets it"),
        }
    }
}

fn counters() -> TargetBuilder<Actors<Counter>> {
    cluster("counters", 2)
}

const COUNT: Choice = Choice::Timer { node: 0, timer: 0 };

fn started(target: &Target, watch: Watch) -> (Box<dyn Run>, Report) {
    let mut run = target.open(&target.setup(&[], "", &[]).unwrap()).unwrap();
    let mut report = Report::default();
    run.reset(1, watch, &mut report);
    (run, report)
}

fn property(report: &Report) -> Option<&str> {
    report.violation.as_ref().map(|violation| &*violation.property)
}

#[test]
fn variants_are_numbered_and_named_in_order() {
    let messages = [Message::Unit, Message::Tuple(1, 2), Message::Struct { count: 3 }];
    assert_eq!(messages.each_ref().map(Kinds::number), [0, 1, 2]);
    assert_eq!(Message::NAMES, ["Unit", "Tuple", "Struct"]);
    assert_ne!(messages[0], messages[1]);
}

#[test]
fn timers_are_set_fired_and_cancelled_by_name() {
    let (mut run, mut report) = started(&counters().target(), Watch::default());
    let timers = |run: &dyn Run| bits(run.enabled().timers[0]).collect::<Vec<_>>();
    assert_eq!(run.about().vocabulary.timers, ["Count", "Stop", "Never"]);
    assert_eq!(timers(&*run), [0, 1]);
    run.step(Choice::Timer { node: 0, timer: 1 }, &mut report);
    assert!(timers(&*run).is_empty());
}

#[test]
fn an_invariant_is_checked_at_the_start_and_after_each_step() {
    let at_once = counters().invariant("fine", |_| true).invariant("counted", |nodes| nodes[1].count > 0);
    assert_eq!(property(&started(&at_once.target(), Watch::default()).1), Some("counted"));

    let target = counters().invariant("below-2", |nodes| nodes[0].count < 2).target();
    let (mut run, mut report) = started(&target, Watch::default());
    run.step(COUNT, &mut report);
    assert_eq!(property(&report), None);
    run.step(COUNT, &mut report);
    assert_eq!(property(&report), Some("below-2"));
}

#[test]
fn the_message_has_the_states_unless_they_are_long() {
    let message = |nodes| {
        let target = cluster::<Counter>("counters", nodes).invariant("never", |_| false).target();
        started(&target, Watch::default()).1.violation.unwrap().message
    };
    assert_eq!(message(1), "false for n1 (count=0 name=\"a, b\")");
    assert!(message(20).starts_with("false for the fields count, name of n1, n2, "), "{}", message(20));
}

#[test]
fn a_report_shows_the_fields_of_a_node() {
    let (mut run, mut report) = started(&counters().target(), Watch { trace: true, ..Watch::default() });
    let changes = |report: &Report| -> Vec<String> {
        let changes = &report.trace.as_ref().unwrap().changes;
        changes.iter().map(|change| format!("{}={}", change.field, change.after)).collect()
    };
    assert_eq!(changes(&report)[..2], ["count=0", "name=\"a, b\""]);
    run.step(COUNT, &mut report);
    assert_eq!(changes(&report), ["count=1"]);
}

#[test]
fn a_node_that_cannot_start_is_a_failure_and_no_invariant_sees_it() {
    #[derive(Clone, Debug)]
    struct Broken;

    impl Actor for Broken {
        type Message = Message;
        type Timer = ();

        fn start(cx: &mut Context<Message>) -> Self {
            assert_eq!(cx.me(), 0, "only one starts");
            Self
        }

        fn receive(&mut self, _: u8, _: Message, _: &mut Context<Message>) {}
    }

    let target =
        cluster::<Broken>("broken", 2).invariant("all", |nodes| matches!(*nodes[1], Broken)).target();
    let result = Campaign::new(target).seed(1).executions(5).run();
    assert_eq!(result.failures().len(), 1);
    assert!(result.failures()[0].message.contains("only one starts"), "{result}");
}

/// Fails at the third step that it sees.
#[derive(Clone)]
struct Steps(u32);

impl Checker<Actors<Counter>> for Steps {
    fn reset(&mut self, _: &Seen<'_, Actors<Counter>>, _: &mut Report) {
        self.0 = 0;
    }

    fn after(&mut self, _: &Seen<'_, Actors<Counter>>, report: &mut Report) {
        self.0 += 1;
        if self.0 == 3 {
            report.violation = Some(Violation::new("steps", "two-steps", "a third step"));
        }
    }
}

#[test]
fn a_snapshot_has_clones_of_the_nodes_and_of_the_checker() {
    assert!(started(&counters().target(), Watch::default()).0.save().is_none());

    let builder = counters().invariant("below-4", |nodes| nodes[0].count < 4).checker(Steps(0));
    let (mut run, mut report) = started(&builder.snapshots().target(), Watch::default());
    run.step(COUNT, &mut report);
    let snapshot = run.save().unwrap();
    for _ in 0..3 {
        assert!(run.restore(&snapshot, Watch::default()));
        for expected in [None, Some("two-steps"), Some("below-4")] {
            run.step(COUNT, &mut report);
            assert_eq!(property(&report), expected);
        }
    }
}

#[test]
fn a_name_that_a_schedule_cannot_carry_is_refused() {
    for name in ["", "two words", "#1", "-x", "taken"] {
        let add = move || drop(counters().invariant("taken", |_| true).invariant(name, |_| true));
        assert!(std::panic::catch_unwind(add).is_err(), "{name}");
    }
    assert!(std::panic::catch_unwind(|| drop(cluster::<Counter>("two words", 2))).is_err());
}

/// Sends empty messages. The second one makes it use the wrong enum as a timer.
#[derive(Clone, Debug)]
struct Confused(u8);

impl Actor for Confused {
    type Message = ();
    type Timer = ();

    fn start(cx: &mut Context<()>) -> Self {
        cx.send(0, ());
        Self(0)
    }

    fn receive(&mut self, _: u8, (): (), cx: &mut Context<()>) {
        self.0 += 1;
        if self.0 == 2 {
            cx.set(Timer::Count);
        }
    }
}

#[test]
fn a_foreign_timer_is_blamed_on_its_caller_in_a_schedule_that_replays() {
    let target = cluster::<Confused>("confused", 2).target();
    let result = Campaign::new(target.clone()).seed(1).executions(50).run();
    let failure = &result.failures()[0];
    assert!(
        failure.message.contains("tests/it/builder.rs") && failure.message.contains("`Count` is not"),
        "{result}"
    );
    let replay = std::panic::AssertUnwindSafe(|| misrule::assert_passes(target, &failure.schedule));
    let text = std::panic::catch_unwind(replay).unwrap_err().downcast::<String>().unwrap();
    assert!(text.starts_with("no-panic"), "{text}");
}

#[test]
fn a_cluster_that_never_sends_does_not_pass() {
    let result = Campaign::new(counters().target()).seed(1).steps(10_000).run();
    assert!(!result.is_ok() && result.failures().is_empty(), "{result}");
    assert!(result.to_string().contains("no node got a message"), "{result}");
}

#[test]
fn other_targets_that_never_send_get_a_warning() {
    let mut target = counters().target();
    target.must_talk = false;
    let result = Campaign::new(target).seed(1).steps(10_000).run();
    assert!(result.is_ok() && result.to_string().contains("no node got a message"), "{result}");
}

#[test]
fn a_pass_says_if_the_target_has_no_property() {
    let warns =
        |target| Campaign::new(target).seed(1).executions(1).run().to_string().contains("no invariant");
    assert!(warns(counters().target()));
    assert!(!warns(counters().invariant("always", |_| true).target()));
}

#[test]
fn a_campaign_without_a_possible_step_ends_and_does_not_pass() {
    #[derive(Clone, Debug)]
    struct Idle;

    impl Actor for Idle {
        type Message = ();
        type Timer = ();

        fn start(_: &mut Context<()>) -> Self {
            Self
        }

        fn receive(&mut self, _: u8, (): (), _: &mut Context<()>) {}
    }

    let result = Campaign::new(cluster::<Idle>("idle", 1).target()).contract("no-crash").seed(1).run();
    assert!(!result.is_ok() && result.to_string().contains("no step was possible"), "{result}");
}

#[test]
fn a_timer_without_a_handler_is_a_failure() {
    #[derive(Clone, Debug)]
    struct Deaf;

    impl Actor for Deaf {
        type Message = ();
        type Timer = Timer;

        fn start(cx: &mut Context<()>) -> Self {
            cx.set(Timer::Count);
            Self
        }

        fn receive(&mut self, _: u8, (): (), _: &mut Context<()>) {}
    }

    let result = Campaign::new(cluster::<Deaf>("deaf", 1).target()).seed(1).executions(5).run();
    assert!(result.failures()[0].message.contains("does not implement `timeout`"), "{result}");
}

#[test]
fn a_wrong_address_is_quoted() {
    #[derive(Clone, Debug)]
    struct Lost;

    impl Actor for Lost {
        type Message = ();
        type Timer = ();

        fn start(cx: &mut Context<()>) -> Self {
            cx.send(cx.nodes(), ());
            Self
        }

        fn receive(&mut self, _: u8, (): (), _: &mut Context<()>) {}
    }

    let (_, report) = started(&cluster::<Lost>("lost", 3).target(), Watch::default());
    assert!(report.violation.unwrap().message.contains("(number 3, of 0 to 2)"));
}

#[test]
fn a_checker_sees_inputs_sends_and_disk_operations_under_every_watch() {
    #[derive(Clone, Debug)]
    struct Writer;

    impl Actor for Writer {
        type Message = Message;
        type Timer = Timer;

        fn start(cx: &mut Context<Message>) -> Self {
            cx.set(Timer::Count);
            Self
        }

        fn timeout(&mut self, _: Timer, cx: &mut Context<Message>) {
            cx.disk().append(&[1]).unwrap();
            cx.disk().sync().unwrap();
            cx.send(1, Message::Unit);
        }

        fn receive(&mut self, _: u8, _: Message, _: &mut Context<Message>) {}
    }

    /// Fails with what it has seen.
    #[derive(Clone)]
    struct Spy;

    impl Checker<Actors<Writer>> for Spy {
        fn reset(&mut self, _: &Seen<'_, Actors<Writer>>, _: &mut Report) {}

        fn after(&mut self, seen: &Seen<'_, Actors<Writer>>, report: &mut Report) {
            let text = format!("{} {:?} {}", seen.input.is_some(), seen.sends, seen.operations.len());
            report.violation = Some(Violation::new("spy", "sees-nothing", text));
        }
    }

    let target = cluster::<Writer>("writers", 2).checker(Spy).snapshots().target();
    for options in 0..32 {
        let has = |bit: u32| options >> bit & 1 == 1;
        let watch = Watch { keys: has(0), model: has(1), conformance: has(2), trace: has(3) };
        let (mut run, mut report) = started(&target, watch);
        if has(4) && !watch.trace {
            let snapshot = run.save().unwrap();
            assert!(run.restore(&snapshot, watch));
        }
        run.step(COUNT, &mut report);
        assert_eq!(report.violation.unwrap().message, "true [(1, Unit)] 2", "{watch:?}");
    }
}
