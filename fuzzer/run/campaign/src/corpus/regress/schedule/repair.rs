//! Repairs a schedule of the regression corpus that no longer fits, and shows the difference.

use super::comments::replace_steps;
use super::search::{Repair, Search};
use super::states::{MISSED, Recorder, States, record_states};
use super::wanted::Wanted;
use super::{Outcome, ServerTest, Tested, failing, how_to_close, make_guard, scenario_in, test, with_caveat};
use crate::corpus::coverage::is_valid_request;
use misrule_engine::{Fingerprint, Script};
use misrule_files::schedules::{self, BeforeFix, Loaded, Verdict};
use misrule_host::clock::Stopwatch;
use misrule_host::exit::Error;
use misrule_host::files::read;
use misrule_host::session::Session;
use misrule_world::{Choice, Expectation, Vocabulary};
use serde::{Deserialize, Serialize};
use similar::TextDiff;
use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

/// How schedules are repaired.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Repairing {
    /// The time limit of the search for one repair.
    pub time: Duration,
    /// Whether files are written.
    pub update: bool,
}

impl Repairing {
    /// Repairs a file whose replay has shown `tested`, if it needs that.
    pub(crate) fn repair(
        self,
        session: &Session<'_>,
        path: &Path,
        tested: &Tested,
        server: Option<&ServerTest>,
        alive: &mut dyn FnMut(),
    ) -> Result<Tested, Error> {
        let since = Stopwatch::start();
        let described = server.and_then(ServerTest::described);
        let loaded = match schedules::load_described(session, path, None, described) {
            _ if server.is_some_and(|how| how.described.is_err()) => None,
            // The test of a server's guard has tried its neighbors as repairs.
            Ok(loaded) if server.is_some() && loaded.wanted().is_none() => None,
            Ok(loaded) => {
                let written = loaded.run.vocabulary().clone();
                Some((loaded, written))
            }
            Err(_) if described.is_some() => None,
            Err(_) => schedules::load_foreign(session, path).ok(),
        };
        // The test of a scenario finds its schedule again.
        let loaded =
            loaded.filter(|(loaded, _)| !loaded.ends_process() && scenario_in(&loaded.file).is_none());
        let repaired = loaded.and_then(|(loaded, written)| {
            FileRepair { how: self, session, path, loaded, written, tested }.repair(alive)
        });
        let updates = self.update && tested.outcome != Outcome::Unreadable;
        let done = match repaired {
            Some(done) => done,
            None if updates => test(session, path, true, None, server, alive)?,
            None if tested.outcome == Outcome::Unreadable => {
                tested.unrepaired("it has an error to correct first")
            }
            None => tested.clone(),
        };
        Ok(Tested { seconds: tested.seconds + since.elapsed().as_secs_f64(), ..done })
    }
}

/// A file under repair, with the vocabulary that it was written with.
struct FileRepair<'a, 's> {
    how: Repairing,
    session: &'a Session<'s>,
    path: &'a Path,
    loaded: Loaded<'s>,
    written: Vocabulary,
    tested: &'a Tested,
}

