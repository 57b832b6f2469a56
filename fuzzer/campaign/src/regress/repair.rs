//! Repairs a schedule of the regression corpus that no longer fits, and shows the difference.

use super::entry::{Outcome, Tested, failing, test};
use super::search::{Repair, Search, Wanted};
use super::states::{Gauge, States};
use crate::folder::{read, write};
use crate::schedules::{self, Loaded};
use misrule_engine::{Fingerprint, Script};
use misrule_host::clock::Stopwatch;
use misrule_host::session::Session;
use misrule_world::text::choice_line;
use misrule_world::{Choice, Comment, CommentPlace, Expectation, Schedule, Vocabulary};
use serde::{Deserialize, Serialize};
use similar::{Algorithm, DiffTag, TextDiff, capture_diff_slices};
use std::path::Path;
use std::time::Duration;

/// How schedules are repaired.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Repairing {
    /// How long the search for one may take.
    pub time: Duration,
    /// Whether files are written.
    pub update: bool,
}

impl Repairing {
    /// What is to be said of a file after its replay has shown `tested`, and a repair was tried if that can help.
    pub(crate) fn repair(
        self,
        session: &Session<'_>,
        path: &Path,
        tested: &Tested,
        alive: &mut dyn FnMut(),
    ) -> Tested {
        let since = Stopwatch::start();
        let loaded = schedules::load_foreign(session, path).ok().filter(|(loaded, _)| !loaded.ends_process());
        let repaired = loaded.and_then(|(loaded, written)| {
            Patient { how: self, session, path, loaded, written, tested }.treat(alive)
        });
        let done = match repaired {
            Some(done) if done.outcome != Outcome::PassesNow || !self.update => done,
            _ if self.update && tested.outcome != Outcome::Unreadable => {
                test(session, path, true, None, alive)
            }
            _ => tested.clone(),
        };
        Tested { seconds: tested.seconds + since.elapsed().as_secs_f64(), ..done }
    }
}

/// One file, read with the names that it was written with.
struct Patient<'a, 's> {
    how: Repairing,
    session: &'a Session<'s>,
    path: &'a Path,
    loaded: Loaded<'s>,
    written: Vocabulary,
    tested: &'a Tested,
}

impl Patient<'_, '_> {
    /// `None` if there is nothing to repair.
    fn treat(mut self, alive: &mut dyn FnMut()) -> Option<Tested> {
        let (outcome, wanted) = (self.tested.outcome, self.loaded.wanted().map(str::to_owned));
        let mut wanted = wanted.as_deref().map(Wanted::new);
        let record = States::take(&mut self.loaded.file);
        match (outcome, &mut wanted) {
            (Outcome::Passes, _) if record.is_none() => {
                return self.how.update.then(|| self.record()).flatten();
            }
            (Outcome::Passes, _) if self.reaches(record.as_ref()?) => return None,
            (Outcome::FailsOtherwise, Some(wanted)) => {
                let violation = self.loaded.replay(false, &mut |_, _| alive()).replay.violation?;
                wanted.is(&violation, true).then_some(())?;
            }
            (
                Outcome::Passes
                | Outcome::PassesNow
                | Outcome::Drifted
                | Outcome::Diverged
                | Outcome::Unreadable,
                _,
            ) => {}
            _ => return None,
        }
        let choices = self.choices();
        let recovery = choices.last().copied().filter(|last| matches!(last, Choice::Recover { .. }));
        let script = Script::new(choices, self.loaded.run.about().vocabulary, &self.written);
        let (since, time) = (Stopwatch::start(), self.how.time);
        let mut search = Search { loaded: &mut self.loaded, script: &script, recovery, since, time, alive };
        let found = match &mut wanted {
            // If all its lines fit and it passes, the bug is probably fixed, and a failure far from it is another one.
            Some(wanted) => search.failure(wanted, outcome != Outcome::PassesNow).ok_or_else(|| {
                "no schedule nearby shows the failure. If the bug is fixed, the header should say `expect pass`".to_owned()
            }),
            None => search.guard(record.as_ref()),
        };
        Some(match found {
            Ok(Repair { violation: Some(violation), .. }) if wanted.is_none() => {
                let (outcome, text) = failing(&self.loaded.path, &self.loaded.file.header.expect, &violation);
                self.told(outcome, format!("{text}, and its lines were fitted to this build"))
            }
            Ok(repair) => self.apply(&repair, record.is_some()),
            Err(_) if outcome == Outcome::PassesNow => {
                self.told(outcome, format!("{}. No schedule nearby fails either", self.tested.text))
            }
            Err(why) => self.lost(&why),
        })
    }

    /// The choices of the file, with those that its tail draws now.
    fn choices(&mut self) -> Vec<Choice> {
        let mut choices = self.loaded.file.schedule.choices.clone();
        if self.loaded.file.schedule.tail.is_some() && self.tested.outcome != Outcome::Unreadable {
            let replay = self.loaded.replay(false, &mut |_, _| {}).replay;
            choices.pop_if(|last| matches!(last, Choice::Recover { .. }));
            choices.extend(replay.choices.iter().skip(choices.len() - replay.drift.len()));
        }
        choices
    }

