//! Compares the database's contents with the acknowledged commits, and computes the lens.

use crate::contents::{Contents, GARBAGE, State};
use crate::ledger::{Ledger, Place};
use crate::operations;
use crate::system::Redb;
use crate::view::{Answer, View};
use misrule_models::KeyWriter;
use misrule_world::{Checker, Choice, Key, Report, Seen, Setup, SetupError, Violation};
use std::collections::BTreeMap;

/// The lenses that the checker computes.
pub(crate) const LENSES: [&str; 1] = ["phases@impl"];

/// Facets of the lens.
const RUNNING: u8 = 0;
const CRASH: u8 = 1;
const START: u8 = 2;

/// Checks a database with one client.
#[derive(Debug)]
pub struct RedbChecker {
    ledger: Ledger,
    /// What each persistent savepoint has saved, by its number in [`State::saved`].
    saved: BTreeMap<u64, Contents>,
    /// How many starts in a row have crashed.
    crashed_starts: u8,
    /// Whether the lens is asked for, and at which position.
    lens: Option<u8>,
}

impl RedbChecker {
    /// A checker with the lens that the setup asks for.
    pub(crate) fn new(setup: &Setup) -> Result<Self, SetupError> {
        if let Some(other) = setup.lenses.iter().find(|lens| !LENSES.contains(&lens.as_str())) {
            return Err(SetupError(format!("redb has no lens `{other}`")));
        }
        let lens = (!setup.lenses.is_empty()).then_some(0);
        Ok(Self { ledger: Ledger::default(), saved: BTreeMap::new(), crashed_starts: 0, lens })
    }

    /// The node stopped in the middle of a step; the view is the one before it.
    fn died(&mut self, choice: Choice, view: &View) {
        match choice {
            Choice::Request { operation, .. } if operations::commits(operation) => {
                self.ledger.begun(&view.working);
            }
            Choice::Restart { .. } => self.crashed_starts = self.crashed_starts.saturating_add(1),
            _ => {}
        }
    }

    /// Checks a step that the node has completed.
    fn inspect(&mut self, choice: Choice, view: &View) -> (Option<Violation>, Place) {
        let mut place = Place::Last;
        let mut violation = match view.answer {
            Answer::Done | Answer::Refused | Answer::Stopped => None,
            Answer::Committed { durable } => {
                self.ledger.committed(&view.latest, durable);
                None
            }
            Answer::Unsure => {
                self.ledger.begun(&view.working);
                None
            }
            Answer::Saved(id) => {
                self.saved.insert(id, view.latest.contents);
                None
            }
            Answer::Closed | Answer::Opened | Answer::Checked(_) => {
                place = self.ledger.found(&view.found);
                misplaced(place, view)
            }
            Answer::Read => differs(&view.found, &view.expected),
            Answer::Restored(id) => {
                let contents = self.saved.get(&id).copied().unwrap_or_default();
                differs(&view.found, &State { contents, ..view.found })
            }
        };
        if view.answer == Answer::Checked(false) {
            violation = Some(failed("integrity", "integrity-check-passes", "check_integrity had to repair"));
        }
        if let Some(trouble) = view.trouble.as_ref().filter(|_| !view.disk_failed) {
            let (checker, property) = property_of_error(choice);
            let mut failed = failed(checker, property, &trouble.text);
            failed.detail.clone_from(&trouble.detail);
            violation = Some(failed);
        }
        (violation, place)
    }

    fn keys(&self, seen: &Seen<'_, Redb>, place: Place, report: &mut Report) {
        let (Some(lens), [view]) = (self.lens, seen.views) else { return };
        let mut code = KeyWriter::default();
        let pending = 32 - view.writes.leading_zeros();
        let facet = match seen.choice {
            Choice::Restart { .. } | Choice::Request { operation: operations::REOPEN, .. } if !seen.died => {
                code.put(place as u64, 3)
                    .put(u64::from(view.repaired), 1)
                    .put(u64::from(self.crashed_starts), 2);
                code.put(u64::from(view.latest.saved[0] != 0), 1);
                START
            }
            Choice::Request { operation, .. } if seen.died => {
                code.put(u64::from(operation), 5).put(u64::from(view.commits.1), 2);
                code.put(view.phase as u64, 2).put(self.ledger.open() as u64, 2);
                CRASH
            }
            _ => {
                code.put(seen.up, 1).put(u64::from(self.crashed_starts), 2).put(view.phase as u64, 2);
                code.put(u64::from(view.commits.1), 2).put(u64::from(pending), 3);
                code.put(u64::from(view.kept.0), 1).put(u64::from(view.kept.1), 1);
                let saved = |state: &State| u64::from(state.saved[0] != 0);
                code.put(saved(&view.latest), 1).put(saved(&view.working), 1);
                RUNNING
            }
        };
        report.keys.push(Key { lens, facet, code: code.code() });
    }
}