impl FileRepair<'_, '_> {
    /// `None` if there is nothing to repair.
    fn repair(mut self, alive: &mut dyn FnMut()) -> Option<Tested> {
        let outcome = self.tested.outcome;
        let wanted = Wanted::of(self.session, self.path, &self.loaded);
        let record =
            States::take(&mut self.loaded.file).filter(|record| Recorder::of(&self.loaded, record).is_some());
        match (outcome, &record) {
            (Outcome::Passes, None) => return self.how.update.then(|| self.record()).flatten(),
            (Outcome::Passes, Some(record)) if self.reaches(record) => return None,
            (Outcome::Fails, _) => return None,
            _ => {}
        }
        let (script, recovery) = self.script();
        let since = Stopwatch::start();
        let time = self.how.time;
        let mut search = Search {
            loaded: &mut self.loaded,
            script: &script,
            recovery,
            since,
            time,
            tried: 0,
            was_late: false,
            alive,
        };
        let found = match (search.fitted(wanted.as_ref()), &wanted) {
            (Some((repair, true)), _) => Ok(search.shortened(repair)),
            _ if outcome == Outcome::FailsOtherwise => return None,
            (Some((other, false)), _) => return Some(self.fails_otherwise(&other)),
            (None, Some(wanted)) => match search.failure(wanted, outcome == Outcome::PassesNow) {
                Some(repair) => Ok(search.shortened(repair)),
                None if search.was_late => Err("no schedule nearby has shown the failure".to_owned()),
                None => {
                    Err("no schedule nearby shows the failure. If the bug is fixed, use --fixed".to_owned())
                }
            },
            (None, None) => search.guard(record.as_ref()),
        };
        let late =
            search.was_late.then(|| format!(". --time ended the search after {} schedules", search.tried));
        // Somebody has just written `expect pass` by hand, and the fix has made the last steps impossible.
        let is_new_guard = outcome == Outcome::Drifted
            && self.loaded.file.header.expect == Expectation::Pass
            && self.loaded.file.header.trace_hash.is_none()
            && !self.loaded.origin.is_of_earlier_machine
            && record.is_none();
        Some(match (found, late) {
            (Err(_), _) if is_new_guard && self.how.update => {
                let (outcome, text) = make_guard(self.session, self.path, &mut self.loaded);
                self.result(outcome, text)
            }
            (Ok(repair), _) => self.apply(&repair, wanted.as_ref(), record.is_some()),
            (Err(_), None) if outcome == Outcome::PassesNow && self.how.update => return None,
            (Err(_), None) if outcome == Outcome::PassesNow => {
                let how = how_to_close(&self.loaded);
                let text = format!(
                    "passes now, and no schedule nearby fails. If the bug is fixed, {how} makes it a guard"
                );
                self.result(
                    outcome,
                    with_caveat(&self.loaded, outcome, format!("{}: {text}", self.loaded.path)),
                )
            }
            (Err(why), late) => self.unrepairable(&(why + &late.unwrap_or_default())),
        })
    }

    /// The file's choices as a script for the search, and the recovery that ends them.
    fn script(&mut self) -> (Script, Option<Choice>) {
        let choices = self.choices();
        let recovery = choices.last().copied().filter(|last| matches!(last, Choice::Recover { .. }));
        let own = self.loaded.run.vocabulary();
        let mut script = Script::new(choices, own, &self.written);
        let mut used = BTreeSet::new();
        // A handwritten request may break the rules of `is_valid_request` on purpose. A request whose
        // operation may have been substituted must follow them.
        if self.written.operations != own.operations {
            script.retain(|choice| is_valid_request(*choice, own, &mut used));
        }
        (script, recovery)
    }

    /// Reports that the fitted schedule shows a failure that the file does not record. A repair must not hide
    /// that failure.
    fn fails_otherwise(mut self, other: &Repair) -> Tested {
        let expect = self.loaded.file.header.expect.clone();
        self.rewrite(other, expect.clone());
        let Some(violation) = &other.violation else { return self.tested.clone() };
        let (outcome, text) = failing(&self.loaded.path, &expect, violation);
        Tested {
            diff: Some(self.diff()),
            ..self.result(outcome, format!("{text}. That needs these changes, which are never written"))
        }
    }

    /// Puts the choices of a repair in place of the file's.
    fn rewrite(&mut self, repair: &Repair, expect: Expectation) {
        let loaded = &mut self.loaded;
        // Steps with a name that is gone cannot run again.
        let is_kept = expect == Expectation::Pass
            && self.written == *loaded.run.vocabulary()
            && loaded.file.schedule.choices != repair.choices;
        let failing = is_kept.then(|| BeforeFix::of(&loaded.file, &self.written));
        replace_steps(loaded, Some(&self.written), &repair.choices);
        if let Some(failing) = failing {
            failing.put(&mut loaded.file, &self.written);
        }
        loaded.file.header = schedules::header(loaded.target, &loaded.setup, repair.seed, expect);
    }

