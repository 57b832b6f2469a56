//! Summarizes the crashes in a step, for its row in a failure's report.

use crate::terminal::counted;
use crate::values::Step;

const PASSES: &str = "passes its crash point";

/// Phrases that say whether a crash cut the step short, and how many writes each crash lost.
pub(crate) fn crash_effects(step: &Step) -> Vec<String> {
    let mut phrases = Vec::new();
    if step.is_cut_by_crash && !step.effects.iter().any(|effect| names_crash(effect)) {
        phrases.push("crashes during this step".to_owned());
    }
    for effect in &step.effects {
        if let Some(node) = effect.strip_suffix(PASSES) {
            // A failpoint's crash has the same effect, whose wording is fixed by trace hashes.
            phrases.push(format!("{node}loses power"));
        } else if let Some(lost @ 1..) = lost_writes(effect) {
            phrases.push(format!("loses {}", counted(lost, "unsynced write")));
        }
    }
    phrases
}

/// A step of servers may run several nodes, so an effect names each node that crashes.
pub(crate) fn names_crash(effect: &str) -> bool {
    effect.ends_with(PASSES)
}

/// The loss in an effect such as `disk kept 1 of 3 units not synced`. Each block, log record and directory
/// operation counts as a write. Traces have effects only as text, whose wording is fixed by trace hashes.
fn lost_writes(effect: &str) -> Option<u64> {
    let counts = effect.strip_prefix("disk kept ")?.strip_suffix(" not synced")?;
    let (kept, rest) = counts.split_once(" of ")?;
    let (pending, _) = rest.split_once(' ')?;
    pending.parse::<u64>().ok()?.checked_sub(kept.parse().ok()?)
}
