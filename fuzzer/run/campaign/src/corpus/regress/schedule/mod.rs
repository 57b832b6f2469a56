//! One schedule of the regression corpus: whether it still behaves as its header records, and its repair.
//!
//! This is the work of one worker. `regress` hands the schedules out.

mod comments;
mod guard;
mod passed;
mod prune;
mod repair;
mod scenario;
mod search;
mod server;
mod states;
mod wanted;

pub(crate) use guard::{drop_states, make_guard};
pub use repair::Repairing;
pub use scenario::name_in as scenario_in;
pub use server::{Known, Ran, Replaces, ServerTest};

use guard::guard;
use misrule_engine::Fingerprint;
use misrule_files::migrate::Stored;
use misrule_files::schedules::{self, Checked, Loaded, Verdict, is_seed};
use misrule_files::shown;
use misrule_files::spec::Spec;
use misrule_host::clock::Stopwatch;
use misrule_host::exit::{DIVERGED, Error, FOUND, INPUT, OK, UNKNOWN, UNWRITTEN};
use misrule_host::files::read;
use misrule_host::session::Session;
use misrule_world::{Expectation, Violation};
use scenario::Staging;
use serde::{Deserialize, Serialize};
use server::Testing;
use std::path::Path;

/// What a replay showed, compared with what the header records.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// It fails as recorded.
    Fails,
    /// It passes as recorded.
    Passes,
    /// It recorded a failure but passes, and its header was updated.
    Updated,
    /// It no longer behaved as recorded, and the file has a repair now.
    Repaired,
    /// A repair was found, and not written.
    Repairable,
    /// It passes, and a failure is recorded: the bug may be fixed.
    PassesNow,
    /// It fails, and a pass or another failure is recorded.
    FailsOtherwise,
    /// It passes, but some of its choices no longer fit the program.
    Drifted,
    /// The same outcome with another trace.
    Diverged,
    /// No progress after faults stopped, but none is promised; or misrule cannot tell.
    Unknown,
    /// The file cannot be parsed or replayed.
    Unreadable,
    /// The file was to be updated, and cannot be written.
    Unwritten,
    /// This build lacks its target, and a file `OPTIONAL` in its directory allows that.
    Skipped,
}

impl Outcome {
    /// Its name in output, and the exit code that it asks for.
    pub const fn word_and_code(self) -> (&'static str, u8) {
        match self {
            Self::Fails => ("fails-as-recorded", OK),
            Self::Passes => ("passes-as-recorded", OK),
            Self::Updated => ("updated", OK),
            Self::Repaired => ("repaired", OK),
            Self::Repairable => ("repairable", DIVERGED),
            Self::PassesNow => ("passes-now", DIVERGED),
            Self::FailsOtherwise => ("fails-otherwise", FOUND),
            Self::Drifted => ("drifted", DIVERGED),
            Self::Diverged => ("diverged", DIVERGED),
            Self::Unknown => ("unknown", UNKNOWN),
            Self::Unreadable => ("unreadable", INPUT),
            Self::Unwritten => ("unwritten", UNWRITTEN),
            Self::Skipped => ("skipped", OK),
        }
    }
}

/// A schedule that was replayed, or could not be.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Tested {
    /// Its path as given.
    pub file: String,
    /// The outcome of its replay.
    pub outcome: Outcome,
    /// A message that starts with the file's path. Empty if the schedule behaves as recorded and nothing has
    /// changed, except for a server.
    pub text: String,
    /// The duration of the replay and any repair.
    pub seconds: f64,
    /// The error that its replay ended in, such as a call that is not simulated.
    pub error: Option<String>,
    /// What a repair changes, as a unified diff.
    pub diff: Option<String>,
    /// What has run, if the schedule is of a server.
    pub ran: Ran,
    /// Whether its replay has ended its worker.
    pub has_died: bool,
}

impl Tested {
    fn new(path: &Path, outcome: Outcome, text: String, seconds: f64) -> Self {
        let file = path.display().to_string();
        Self { file, outcome, text, seconds, error: None, diff: None, ran: Ran::default(), has_died: false }
    }

    /// The result after a repair has failed. That comes first, since the user knows that the file is broken.
    pub(crate) fn unrepaired(&self, why: &str) -> Self {
        let start = format!("{}: ", self.file);
        let text = match self.text.strip_prefix(&start).unwrap_or(&self.text) {
            "" => format!("{start}cannot be repaired: {why}"),
            before => format!("{start}cannot be repaired: {why}. Without a repair: {before}"),
        };
        Self { text, ..self.clone() }
    }
}

