//! Minimization passes that need few executions, for targets where each execution starts processes.

use super::Minimizer;
use super::item::{Item, items_of};
use crate::tactics_of;
use misrule_world::Choice;
use std::collections::BTreeSet;

impl Minimizer<'_> {
    /// Tries the largest deletions first, since the time limit may allow only a few. Returns whether the
    /// failure needs every remaining choice.
    pub(super) fn reduce_processes(&mut self) -> bool {
        self.widen_core();
        let tactics = tactics_of(self.enabled());
        tactics.delete_large_parts(self);
        for pass in [Self::drop_kinds, Self::drop_nodes, Self::halve] {
            if !self.is_short() {
                pass(self);
            }
        }
        // Each change may make another choice unnecessary.
        let mut before = Vec::new();
        while self.choices() != before && !self.exhausted() {
            before = self.choices();
            self.delete_alike(|_| true);
            if self.is_short() || self.choices() == before {
                tactics.simplify(self);
                self.simplify();
            }
        }
        !self.exhausted()
    }

    /// Weakens all faults of a minimal schedule while it still fails, so that a report blames no loss of
    /// power where any restart is enough. The result may be longer. Returns whether it is minimal.
    pub(super) fn weaken(&mut self) -> bool {
        let mut before = self.choices();
        let tactics = tactics_of(self.enabled());
        if tactics.weakened(&before).is_none() {
            return true;
        }
        while let Some(weaker) = tactics.weakened(&self.choices())
            && !self.exhausted()
            && self.fails_as_is(&items_of(&weaker))
        {
            self.begin();
        }
        // A weaker fault may come with a wait.
        while self.choices() != before && !self.exhausted() {
            before = self.choices();
            self.delete_alike(|_| true);
        }
        !self.exhausted()
    }

    /// Whether deleting single choices takes fewer executions than trying chunks first.
    pub fn is_short(&self) -> bool {
        self.current.len() <= tactics_of(self.enabled()).numbers().short_schedule
    }

    /// The default of [`Tactics::delete_large_parts`](crate::Tactics::delete_large_parts).
    pub(crate) fn delete_large_parts(&mut self) {
        self.keep_end();
        if !self.exhausted() {
            self.attempt_cone(None);
        }
        if self.is_exact() {
            self.reduce_paced(true);
            self.reduce_paced(false);
            self.delete_alike(|item| item.is_idle);
        }
        self.delete_between_faults();
    }

    /// Leaves out all steps of one node at a time: a majority is often enough.
    fn drop_nodes(&mut self) {
        for node in 0..self.run.enabled().nodes {
            self.sweep(&|choice| choice.node() == Some(node), self.current.len().max(1));
        }
    }

    /// Deletes chunks that halve, down to pairs. After a large gain it starts over, since large chunks cost
    /// little.
    fn halve(&mut self) {
        let mut length = self.current.len();
        let mut chunk = length / 2;
        while chunk >= 2 && !self.is_short() {
            self.sweep(&|_| true, chunk);
            if self.current.len() * 3 < length * 2 {
                length = self.current.len();
                chunk = length;
            }
            chunk = chunk.div_ceil(2);
        }
    }

    /// Tries to delete each selected choice, kind by kind. If one is unnecessary, its neighbors often are
    /// too, so each success doubles the chunk.
    fn delete_alike(&mut self, is_selected: fn(&Item) -> bool) {
        let class = |item: &Item| (item.choice.kind_number(), item.is_idle);
        let classes: BTreeSet<_> = self.current.iter().filter(|item| is_selected(item)).map(class).collect();
        for wanted in classes.into_iter().rev() {
            // From the end, since a step is needed as long as a later one builds on it.
            let mut end = self.current.len();
            let mut chunk = 1;
            while !self.exhausted() {
                let alike =
                    (0..end.min(self.current.len())).rev().filter(|at| class(&self.current[*at]) == wanted);
                let gone: BTreeSet<usize> = alike.take(chunk).collect();
                let Some(&first) = gone.first() else { break };
                let kept = self.current.iter().enumerate().filter(|(at, _)| !gone.contains(at));
                if self.attempt_shorter(kept.map(|(_, item)| *item).collect()) {
                    end = first;
                    chunk *= 2;
                } else if gone.len() > 1 {
                    chunk = 1;
                } else {
                    end = first;
                }
            }
        }
    }

    /// Keeps only the last 1, 4, 16 or more choices: many failures need few of the earlier ones.
    fn keep_end(&mut self) {
        let mut kept = 1;
        while kept * 2 < self.current.len() && !self.exhausted() {
            let end = self.current[self.current.len() - kept..].to_vec();
            self.attempt_shorter(end);
            kept *= 4;
        }
    }

    /// Deletes large chunks but keeps their faults, which affect all later steps. Also deletes requests
    /// alone, which preserves the timing.
    fn delete_between_faults(&mut self) {
        let is_no_fault = |choice: Choice| !choice.role().is_of_fault();
        let is_request = |choice| matches!(choice, Choice::Request { .. });
        for parts in [2, 4, 8, 16] {
            for among in [is_no_fault, is_request] {
                // Later passes try each choice of a short schedule anyway.
                if self.current.len() > 4 * parts {
                    self.sweep(&among, self.selected(&among).div_ceil(parts).max(1));
                }
            }
        }
    }

    /// Deletes ever smaller chunks and simplifies nothing, because each candidate may need a new process.
    /// Returns whether the failure needs every remaining choice.
    pub(super) fn reduce_by_deletion(&mut self) -> bool {
        self.drop_kinds();
        let mut chunk = self.current.len().div_ceil(2).max(1);
        while !self.exhausted() {
            let before = self.current.len();
            self.sweep(&|_| true, chunk);
            if chunk == 1 && self.current.len() == before {
                break;
            }
            chunk = (chunk / 2).max(1);
        }
        !self.exhausted()
    }
}
