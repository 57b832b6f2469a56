//! Executes candidates. What is left out sends nothing, so that later messages of its kind have other counts: a message is
//! looked for by the step that sent it, which makes a candidate a true subsequence of what it was made from.

use crate::capture::Capturing;
use crate::execute::{Execution, start};
use crate::recover::recover;
use misrule_world::{Choice, Core, Effect, Enabled, LinkOrder, NO_CLIENT, NodeId, On, Report, Run, Watch};
use std::collections::BTreeSet;

/// One choice of a schedule, with what is known from the execution that it comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Item {
    pub(super) choice: Choice,
    /// Which step it was there, counted from 1.
    pub(super) step: u32,
    /// Which step there had sent the message of a message choice; 0 is the start.
    pub(super) sent_at: Option<u32>,
}

/// What to do about a message that cannot be delivered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Substitute {
    /// Where links keep order, or bound how far they change it, deliver what stands in front of it first; skip a
    /// message that is not there.
    InFront,
    /// Take the first waiting message of its kind; where links keep order, whatever is first.
    Similar,
}

/// Executes items and keeps what was executed.
#[derive(Default)]
pub(super) struct ItemRun {
    /// For each step of the execution that the items come from, the step that has taken its place.
    steps: Vec<u32>,
    report: Report,
    /// For what a recovery shows.
    execution: Execution,
    /// Steps of the recovery that ended the last execution.
    pub(super) recovering: u32,
    /// What was executed.
    pub(super) executed: Vec<Item>,
    /// Its steps, if they are traced.
    pub(super) capturing: Capturing,
}

/// The place of a step that was not executed.
const NEVER: u32 = u32::MAX;

impl ItemRun {
    /// Executes `items` and returns the violation that ended them.
    pub(super) fn execute(
        &mut self,
        run: &mut dyn Run,
        seed: u64,
        watch: Watch,
        items: &[Item],
        substitute: Substitute,
    ) -> Option<misrule_world::Violation> {
        let last = items.iter().map(|item| item.step.max(item.sent_at.unwrap_or(0))).max().unwrap_or(0);
        self.steps.clear();
        self.steps.resize(last as usize + 1, NEVER);
        self.steps[0] = 0;
        self.executed.clear();
        self.recovering = 0;
        if !start(run, seed, watch, &mut self.report) {
            return None;
        }
        self.capturing.record(0, &self.report, false);
        for item in items {
            if let Choice::Recover { core } = item.choice {
                return self.recover(run, core);
            }
            loop {
                if self.report.violation.is_some() {
                    return self.report.violation.take();
                }
                let Some((choice, again)) = self.resolve(item, substitute, run.enabled()) else { break };
                run.step(choice, &mut self.report);
                if self.report.effect == Effect::DISK_FULL {
                    return None;
                } else if self.report.effect != Effect::Applied {
                    break;
                }
                self.took_step();
                self.steps[item.step as usize] = self.executed.len() as u32;
                if !again {
                    break;
                }
            }
        }
        self.conclude(run)
    }

    /// The violation of the last step, or of a check that was put off.
    fn conclude(&mut self, run: &mut dyn Run) -> Option<misrule_world::Violation> {
        if self.report.violation.is_none() {
            run.conclude(&mut self.report);
        }
        self.report.violation.take()
    }

    /// Goes on from where the last execution ended with up to `steps` choices that `pick` gives, and returns the
    /// violation that ended them.
    pub(super) fn walk(
        &mut self,
        run: &mut dyn Run,
        steps: usize,
        mut pick: impl FnMut(&Enabled) -> Option<Choice>,
    ) -> Option<misrule_world::Violation> {
        for _ in 0..steps {
            let choice = pick(run.enabled())?;
            run.step(choice, &mut self.report);
            if self.report.effect == Effect::Applied {
                self.took_step();
            }
            if self.report.violation.is_some() {
                return self.report.violation.take();
            }
        }
        None
    }

