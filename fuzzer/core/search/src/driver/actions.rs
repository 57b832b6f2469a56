//! The actions that a branch applies to a node in a rare state.
//!
//! The kinds of actions come from the enabled choices, so none knows a protocol or a bug. Each kind counts
//! once, however rarely the sampler draws it: a snapshot that waits among forty heartbeats is one of two
//! kinds.

use super::Driver;
use crate::recipe::Trigger;
use crate::step::{Event, shape};
use misrule_engine::sampler::workload::offered;
use misrule_engine::sampler::{Chance, CompoundAction, draw_crash_point, draw_failing_operation};
use misrule_engine::{draw_argument, draw_outcome, draw_power_loss, tactics_of};
use misrule_world::{Choice, ChoiceKind, Enabled, MessageId, NodeFault, NodeId, Run, bits};

/// An interrupted call gets a disk error and no crash point, if the contract allows both.
const DISK_ERROR: Chance = Chance::of(1, 4);
/// Its node restarts at once, because a bad recovery mostly shows at the restart.
const RESTART_AT_ONCE: Chance = Chance::of(3, 4);
/// One in this many of those restarts crashes too, since a recovery also writes.
const CRASH_IN_RESTART_ONE_IN: u32 = 3;
/// After one in this many interrupted calls, the node becomes the actor. It then spreads the state that the
/// fault left on its disk.
const PROMOTE_ONE_IN: u32 = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Action {
    /// The node loses power, unless it is down, and restarts. Then the sampler is steered as given.
    Reboot(CompoundAction),
    CompoundAction(CompoundAction),
    Choose(Choice),
    /// A request for this operation.
    Request(u8),
    /// The message arrives, after those that it may not overtake.
    Deliver(MessageId),
    /// The message is delayed, and a copy of it is not.
    Duplicate(MessageId),
}

impl Driver {
    /// The node and the kind of the next action, if that is due. Call it before each choice of the sampler.
    pub(super) fn due(&mut self, run: &dyn Run) -> Option<(NodeId, u32)> {
        let next = self.planned.front_mut()?;
        let node = triggered(self.trigger, run)?;
        self.trigger = Trigger::Node(node);
        if next.after > 0 {
            next.after -= 1;
            return None;
        }
        self.planned.pop_front().map(|next| (node, next.kind))
    }

    /// Takes the action at this position among those that are possible.
    pub(super) fn act(&mut self, node: NodeId, kind: u32, enabled: &Enabled) {
        let actions = self.actions(node, enabled);
        let mut then = CompoundAction::Deliver;
        match actions[kind as usize % actions.len()] {
            Action::Reboot(steer) => {
                self.script
                    .extend(enabled.is_up(node).then(|| draw_power_loss(node, enabled, &mut self.rng)));
                self.script.push_back(Choice::Restart { node });
                then = steer;
            }
            Action::CompoundAction(steer) => then = steer,
            Action::Choose(choice) => self.script.push_back(choice),
            Action::Request(operation) => self.request(node, operation, enabled),
            Action::Deliver(id) => self.take_message(Choice::Deliver(id), enabled),
            Action::Duplicate(id) => {
                self.script.push_back(Choice::Duplicate(id));
                then = CompoundAction::Delay(id);
            }
        }
        self.steer(node, then, enabled);
    }

    /// Adds a choice about a waiting message to the script, after the deliveries that it may not overtake.
    pub(super) fn take_message(&mut self, choice: Choice, enabled: &Enabled) {
        let id = choice.message().expect("the choice is about a message");
        let position = enabled.links.position(id).expect("the message waits");
        let ahead = (position + 1).saturating_sub(enabled.contract.reach().into());
        let first = enabled.links.waiting(id.from, id.to).take(ahead).map(|(id, _)| Choice::Deliver(id));
        self.script.extend(first.chain([choice]));
    }

    /// Whether the contract and the profile of this execution have such choices.
    pub(super) fn allows(&self, kind: ChoiceKind, enabled: &Enabled) -> bool {
        enabled.contract.allows(kind) && self.generator.faults().draws(kind)
    }

    fn steer(&mut self, node: NodeId, steer: CompoundAction, enabled: &Enabled) {
        let sampler = self.sampler.as_mut().expect("a root has started the sampler");
        sampler.steer(node, steer, &self.generator, enabled, &mut self.rng);
    }

