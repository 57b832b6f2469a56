//! The model follows the target: every step, under every contract and setting, and before every failure.

use misrule_models::Outcome;
use misrule_omnipaxos::omnipaxos;
use misrule_testing::{Drive, Driver, FOLLOWED, assert_accepted_or_ignored};
use misrule_world::{Choice, Keep, Report, Run, Tally, Violation, Watch};

fn open(settings: &[(&str, &str)], contract: &str, lenses: &[&str]) -> Box<dyn Run> {
    misrule_testing::open(&omnipaxos(), settings, contract, lenses)
}

/// Each violation of some executions, with the model's property that was broken in the same step.
type Violations = Vec<(Violation, Option<&'static str>)>;

/// Drives at random, and goes on after violations.
fn follow(run: &mut dyn Run, drive: Drive) -> Violations {
    let (mut found, mut driver, mut steps) = (Vec::new(), Driver::default(), 0);
    while steps < drive.steps {
        let driven =
            driver.drive(run, Drive { seed: drive.seed + steps, steps: drive.steps - steps, ..drive });
        steps += driven.steps;
        found.extend(driven.violation.map(|violation| (violation, driven.model_property)));
    }
    found
}

fn drive(settings: &[(&str, &str)], contract: &str, steps: u64) -> (Violations, Tally) {
    let mut run = open(settings, contract, &[]);
    let found = follow(&mut *run, Drive { steps, ..Drive::default() });
    let tally = run.about().tally;
    assert_eq!(tally.steps_walked, tally.steps_followed, "{settings:?} {contract}");
    assert_eq!(tally.deviations, []);
    assert_accepted_or_ignored(&tally, &format!("{settings:?} {contract}"));
    for (name, seen) in &tally.sometimes {
        assert!(*seen > 0, "{settings:?} {contract}: {name} was never seen");
    }
    (found, tally)
}

#[test]
#[ignore = "slow"]
fn every_step_over_ordered_links_is_followed() {
    for settings in [
        [("trim", "off"), ("nodes", "3")],
        [("trim", "off"), ("nodes", "5")],
        [("trim", "off"), ("batch", "4")],
        [("trim", "off"), ("resend", "1")],
    ] {
        for contract in ["fifo", "fifo+loss"] {
            let (found, tally) = drive(&settings, contract, 150_000);
            assert_eq!(found, [], "{settings:?} {contract}");
            assert!(tally.steps_followed >= 149_900, "{settings:?} {contract}: {}", tally.steps_followed);
        }
    }
}

/// Trimming is invisible to the protocol until the crate panics for want of a trimmed entry.
#[test]
#[ignore = "slow"]
fn every_step_with_trimming_is_followed() {
    for batch in ["1", "4"] {
        let (found, _) = drive(&[("trim", "on"), ("batch", batch)], "fifo", 300_000);
        assert!(found.iter().all(|(violation, _)| violation.checker == "panic"), "{found:?}");
    }
}

/// The checker is what fires, and the model says at the same step that the protocol itself is broken.
#[test]
#[ignore = "slow"]
fn what_reordering_breaks_is_broken_in_the_model() {
    let mut all = Vec::new();
    for contract in ["reorder", "reorder+loss+dup", "fifo+dup"] {
        for batch in ["1", "4"] {
            all.extend(drive(&[("trim", "off"), ("batch", batch)], contract, 200_000).0);
        }
    }
    assert!(!all.is_empty());
    for (violation, model) in all {
        assert_eq!(violation.checker, "replication", "{violation:?}");
        assert!(model.is_some_and(|name| name != Report::MODEL_OBJECTS), "{violation:?}");
    }
}

#[test]
#[ignore = "slow"]
fn watching_changes_nothing() {
    let found = |watch| {
        let mut run = open(&[("trim", "off")], "reorder", &["pairs@model"]);
        let found = follow(&mut *run, Drive { length: 10_000, watch, ..Drive::default() });
        found.into_iter().map(|(violation, _)| violation).collect::<Vec<_>>()
    };
    assert_eq!(found(Watch { keys: true, trace: true, ..FOLLOWED }), found(Watch::default()));
}

#[test]
fn lenses_make_keys() {
    let watch = Watch { keys: true, ..FOLLOWED };
    for lens in misrule_checks::LENSES_AT_MODEL.into_iter().chain(misrule_checks::LENSES) {
        let mut run = open(&[("trim", "off")], "fifo", &[lens]);
        let keys = Driver::default().drive(&mut *run, Drive { steps: 2_000, watch, ..Drive::default() }).keys;
        assert!(keys > 100, "{lens}: {keys}");
    }
}

/// Executes choices one by one; each must apply and break nothing.
struct Script {
    run: Box<dyn Run>,
    report: Report,
}

impl Script {
    fn new() -> Self {
        let mut script = Self { run: open(&[("trim", "off")], "fifo", &[]), report: Report::default() };
        script.run.reset(1, FOLLOWED, &mut script.report);
        script
    }

    fn step(&mut self, choice: Choice) {
        self.run.step(choice, &mut self.report);
        assert_eq!(self.report.effect, misrule_world::Effect::Applied, "{choice:?}");
        assert_eq!(self.report.violation, None, "{choice:?}");
    }

    /// Delivers until nothing waits.
    fn settle(&mut self) {
        loop {
            let enabled = self.run.enabled();
            let Some(link) = enabled.deliverable.iter().position(|count| *count > 0) else { break };
            let (from, to) = enabled.ends(link);
            let first = enabled.links.message(from, to, 0).expect("it can be delivered");
            self.step(Choice::Deliver(first));
        }
    }

    fn tick(&mut self, nodes: &[u8], times: usize) {
        for _ in 0..times {
            for &node in nodes {
                self.step(Choice::Timer { node, timer: 0 });
            }
            self.settle();
        }
    }

    fn append(&mut self, node: u8, argument: u32) {
        self.step(Choice::Request { node, operation: 0, argument, client: misrule_world::NO_CLIENT });
        self.settle();
    }

    fn seen(&self, property: &str) -> u64 {
        let tally = self.run.about().tally;
        tally.sometimes.iter().find(|(name, _)| *name == property).expect("a property of the model").1
    }
}

#[test]
fn a_crash_of_the_leader_is_followed() {
    let mut script = Script::new();
    script.tick(&[0, 1, 2], 4);
    assert_eq!(script.seen("leader-elected"), 1);
    script.append(0, 1);
    script.append(1, 2);
    assert_eq!(script.seen("entry-decided"), 1);
    let up = script.run.enabled().up;
    assert_eq!(up, 0b111);
    // Which node leads is the crate's choice; with equal ballots it is the last.
    script.step(Choice::Crash { node: 2, keep: Keep::NONE });
    script.tick(&[0, 1], 6);
    script.append(0, 3);
    script.step(Choice::Restart { node: 2 });
    script.settle();
    script.tick(&[0, 1, 2], 6);
    assert_eq!(script.seen("recovered"), 1);
    script.append(2, 4);
    let tally = script.run.about().tally;
    assert_eq!((tally.steps_walked, tally.events.count(Outcome::Refused)), (tally.steps_followed, 0));
}
