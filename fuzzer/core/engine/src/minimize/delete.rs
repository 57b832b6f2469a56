//! Deletes and simplifies choices, greedily.

use super::Minimizer;
use super::cone::cone;
use super::item::Item;
use super::pins::{fewer_steps, without_orphaned_pins};
use super::simpler::{FIRST, fewer_preemptions, is_simpler, on_one_key, renamed, simpler};
use misrule_world::{Choice, NodeId, Role, whole_core};
use std::collections::BTreeSet;

/// Chunks of up to this many choices are tried in every size.
const SMALL_CHUNK: usize = 6;

/// In the first rounds a chunk is at least 1/`GRAIN` of the schedule. Each refinement divides that by `GRAIN`
/// again.
const GRAIN: usize = 16;

/// Choices that come from outside the protocol; deliveries and timers follow from them.
fn is_external(choice: Choice) -> bool {
    choice.role() != Role::Protocol
}

impl Minimizer<'_> {
    /// Accepts the executed steps of a candidate if it fails the same way in fewer steps.
    pub(super) fn attempt_shorter(&mut self, candidate: Vec<Item>) -> bool {
        if self.is_pinned {
            return self.attempt(&without_orphaned_pins(candidate), fewer_steps);
        }
        self.attempt(&candidate, |candidate, current| candidate.len() < current.len())
    }

    /// Deletes and simplifies until nothing helps. It starts with large chunks, because candidates are
    /// expensive while the schedule is long.
    pub(super) fn reduce(&mut self) {
        let mut grain = GRAIN;
        loop {
            let before = self.choices();
            let smallest = (self.selected(&|_| true) / grain).max(1);
            self.reduce_once(smallest);
            self.delete_groups(smallest);
            if smallest == 1 && !self.is_pinned {
                self.simplify();
            }
            if self.exhausted() || (smallest == 1 && self.choices() == before) {
                return;
            }
            // Switch to smaller chunks once a round removes less than a tenth.
            let gained_little = self.current.len() * 10 > before.len() * 9;
            if smallest > 1 && gained_little {
                grain *= GRAIN;
            }
        }
    }

    /// Deletes chunks of at least `smallest` choices.
    pub(super) fn reduce_once(&mut self, smallest: usize) {
        self.keep_cone();
        self.drop_kinds();
        // Deleting an external choice also removes all messages that it caused, so external choices come
        // first.
        self.delete(is_external, smallest);
        self.keep_cone();
        self.delete(|_| true, smallest);
    }

    /// Tries a recovery with all nodes. A stall of the whole cluster is more informative than a short
    /// schedule.
    pub(super) fn widen_core(&mut self) {
        let mut candidate = self.current.clone();
        if let Some(Item { choice: Choice::Recover { core }, .. }) = candidate.last_mut() {
            *core = whole_core(self.run.enabled().nodes);
            self.attempt(&candidate, is_simpler);
        }
    }

    /// Keeps the causal past of the failing step, or that together with the past of another node's last step.
    pub(super) fn keep_cone(&mut self) {
        let nodes = self.run.enabled().nodes;
        // A property of two nodes, such as agreement, also depends on steps that the failing node never heard
        // of.
        for also in std::iter::once(None).chain((0..nodes).map(Some)) {
            if self.exhausted() || self.attempt_cone(also) {
                return;
            }
        }
    }

    pub(super) fn attempt_cone(&mut self, also: Option<NodeId>) -> bool {
        let kept = cone(&self.current, also);
        if kept.len() == self.current.len() {
            return false;
        }
        let candidate: Vec<Item> = kept.into_iter().map(|at| self.current[at]).collect();
        self.attempt_shorter(candidate)
    }

    /// Leaves out every choice of one kind at once: cheap, and often right for faults that play no part.
    pub(super) fn drop_kinds(&mut self) {
        for kind in 0..Choice::KIND_NUMBERS {
            if self.exhausted() || !self.current.iter().any(|item| item.choice.kind_number() == kind) {
                continue;
            }
            let candidate: Vec<Item> =
                self.current.iter().filter(|item| item.choice.kind_number() != kind).copied().collect();
            self.attempt_shorter(candidate);
        }
    }

    /// Deletes within each group of similar choices, such as the timers of one node or the deliveries of one
    /// link. If a target acts on every fifth tick, only deleting five ticks at once keeps it in phase.
    fn delete_groups(&mut self, smallest: usize) {
        let group = |choice: &Choice| (choice.kind(), choice.about());
        let groups: BTreeSet<_> = self.current.iter().map(|item| group(&item.choice)).collect();
        for wanted in groups {
            self.delete(|choice| group(&choice) == wanted, smallest);
        }
    }

    /// Deletes chunks of the choices that `among` selects, large ones first, down to `smallest`.
    pub fn delete(&mut self, among: impl Fn(Choice) -> bool, smallest: usize) {
        let mut chunk = self.selected(&among).max(1);
        while chunk >= smallest.max(1) {
            self.sweep(&among, chunk);
            // Large chunks halve. Small ones are tried in every size, for the reason at `delete_groups`.
            chunk = if chunk > 2 * SMALL_CHUNK { chunk / 2 } else { (chunk - 1).min(SMALL_CHUNK) };
        }
    }

    /// Tries once to delete each chunk of this size.
    ///
    /// # Panics
    /// If the size is 0.
    pub fn sweep(&mut self, among: &impl Fn(Choice) -> bool, chunk: usize) {
        assert!(chunk > 0, "an empty chunk would never advance");
        // After a deletion the next chunk has moved to the same position.
        let mut passed = 0;
        while passed < self.selected(among) && !self.exhausted() {
            if !self.attempt_shorter(self.without(among, passed, chunk)) {
                passed += chunk;
            }
        }
    }

    /// How many choices `among` selects.
    pub fn selected(&self, among: &impl Fn(Choice) -> bool) -> usize {
        self.current.iter().filter(|item| among(item.choice) && !self.is_pin(item)).count()
    }

    /// The schedule without `chunk` of the choices that `among` selects, from the `from`-th on.
    pub(super) fn without(&self, among: &impl Fn(Choice) -> bool, from: usize, chunk: usize) -> Vec<Item> {
        let mut at = 0;
        let mut kept = Vec::with_capacity(self.current.len());
        for item in &self.current {
            let selected = among(item.choice) && !self.is_pin(item);
            if !selected || at < from || at >= from + chunk {
                kept.push(*item);
            }
            at += usize::from(selected);
        }
        kept
    }

    /// Deletes single choices until none can be deleted; returns whether it got that far.
    pub(super) fn delete_singly(&mut self) -> bool {
        // The claim that the schedule is minimal must rest on executions. The hashes ignore which step sent a
        // message.
        self.tried.clear();
        let mut passed = 0;
        while passed < self.current.len() && !self.exhausted() {
            let shorter = self.attempt_shorter(self.without(&|_| true, passed, 1));
            // A deletion may make an earlier choice unnecessary, so the pass starts over.
            passed = if shorter { 0 } else { passed + 1 };
        }
        !self.exhausted()
    }

    /// Makes single choices simpler: smaller arguments, crashes that lose everything, the first message of a
    /// kind instead of a later one, a plain delivery instead of a loss or a duplicate, fewer clients and
    /// keys.
    pub(super) fn simplify(&mut self) {
        for rename in [on_one_key, renamed] {
            let renamed = rename(&self.current, &self.run.enabled().operations);
            if renamed != self.current && !self.exhausted() {
                self.attempt(&renamed, is_simpler);
            }
        }
        let mut at = 0;
        while at < self.current.len() && !self.exhausted() {
            // Stay at this position while a simpler form works. That terminates, because each form is simpler
            // than the last.
            if !self.simplify_at(at) {
                at += 1;
            }
        }
    }

    /// Makes the choice at `at` simpler by one step, if that fails the same way.
    fn simplify_at(&mut self, at: usize) -> bool {
        let enabled = self.run.enabled();
        let mut forms = simpler(&self.current, at, &enabled.operations);
        forms.extend(fewer_preemptions(self.current[at].choice, enabled));
        forms.into_iter().any(|choice| {
            let mut candidate = self.current.clone();
            candidate[at].choice = choice;
            // Forget the sender, or the item would resolve to the same message again.
            if choice.message().is_some_and(|id| id.count() == FIRST) {
                candidate[at].sent_at = None;
            }
            !self.exhausted() && self.attempt(&candidate, is_simpler)
        })
    }
}
