//! Saves failures: each gets a directory with its schedules, trace, log and page.
//!
//! The files of a numbered directory are made together, from one [`Failure`], so they agree. Until a failure
//! has its number, its schedules are kept in a pending directory, in case the process is killed.

mod files;
mod origin;
mod record;
mod replace;
pub mod shrunk;

pub use files::{log_lines, pretty};
pub use origin::Origin;
pub use record::{Explanation, Record};
pub use replace::{replace, shorten_record};

use crate::folder::{AS_FOUND, FAILURES, Folder, MINIMIZED, Name, failure_id, write};
use crate::schedules::{self, Loaded};
use crate::shown;
use crate::spec::{Spec, evaluated};
use misrule_engine::bugs::{Excuse, OnBase};
use misrule_engine::{
    Axis, Capture, Combination, Drawn, Failure, Fingerprint, Replay, Source, replay_recorded,
};
use misrule_history::specifications::Named;
use misrule_history::{History, Limits, Order};
use misrule_host::build;
use misrule_host::deadline::{Deadline, EXPLAIN_FOR};
use misrule_host::exit::Error;
use misrule_host::files::quoted;
use misrule_report::{self as report, Style};
use misrule_search::Found;
use misrule_world::{
    Choice, Expectation, Header, Run, Schedule, Setup, Target, Violation, Vocabulary, histories,
};
use record::RECORD;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// How often a failure is replayed when it is saved.
const REPLAYS: usize = 3;

/// The page of a failure.
const PAGE: &str = "failure.html";
/// The nodes' log in the minimized execution.
const LOG: &str = "log.txt";
/// The nodes' log in the execution that found the failure. Written only if the nodes are processes.
const LOG_AS_FOUND: &str = "found-log.txt";
/// The clients' requests and replies.
const HISTORY: &str = "history.jsonl";
/// The history as the user's own checker has read it.
const CHECKER_INPUT: &str = "checker-input.jsonl";

/// Stands in place of the commands, which would name files that may be missing.
const UNSAVED: &str = "not all files of this failure could be written";

/// A saved failure.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Saved {
    /// The name of its directory.
    pub name: String,
    /// Its report for the terminal; empty if it was shown before the campaign was resumed.
    pub text: String,
    /// Its `failure.json`.
    pub record: Record,
    /// The error, if some of its files could not be written.
    pub problem: Option<String>,
}

/// The results of replaying a failure.
struct Replayed {
    shown: Replay,
    /// How many failed in the same way, and how many ran.
    counts: (u32, u32),
    /// The trace hash, if all replays had the same one.
    repeated: Option<String>,
    /// Why replays of processes may differ.
    inexact: BTreeSet<String>,
}

impl Saved {
    /// A failure that was saved before the campaign was resumed.
    pub fn earlier(name: &Name, record: Record) -> Self {
        Self { name: name.to_string(), text: String::new(), record, problem: None }
    }

    /// Writes `failure.json` once more, with the final count.
    pub fn finish(&mut self, folder: &Folder, count: u64) -> Result<(), Error> {
        self.record.count = count;
        write(&folder.failure(&self.name).join(RECORD), &pretty(&self.record.json()))
    }
}

/// The settings that a failing execution has drawn.
#[derive(Clone, Copy)]
pub enum Draws<'a> {
    /// No setting varies.
    None,
    /// These values, in place of the saver's setup.
    Now(Drawn<'a>),
    /// The unusual values that it drew in an earlier campaign. The saver's setup has them.
    Earlier(&'a [String]),
}

/// Saves the failures of one run.
pub struct Saver<'a> {
    /// The target, with the specification attached.
    pub target: &'a Target,
    /// The specification, if there is one.
    pub spec: Option<&'a Spec>,
    /// The settings, contract and lenses that the target is opened with.
    pub setup: &'a Setup,
    /// The seed of the target's own random draws.
    pub seed: u64,
    /// The settings that the execution has drawn.
    pub drawn: Draws<'a>,
    /// The regression corpus.
    pub corpus: &'a [Loaded<'a>],
    /// The run directory.
    pub folder: &'a Folder,
    /// The program's name, if reports are to name commands.
    pub program: Option<&'a str>,
    /// Whether reports have colors.
    pub style: Style,
}