/// Replays a schedule, and calls `alive` after each step. Returns an error only if the machine fails, as with
/// a full disk.
pub(crate) fn test(
    session: &Session<'_>,
    path: &Path,
    update: bool,
    spec: Option<&Spec>,
    server: Option<&ServerTest>,
    alive: &mut dyn FnMut(),
) -> Result<Tested, Error> {
    let watch = Stopwatch::start();
    let mut ended_in = None;
    let described = server.and_then(ServerTest::described);
    let mut ran = Ran { campaign: described.map(|it| it.tie.name.clone()), ..Ran::default() };
    let loaded = match server.map(|how| &how.described) {
        Some(Err(why)) => Err(Error::Input(format!("{}: {why}", path.display()))),
        _ => schedules::load_described(session, path, spec, described),
    };
    let (outcome, mut text) = match loaded {
        Ok(mut loaded) => {
            // A coverage corpus is too large for neighbors, and guards no bug.
            let result = if let Some(name) = scenario_in(&loaded.file).map(str::to_owned) {
                loaded.replay(false, &mut |_, _| alive()).evaluated().and_then(|checked| {
                    let replayed = compare_with_header(&loaded, &checked);
                    let replayed = passed::check(&mut loaded, &checked.replay, replayed, alive)?;
                    Staging { session, path, loaded: &mut loaded, name, update, alive }.run(replayed)
                })
            } else if let Some(how) = server.filter(|_| !is_seed(&loaded.file)) {
                Testing { session, path, loaded: &mut loaded, how, update, ran: &mut ran, alive }.run()
            } else {
                loaded.replay(false, &mut |_, _| alive()).evaluated().and_then(|checked| {
                    let result = conclude(session, path, &mut loaded, &checked, update);
                    passed::check(&mut loaded, &checked.replay, result, alive)
                })
            };
            match result {
                Ok((outcome, text)) => (outcome, with_caveat(&loaded, outcome, text)),
                Err(error @ Error::Write(_)) => return Err(error),
                Err(error) => {
                    ended_in = Some(error.to_string());
                    (Outcome::Unreadable, format!("{}: {error}", loaded.path))
                }
            }
        }
        Err(error @ Error::Write(_)) => return Err(error),
        Err(error) => match left_out(session, path) {
            Some(text) => (Outcome::Skipped, text),
            None => (Outcome::Unreadable, error.to_string()),
        },
    };
    if let Some(how) = server.filter(|how| how.described.is_ok() && !text.is_empty()) {
        text = format!("{text}. {}", ran.in_words(how));
    }
    Ok(Tested { error: ended_in, ran, ..Tested::new(path, outcome, text, watch.elapsed().as_secs_f64()) })
}

/// The outcome of a replay. With `update`, rewrites the header if the bug is fixed, or if the schedule
/// behaves as recorded and a hash is out of date.
fn conclude(
    session: &Session<'_>,
    path: &Path,
    loaded: &mut Loaded<'_>,
    checked: &Checked,
    update: bool,
) -> (Outcome, String) {
    let lacks_trace = loaded.origin.is_of_earlier_machine && !is_seed(&loaded.file);
    let outcome = match compare_with_header(loaded, checked) {
        // On another machine, a failure may be gone although its bug is not. Only `--fixed` says that it is.
        (Outcome::PassesNow, _) if update && !loaded.origin.is_of_earlier_machine => {
            return guard(session, path, loaded, checked);
        }
        // Without a trace hash, only the states can tell that a guard still tests its bug.
        (Outcome::Passes, _) if lacks_trace && !states::are_reached(loaded, &checked.replay.choices) => {
            return (Outcome::Drifted, format!("{}: {}", loaded.path, states::MISSED));
        }
        (outcome @ (Outcome::Fails | Outcome::Passes), _) => outcome,
        // These messages have all notes of the replay.
        compared @ (Outcome::Diverged | Outcome::Unknown, _) => return compared,
        (outcome, text) => {
            return (outcome, text + &loaded.spec_note().map_or_default(|note| format!("; {note}")));
        }
    };
    let mut notes = Vec::from_iter(loaded.spec_note());
    if lacks_trace && outcome == Outcome::Passes && !states::are_recorded(loaded) {
        notes.push(states::UNRECORDED.to_owned());
    }
    if update && (lacks_trace || loaded.has_spec_changed()) {
        if lacks_trace {
            loaded.record_trace(&checked.replay);
            loaded.target.version.clone_into(&mut loaded.file.header.version);
        }
        notes.push(match loaded.rewrite(session, path) {
            Ok(()) if lacks_trace => "it behaves as recorded, and is rewritten for this release".to_owned(),
            Ok(()) => "the header has the new hash now".to_owned(),
            Err(error) => return (Outcome::Unwritten, format!("{}: {error}", loaded.path)),
        });
    } else if loaded.has_spec_changed() {
        notes.push("it behaves as recorded, and --update records the new hash".to_owned());
    }
    (outcome, if notes.is_empty() { String::new() } else { format!("{}: {}", loaded.path, notes.join("; ")) })
}