    /// Ends the execution with a recovery, unless it has failed, and returns the violation.
    pub(super) fn recover(&mut self, run: &mut dyn Run, core: u32) -> Option<misrule_world::Violation> {
        if let Some(violation) = self.conclude(run) {
            return Some(violation);
        }
        let execution = &mut self.execution;
        execution.clear();
        recover(run, core, &mut self.capturing, &mut self.report, execution);
        self.recovering = execution.recovery.map_or(0, |recovered| recovered.steps);
        let step = self.executed.len() as u32 + 1;
        self.executed.push(Item { choice: Choice::Recover { core }, step, sent_at: None });
        execution.violation.take().filter(|_| self.report.effect != Effect::DISK_FULL)
    }

    /// Enters the step that the report tells of.
    fn took_step(&mut self) {
        let step = self.executed.len() as u32 + 1;
        self.executed.push(Item { choice: self.report.choice, step, sent_at: self.report.sent_at });
        self.capturing.record(step, &self.report, false);
    }

    /// What to execute for an item, and whether the item comes again after it: a message in front of the wanted one is
    /// delivered first.
    fn resolve(&self, item: &Item, substitute: Substitute, enabled: &Enabled) -> Option<(Choice, bool)> {
        let (Some(id), Some(sent_at)) = (item.choice.message(), item.sent_at) else {
            return Some((enabled.fitted(item.choice), false));
        };
        let sender = self.steps[sent_at as usize];
        let mut waiting = enabled.links.waiting(id.from, id.to).enumerate();
        let wanted = waiting.find(|(_, (found, step))| *step == sender && found.kind == id.kind);
        let first = || enabled.links.message(id.from, id.to, 0);
        let (found, again) = match (wanted, enabled.contract.order, substitute) {
            (Some((at, (found, _))), ..) if at < usize::from(enabled.contract.reach()) => (found, false),
            (Some(_), ..) => (first()?, substitute == Substitute::InFront),
            (None, LinkOrder::Fifo, Substitute::Similar) => (first()?, false),
            (None, LinkOrder::Reorder, Substitute::Similar) => {
                return Some((enabled.fitted(item.choice), false));
            }
            (None, _, Substitute::InFront) => return None,
        };
        // A copy of what is in front leaves it there.
        Some((item.choice.with_message(found), again && !matches!(item.choice, Choice::Duplicate(_))))
    }
}

/// Items from plain choices, which are executed as they stand.
pub(super) fn unnamed(choices: &[Choice]) -> Vec<Item> {
    (1..).zip(choices).map(|(step, choice)| Item { choice: *choice, step, sent_at: None }).collect()
}

/// Positions of the items in the causal past of the last item and of the last item at `also`. Faults of links have
/// no place in that order and are all kept; so is what clients do, since what one of them sees may be wrong
/// because of what another one has seen. A recovery follows from the last items at all nodes of its core.
pub(super) fn cone(items: &[Item], also: Option<NodeId>) -> BTreeSet<usize> {
    let mut before = vec![None; items.len()];
    let mut last = [None; 256];
    for (at, item) in items.iter().enumerate() {
        if let Some(node) = item.choice.node() {
            before[at] = last[usize::from(node)].replace(at);
        }
    }
    let mut open: Vec<usize> = items.len().checked_sub(1).into_iter().collect();
    open.extend(also.and_then(|node| last[usize::from(node)]));
    if let Some(Choice::Recover { core }) = items.last().map(|item| item.choice) {
        open.extend(Core(core).nodes().filter_map(|node| last[usize::from(node)]));
    }
    let stays = |item: &Item| match (item.choice, item.choice.kind().row().on) {
        (Choice::Request { client, .. }, _) => client != NO_CLIENT,
        (Choice::Retry { .. }, _) | (_, On::Link | On::Client) => true,
        (choice, On::Message) => choice.kind().is_fault(),
        _ => false,
    };
    let mut kept: BTreeSet<usize> =
        items.iter().enumerate().filter(|(_, item)| stays(item)).map(|(at, _)| at).collect();
    while let Some(at) = open.pop() {
        let new = kept.insert(at);
        if !new && !stays(&items[at]) {
            continue;
        }
        open.extend(before[at]);
        let sender = items[at].sent_at.and_then(|step| step.checked_sub(1)).map(|at| at as usize);
        open.extend(sender.filter(|sender| !kept.contains(sender)));
    }
    kept
}