impl Saver<'_> {
    /// A saver for an execution with this combination of settings, and with its own seed if it has one.
    #[must_use]
    pub fn of(&self, seed: Option<u64>, combination: Combination) -> Self {
        let drawn = match self.drawn {
            Draws::Now(drawn) => Draws::Now(Drawn { combination, ..drawn }),
            fixed => fixed,
        };
        Self { seed: seed.unwrap_or(self.seed), drawn, ..*self }
    }

    /// The setup that the execution ran with.
    fn own_setup(&self) -> Result<Setup, Error> {
        let Draws::Now(Drawn { varied, base, combination }) = self.drawn else {
            return Ok(self.setup.clone());
        };
        varied.setup(self.target, base, combination).map_err(|error| Error::Internal(error.to_string()))
    }

    /// The origin of the execution's schedules, whose header has this verdict.
    pub fn own_origin(&self, expect: Expectation) -> Result<Origin<'_>, Error> {
        let setup = self.own_setup()?;
        let header = schedules::header(self.target, &setup, self.seed, expect);
        Ok(Origin::new(self.target, &setup, self.spec, header))
    }

    /// Writes one schedule of a pending failure. Returns its path as it is shown. Refuses a violation that is
    /// an error.
    pub fn keep(&self, violation: &Violation, choices: &[Choice], file: &str) -> Result<PathBuf, Error> {
        evaluated(self.spec, violation)?;
        let origin = self.origin(violation)?;
        let name = Name::pending(violation);
        self.write(&name, &[(file, origin.text(&*origin.open()?, choices))])?;
        Ok(self.shown(&name, file))
    }

    /// Writes the schedule of a failure that has just been found, and the nodes' log if its execution was
    /// captured.
    pub fn keep_found(&self, found: &Found) -> Result<PathBuf, Error> {
        self.of(found.seed, found.combination).keep_captured(
            &found.violation,
            &found.choices,
            found.captured.as_ref(),
        )
    }

    /// Like [`keep_found`](Self::keep_found), for a failure that does not come from the search.
    pub fn keep_captured(
        &self,
        violation: &Violation,
        choices: &[Choice],
        captured: Option<&Capture>,
    ) -> Result<PathBuf, Error> {
        let origin = self.origin(violation)?;
        let name = Name::pending(violation);
        let run = origin.open()?;
        self.write(&name, &origin.files_found(&*run, choices, captured))?;
        Ok(self.shown(&name, AS_FOUND))
    }

    /// The text of a failure's shortest schedule, and the names that it uses.
    pub fn minimized_text(&self, failure: &Failure) -> Result<(String, Vocabulary), Error> {
        let origin = self.origin(&failure.violation)?.shrunk(failure)?;
        let run = origin.open()?;
        if let Some(capture) = failure.capture() {
            // The capture has the names of messages.
            capture.trace(run.vocabulary());
        }
        Ok((origin.text(&*run, &failure.minimized), run.vocabulary().clone()))
    }

    /// The names of the settings that vary.
    pub fn varied(&self) -> impl Iterator<Item = &'static str> {
        let axes = if let Draws::Now(drawn) = self.drawn { &drawn.varied.axes[..] } else { &[] };
        axes.iter().map(Axis::name).filter(|name| *name != Axis::CONTRACT)
    }

    /// Removes the directory of a pending failure.
    pub fn discard(&self, violation: &Violation) {
        let _ = fs::remove_dir_all(self.folder.failure(&Name::pending(violation).to_string()));
    }

    /// Saves a failure without running the target: no report is wanted, there is no time, or a replay would
    /// end this process.
    pub fn save_at_once(&self, failure: &Failure, number: usize) -> Result<Saved, Error> {
        let saver = self.of(failure.seed, failure.combination);
        match failure.capture() {
            Some(_) => saver.save(failure, number, &Deadline::if_slow(self.target, Duration::ZERO)),
            None => saver.save_unreplayed(failure, number),
        }
    }

    /// Saves only the failure's schedules and record.
    fn save_unreplayed(&self, failure: &Failure, number: usize) -> Result<Saved, Error> {
        let violation = &failure.violation;
        let origin = self.origin(violation)?;
        let name = Name::new(number, violation);
        let smaller = origin.shrunk(failure)?;
        let path = self.shown(&name, MINIMIZED).display().to_string();
        let next = match self.program {
            Some(program) => format!("minimize   {program} minimize {}", quoted(&path)),
            None => format!("schedule   {}", quoted(&path)),
        };
        let found = origin.text(&*origin.open()?, &failure.found);
        let id = failure_id(failure.fingerprint, &found);
        let record = Record::new(failure, &self.describe(failure, report::Failure::default()), id, path);
        let files = [
            (MINIMIZED, smaller.text(&*smaller.open()?, &failure.minimized)),
            (RECORD, pretty(&record.json())),
            (AS_FOUND, found),
        ];
        let problem = self.write(&name, &files).err().map(|error| error.to_string());
        let next = if problem.is_none() { next } else { UNSAVED.to_owned() };
        let steps = report::terminal::grouped(failure.minimized.len() as u64);
        let base = record.base.iter().map(|it| format!("base       {}\n", report::terminal::clean(it)));
        let base = base.collect::<Vec<_>>().concat();
        let text = format!(
            "FAILED  {}: {}\n\n{}{base}{}\n{next}\n",
            violation.property,
            report::terminal::clean(shown::headline(violation)),
            report::terminal::reasons(&shown::reasons(violation)),
            match Source::of(violation) {
                Some(Source::Process) => format!("process    ended in step {steps}"),
                _ => format!("steps      {steps}; saved without a report"),
            }
        );
        Ok(Saved { name: name.to_string(), text, record, problem })
    }

    /// Replays a failure and writes its directory. If `deadline` is set, replays beyond the first get a few
    /// seconds.
    pub fn save(&self, failure: &Failure, number: usize, deadline: &Deadline) -> Result<Saved, Error> {
        if Source::of(&failure.violation) == Some(Source::Process) {
            return self.save_unreplayed(failure, number);
        }
        let as_found = self.origin(&failure.violation)?;
        let mut origin = as_found.shrunk(failure)?;
        let seed = origin.header.seed;
        let run = &mut deadline.wrap_run(origin.open()?, self.target.capabilities().is_slow);
        let Some(Replayed { shown: replay, counts: replayed, repeated, inexact }) =
            self.replay(failure, run, seed, deadline)
        else {
            return self.save_unreplayed(failure, number);
        };
        let run_as_found = as_found.open()?;
        let id = failure_id(failure.fingerprint, &as_found.text(&*run_as_found, &failure.found));
        let found = as_found.files_found(&*run_as_found, &failure.found, failure.captured.as_ref());
        drop(run_as_found);
        let is_flaky = failure.capture().is_some() && replayed.0 < replayed.1;
        if is_flaky {
            // Skip the search for a passing variant: if the failure is flaky, a pass proves nothing.
            deadline.shorten_to(Duration::ZERO);
        }
        if self.recorded(&failure.violation).is_none() {
            origin.header.trace_hash = self.target.recorded(&replay.trace_hash).or(repeated);
        }
        let history = history(&replay, &*run)?;
        let seen = history.as_ref().filter(|history| !history.operations().is_empty());
        let specification = seen.and_then(|history| self.specification(history));
        let name = Name::new(number, &failure.violation);
        let shown = shown::replayed(self.target, &origin.setup, &*run, seed, &replay);
        let minimal = failure.minimal && !is_flaky;
        let mut report = report::Failure {
            name: name.to_string(),
            replayed,
            explanation: shown::explanation(self.target, &mut *run, seed, &replay, &shown.steps),
            commands: self.commands(failure, minimal, &name, &id, specification),
            minimal,
            ..self.describe(failure, shown)
        };
        if is_flaky {
            report
                .evidence
                .push_str("; replays do not always fail, so steps and log are from the execution that did");
        }
        for why in inexact {
            report.evidence = format!("{}; replay is not exact: {why}", report.evidence);
        }
        let mut record =
            Record::new(failure, &report, id, self.shown(&name, MINIMIZED).display().to_string());
        record.specification = specification.map(|named| named.name().to_owned());
        let mut files =
            vec![(MINIMIZED, origin.text(&*run, &failure.minimized)), (RECORD, pretty(&record.json()))];
        files.extend(found);
        files.extend(history.map(|history| (HISTORY, misrule_history::print(&history))));
        files.extend(checker_input(&replay).map(|text| (CHECKER_INPUT, text)));
        files.push((LOG, log_lines(&report.steps)));
        files.push((PAGE, report::html_page(&report)));
        files.push(("trace.jsonl", files::trace_lines(&report.steps)));
        let problem = self.write(&name, &files).err().map(|error| error.to_string());
        if problem.is_some() {
            report.commands = vec![(String::new(), UNSAVED.to_owned())];
        }
        Ok(Saved { text: report::failure(&report, self.style), name: report.name, record, problem })
    }

    /// Replays the minimized schedule several times. `None` if the deadline leaves no execution to show.
    fn replay(
        &self,
        failure: &Failure,
        run: &mut dyn Run,
        seed: u64,
        deadline: &Deadline,
    ) -> Option<Replayed> {
        let fingerprint = failure.fingerprint.to_string();
        let wanted = self.recorded(&failure.violation).is_none().then_some(fingerprint.as_str());
        let schedule = Schedule { choices: failure.minimized.clone(), tail: None };
        let captured =
            failure.capture().map(|it| it.as_replay(run.vocabulary(), &schedule.choices, &failure.violation));
        let mut hashes = Vec::new();
        let mut inexact =
            BTreeSet::from_iter(failure.capture().and_then(Capture::inexact).map(str::to_owned));
        let mut replay = |keep| {
            let replay = replay_recorded(run, seed, &schedule, wanted, keep, &mut |_, _| {});
            let replay = (!deadline.has_canceled()).then_some(replay)?;
            hashes.push(self.target.recorded_of(run, &replay.trace_hash));
            inexact.extend(run.enabled().inexact().map(str::to_owned));
            Some(replay)
        };
        let is_replayed = captured.is_none();
        let first = captured.or_else(|| replay(true))?;
        deadline.shorten_to(EXPLAIN_FOR);
        // The messages of a process may differ between replays of the same failure, for example in random
        // IDs.
        let is_same = |replay: &Replay| {
            (!self.target.capabilities().replays_exactly || replay.trace_hash == first.trace_hash)
                && replay.fingerprint().is_some_and(|shown| wanted.is_none() || shown == failure.fingerprint)
        };
        let others = std::iter::from_fn(|| replay(false)).map(|replay| is_same(&replay));
        let all = is_replayed.then(|| is_same(&first)).into_iter().chain(others).take(REPLAYS);
        let counts = all.fold((0, 0), |(same, all), is_same| (same + u32::from(is_same), all + 1));
        hashes.dedup();
        let repeated = hashes.pop().flatten().filter(|_| hashes.is_empty() && counts.0 == counts.1);
        Some(Replayed { shown: first, counts, repeated, inexact })
    }

    fn write(&self, name: &Name, files: &[(&str, String)]) -> Result<(), Error> {
        files::write_all(&self.folder.path, &self.folder.failure(&name.to_string()), files)
    }

    /// The path of a failure's file, as it is shown.
    fn shown(&self, name: &Name, file: &str) -> PathBuf {
        self.folder.shown.join(FAILURES).join(name.to_string()).join(file)
    }

    /// What to do next: a title and a command or a file each.
    fn commands(
        &self,
        failure: &Failure,
        is_minimal: bool,
        name: &Name,
        id: &str,
        specification: Option<Named>,
    ) -> Vec<(String, String)> {
        let file = |file| quoted(&self.shown(name, file).display().to_string());
        let page = ("page".to_owned(), file(PAGE));
        let Some(program) = self.program else { return vec![page] };
        // Names are looked up only below runs/TARGET.
        let is_listed = self.folder.shown.parent() == Some(&Path::new("runs").join(self.target.name));
        let source = if is_listed { id.to_owned() } else { file(MINIMIZED) };
        let command = |title: &str, word: &str| (title.to_owned(), format!("{program} {word} {source}"));
        let mut commands = vec![command("replay", "replay"), command("all steps", "show")];
        commands.extend((!is_minimal).then(|| command("minimize", "minimize")));
        if let (Excuse::Refuted { bug, .. }, false) = (&failure.excuse, failure.known) {
            commands.push(("same bug?".to_owned(), format!("{program} keep {source} --bug {}", quoted(bug))));
        }
        commands.extend(self.target.capabilities().starts_programs.then(|| ("log".to_owned(), file(LOG))));
        commands.push(page);
        let check = |named: Named| format!("{program} history {} --spec {}", file(HISTORY), named.name());
        commands.extend(specification.map(|named| ("history".to_owned(), check(named))));
        commands
    }

    fn origin(&self, violation: &Violation) -> Result<Origin<'_>, Error> {
        if let Some(Loaded { attached, setup, spec, file, .. }) = self.recorded(violation) {
            return Ok(Origin::new(
                attached,
                setup,
                spec.as_ref(),
                Header { seed: self.seed, ..file.header.clone() },
            ));
        }
        self.own_origin(schedules::expects(&violation.property, Fingerprint::of(violation)))
    }

    /// The corpus entry that a failure of the regression replay is about.
    fn recorded(&self, violation: &Violation) -> Option<&Loaded<'_>> {
        let about = |entry: &&Loaded<'_>| entry.path == violation.detail;
        self.corpus.iter().find(about).filter(|_| Source::of(violation) == Some(Source::Regression))
    }

    /// The target's specification of histories, unless `history` does not fit its operations.
    fn specification(&self, history: &History) -> Option<Named> {
        let limits = Limits { stop_after_steps: 0, expired: &mut || true };
        self.target.specification.filter(|named| named.check(history, Order::RealTime, limits).is_ok())
    }

    /// Adds the facts of `failure` to `shown`, the report of its replay.
    fn describe(&self, failure: &Failure, shown: report::Failure) -> report::Failure {
        let (settings_drawn, settings_usual) = match self.drawn {
            Draws::Now(drawn) if self.recorded(&failure.violation).is_none() => {
                (drawn.varied.departures(drawn.combination), drawn.usual())
            }
            Draws::Earlier(values) => (values.to_vec(), Vec::new()),
            Draws::Now(_) | Draws::None => (Vec::new(), Vec::new()),
        };
        report::Failure {
            checker: failure.violation.checker.to_owned(),
            property: failure.violation.property.clone(),
            message: shown::headline(&failure.violation).to_owned(),
            reasons: shown::reasons(&failure.violation),
            fingerprint: failure.fingerprint.to_string(),
            meaning: shown::meaning(self.target, &failure.violation.property).to_owned(),
            class: failure.class.name().to_owned(),
            evidence: failure.evidence.clone(),
            known: failure.known,
            bug: failure.excuse.bug().map(str::to_owned),
            unlike: match &failure.excuse {
                Excuse::Refuted { bug, why } if !failure.known => {
                    Some(format!("not the bug {bug}: it {why}"))
                }
                _ => None,
            },
            base: failure.base.as_ref().map(OnBase::in_words),
            target: format!("{} {}", self.target.name, self.target.version),
            build: build::version(),
            steps_found: failure.found.len(),
            shrunk: shrunk::shown(&failure.shrunk),
            settings_drawn,
            settings_usual,
            settings_needed: failure.settings_needed.clone(),
            executions_minimize: failure.executions_minimize,
            minimal: failure.minimal,
            ..shown
        }
    }
}

fn checker_input(replay: &Replay) -> Option<String> {
    let events = replay.trace.steps.iter().filter_map(|step| step.events.as_ref());
    Some(events.map(|events| events.checker_input.as_str()).collect())
        .filter(|text: &String| !text.is_empty())
}

/// The clients' history in a replay. `None` if the target has no clients.
fn history(replay: &Replay, run: &dyn Run) -> Result<Option<History>, Error> {
    let vocabulary = run.vocabulary();
    if vocabulary.clients == 0 {
        return Ok(None);
    }
    let events = replay.trace.steps.iter().flat_map(|step| &step.details.clients);
    histories::history(vocabulary, events).map(Some).map_err(|error| Error::Internal(error.to_string()))
}