    /// One action of each kind that is possible at the node. In one state, the kinds always have the same
    /// order.
    fn actions(&mut self, node: NodeId, enabled: &Enabled) -> Vec<Action> {
        let mut actions = vec![Action::CompoundAction(CompoundAction::EndRound)];
        if enabled.nodes > 1 {
            actions.extend([CompoundAction::Promote, CompoundAction::Isolate].map(Action::CompoundAction));
        }
        let may_crash = enabled.may_crash(node) && self.allows(ChoiceKind::Crash, enabled);
        if (may_crash || !enabled.is_up(node)) && self.allows(ChoiceKind::Restart, enabled) {
            actions.extend([CompoundAction::Deliver, CompoundAction::Promote].map(Action::Reboot));
        }
        if !enabled.is_up(node) {
            return actions;
        }
        let locals = enabled.locals[usize::from(node)];
        let steers = [
            (may_crash && enabled.totals.writes > 0, CompoundAction::CrashInWrite),
            (enabled.timers[usize::from(node)] != 0, CompoundAction::Fire),
            (locals != 0, CompoundAction::Slow),
        ];
        actions.extend(
            steers.iter().filter(|(applies, _)| *applies).map(|(_, steer)| Action::CompoundAction(*steer)),
        );
        actions.extend(bits(locals).map(|step| Action::Choose(Choice::Local { node, step })));
        actions
            .extend(self.generator.ask(ChoiceKind::Retry, node, enabled, &mut self.rng).map(Action::Choose));
        let is_taken = |operation: &u8| enabled.takers_of(*operation) >> node & 1 != 0;
        actions.extend(offered(enabled).filter(is_taken).map(Action::Request));
        let inbox = (0..enabled.nodes)
            .filter(|from| enabled.reach(*from, node) > 0)
            .flat_map(|from| enabled.links.waiting(from, node));
        actions.extend(self.one_of_each_kind(inbox).into_iter().map(Action::Deliver));
        let outbox = (0..enabled.nodes).filter_map(|to| enabled.links.waiting(node, to).last());
        for id in self.one_of_each_kind(outbox) {
            actions.push(Action::CompoundAction(CompoundAction::Delay(id)));
            actions.extend(self.allows(ChoiceKind::Duplicate, enabled).then_some(Action::Duplicate(id)));
            actions
                .extend(self.allows(ChoiceKind::Drop, enabled).then_some(Action::Choose(Choice::Drop(id))));
        }
        actions
    }

    pub(super) fn one_of_each_kind(
        &mut self,
        messages: impl Iterator<Item = (MessageId, u32)>,
    ) -> Vec<MessageId> {
        let mut messages: Vec<_> = messages.map(|(id, _)| id).collect();
        messages.sort_by_key(|id| id.kind);
        let kinds = messages.chunk_by(|one, other| one.kind == other.kind);
        kinds.map(|alike| alike[self.rng.below(alike.len() as u32) as usize]).collect()
    }

    /// Adds a request to the script. If all clients are waiting, one abandons its call first.
    pub(super) fn request(&mut self, node: NodeId, operation: u8, enabled: &Enabled) {
        let rng = &mut self.rng;
        let free = enabled.asks(operation, |free| rng.below(free));
        let Some(client) = free.or_else(|| rng.bit_of(enabled.clients_waiting)) else { return };
        let argument = draw_argument(enabled.operations[usize::from(operation)].1, node, enabled, rng);
        self.script.extend(free.is_none().then_some(Choice::Abandon { client }));
        self.script.push_back(Choice::Request { node, operation, argument, client });
    }

    pub(super) fn set_fault_in_code(&mut self, event: Event, code: u64, enabled: &Enabled) {
        let fault = tactics_of(enabled).fault_at(code, enabled, &mut self.rng);
        self.script.extend(fault.filter(|choice| self.generator.faults().draws_choice(*choice)));
        self.script.push_back(event.choice);
    }

    /// Repeats a call with a disk fault or a crash point. Mostly the node restarts at once, and sometimes it
    /// crashes again while it recovers.
    pub(super) fn interrupt(&mut self, event: Event, enabled: &Enabled) {
        let Some(node) = event.writer else { return };
        let writes = u32::from(event.writes);
        let is_exposed = |fault| enabled.exposed_to(fault) >> node & 1 != 0;
        let may_crash = self.allows(ChoiceKind::Crash, enabled) && is_exposed(NodeFault::Crash);
        let may_fail = self.allows(ChoiceKind::Disk, enabled) && is_exposed(NodeFault::Disk);
        let may_restart = self.allows(ChoiceKind::Restart, enabled);
        let Self { rng, script, .. } = self;
        let fault = match draw_outcome(enabled, rng).filter(|_| may_fail) {
            Some(outcome) if !may_crash || DISK_ERROR.hits(rng) => {
                Choice::Disk { node, outcome, at: draw_failing_operation(writes, rng) }
            }
            _ if may_crash => draw_crash_point(node, writes, enabled, rng),
            _ => return,
        };
        // A fault applies to the node's next call, so it comes first.
        script.extend([fault, event.choice]);
        if may_crash && may_restart && RESTART_AT_ONCE.hits(rng) {
            if rng.chance(1, CRASH_IN_RESTART_ONE_IN) {
                script.extend([draw_crash_point(node, writes, enabled, rng), Choice::Restart { node }]);
            }
            script.push_back(Choice::Restart { node });
        }
        let then =
            if rng.chance(1, PROMOTE_ONE_IN) { CompoundAction::Promote } else { CompoundAction::Deliver };
        self.steer(node, then, enabled);
    }
}

