//! Reads and prints schedule files.

mod before_fix;
mod checked;
mod positions;

use crate::described::Described;
use crate::folder;
use crate::migrate::{self, Converted, Origin, Stored, convert};
use crate::named;
use crate::processor;
use crate::renumber::renumber;
use crate::resolve;
use crate::spec::{self, Spec};
use misrule_engine::{Fingerprint, Replay, Source, missing_recovery};
use misrule_host::exit::Error;
use misrule_host::files::{quoted, rewrite};
use misrule_host::project;
use misrule_host::session::Session;
use misrule_models::stable_hash;
use misrule_world::text::{self, SpecLines};
use misrule_world::{
    Choice, Comment, Expectation, Header, Run, Schedule, ScheduleFile, Setup, Target, Violation, Vocabulary,
};
use positions::{Positions, Replaced};
use std::cell::Cell;
use std::path::Path;

pub use before_fix::BeforeFix;
pub use checked::{Checked, Verdict};

/// A schedule that was read, with its target opened as the header says.
pub struct Loaded<'a> {
    /// The path as given.
    pub path: String,
    /// Its target.
    pub target: &'a Target,
    /// The specification that follows it.
    pub spec: Option<Spec>,
    /// The header's lines about a specification.
    pub recorded: Option<SpecLines>,
    /// The target as it runs: with that specification.
    pub attached: Target,
    /// The settings and contract from the header.
    pub setup: Setup,
    /// The opened target.
    pub run: Box<dyn Run>,
    /// Header and choices.
    pub file: ScheduleFile,
    /// What the release that wrote the file means for it.
    pub origin: Origin,
    /// The steps with which a guard once failed. The first replay takes them.
    pub before_fix: Option<BeforeFix>,
    /// The former defaults that the file implies by not stating them.
    implied: Vec<(String, String)>,
    /// A hash of the file's text as it was last read or written.
    on_disk: Cell<u64>,
}

/// Reads a schedule, given by its path or the name of its failure. Its target must be `only` where that is
/// given.
pub fn load<'a>(session: &Session<'a>, given: &Path, only: Option<&Target>) -> Result<Loaded<'a>, Error> {
    load_with(session, given, only, None)
}

/// Like [`load`]. A specification that is given replaces the schedule's own.
pub fn load_with<'a>(
    session: &Session<'a>,
    given: &Path,
    only: Option<&Target>,
    spec: Option<&Spec>,
) -> Result<Loaded<'a>, Error> {
    let path = &named::schedule(session, given)?;
    let shown = path.display().to_string();
    let bytes = folder::read(session, path)?;
    project::find_scripts_near(session, path);
    let spec = spec.map_or_else(|| spec_of(session, path, &bytes), |spec| Ok(Some(spec.clone())))?;
    let described = Described::of_bare_steps(session, path, &bytes)?;
    let replaced = described.as_ref().map(Replaced::of_project);
    parse_with(shown, &bytes, spec, replaced.as_ref(), |name| find_target(session, name, only))
}

/// Like [`load`], for a schedule that cannot be opened without the settings in `set`, such as a server's
/// steps without its commands.
pub fn load_completed<'a>(
    session: &Session<'a>,
    given: &Path,
    only: Option<&Target>,
    set: &[(String, String)],
) -> Result<Loaded<'a>, Error> {
    let path = &named::schedule(session, given)?;
    let bytes = folder::read(session, path)?;
    let header = header_of(&bytes);
    let target = header.as_ref().and_then(|it| find_target(session, &it.target, only).ok());
    let complete = |(header, target): (Header, &Target)| {
        // A wrong flag is no error of the file.
        resolve::settings(target, &overridden(Vec::new(), set))?;
        resolve::whole_tables(target, &overridden(migrate::settings(target, header.settings), set))
    };
    let settings = header.zip(target).map(complete).transpose()?;
    let spec = spec_of(session, path, &bytes)?;
    let replaced = settings.as_deref().map(Replaced::of_flags);
    parse_with(path.display().to_string(), &bytes, spec, replaced.as_ref(), |name| {
        find_target(session, name, only)
    })
}

