//! Executes candidates. What is left out sends nothing, so that later messages of its kind have other counts: a message is
//! looked for by the step that sent it, which makes a candidate a true subsequence of what it was made from.

use super::Wanted;
use super::pull::{Effort, is_ready, lacking};
use crate::capture::Capturing;
use crate::execute::{Execution, start};
use crate::recover::recover;
use misrule_world::{
    Choice, Core, Effect, Enabled, LinkOrder, NO_CLIENT, NodeId, On, Report, Role, Run, Violation, bits,
};
use std::collections::BTreeSet;

/// One choice of a schedule, with what is known from the execution that it comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Item {
    pub(super) choice: Choice,
    /// Which step it was there, counted from 1; 0 for a new choice.
    pub(super) step: u32,
    /// Which step there had sent the message of a message choice; 0 is the start.
    pub(super) sent_at: Option<u32>,
    /// The choice of that step; for a local step, the choice that had enabled it.
    pub(super) cause: Option<Choice>,
}

impl Item {
    /// A choice that comes from no execution.
    pub(super) fn new(choice: Choice) -> Self {
        Self { choice, step: 0, sent_at: None, cause: None }
    }
}

/// What to do about a choice that does not apply. Each repair does more than the one before.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Repair {
    /// Where links keep order, or bound how far they change it, deliver what stands in front of a message first; skip a
    /// message that is not there.
    InFront,
    /// Take the first waiting message of its kind; where links keep order, whatever is first.
    Similar,
    /// Add the steps that it lacks: repeat what had sent a message until it is sent, and let time pass until a timer may
    /// fire. Targets count ticks, and a change early on shifts the tick at which they act.
    Pull,
}

/// What to execute.
pub(super) struct Candidate<'a> {
    pub(super) items: &'a [Item],
    pub(super) repair: Repair,
    /// The execution is given up beyond this many steps.
    pub(super) limit: usize,
    /// Decides for each choice that does not apply how far [`Repair::Pull`] goes, two bits each: see [`Effort`].
    pub(super) efforts: u64,
    /// Gaps that are filled with picked choices, in order: before which item, and with how many at most.
    pub(super) gaps: &'a [(usize, usize)],
}

impl<'a> Candidate<'a> {
    pub(super) fn of(items: &'a [Item], repair: Repair, limit: usize) -> Self {
        Self { items, repair, limit, efforts: Effort::ALWAYS_REPEAT, gaps: &[] }
    }
}

/// Picks a choice for a gap.
pub(super) type Pick<'a> = dyn FnMut(&Enabled) -> Option<Choice> + 'a;

/// Executes items and keeps what was executed.
#[derive(Default)]
pub(super) struct ItemRun {
    /// For each step of the execution that the items come from, the step that has taken its place.
    steps: Vec<u32>,
    report: Report,
    /// For what a recovery shows.
    execution: Execution,
    limit: usize,
    efforts: u64,
    /// For each node, its enabled local steps and the choice that enabled the latest.
    locals: Vec<(u32, Option<Choice>)>,
    /// Whether the execution has ended undecided.
    is_cut: bool,
    /// Whether [`Repair::Similar`] and [`Repair::Pull`] had or would have had something to do.
    is_wanted: [bool; 2],
    /// Steps of the recovery that ended the last execution.
    pub(super) recovering: u32,
    /// What was executed.
    pub(super) executed: Vec<Item>,
    /// Its steps, if they are traced.
    pub(super) capturing: Capturing,
}

/// The place of a step that was not executed.
const NEVER: u32 = u32::MAX;

/// A repair adds at most this many steps for one choice.
const PULLS_MAX: usize = 10;

/// What a world says of a timer that is set, but not due yet.
const NOT_DUE: Effect = Effect::Skipped("another timer or message comes first");