/// Adds to a message that an upgrade of misrule, and no change of the target, may explain the outcome.
fn with_caveat(loaded: &Loaded<'_>, outcome: Outcome, text: String) -> String {
    let has_changed = matches!(outcome, Outcome::PassesNow | Outcome::Drifted | Outcome::FailsOtherwise);
    match loaded.origin.caveat().filter(|_| has_changed) {
        Some(caveat) => format!("{text}. Note that {caveat}"),
        None => text,
    }
}

/// Why a schedule is skipped: its target is not in this build, and a file `OPTIONAL` beside it allows that.
/// Any other unknown target is an error, or a renamed target would silently lose its tests.
fn left_out(session: &Session<'_>, path: &Path) -> Option<String> {
    let target = schedules::header_of(&read(session, path).ok()?)?.target;
    let is_in_its_directory = session.at(path).parent()?.ends_with(&target);
    let why = read(session, &path.with_file_name("OPTIONAL")).ok()?;
    let why = String::from_utf8_lossy(&why).lines().next().unwrap_or_default().to_owned();
    (is_in_its_directory && session.target(&target).is_err())
        .then(|| format!("{}: skipped: this build has no target `{target}`. {why}", path.display()))
}

/// The result for a schedule whose replay ended its process.
pub(crate) fn died(session: &Session<'_>, path: &Path, violation: &Violation, seconds: f64) -> Tested {
    let file = path.display().to_string();
    let header = read(session, path).and_then(|bytes| {
        Stored::parse(&bytes).map(|stored| stored.header.expect).map_err(|error| Error::parse(&file, &error))
    });
    let (outcome, text) = match header {
        Ok(expect) => failing(&file, &expect, violation),
        Err(error) => (Outcome::Unreadable, error.to_string()),
    };
    Tested { has_died: true, ..Tested::new(path, outcome, text, seconds) }
}

/// The result for a schedule whose nodes are processes and kept their worker waiting for too long.
pub(crate) fn too_slow(path: &Path, seconds: f64) -> Tested {
    let text = format!("{}: inconclusive: a step took too long for --hang-after", path.display());
    Tested { has_died: true, ..Tested::new(path, Outcome::Unknown, text, seconds) }
}

fn compare_with_header(loaded: &Loaded<'_>, checked: &Checked) -> (Outcome, String) {
    let path = &loaded.path;
    let expect = &loaded.file.header.expect;
    let notes = || checked.notes.join("; ");
    match (checked.verdict(), &checked.replay.violation, expect) {
        (Verdict::Diverged, ..) => (Outcome::Diverged, format!("{path}: diverged: {}", notes())),
        (_, Some(violation), _) => failing(path, expect, violation),
        (Verdict::Drift, ..) => (Outcome::Drifted, loaded.first_drift(&checked.replay).unwrap_or_else(notes)),
        (Verdict::Unknown, ..) => (Outcome::Unknown, format!("{path}: {}", notes())),
        (_, None, Expectation::Fail { property, fingerprint }) => {
            let how = how_to_close(loaded);
            let text = format!(
                "{path}: passes now, but `expect fail {property} {fingerprint}` is recorded. Is the bug \
                 fixed? Then {how} makes the schedule a guard. If not, `regress --repair` looks for it nearby"
            );
            (Outcome::PassesNow, text)
        }
        (_, None, Expectation::Pass | Expectation::None) => (Outcome::Passes, String::new()),
    }
}

/// What makes a guard of a schedule whose failure is gone.
fn how_to_close(loaded: &Loaded<'_>) -> &'static str {
    if loaded.origin.is_of_earlier_machine {
        "`regress --fixed BUG`, or writing `expect pass`,"
    } else {
        "`regress --fixed BUG` or --update"
    }
}

fn failing(path: &str, expect: &Expectation, violation: &Violation) -> (Outcome, String) {
    let fingerprint = Fingerprint::of(violation).to_string();
    let recorded = match expect {
        Expectation::Fail { fingerprint: recorded, .. } if *recorded == fingerprint => {
            return (Outcome::Fails, String::new());
        }
        Expectation::Fail { property, fingerprint } => format!("`fail {property} {fingerprint}`"),
        Expectation::Pass | Expectation::None => "a pass".to_owned(),
    };
    let property = &violation.property;
    let message = shown::headline(violation);
    let text =
        format!("{path}: fails otherwise: {property} ({fingerprint}): {message}; {recorded} is recorded");
    let hint = if *expect == Expectation::Pass { ", so a fixed bug may be back" } else { "" };
    (Outcome::FailsOtherwise, text + hint)
}