    /// Whether a guard whose lines fit still reaches its states, as far as this build can tell.
    fn reaches(&mut self, record: &States) -> bool {
        let choices = self.choices();
        Gauge::of(&self.loaded, record)
            .is_none_or(|mut gauge| gauge.states(&choices).hashes.is_superset(&record.hashes))
    }

    /// Records the states of a guard that has none yet.
    fn record(&mut self) -> Option<Tested> {
        (self.loaded.file.header.expect == Expectation::Pass && !self.loaded.has_spec_changed())
            .then_some(())?;
        let choices = self.choices();
        record_states(&mut self.loaded, &choices).then_some(())?;
        let text = self.loaded.text();
        let said = match write(&self.session.at(self.path), &text) {
            Ok(()) => "its states are recorded now".to_owned(),
            Err(error) => error.to_string(),
        };
        Some(self.told(Outcome::Passes, format!("{}: {said}", self.loaded.path)))
    }

    fn told(&self, outcome: Outcome, text: String) -> Tested {
        Tested { outcome, text, ..self.tested.clone() }
    }

    fn lost(&self, why: &str) -> Tested {
        let (outcome, text) = match self.tested.outcome {
            Outcome::Passes => {
                (Outcome::Drifted, format!("{}: passes, but misses recorded states", self.loaded.path))
            }
            outcome => (outcome, self.tested.text.clone()),
        };
        self.told(outcome, format!("{text}; cannot be repaired: {why}"))
    }

    /// Makes the new file, checks it by a replay, and writes it if that is wanted.
    fn apply(mut self, repair: &Repair, had_record: bool) -> Tested {
        let (loaded, old) = (&mut self.loaded, self.written);
        let expect = match &repair.violation {
            Some(violation) => schedules::expects(&violation.property, Fingerprint::of(violation)),
            None => loaded.file.header.expect.clone(),
        };
        let lines = |vocabulary, choices: &[Choice]| {
            choices.iter().map(|it| choice_line(vocabulary, *it)).collect::<Vec<_>>()
        };
        let before = lines(&old, &loaded.file.schedule.choices);
        move_comments(
            &mut loaded.file.comments,
            &before,
            &lines(loaded.run.about().vocabulary, &repair.choices),
        );
        let has_moved = expect != loaded.file.header.expect;
        loaded.file.header = schedules::header(loaded.target, &loaded.setup, repair.seed, expect);
        loaded.file.schedule = Schedule { choices: repair.choices.clone(), tail: None };
        let checked = loaded.replay(false, &mut |_, _| {});
        loaded.file.header.trace_hash = loaded.target.recorded(&checked.replay.trace_hash);
        if repair.violation.is_none() {
            record_states(loaded, &repair.choices);
        }
        self.written = old;
        let what = match (&repair.violation, checked.verdict) {
            (Some(violation), "fail") if has_moved => format!("the panic has moved to {}", violation.detail),
            (Some(_), "fail") if repair.is_far => "a new search finds the same failure".to_owned(),
            (Some(_), "fail") => "a schedule nearby shows the same failure".to_owned(),
            (None, "pass") if had_record => "a schedule nearby passes and reaches the same states".to_owned(),
            (None, "pass") => {
                "a schedule nearby passes and has all its steps; no states were recorded".to_owned()
            }
            (_, verdict) => return self.lost(&format!("the replay of the repair ends as `{verdict}`")),
        };
        let (text, path) = (self.loaded.text(), &self.loaded.path);
        let was =
            read(self.session, self.path).map(|bytes| String::from_utf8_lossy(&bytes).replace("\r\n", "\n"));
        let diff = TextDiff::from_lines(&was.unwrap_or_default(), &text)
            .unified_diff()
            .header(path, path)
            .to_string();
        let (outcome, next) = match self.how.update.then(|| write(&self.session.at(self.path), &text)) {
            Some(Ok(())) => (Outcome::Repaired, "the file has it now".to_owned()),
            Some(Err(error)) => (Outcome::Repairable, error.to_string()),
            None => (Outcome::Repairable, "--update writes it".to_owned()),
        };
        Tested { diff: Some(diff), ..self.told(outcome, format!("{path}: {what}; {next}")) }
    }
}

/// Makes a guard record the states of these choices. Returns whether there are any.
pub(super) fn record_states(loaded: &mut Loaded<'_>, choices: &[Choice]) -> bool {
    States::take(&mut loaded.file);
    let states = Gauge::usual(loaded)
        .map(|mut gauge| gauge.states(choices))
        .filter(|states| !states.hashes.is_empty());
    states.map(|states| states.put(&mut loaded.file)).is_some()
}

/// Keeps each comment at its line. One whose line is gone gets a line of its own there.
fn move_comments(comments: &mut [Comment], old: &[String], new: &[String]) {
    // For each number of old lines, the number of new ones, and whether the last of them stayed.
    let mut places = vec![(0, true)];
    for change in capture_diff_slices(Algorithm::Myers, old, new) {
        let (tag, from, to) = change.as_tag_tuple();
        let is_paired = |at: usize| tag == DiffTag::Equal || at < to.len();
        places.extend((0..from.len()).map(|at| (to.end.min(to.start + at + 1), is_paired(at))));
    }
    for comment in comments {
        let (after, is_kept) = places.get(comment.after).copied().unwrap_or((new.len(), false));
        comment.after = after;
        if !is_kept {
            comment.place = CommentPlace::OwnLine;
        }
    }
}