/// The node that a trigger names now, if any.
fn triggered(trigger: Trigger, run: &dyn Run) -> Option<NodeId> {
    let last = run.enabled().last();
    match (trigger, run.tracker()) {
        (Trigger::Node(node), _) => Some(node),
        (Trigger::Shape(wanted), _) => last.node.filter(|_| shape(last) == wanted),
        (Trigger::Holds(wanted), Some(tracker)) => {
            let mut nodes = last.node.into_iter().chain(0..run.enabled().nodes);
            nodes.find(|node| tracker.holding(*node).is_some_and(|it| it.includes(wanted)))
        }
        // A user's own checker may provide the lens without exposing its tracker.
        (Trigger::Holds(_), None) => last.node,
    }
}

#[cfg(test)]
mod tests {
    use super::{Driver, triggered};
    use crate::recipe::{Recipe, Trigger};
    use misrule_engine::sampler::{CompoundAction, DiskStats};
    use misrule_models::predicates::Holding;
    use misrule_world::{Choice, FaultProfile, Report, Run, Target, Watch};

    /// Calls `see` after each step of some executions.
    fn walk(
        target: &Target,
        contract: &str,
        lenses: &[&str],
        mut see: impl FnMut(&mut Driver, &dyn Run, &Report),
    ) {
        let mut run = target.open(&target.setup(&[], contract, lenses).unwrap()).unwrap();
        let mut report = Report::default();
        for seed in 0..8 {
            run.reset(seed, Watch { keys: true, model: true, ..Watch::default() }, &mut report);
            let mut driver = Driver::new(FaultProfile::Default);
            driver.begin(&Recipe::root(seed, DiskStats::default()), run.enabled());
            while run.enabled().last().number < 500
                && let Some(choice) = driver.pick(&*run, &[])
            {
                run.step(choice, &mut report);
                see(&mut driver, &*run, &report);
            }
        }
    }

    #[test]
    #[ignore = "slow"]
    fn predicates_name_the_node_of_which_they_hold() {
        for (target, lens) in [
            (misrule_kv::kv(), "predicates@impl"),
            (misrule_small_raft::small_raft(), "predicates@model"),
            (misrule_two_phase_commit::two_phase_commit(), "predicates@model"),
        ] {
            let mut of_other_nodes = 0;
            walk(&target, "", &[lens], |_, run, report| {
                for wanted in report.keys.iter().copied().filter_map(Holding::of) {
                    let node = triggered(Trigger::Holds(wanted), run).unwrap();
                    assert!(run.tracker().unwrap().holding(node).unwrap().includes(wanted));
                    of_other_nodes += u32::from(Some(node) != run.enabled().last().node);
                }
            });
            assert!(of_other_nodes > 0, "{}", target.name);
        }
    }

    #[test]
    fn consecutive_branches_deliver_each_kind_of_waiting_message_once() {
        let mut states = 0;
        walk(&misrule_small_raft::small_raft(), "reorder", &[], |driver, run, _| {
            let enabled = run.enabled();
            let senders = (0..enabled.nodes).filter(|from| enabled.reach(*from, 0) > 0);
            let mut waiting: Vec<_> =
                senders.flat_map(|from| enabled.links.waiting(from, 0)).map(|(id, _)| id.kind).collect();
            waiting.sort_unstable();
            waiting.dedup();
            if waiting.len() < 3 || !enabled.last().number.is_multiple_of(10) {
                return;
            }
            let deliver = |kind| {
                let mut branch = driver.clone();
                branch.act(0, kind, enabled);
                let Choice::Deliver(id) = branch.script.pop_back()? else { return None };
                Some(id.kind)
            };
            let kinds = driver.clone().actions(0, enabled).len() as u32;
            assert_eq!((0..kinds).filter_map(deliver).collect::<Vec<_>>(), waiting);
            states += 1;
        });
        assert!(states > 10, "{states}");
    }

    #[test]
    fn a_delayed_message_arrives_many_steps_later() {
        for contract in ["reorder", "reorder=3", "fifo"] {
            let mut delayed = None;
            let mut waits = Vec::new();
            walk(&misrule_small_raft::small_raft(), contract, &[], |driver, run, report| {
                let now = run.enabled().last().number;
                delayed.take_if(|_| now == 1);
                waits.extend(
                    delayed
                        .take_if(|(id, _)| report.choice == Choice::Deliver(*id))
                        .map(|(_, sent)| now - sent),
                );
                if let (None, Some(id)) = (delayed, report.sent.first()) {
                    driver.steer(id.from, CompoundAction::Delay(*id), run.enabled());
                    delayed = Some((*id, now));
                }
            });
            waits.sort_unstable();
            assert!(waits[waits.len() / 8] >= 8 && waits[waits.len() / 2] >= 30, "{contract}: {waits:?}");
        }
    }
}
