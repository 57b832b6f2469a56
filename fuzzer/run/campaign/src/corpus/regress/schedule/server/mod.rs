//! The regression test of a server.
//!
//! A plain replay would check too little: a server's checkers see only replies, and its timing changes with
//! each build. So the schedule ends with a liveness phase, its requests must be served, and its neighbors run
//! too.

mod neighbor;
mod served;
mod trial;

use super::comments::replace_steps;
use super::{Outcome, compare_with_header, failing};
use misrule_engine::Fingerprint;
use misrule_files::described::Described;
use misrule_files::schedules::{self, BeforeFix, Loaded};
use misrule_host::exit::Error;
use misrule_host::files::{quoted, write};
use misrule_host::project::FILE;
use misrule_host::session::Session;
use misrule_models::stable_hash;
use misrule_report::terminal::counted;
use misrule_world::{Choice, Expectation, Violation};
use neighbor::Neighbor;
use serde::{Deserialize, Serialize};
use served::Served;
use std::ffi::OsString;
use std::path::Path;
use trial::{Neighborhood, Trial};

/// How to test the schedule of a server.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ServerTest {
    /// The directory of the schedule's project, if it has one.
    pub project: Option<OsString>,
    /// Its server in `misrule.toml`, or why the one that it names cannot be used.
    pub described: Result<Option<Described>, String>,
    /// Whether the project describes any server.
    pub has_servers: bool,
    /// The failures that the corpus records for the same server.
    pub known: Known,
    /// How many neighbors to run, if not the usual number.
    pub neighbors: Option<u32>,
    /// Which schedules a passing neighbor may replace if they have drifted.
    pub replaces: Replaces,
}

/// The failures that schedules record.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Known {
    /// Their fingerprints.
    pub fingerprints: Vec<String>,
    /// The properties of those whose fingerprints are outdated.
    pub properties: Vec<String>,
}

/// The schedules that a neighbor may replace, if it passes and gets its requests served.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Replaces {
    /// None.
    Nothing,
    /// Guards, as a repair. A failure that has only drifted may still be there.
    Guards,
    /// Failures too, because the user says that their bug is fixed.
    All,
}

impl ServerTest {
    /// The server in `misrule.toml`, if the schedule has one.
    pub fn described(&self) -> Option<&Described> {
        self.described.as_ref().ok()?.as_ref()
    }

    /// Says which server runs.
    fn subject(&self) -> String {
        match (self.described(), self.has_servers) {
            (Some(described), _) => described.to_string(),
            (None, false) => format!("the recorded commands, since no {FILE} describes a server"),
            (None, true) => format!(
                "the recorded commands, and NOT a server of {FILE}; to test one, add the line \
                 `# {FILE}: [NAME]`"
            ),
        }
    }
}

/// What the test of a server has run.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Ran {
    /// The campaign of `misrule.toml`, unless the recorded commands ran.
    pub campaign: Option<String>,
    /// The number of neighbors.
    pub neighbors: u32,
    /// A new file with the execution that failed.
    pub saved: Option<String>,
}

/// A test while it runs.
pub(super) struct Testing<'a, 'l> {
    pub(super) session: &'a Session<'l>,
    pub(super) path: &'a Path,
    pub(super) loaded: &'a mut Loaded<'l>,
    pub(super) how: &'a ServerTest,
    pub(super) update: bool,
    pub(super) ran: &'a mut Ran,
    pub(super) alive: &'a mut dyn FnMut(),
}