fn overridden(mut settings: Vec<(String, String)>, set: &[(String, String)]) -> Vec<(String, String)> {
    for (name, value) in set {
        settings.retain(|(known, _)| known != name);
        settings.push((name.clone(), value.clone()));
    }
    settings
}

fn find_target<'a>(session: &Session<'a>, name: &str, only: Option<&Target>) -> Result<&'a Target, Error> {
    let target = session.target(name)?;
    only.map_or(Ok(()), |only| check_target(name, only)).map(|()| target)
}

/// Like [`load_with`], for the server that `misrule.toml` describes. The recorded one may no longer exist, so
/// it is never opened.
pub fn load_described<'a>(
    session: &Session<'a>,
    path: &Path,
    spec: Option<&Spec>,
    described: Option<&Described>,
) -> Result<Loaded<'a>, Error> {
    project::prefer_scripts_of(session, described.map(|it| Path::new(&it.project)));
    let Some(described) = described else { return load_with(session, path, None, spec) };
    project::find_scripts_near(session, path);
    let bytes = folder::read(session, path)?;
    let spec = spec.map_or_else(|| spec_of(session, path, &bytes), |spec| Ok(Some(spec.clone())))?;
    parse_with(path.display().to_string(), &bytes, spec, Some(&Replaced::of_project(described)), |name| {
        session.target(name)
    })
}

/// Like [`load`] for a file that another build has written. Settings that are gone are left out, and the
/// choices may have names that only the returned vocabulary has.
pub fn load_foreign<'a>(session: &Session<'a>, path: &Path) -> Result<(Loaded<'a>, Vocabulary), Error> {
    let shown = path.display().to_string();
    let bytes = folder::read(session, path)?;
    let (stored, target) = stored(&shown, &bytes, |name| session.target(name))?;
    let (mut header, body) = (stored.header.clone(), stored.body());
    resolve::drop_unknown(target, &mut header.settings);
    let bare = ScheduleFile { header, ..ScheduleFile::default() };
    let bare = text::print_with_spec(&bare, body.spec().map(|(lines, _)| lines), &Vocabulary::default());
    let mut loaded = parse_of(shown.clone(), bare.as_bytes(), target, spec_of(session, path, &bytes)?)?;
    let (file, written) = text::parse_foreign(loaded.file.header, body, loaded.run.vocabulary())
        .map_err(|error| Error::parse(&shown, &error))?;
    loaded.file = file;
    loaded.on_disk.set(stable_hash(&bytes.as_slice()));
    loaded.origin.is_of_earlier_machine = stored.is_of_earlier_machine;
    loaded.origin.has_outdated_fingerprint = stored.has_outdated_fingerprint;
    Ok((loaded, written))
}

/// Finds the specification that the schedule at `path` names. None also if its header cannot be read.
pub fn spec_of(session: &Session<'_>, path: &Path, bytes: &[u8]) -> Result<Option<Spec>, Error> {
    let Some((lines, line)) = spec_lines(bytes) else { return Ok(None) };
    Spec::of_schedule(session, &lines, path).map(Some).map_err(|error| match error {
        Error::Input(text) => Error::Input(format!("{}:{line}:1: {text}", path.display())),
        other => other,
    })
}

/// What a schedule records of a specification, and on which line.
pub fn spec_lines(bytes: &[u8]) -> Option<(SpecLines, usize)> {
    Stored::parse(bytes).ok()?.body().spec().map(|(lines, line)| (lines.clone(), line))
}

fn check_target(name: &str, only: &Target) -> Result<(), Error> {
    let other = || Error::Usage(format!("a schedule of target `{name}`, not of `{}`", only.name));
    if name == only.name { Ok(()) } else { Err(other()) }
}

/// Parses a schedule of this target. `shown` names the file in error messages.
pub fn parse_of<'a>(
    shown: String,
    bytes: &[u8],
    target: &'a Target,
    spec: Option<Spec>,
) -> Result<Loaded<'a>, Error> {
    parse_described(shown, bytes, target, spec, None)
}

