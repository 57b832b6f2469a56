//! Executes a candidate, and tells whether it fails in the wanted way.

use super::candidate::{Candidate, Pick, Repair};
use super::item::{self, Item, choices_of, items_of};
use super::{Attempts, Executor, Minimizer};
use crate::execute::apart;
use crate::fingerprint::Fingerprint;
use misrule_models::stable_hash;

impl Minimizer<'_> {
    pub(super) fn fails(&mut self, candidate: &Candidate<'_>) -> bool {
        self.fails_with(candidate, &mut |_| None)
    }

    /// Whether the items fail in the wanted way with the least repair, however long they run.
    pub(super) fn fails_as_is(&mut self, items: &[Item]) -> bool {
        self.fails(&Candidate::of(items, Repair::InFront, usize::MAX))
    }

    /// Whether a candidate fails in the wanted way. `pick` fills its gaps.
    pub(super) fn fails_with(&mut self, candidate: &Candidate<'_>, pick: &mut Pick<'_>) -> bool {
        let fails = match &mut self.executor {
            Executor::InProcess(wanted) => {
                self.violation = apart(self.run, |run| self.items.execute(run, *wanted, candidate, pick));
                let is_same = self.violation.as_ref().map(Fingerprint::of) == Some(wanted.fingerprint)
                    && wanted.allows_end_of(&self.items.executed);
                // Reject a candidate that loses exact replay, however short it is.
                is_same && (!self.is_exact() || self.run.enabled().is_exact())
            }
            Executor::External(attempt) => {
                let executed = attempt(&choices_of(candidate.items));
                self.items.executed = items_of(executed.as_deref().unwrap_or_default());
                executed.is_some()
            }
        };
        self.spend(self.items.executed.len() as u64 + u64::from(self.items.recovering));
        fails
    }

    /// Counts an execution of this many steps, and asks whether to go on.
    pub(super) fn spend(&mut self, steps: u64) {
        self.executions += 1;
        // The start counts as a step, so that even empty executions use up the budget.
        self.steps += steps + 1;
        let best = self.confirmed.as_ref().map_or(&self.best, |confirmed| &confirmed.items);
        let attempts = Attempts { executions: self.executions, best };
        self.stopped |= !(self.should_continue)(&attempts);
    }

    /// Whether each candidate starts processes, which may not be deterministic.
    pub(super) fn is_slow(&self) -> bool {
        match self.executor {
            // Only processes are traced.
            Executor::InProcess(wanted) => wanted.watch.trace,
            Executor::External(_) => true,
        }
    }

    /// Whether the processes ran under the tracer's full control, and so replay exactly.
    pub(super) fn is_exact(&self) -> bool {
        self.captured.as_ref().is_some_and(|(_, capture)| capture.is_exact())
    }

    /// Executes a candidate with each repair that could change its outcome. Accepts the executed steps if
    /// they fail the same way and `better` prefers them to the current schedule.
    pub(super) fn attempt(&mut self, items: &[Item], better: fn(&[Item], &[Item]) -> bool) -> bool {
        let is_slow = self.is_slow();
        // If processes replay exactly, no candidate runs twice, not even to prove that the schedule is
        // minimal.
        let key = stable_hash(&(choices_of(items), self.is_pinned, is_slow.then(|| item::senders(items))));
        if (!is_slow || self.is_exact()) && self.tried.contains(&key) {
            return false;
        }
        // A candidate that grows beyond the current schedule cannot be better, so it may end there.
        let limit = if is_slow { usize::MAX } else { self.current.len() };
        // Slow targets get only one repair. If nodes have their own clock, any deletion moves later messages
        // to other steps, so that repair is `Similar`.
        let mut repair =
            Some(if self.run.enabled().timing().is_some() { Repair::Similar } else { Repair::InFront });
        let mut has_failed = false;
        while let Some(now) = repair {
            if self.fails(&Candidate::of(items, now, limit)) {
                if better(&self.items.executed, &self.current) {
                    self.accept();
                    self.confirm_large_gain();
                    return true;
                }
                has_failed = true;
            }
            repair = self.items.next_repair(now).filter(|_| !is_slow && !self.exhausted());
            // Steps that a repair adds have no pins.
            repair = repair.filter(|next| *next < Repair::InsertMissing || !self.is_pinned);
        }
        // A candidate that fails may still be better than a later schedule, or under another `better`.
        if !has_failed {
            self.tried.insert(key);
        }
        false
    }
}