impl Testing<'_, '_> {
    /// The outcome, and a message that starts with the file's path.
    pub(super) fn run(mut self) -> Result<(Outcome, String), Error> {
        let written = self.loaded.file.schedule.clone();
        // The phase would cut off the nodes that the cluster has gained.
        if self.how.described().is_some_and(|it| it.changed.iter().any(|name| name == "nodes")) {
            self.loaded.file.schedule.choices.pop_if(|last| matches!(last, Choice::Recover { .. }));
        }
        let recover = self.loaded.missing_recovery();
        self.loaded.file.schedule.choices.extend(recover);
        if let Some(described) = self.how.described() {
            described.tie.put(&mut self.loaded.file);
        }
        // The hash is of one build, and perhaps of fewer steps. A server is judged without it.
        self.loaded.file.header.trace_hash = None;
        misrule_files::processor::record(self.loaded.target, &mut self.loaded.file);
        let checked = self.loaded.replay(false, &mut |_, _| (self.alive)()).evaluated()?;
        let (outcome, text) = compare_with_header(self.loaded, &checked);
        let replay = checked.replay;
        if let Some(violation) = &replay.violation {
            if outcome != Outcome::Fails {
                self.adopt(self.loaded.file.header.seed, &replay.choices);
                return Ok((outcome, format!("{text}. {}", self.save(violation))));
            }
            if replay.recovery.is_none() {
                self.loaded.file.schedule = written;
            }
            return self.conclude(outcome, "fails as recorded");
        }
        let choices = if written.tail.is_some() { replay.choices } else { written.choices };
        let count = self.how.neighbors.unwrap_or(Neighbor::usual_count(self.loaded.run.vocabulary().nodes));
        let undecided = self.loaded.undecided();
        let near = Neighborhood::search(self.loaded, &choices, count, &self.how.known, self.alive)?;
        self.ran.neighbors = near.ran;
        if let Some(trial) = &near.failing {
            return self.fails_nearby(trial);
        }
        if let Some(property) = near.undecided.filter(|_| self.loaded.wanted().is_none()) {
            let text = format!(
                "inconclusive: a neighbor breaks `{property}`, as does a schedule beside it whose \
                 fingerprint is outdated; run `{} regress --update`, which records what tells their \
                 failures apart",
                self.session.name
            );
            return self.conclude(Outcome::Unknown, &text);
        }
        let (outcome, text) = self.passes(outcome, text, near.passing.as_ref())?;
        let of_neighbors = |count: u32, what| (count > 0).then(|| format!("{count} of its neighbors {what}"));
        let notes = [
            Some(text),
            undecided,
            of_neighbors(near.inconclusive, "had no verdict"),
            near.error
                .as_ref()
                .and_then(|why| why.lines().next())
                .map(|why| format!("one ended with: {why:.300}")),
            of_neighbors(near.known, "showed a failure that another schedule records"),
        ];
        Ok((outcome, notes.into_iter().flatten().collect::<Vec<_>>().join("; ")))
    }

    fn fails_nearby(&mut self, trial: &Trial) -> Result<(Outcome, String), Error> {
        let violation = trial.execution.violation.as_ref().expect("the neighbor has failed");
        self.adopt(trial.seed, &trial.execution.choices);
        match failing(&self.loaded.path, &self.loaded.file.header.expect, violation) {
            (Outcome::Fails, _) if self.update => {
                self.conclude(Outcome::Repaired, "a neighbor shows its failure, and the file has that now")
            }
            (Outcome::Fails, _) => {
                let saved = self.save(violation);
                let text = format!("only a neighbor shows its failure now; --update writes that. {saved}");
                self.conclude(Outcome::Fails, &text)
            }
            (outcome, text) => {
                Ok((outcome, format!("{text}. A neighbor shows this. {}", self.save(violation))))
            }
        }
    }

