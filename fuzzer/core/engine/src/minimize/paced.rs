//! Minimizes the requests and faults of a system with [a clock of its own](misrule_world::Timing).
//!
//! In such a system, time cannot advance while a message waits. Deleting a request shifts later messages, so
//! the schedule leaves one undelivered, and no timeout fires again. A *paced* candidate therefore lists only
//! the external choices, each with its time. Between them, the protocol runs undisturbed.

use super::Minimizer;
use super::candidate::{Candidate, Repair};
use super::item::Item;
use misrule_models::stable_hash;
use misrule_world::Choice;

/// Shorter schedules skip this pass, because the other passes are fast enough for them.
const STEPS_MIN: usize = 40;
/// The pass ends after this many candidates in a row that gain nothing. The failure may need a race.
const MISSES_MAX: u32 = 40;

fn is_fault(item: &Item) -> bool {
    item.choice.role().is_of_fault()
}

/// The external choices, in groups that are deleted together, such as all cuts of one partition.
fn external_groups(items: &[Item]) -> Vec<Vec<Item>> {
    let is_outside = |item: &&Item| match item.choice {
        Choice::Timer { .. } | Choice::Local { .. } | Choice::Draw { .. } => false,
        _ => item.choice.message().is_none(),
    };
    let outside: Vec<Item> = items.iter().filter(is_outside).copied().collect();
    let groups = outside.chunk_by(|a, b| is_fault(a) && is_fault(b) && a.step + 1 == b.step);
    groups.map(<[Item]>::to_vec).collect()
}

impl Minimizer<'_> {
    /// Deletes chunks of external choices: first together with the time that they took, then only their
    /// requests. `keeps_start` preserves all steps before a chunk, and so the random timeouts that they drew.
    pub(super) fn reduce_paced(&mut self, keeps_start: bool) {
        let mut chunk = external_groups(&self.current).len();
        let mut misses = 0;
        while chunk > 1 {
            chunk = chunk.div_ceil(2);
            let mut from = 0;
            loop {
                let groups = external_groups(&self.current);
                // The pass helps only if most steps are deliveries, timers and other internal choices.
                if self.current.len() < STEPS_MIN.max(2 * groups.len()) || misses > MISSES_MAX {
                    return;
                }
                if from >= groups.len() {
                    break;
                }
                let (before, rest) = groups.split_at(from);
                let (gone, after) = rest.split_at(chunk.min(rest.len()));
                let [before, gone, after] = [before, gone, after].map(<[_]>::concat);
                let before =
                    if keeps_start { self.current[..gone[0].step as usize - 1].to_vec() } else { before };
                let saved = after.first().map_or(0, |next| next.time - gone[0].time);
                let sooner = after.iter().map(|item| Item { time: item.time - saved, ..*item }).collect();
                let faults = gone.into_iter().filter(is_fault).collect();
                let candidates = [[before.clone(), sooner].concat(), [before, faults, after].concat()];
                if candidates.iter().any(|items| self.attempt_paced(items)) {
                    misses = 0;
                } else {
                    misses += 2;
                    from += chunk;
                }
            }
        }
    }

    fn attempt_paced(&mut self, items: &[Item]) -> bool {
        let key: Vec<_> = items.iter().map(|item| (item.choice, item.time)).collect();
        if self.exhausted() || !self.tried.insert(stable_hash(&key)) {
            return false;
        }
        let candidate =
            Candidate { is_paced: true, ..Candidate::of(items, Repair::Similar, self.current.len()) };
        let is_shorter = self.fails(&candidate) && self.items.executed.len() < self.current.len();
        if is_shorter {
            self.accept();
        }
        is_shorter
    }
}
