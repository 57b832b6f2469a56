//! A twin of the mapping that hides changes of membership from the model, which goes on by the first one. The
//! library then commits by other majorities than the model knows, which the model must refuse.

use super::{Events, Steps, model};
use crate::openraft;
use crate::system::Openraft;
use misrule_models::raft::{Action, Change, Message, Raft, State};
use misrule_models::{Event, LensSet, NodeId};
use misrule_testing::{Also, Drive, Driver};
use misrule_world::{Checker, Choice, Follower, Mapping, NO_CLIENT, Report, Seen, Violation, target};
use std::collections::BTreeSet;

struct Twin {
    steps: Steps,
    hides: bool,
}

/// The number of an entry that is no change.
fn hide(value: &mut u32) {
    *value |= u32::from(Change::of(*value).is_some());
}

impl Mapping<Openraft> for Twin {
    type Model = Raft;

    fn reset(&mut self, seen: &Seen<'_, Openraft>) {
        self.steps.reset(seen);
    }

    fn events(&mut self, seen: &Seen<'_, Openraft>, out: &mut Events) {
        self.steps.events(seen, out);
        for event in out.iter_mut().filter(|_| self.hides) {
            match event {
                Event::Action(Action::Propose { value, .. }) => hide(value),
                Event::Action(Action::Deliver(envelope) | Action::Send(envelope)) => {
                    if let Message::Append { entries, .. } = &mut envelope.message {
                        for entry in entries.iter_mut() {
                            hide(&mut entry.value);
                        }
                    }
                }
                _ => {}
            }
        }
    }

    fn project(&self, seen: &Seen<'_, Openraft>, state: &mut State, only: Option<NodeId>) {
        self.steps.project(seen, state, only);
    }

    fn has_projected(&self) -> bool {
        self.steps.has_projected()
    }

    /// What is hidden is another entry, which is not what is to be noticed.
    fn compare(&self, seen: &Seen<'_, Openraft>, state: &State, full: bool) -> Option<String> {
        self.steps.compare(seen, state, full && !self.hides)
    }
}

struct Follows(Follower<Openraft, Twin>);

impl Checker<Openraft> for Follows {
    fn reset(&mut self, seen: &Seen<'_, Openraft>, report: &mut Report) {
        self.0.reset(seen, report);
    }

    fn after(&mut self, seen: &Seen<'_, Openraft>, report: &mut Report) {
        self.0.after(seen, report);
    }
}

/// Ten executions with changes of membership, until a violation.
fn found(hides: bool, seed: u64) -> Option<Violation> {
    let setup = openraft().setup(&[("membership", "joint"), ("snapshots", "off")], "reorder", &[]).unwrap();
    let twin = target("twin", move |setup| {
        let steps = Steps::new(setup);
        let follower = Follower::new(model(setup).unwrap(), Twin { steps, hides }, LensSet::default());
        Ok((Openraft::new(setup)?, Follows(follower)))
    });
    let mut run = twin.open(&setup).unwrap();
    let change: Also = |node, rng| {
        let operation = 4 + rng.below(6) as u8;
        Choice::Request { node, operation, client: NO_CLIENT, argument: rng.below(3) }
    };
    let drive = Drive { seed, steps: 20_000, length: 2_000, also: Some(change), ..Drive::default() };
    Driver::default().drive(&mut *run, drive).violation
}

/// Whether the library first needs a majority of votes or one that has an entry is up to the seed.
#[test]
#[ignore = "slow"]
fn nightly_a_commit_by_another_configuration_is_refused() {
    let mut refused = BTreeSet::new();
    for seed in 1..=10 {
        assert_eq!(found(false, seed), None, "{seed}");
        let violation = found(true, seed).unwrap();
        assert_eq!(violation.checker, "model", "{seed}: {}", violation.message);
        refused.insert(violation.property);
    }
    let expected = ["no-majority-has-a-further-entry-of-this-term", "the-node-has-no-majority-of-votes"];
    assert_eq!(refused, expected.map(Into::into).into());
}
