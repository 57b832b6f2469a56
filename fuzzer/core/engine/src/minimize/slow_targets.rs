//! Minimization passes that need few executions, for targets where each execution starts processes.

use super::Search;
use super::item::Item;
use super::simpler::is_simpler;
use misrule_world::{Choice, Cluster, InjectedFault, Keep};
use std::collections::BTreeSet;

/// The wait that ends at the clients' replies, if the item is another wait of servers.
fn shorter_wait(item: &Item) -> Option<Item> {
    let Choice::Timer { node, timer } = item.choice else { return None };
    (timer != Cluster::REPLIES).then(|| Item::new(Choice::Timer { node, timer: Cluster::REPLIES }))
}

/// The steps with a shorter wait just before `place`. A failpoint strikes inside a wait, and a server may
/// sync its data in the rest of it.
fn with_shorter_wait(items: &[Item], place: usize) -> Option<Vec<Item>> {
    let at = place.checked_sub(1)?;
    let mut shorter = items.to_vec();
    shorter[at] = shorter_wait(&items[at])?;
    Some(shorter)
}

impl Search<'_> {
    /// Tries the largest deletions first, since the time limit may allow only a few. Returns whether the
    /// failure needs every remaining choice.
    pub(super) fn reduce_processes(&mut self) -> bool {
        self.widen_core();
        if self.run.enabled().cluster().is_some() {
            self.delete_episodes();
        } else {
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
        self.drop_kinds();
        self.drop_nodes();
        self.halve();
        self.delete_each();
        let before = self.choices();
        self.replace_inner_faults();
        self.drop_holds();
        self.simplify();
        // A simpler choice may make another one unnecessary.
        if self.choices() != before {
            self.delete_each();
        }
        !self.exhausted()
    }

    /// Replaces each failpoint or crash point that ends a server by a plain kill or crash, if the failure
    /// does not depend on the place. Such a schedule is easier to follow, and replays on other builds.
    fn replace_inner_faults(&mut self) {
        let has_servers = self.run.enabled().cluster().is_some();
        for at in (0..self.current.len()).rev() {
            let ending = match self.current.get(at).map(|item| item.choice) {
                Some(Choice::CrashAt { node, .. }) if has_servers => {
                    Some(Choice::Crash { node, keep: Keep::NONE })
                }
                choice => choice.as_ref().and_then(Choice::server_fault).and_then(InjectedFault::ending),
            };
            let Some(ending) = ending else { continue };
            let mut others = self.current.clone();
            others.remove(at);
            let is_back = |item: &Item| match item.choice {
                Choice::Restart { .. } => item.choice.node() == ending.node(),
                choice => matches!(choice, Choice::Recover { .. }),
            };
            // The place was reached before the node started again, and most often just before.
            let last = others[at..].iter().position(is_back).map_or(others.len(), |steps| at + steps);
            for place in (at..=last).rev() {
                let mut candidate = others.clone();
                candidate.insert(place, Item::new(ending));
                let sooner = with_shorter_wait(&candidate, place);
                let mut both = [candidate].into_iter().chain(sooner);
                if both.any(|candidate| self.exhausted() || self.attempt(&candidate, is_simpler)) {
                    break;
                }
            }
        }
    }

    /// Deletes the failpoints that only hold a thread, and shortens all waits. A hold may do no more than
    /// delay a request until late in a wait, and then neither can go alone.
    fn drop_holds(&mut self) {
        let only_holds = |item: &Item| {
            item.choice
                .server_fault()
                .is_some_and(|fault| fault.failpoint().is_some() && fault.ending().is_none())
        };
        if !self.exhausted() && self.current.iter().any(only_holds) {
            let others = self.current.iter().filter(|item| !only_holds(item));
            let candidate: Vec<Item> = others.map(|item| shorter_wait(item).unwrap_or(*item)).collect();
            self.attempt(&candidate, is_simpler);
        }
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
        while chunk >= 2 {
            self.sweep(&|_| true, chunk);
            if self.current.len() * 3 < length * 2 {
                length = self.current.len();
                chunk = length;
            }
            chunk = chunk.div_ceil(2);
        }
    }

    /// Deletes choices until the failure needs every remaining one.
    fn delete_each(&mut self) {
        let mut before = usize::MAX;
        while self.current.len() < before {
            before = self.current.len();
            self.delete_alike(|_| true);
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

    /// Deletes halves and quarters of the schedule, and then the requests of each operation. A candidate of
    /// servers runs for most of a second, so saving time comes before saving steps.
    fn delete_episodes(&mut self) {
        for parts in [2, 4] {
            self.sweep(
                &|choice| !matches!(choice, Choice::Recover { .. }),
                self.current.len().div_ceil(parts).max(1),
            );
        }
        for operation in 0..self.run.enabled().operations.len() as u8 {
            let is_meant =
                |choice| matches!(choice, Choice::Request { operation: own, .. } if own == operation);
            self.delete(is_meant, self.selected(&is_meant) / 3);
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