impl ItemRun {
    /// Executes a candidate and returns the violation that ended it.
    pub(super) fn execute(
        &mut self,
        run: &mut dyn Run,
        wanted: Wanted,
        &Candidate { items, repair, limit, efforts, gaps }: &Candidate<'_>,
        pick: &mut Pick<'_>,
    ) -> Option<Violation> {
        let last = items.iter().map(|item| item.step.max(item.sent_at.unwrap_or(0))).max().unwrap_or(0);
        self.steps.clear();
        self.steps.resize(last as usize + 1, NEVER);
        self.steps[0] = 0;
        self.executed.clear();
        (self.recovering, self.limit, self.efforts, self.is_wanted) = (0, limit, efforts, [false; 2]);
        self.is_cut = !start(run, wanted.seed, wanted.watch, &mut self.report);
        self.capturing.record(0, &self.report, false);
        self.locals.clear();
        self.locals.extend(run.enabled().locals.iter().map(|set| (*set, None)));
        let mut gaps = gaps.iter().peekable();
        for at in 0..=items.len() {
            while let Some((_, steps)) = gaps.next_if(|(before, _)| *before <= at) {
                self.fill(run, *steps, pick);
            }
            match items.get(at).filter(|_| !self.is_over()) {
                Some(Item { choice: Choice::Recover { core }, .. }) => return self.recover(run, *core),
                Some(item) => self.follow(run, item, repair),
                None => break,
            }
        }
        self.conclude(run)
    }

    /// The next repair after this one that may change the last execution.
    pub(super) fn next_repair(&self, after: Repair) -> Option<Repair> {
        let mut others = [Repair::Similar, Repair::Pull].into_iter().zip(self.is_wanted);
        others.find(|(repair, is_wanted)| *repair > after && *is_wanted).map(|(repair, _)| repair)
    }

    fn is_over(&self) -> bool {
        self.is_cut || self.report.violation.is_some()
    }

    /// Executes a choice, unless the execution is over. Returns whether it applied.
    fn take(&mut self, run: &mut dyn Run, choice: Choice) -> bool {
        if self.is_over() {
            return false;
        }
        run.step(choice, &mut self.report);
        if self.report.effect != Effect::Applied {
            self.is_cut = self.report.effect == Effect::DISK_FULL;
            return false;
        }
        let (step, sent_at) = (self.executed.len() as u32 + 1, self.report.sent_at);
        let sender = sent_at.and_then(|step| self.executed.get((step as usize).checked_sub(1)?));
        let mut cause = sender.map(|item| item.choice);
        if let Some(node) = choice.node().map(usize::from) {
            let ((before, enabler), now) = (&mut self.locals[node], run.enabled().locals[node]);
            if let Choice::Local { .. } = choice {
                cause = *enabler;
            } else if now & !*before != 0 {
                *enabler = Some(choice);
            }
            *before = now;
        }
        self.executed.push(Item { choice: self.report.choice, step, sent_at, cause });
        self.capturing.record(step, &self.report, false);
        self.is_cut = self.executed.len() > self.limit;
        true
    }

    fn fill(&mut self, run: &mut dyn Run, steps: usize, pick: &mut Pick<'_>) {
        for _ in 0..steps {
            if self.is_over() || self.executed.len() >= self.limit {
                return;
            }
            let Some(choice) = pick(run.enabled()) else { return };
            self.take(run, choice);
        }
    }

    /// Executes an item, and what its repair adds.
    fn follow(&mut self, run: &mut dyn Run, item: &Item, repair: Repair) {
        if repair == Repair::Pull {
            self.pull(run, item);
        } else {
            self.is_wanted[1] = self.is_wanted[1] || lacking(run.enabled(), item, Effort::Repeat).is_some();
        }
        while let Some((choice, again)) = self.resolve(item, repair, run.enabled()) {
            if !self.take_in_time(run, choice, repair) {
                return;
            }
            if item.step > 0 {
                self.steps[item.step as usize] = self.executed.len() as u32;
            }
            if !again {
                return;
            }
        }
    }

    /// Takes the steps that an item lacks.
    fn pull(&mut self, run: &mut dyn Run, item: &Item) {
        if is_ready(run.enabled(), item.choice) {
            return;
        }
        let effort = Effort::next(&mut self.efforts);
        for _ in 0..PULLS_MAX {
            let next = lacking(run.enabled(), item, effort);
            if !next.is_some_and(|choice| self.take_in_time(run, choice, Repair::Pull)) {
                return;
            }
        }
    }

    /// Like [`take`](Self::take). A timer that is not due may first be given its time.
    fn take_in_time(&mut self, run: &mut dyn Run, choice: Choice, repair: Repair) -> bool {
        for _ in 0..PULLS_MAX {
            if self.take(run, choice) {
                return true;
            }
            let is_early = !self.is_over() && self.report.effect == NOT_DUE;
            self.is_wanted[1] |= is_early;
            let overdue = (is_early && repair == Repair::Pull).then(|| self.overdue(run.enabled()));
            if !overdue.flatten().is_some_and(|overdue| self.take(run, overdue)) {
                break;
            }
        }
        false
    }