/// The header of a schedule as it is written, if it can be read. Its settings may be those of an earlier
/// release; [`stored`] has today's.
pub fn header_of(bytes: &[u8]) -> Option<Header> {
    Stored::parse(bytes).ok().map(|stored| stored.header)
}

/// Reads a schedule's header in today's words, and finds its target without opening it. `shown` names the
/// file in error messages.
pub fn stored<'a>(
    shown: &str,
    bytes: &[u8],
    find: impl FnOnce(&str) -> Result<&'a Target, Error>,
) -> Result<(Stored, &'a Target), Error> {
    let bad = |error| Error::parse(shown, &error);
    let stored = Stored::parse(bytes).map_err(bad)?;
    let target =
        find(&stored.header.target).map_err(|error| Positions::new(shown, &stored, None).of_target(error))?;
    Ok((stored.of(target).map_err(bad)?, target))
}

/// Like [`stored`], for a schedule of this target.
pub fn stored_of(shown: &str, bytes: &[u8], target: &Target) -> Result<Stored, Error> {
    Ok(stored(shown, bytes, |name| check_target(name, target).map(|()| target))?.0)
}

/// Whether the nodes of a schedule's target are processes; false if the file cannot be read.
pub fn starts_programs(session: &Session<'_>, path: &Path) -> bool {
    let header = folder::read(session, path).ok().and_then(|bytes| header_of(&bytes));
    header.is_some_and(|header| {
        session.target(&header.target).is_ok_and(|target| target.capabilities().starts_programs)
    })
}

/// Parses a schedule. `shown` names the file in error messages, and `find` looks up the target by name.
/// `spec` replaces any specification that the header names.
pub fn parse<'a>(
    shown: String,
    bytes: &[u8],
    spec: Option<Spec>,
    find: impl FnOnce(&str) -> Result<&'a Target, Error>,
) -> Result<Loaded<'a>, Error> {
    parse_with(shown, bytes, spec, None, find)
}

/// Like [`parse_of`], for the campaign that `misrule.toml` describes.
pub fn parse_described<'a>(
    shown: String,
    bytes: &[u8],
    target: &'a Target,
    spec: Option<Spec>,
    described: Option<&Described>,
) -> Result<Loaded<'a>, Error> {
    let replaced = described.map(Replaced::of_project);
    parse_with(shown, bytes, spec, replaced.as_ref(), |name| check_target(name, target).map(|()| target))
}

/// Like [`parse`], with settings that replace those of the header.
fn parse_with<'a>(
    shown: String,
    bytes: &[u8],
    spec: Option<Spec>,
    replaced: Option<&Replaced<'_>>,
    find: impl FnOnce(&str) -> Result<&'a Target, Error>,
) -> Result<Loaded<'a>, Error> {
    let (stored, target) = stored(&shown, bytes, find)?;
    let (mut header, body) = (stored.header.clone(), stored.body());
    let positions = Positions::new(&shown, &stored, replaced);
    if let Some(replaced) = replaced {
        header.settings = replaced.settings.to_vec();
    }
    let mut implied = migrate::implied_settings(target, &header);
    header.settings.extend(implied.clone());
    implied.retain(|(name, value)| target.former_defaults.contains(&(name, value)));
    let setup = positions.setup(target, &header)?;
    let recorded = body.spec().map(|(lines, _)| lines.clone());
    let run = target.open(&setup).map_err(|error| positions.of_refusal(target, &error))?;
    let written =
        text::parse_written(header, body, run.vocabulary()).map_err(|error| Error::parse(&shown, &error))?;
    // Converting an old schedule runs the target without the specification.
    let Converted { setup, mut run, mut file, origin } = convert(target, setup, run, &stored, &written);
    let attached = spec::attached(target, spec.as_ref(), &[])?;
    if spec.is_some() {
        run = attached.open(&setup).map_err(|error| positions.of_refusal(target, &error))?;
    }
    if spec.as_ref().is_some_and(Spec::is_only) != recorded.as_ref().is_some_and(|lines| lines.only) {
        // The trace hash was recorded with other checkers.
        file.header.trace_hash = None;
    }
    let on_disk = Cell::new(stable_hash(&bytes));
    let before_fix = BeforeFix::recorded(&file, run.vocabulary());
    Ok(Loaded {
        path: shown,
        target,
        spec,
        recorded,
        attached,
        setup,
        run,
        file,
        origin,
        before_fix,
        implied,
        on_disk,
    })
}