    /// How the schedule differs from its file.
    fn diff(&self) -> String {
        let old =
            String::from_utf8_lossy(&read(self.session, self.path).unwrap_or_default()).replace("\r\n", "\n");
        let new = self.loaded.text_in_place();
        let path = &self.loaded.path;
        TextDiff::from_lines(&old, &new).unified_diff().header(path, path).to_string()
    }

    /// Replaces the file, or the one that it links to.
    fn write(&self) -> Result<(), Error> {
        self.loaded.rewrite(self.session, self.path)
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
        record.are_reached(&self.loaded, &choices)
    }

    /// Records the states of a guard that has none yet.
    fn record(&mut self) -> Option<Tested> {
        (self.loaded.file.header.expect == Expectation::Pass && !self.loaded.has_spec_changed())
            .then_some(())?;
        let choices = self.choices();
        record_states(&mut self.loaded, &choices).then_some(())?;
        if self.loaded.origin.is_of_earlier_machine {
            let replay = self.loaded.replay(false, &mut |_, _| {}).replay;
            self.loaded.record_trace(&replay);
        }
        let (outcome, message) = match self.write() {
            Ok(()) => (Outcome::Passes, "its states are recorded now".to_owned()),
            Err(error) => (Outcome::Unwritten, error.to_string()),
        };
        Some(self.result(outcome, format!("{}: {message}", self.loaded.path)))
    }

    fn result(&self, outcome: Outcome, text: String) -> Tested {
        Tested { outcome, text, ..self.tested.clone() }
    }

    fn unrepairable(&self, why: &str) -> Tested {
        let before = match self.tested.outcome {
            Outcome::Passes => self.result(Outcome::Drifted, MISSED.to_owned()),
            Outcome::PassesNow => self.result(Outcome::PassesNow, "passes now".to_owned()),
            _ => self.tested.clone(),
        };
        before.unrepaired(why)
    }

    /// Makes the new file, checks it by a replay, and writes it if that is wanted.
    fn apply(mut self, repair: &Repair, wanted: Option<&Wanted>, had_record: bool) -> Tested {
        let expect = match &repair.violation {
            Some(violation) => schedules::expects(&violation.property, Fingerprint::of(violation)),
            None => self.loaded.file.header.expect.clone(),
        };
        let has_moved = expect != self.loaded.file.header.expect;
        self.rewrite(repair, expect);
        let loaded = &mut self.loaded;
        // The next repair finds the quote of a panic by its place.
        if let Some(new) = &repair.violation
            && let Some(old) = wanted.and_then(|wanted| wanted.quoted(new))
        {
            for comment in loaded.file.comments.iter_mut().filter(|comment| comment.text == old.message) {
                comment.text = comment.text.replacen(&old.detail, &new.detail, 1);
            }
        }
        let checked = loaded.replay(false, &mut |_, _| {});
        loaded.record_trace(&checked.replay);
        if repair.violation.is_none() {
            record_states(loaded, &repair.choices);
        }
        let what = match (&repair.violation, checked.verdict()) {
            (Some(violation), Verdict::Fail) if has_moved => {
                format!("the panic has moved to {}", violation.detail)
            }
            (Some(_), Verdict::Fail) if repair.is_far => "a new search finds the same failure".to_owned(),
            (Some(_), Verdict::Fail) => "a schedule nearby shows the same failure".to_owned(),
            (None, Verdict::Pass) if had_record => {
                "a schedule nearby passes and reaches the same states".to_owned()
            }
            (None, Verdict::Pass) => {
                "a schedule nearby passes and has all its steps; no states were recorded".to_owned()
            }
            (_, verdict) => {
                return self.unrepairable(&format!("the replay of the repair ends as `{verdict}`"));
            }
        };
        let diff = self.diff();
        let path = &self.loaded.path;
        let (outcome, next) = match self.how.update.then(|| self.write()) {
            Some(Ok(())) => (Outcome::Repaired, "the file has it now".to_owned()),
            Some(Err(error)) => (Outcome::Unwritten, error.to_string()),
            None => (Outcome::Repairable, "--update writes it".to_owned()),
        };
        Tested { diff: Some(diff), ..self.result(outcome, format!("{path}: {what}; {next}")) }
    }
}