    /// What probably holds up the clock: the timer that has not fired for longest, or else a message with a bounded delay.
    fn overdue(&self, enabled: &Enabled) -> Option<Choice> {
        let timers = (0..).zip(&enabled.timers);
        let timers =
            timers.flat_map(|(node, set)| bits(*set).map(move |timer| Choice::Timer { node, timer }));
        let fired = |timer: &Choice| self.executed.iter().rposition(|item| item.choice == *timer);
        timers.min_by_key(fired).or_else(|| {
            let (from, to) = enabled.ends(enabled.deliverable.iter().position(|count| *count > 0)?);
            enabled.links.message(from, to, 0).map(Choice::Deliver)
        })
    }

    /// The violation of the last step, or of a check that was put off.
    fn conclude(&mut self, run: &mut dyn Run) -> Option<Violation> {
        if !self.is_over() {
            run.conclude(&mut self.report);
        }
        self.report.violation.take().filter(|_| !self.is_cut)
    }

    /// Ends the execution with a recovery, unless it has failed, and returns the violation.
    fn recover(&mut self, run: &mut dyn Run, core: u32) -> Option<Violation> {
        let violation = self.conclude(run);
        if violation.is_some() || self.executed.len() >= self.limit {
            return violation;
        }
        let execution = &mut self.execution;
        execution.clear();
        recover(run, core, &mut self.capturing, &mut self.report, execution);
        self.recovering = execution.recovery.map_or(0, |recovered| recovered.steps);
        let step = self.executed.len() as u32 + 1;
        self.executed.push(Item { step, ..Item::new(Choice::Recover { core }) });
        execution.violation.take().filter(|_| self.report.effect != Effect::DISK_FULL)
    }

    /// What to execute for an item, and whether the item comes again after it: a message in front of the wanted one is
    /// delivered first.
    fn resolve(&mut self, item: &Item, repair: Repair, enabled: &Enabled) -> Option<(Choice, bool)> {
        let (Some(id), Some(sent_at)) = (item.choice.message(), item.sent_at) else {
            return Some((enabled.fitted(item.choice), false));
        };
        let sender = self.steps[sent_at as usize];
        let waiting =
            || enabled.links.waiting(id.from, id.to).enumerate().filter(|(_, (it, _))| it.kind == id.kind);
        let wanted = waiting().find(|(_, (_, step))| *step == sender);
        let wanted = wanted.or_else(|| waiting().next().filter(|_| repair == Repair::Pull));
        let first = || enabled.links.message(id.from, id.to, 0);
        let is_fifo = enabled.contract.order == LinkOrder::Fifo;
        let (found, again) = match wanted {
            Some((at, (found, _))) if at < usize::from(enabled.contract.reach()) => (found, false),
            Some(_) => {
                self.is_wanted[0] = true;
                (first()?, repair != Repair::Similar)
            }
            None => {
                let similar = if is_fifo { first()? } else { waiting().next()?.1.0 };
                self.is_wanted[0] = true;
                (Some(similar).filter(|_| repair == Repair::Similar)?, false)
            }
        };
        // A copy of what is in front leaves it there.
        Some((item.choice.with_message(found), again && !matches!(item.choice, Choice::Duplicate(_))))
    }
}

/// Items from plain choices, which are executed as they stand.
pub(super) fn unnamed(choices: &[Choice]) -> Vec<Item> {
    (1..).zip(choices).map(|(step, choice)| Item { step, ..Item::new(*choice) }).collect()
}

pub(super) fn choices_of(items: &[Item]) -> Vec<Choice> {
    items.iter().map(|item| item.choice).collect()
}

/// The kinds of faults among choices, as a bit set.
pub(super) fn faults(choices: impl IntoIterator<Item = Choice>) -> u32 {
    let kinds = choices.into_iter().map(|choice| choice.kind());
    kinds.filter(|kind| kind.row().role == Role::Fault).fold(0, |set, kind| set | 1 << kind as u8)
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

#[cfg(test)]
mod tests;