impl Loaded<'_> {
    /// Opens the target again. The given settings and contract override those of the schedule.
    pub fn reopen(&mut self, set: &[(String, String)], contract: Option<&str>) -> Result<(), Error> {
        let given = resolve::whole_tables(self.target, &overridden(self.file.header.settings.clone(), set))?;
        let settings = resolve::settings(self.target, &given)?;
        let contract = resolve::contract(self.setup.contract, contract)?;
        self.setup = Setup { settings, contract, lenses: Vec::new() };
        // The trace hash was recorded with another setup.
        self.file.header.trace_hash = None;
        self.file.header.settings = given;
        let before = self.run.vocabulary().clone();
        self.run = self.attached.open(&self.setup).map_err(|error| Error::Usage(error.to_string()))?;
        self.before_fix = BeforeFix::recorded(&self.file, self.run.vocabulary());
        renumber(&mut self.file, &before, self.run.vocabulary()).map_err(|error| {
            Error::Usage(format!("{} does not fit these settings: expected {}", self.path, error.expected))
        })
    }

    /// The liveness phase that the schedule [lacks](missing_recovery).
    pub fn missing_recovery(&self) -> Option<Choice> {
        missing_recovery(&*self.run, &self.file.schedule.choices)
    }

    /// The text of the file, with the specification that follows it now.
    pub fn text(&self) -> String {
        print_file(&*self.run, &self.file, self.spec.as_ref())
    }

    /// Like [`text`](Self::text), for overwriting the file. Former defaults stay implied: a test replays only
    /// the schedules with its own settings, so stating them would detach the file from its test.
    pub fn text_in_place(&self) -> String {
        let mut file = self.file.clone();
        file.header.settings.retain(|setting| !self.implied.contains(setting));
        print_file(&*self.run, &file, self.spec.as_ref())
    }

    /// Writes the schedule back to the file that it was read from. A search may take minutes, so this refuses
    /// if the user or another command has changed the file meanwhile.
    pub fn rewrite(&self, session: &Session<'_>, path: &Path) -> Result<(), Error> {
        if stable_hash(&folder::read(session, path)?.as_slice()) != self.on_disk.get() {
            let why = "it has changed since it was read; run the command again";
            return Err(Error::Write(format!("cannot write {}: {why}", path.display())));
        }
        let text = self.text_in_place();
        rewrite(&session.at(path), &text)?;
        self.on_disk.set(stable_hash(&text.as_bytes()));
        Ok(())
    }

    /// Records the trace hash of a replay in the header, if the target's traces repeat.
    pub fn record_trace(&mut self, replay: &Replay) {
        self.file.header.trace_hash = self.target.recorded_of(&*self.run, &replay.trace_hash);
    }

    /// Whether the specification has another content than the header records.
    pub fn has_spec_changed(&self) -> bool {
        self.spec.as_ref().zip(self.recorded.as_ref()).is_some_and(|(spec, lines)| spec.hash() != lines.hash)
    }

    /// How the specification differs from the one that the header records, for people.
    pub fn spec_note(&self) -> Option<String> {
        let (spec, lines) = self.spec.as_ref().zip(self.recorded.as_ref())?;
        if !self.has_spec_changed() {
            return spec.missing();
        }
        let path = spec.path();
        let now = spec.hash();
        let then = lines.hash;
        Some(format!(
            "the specification has changed: {path} has the hash {now:016x}, the header records {then:016x}"
        ))
    }

    /// The fingerprint that the header expects.
    pub fn wanted(&self) -> Option<&str> {
        match &self.file.header.expect {
            Expectation::Fail { fingerprint, .. } => Some(fingerprint),
            Expectation::None | Expectation::Pass => None,
        }
    }

    /// Gives the header today's fingerprint, if it records this failure by an outdated one.
    pub fn recognize(&mut self, violation: &Violation) {
        if let Expectation::Fail { property, fingerprint } = &mut self.file.header.expect
            && self.origin.has_outdated_fingerprint
            && *property == violation.property
        {
            *fingerprint = Fingerprint::of(violation).to_string();
            self.origin.has_outdated_fingerprint = false;
            self.file.comments.retain(|comment| !migrate::marks_outdated(&comment.text));
        }
    }

    /// Refuses a schedule whose replay would end this process.
    pub fn check_survives(&self, program: &str) -> Result<(), Error> {
        let path = quoted(&self.path);
        let text = format!(
            "{path} ends its process, so its steps cannot be shown; `{program} replay {path}` runs it in \
             another process, and `{program} minimize {path}` makes it smaller"
        );
        if self.ends_process() { Err(Error::Usage(text)) } else { Ok(()) }
    }

    /// Whether its replay ends the process, as the header records.
    pub fn ends_process(&self) -> bool {
        let Expectation::Fail { property, .. } = &self.file.header.expect else { return false };
        Source::named(Source::Process.checker(), property).is_some()
    }
}