    /// The result if nothing has failed. `outcome` and `text` are those of the replay.
    fn passes(
        &mut self,
        mut outcome: Outcome,
        mut text: String,
        substitute: Option<&Trial>,
    ) -> Result<(Outcome, String), Error> {
        if matches!(outcome, Outcome::Passes | Outcome::PassesNow) {
            let service = Trial::of_schedule(self.loaded, self.alive)?.service;
            let recorded = Served::recorded(&self.loaded.file);
            let shortfall = service.shortfall(recorded.as_ref());
            // If only the schedule's own faults cut its requests short, no fix could get them served.
            let is_closed_as_it_is = shortfall.is_some()
                && outcome == Outcome::PassesNow
                && self.how.replaces == Replaces::All
                && self.ran.neighbors > 0
                && substitute.is_none()
                && Trial::without_faults(self.loaded, self.alive)?.serves(recorded.as_ref());
            if let Some(why) = shortfall.filter(|_| !is_closed_as_it_is) {
                outcome = Outcome::Drifted;
                text = format!("{}: drift: {why}", self.loaded.path);
            } else {
                service.served.put(&mut self.loaded.file);
            }
        }
        let is_guard = self.loaded.wanted().is_none();
        let may_replace = match self.how.replaces {
            Replaces::Nothing => false,
            Replaces::Guards => is_guard,
            Replaces::All => true,
        };
        // On another machine, a failure may be gone although its bug is not.
        let may_close =
            matches!(self.how.replaces, Replaces::All) || !self.loaded.origin.is_of_earlier_machine;
        match (outcome, substitute) {
            // The bug may be back in the server that the project runs today.
            (Outcome::Passes, _) if self.how.has_servers && self.how.described().is_none() => {
                self.conclude(Outcome::Unknown, "inconclusive: it passes, but on another server")
            }
            (Outcome::Passes, _) => self.conclude(outcome, "passes"),
            (Outcome::PassesNow, _) if self.update && may_close => {
                self.loaded.file.header.expect = Expectation::Pass;
                self.conclude(Outcome::Updated, "passes now, and is rewritten as a guard")
            }
            (Outcome::Drifted, Some(trial)) if may_replace => {
                let failing = BeforeFix::of(&self.loaded.file, self.loaded.run.vocabulary());
                self.adopt(trial.seed, &trial.execution.choices);
                failing.put(&mut self.loaded.file, self.loaded.run.vocabulary());
                trial.service.served.put(&mut self.loaded.file);
                let (outcome, next) = if !is_guard {
                    self.loaded.file.header.expect = Expectation::Pass;
                    (Outcome::Updated, "it replaces the drifted schedule, as a guard")
                } else if self.update {
                    (Outcome::Repaired, "the file has it now")
                } else {
                    (Outcome::Repairable, "--update writes it")
                };
                self.conclude(outcome, &format!("a neighbor passes and gets its requests served; {next}"))
            }
            _ => Ok((outcome, text)),
        }
    }

    /// With `--update`, makes the file record what has run, so that `replay` and campaigns run the same.
    fn conclude(&mut self, outcome: Outcome, text: &str) -> Result<(Outcome, String), Error> {
        if self.update {
            let loaded = &mut *self.loaded;
            let replay = loaded.replay(false, &mut |_, _| (self.alive)()).evaluated()?.replay;
            loaded.record_trace(&replay);
            loaded.rewrite(self.session, self.path)?;
        }
        let spec = self.loaded.spec_note().map_or_default(|note| format!("; {note}"));
        Ok((outcome, format!("{}: {text}{spec}", self.loaded.path)))
    }

    /// Puts an execution in place of the loaded schedule.
    fn adopt(&mut self, seed: u64, choices: &[Choice]) {
        replace_steps(self.loaded, None, choices);
        self.loaded.file.header.seed = seed;
    }

    /// Saves the loaded schedule as a failure, because a replay of its file may pass. Says how to replay it.
    fn save(&mut self, violation: &Violation) -> String {
        let mut file = self.loaded.file.clone();
        file.header.expect = schedules::expects(&violation.property, Fingerprint::of(violation));
        Served::forget(&mut file);
        let text = schedules::print_file(&*self.loaded.run, &file, self.loaded.spec.as_ref());
        let directory = Path::new(self.how.project.as_deref().unwrap_or_default()).join("runs/regress");
        let stem = self.path.file_stem().unwrap_or_default().to_string_lossy();
        let path = directory.join(format!("{stem:.60}-{:08x}.schedule", stable_hash(&text) as u32));
        // `write` reports a missing directory.
        let _ = std::fs::create_dir_all(self.session.at(&directory));
        match write(&self.session.at(&path), &text) {
            Ok(()) => {
                let saved = self.ran.saved.insert(path.display().to_string());
                format!("See `{} replay {}`", self.session.name, quoted(saved))
            }
            Err(error) => format!("It is not saved: {error}"),
        }
    }
}

impl Ran {
    /// The sentence that ends the message of a test.
    pub(super) fn in_words(&self, how: &ServerTest) -> String {
        match self.neighbors {
            0 => format!("Tested on {}", how.subject()),
            count => format!("Tested with {} on {}", counted(count.into(), "neighbor"), how.subject()),
        }
    }
}