/// The checker and the property that an error in this step violates, if the disk did not cause it.
fn property_of_error(choice: Choice) -> (&'static str, &'static str) {
    match choice {
        Choice::Request { operation: operations::REOPEN, .. } => ("opening", "opens-after-close"),
        Choice::Request { operation: operations::CHECK, .. } => ("integrity", "integrity-check-passes"),
        Choice::Request { .. } => ("errors", "requests-succeed"),
        _ => ("opening", "opens-after-crash"),
    }
}

fn failed(checker: &'static str, property: &str, text: &str) -> Violation {
    Violation::new(checker, property, format!("redb: {text}"))
}

/// The violation, if any, of finding this state after a start.
fn misplaced(place: Place, view: &View) -> Option<Violation> {
    match place {
        // redb's changelog lists such a loss as a bug, in release 4.4.0.
        Place::Durable | Place::Later if view.was_closed => {
            let text = "a close without errors has lost a commit that was not durable";
            Some(failed("durability", "close-keeps-commits", text))
        }
        Place::Durable | Place::Later | Place::Last => None,
        Place::Past => {
            let text = "the database is in the state of a commit before the last durable one";
            Some(failed("durability", "acknowledged-commits-survive", text))
        }
        Place::Nowhere => {
            let text = "the database is in a state that no commit has left";
            let mut violation = failed("atomicity", "transactions-are-atomic", text);
            mark_garbage(&mut violation, &view.found);
            Some(violation)
        }
    }
}

/// The violation, if a read did not return the expected state.
fn differs(found: &State, expected: &State) -> Option<Violation> {
    if found == expected {
        return None;
    }
    let mut violation =
        failed("isolation", "reads-see-one-commit", "what was read is not what was committed");
    mark_garbage(&mut violation, found);
    Some(violation)
}

fn mark_garbage(violation: &mut Violation, found: &State) {
    if found.contents.iter().flatten().any(|number| *number == GARBAGE) {
        "garbage".clone_into(&mut violation.detail);
    }
}

impl Checker<Redb> for RedbChecker {
    fn reset(&mut self, seen: &Seen<'_, Redb>, report: &mut Report) {
        self.ledger.reset();
        self.saved.clear();
        self.crashed_starts = 0;
        if seen.watch.keys {
            self.keys(seen, Place::Last, report);
        }
    }

    fn after(&mut self, seen: &Seen<'_, Redb>, report: &mut Report) {
        let (Some(_), [view]) = (seen.node, seen.views) else { return };
        let mut place = Place::Last;
        if seen.died {
            self.died(seen.choice, view);
        } else if !matches!(seen.choice, Choice::Crash { .. }) {
            (report.violation, place) = self.inspect(seen.choice, view);
        }
        if seen.watch.keys {
            self.keys(seen, place, report);
        }
        if !seen.died && matches!(seen.choice, Choice::Restart { .. }) {
            self.crashed_starts = 0;
        }
    }

    fn reads_input(&self) -> bool {
        false
    }

    fn reads_io(&self) -> bool {
        false
    }
}

#[cfg(test)]
mod tests {
    use super::{Place, View, misplaced};

    #[test]
    fn only_a_close_must_keep_what_is_not_durable() {
        let broken = |place, was_closed| {
            misplaced(place, &View { was_closed, ..View::default() }).map(|it| it.property)
        };
        assert_eq!(broken(Place::Later, false), None);
        assert_eq!(broken(Place::Last, true), None);
        assert_eq!(broken(Place::Later, true).as_deref(), Some("close-keeps-commits"));
        assert_eq!(broken(Place::Past, true).as_deref(), Some("acknowledged-commits-survive"));
    }
}