/// The text of a schedule with its header.
pub fn print(run: &dyn Run, header: Header, spec: Option<&Spec>, schedule: Schedule) -> String {
    print_file(run, &ScheduleFile { header, schedule, ..ScheduleFile::default() }, spec)
}

/// The text of a file, whose header names `spec`.
pub fn print_file(run: &dyn Run, file: &ScheduleFile, spec: Option<&Spec>) -> String {
    text::print_with_spec(file, spec.map(Spec::lines).as_ref(), run.vocabulary())
}

/// The text of an execution that ran on this machine. For servers, it names the processor's features.
pub fn print_execution(
    target: &Target,
    run: &dyn Run,
    spec: Option<&Spec>,
    header: Header,
    comments: Vec<Comment>,
    choices: &[Choice],
) -> String {
    let schedule = Schedule { choices: choices.to_vec(), tail: None };
    let mut file = ScheduleFile { header, schedule, comments, lines: Vec::new() };
    processor::record(target, &mut file);
    print_file(run, &file, spec)
}

/// The header of a schedule that was made here.
pub fn header(target: &Target, setup: &Setup, seed: u64, expect: Expectation) -> Header {
    Header {
        target: target.name.to_owned(),
        version: target.version.to_owned(),
        settings: resolve::stated(target, &setup.settings),
        contract: setup.contract.to_string(),
        seed,
        expect,
        trace_hash: None,
    }
}

/// The words of a comment after `# KEYWORD`; `None` for any other text.
pub fn noted<'a>(comment: &'a str, keyword: &str) -> Option<impl Iterator<Item = &'a str> + use<'a>> {
    let words = comment.trim_start().strip_prefix('#')?.split(|c: char| c.is_whitespace() || c.is_control());
    let mut words = words.filter(|word| !word.is_empty());
    (words.next()? == keyword).then_some(words)
}

/// The expectation that a replay shows the failure again.
pub fn expects(property: &str, fingerprint: Fingerprint) -> Expectation {
    Expectation::Fail { property: property.to_owned(), fingerprint: fingerprint.to_string() }
}

/// The keyword of the comment in which a file of a coverage corpus names its lenses.
pub const LENSES: &str = "lenses";

/// Whether a campaign wrote the file for a coverage corpus, and nobody has made it a regression test.
pub fn is_seed(file: &ScheduleFile) -> bool {
    file.header.expect == Expectation::None
        && file.comments.iter().any(|comment| noted(&comment.text, LENSES).is_some())
}
