use super::{campaign, failure};
use misrule::{Actor, Actors, Context, Setting, Target, TargetBuilder, Updates, cluster, names};

names! { enum Message { State(Register) } enum Timer { Gossip } }

#[derive(serde::Deserialize)]
enum Request {
    Write { stamp: u8, text: String },
}

/// A register in which the latest write wins.
#[derive(Clone, Debug, Default)]
struct Register {
    seen: Updates,
    value: (u8, String),
}

impl Actor for Register {
    type Message = Message;
    type Timer = Timer;

    fn start(cx: &mut Context<Message>) -> Self {
        cx.set(Timer::Gossip);
        cx.stored().pop().unwrap_or_default()
    }

    fn timeout(&mut self, _: Timer, cx: &mut Context<Message>) {
        cx.send((cx.me() + 1) % cx.nodes(), Message::State(self.clone()));
        if cx.settings().word("flaw") != "gossips-once" {
            cx.set(Timer::Gossip);
        }
    }

    fn receive(&mut self, _: u8, Message::State(other): Message, cx: &mut Context<Message>) {
        self.seen.merge(&other.seen);
        self.merge(other.value, cx);
    }
}

impl Register {
    fn merge(&mut self, value: (u8, String), cx: &mut Context<Message>) {
        let ignores_tie = cx.settings().word("flaw") == "late-ties" && value.0 == self.value.0 && value.0 > 0;
        if value > self.value && !ignores_tie {
            self.value = value;
        }
    }
}

fn registers() -> TargetBuilder<Actors<Register>> {
    cluster::<Register>("registers", 3)
        .sizes(2..=64)
        .on_request(|node, Request::Write { stamp, text }, cx| {
            node.seen.add(cx);
            node.merge((stamp, text), cx);
            cx.store(node.clone());
        })
        .converges("same-value", |node| node.seen.complete(), |node| node.value.clone())
        .eventually("spreads", |nodes| nodes.agree(|node| &node.seen))
}

fn with_flaw(builder: TargetBuilder<Actors<Register>>, flaw: &'static str) -> Target {
    builder.target().setting(Setting::words("flaw", vec![flaw], flaw, "a planted bug"))
}

#[test]
fn a_sound_register_passes_and_its_replicas_were_compared() {
    let result = campaign(with_flaw(registers(), "none")).contract("reorder+loss+dup").run();
    result.assert_ok();
    assert!(
        result.goals().iter().any(|(name, count)| *name == "same-value-compared" && *count > 0),
        "{result}"
    );
}

#[test]
fn a_convergence_that_compares_nothing_is_no_pass() {
    let target = registers().converges("never", |_| None::<u8>, |node| node.value.clone());
    let result = campaign(with_flaw(target, "none")).steps(10_000).run();
    assert!(result.to_string().contains("the goal `never-compared` was never reached"), "{result}");
    assert!(std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| result.assert_ok())).is_err());
}

#[test]
#[ignore = "slow"]
fn a_sound_register_passes_on_the_largest_ring() {
    campaign(with_flaw(registers(), "none")).set("nodes", "64").steps(2_000).run().assert_ok();
}

#[test]
fn a_divergence_is_shrunk_by_field_and_replays_from_its_text() {
    let target = with_flaw(registers(), "late-ties");
    let failure = failure(campaign(target.clone()).steps(200_000).set("nodes", "2"));
    assert_eq!(failure.property, "same-value");
    let requests: Vec<&str> = failure.schedule.lines().filter(|line| line.starts_with("request")).collect();
    let has = |text| requests.iter().any(|line| line.ends_with(text));
    assert!(
        requests.len() == 2 && has("stamp=1 text=\"\"") && has("stamp=1 text=\"a\""),
        "{}",
        failure.schedule
    );
    let replay = std::panic::AssertUnwindSafe(|| misrule::assert_passes(target, &failure.schedule));
    let text = std::panic::catch_unwind(replay).unwrap_err().downcast::<String>().unwrap();
    assert!(text.starts_with("same-value"), "{text}");
}

#[test]
fn a_silent_cluster_fails_without_waiting() {
    let failure = failure(campaign(with_flaw(registers(), "gossips-once")));
    assert!(failure.property == "spreads" && failure.message.contains("no message or timer is left"));
}

#[test]
fn a_stored_value_survives_a_crash_unless_that_comes_before_the_sync() {
    let target = with_flaw(registers(), "none");
    let write = "request 1 Write stamp=5 text=\"x\"";
    let after = |script: String| super::play(&target, &format!("{script}; restart 1; timer 1 Gossip"));
    assert!(after(format!("{write}; crash 1")).ends_with("{ seen: {1}, value: (5, \"x\") })"));
    assert!(after(format!("crash 1 at=1; {write}")).ends_with("{ seen: {}, value: (0, \"\") })"));
}

#[test]
fn a_wrong_field_is_an_error_at_its_column() {
    let target = with_flaw(registers(), "none");
    let run = target.open(&target.setup(&[], "", &[]).unwrap()).unwrap();
    for (fields, column, expected) in [
        ("stamp=256 text=\"\"", 23, "a value from 0 to 255"),
        ("test=\"\"", 17, "the field `stamp`"),
        ("text=\"\"", 24, "the field `stamp`"),
        ("stamp=1 text=\"é\"", 31, "at most 4 letters, each a value from a to z"),
        ("stamp=1 text=\"\" 2", 33, "the end of the line"),
    ] {
        let text =
            format!("misrule schedule 5\ntarget t 0\ncontract fifo\nseed 1\nrequest 1 Write {fields}\n");
        let error = misrule_world::text::parse(&text, run.vocabulary()).unwrap_err();
        assert_eq!((error.line, error.column, &*error.expected), (5, column, expected));
    }
}

#[test]
fn a_divergence_in_a_liveness_phase_is_minimized_to_the_steps_that_it_needs() {
    // Three steps are too few to deliver a write, so only a liveness phase can fail.
    let failure = failure(campaign(with_flaw(registers(), "late-ties")).steps_max(3).steps(50_000));
    let choices = failure.schedule.split_once("\n\n").unwrap().1;
    assert!(choices.matches("deliver").count() == 2 && !choices.contains("\nrecover "), "{choices}");
}
