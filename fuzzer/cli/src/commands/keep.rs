//! `keep`: copies a failure into the corpus.

use super::{SpecFlags, word, write_json};
use crate::exit::Error;
use crate::failures::Record;
use crate::folder::{AS_FOUND, MINIMIZED, SAFE_MAX, safe, write_new};
use crate::schedules::{self, Loaded};
use crate::session::Session;
use crate::{named, shown};
use clap::Args;
use misrule_campaign::Limits;
use misrule_campaign::bugs::{Filed, Filing};
use misrule_campaign::corpus::regress::scenario_in;
use misrule_engine::Fingerprint;
use misrule_engine::bugs::Need;
use misrule_files::bugs;
use misrule_files::described::{Described, Tie};
use misrule_files::listing::schedules_in;
use misrule_files::spec::Spec;
use misrule_host::clock::{day_of, today};
use misrule_host::files::{quoted, read_text};
use misrule_host::project;
use misrule_report::terminal::clean;
use misrule_world::{Comment, CommentPlace, Expectation};
use serde_json::{Value, json};
use std::path::{Path, PathBuf};

/// The file that each run directory has.
const MANIFEST: &str = "manifest.json";

/// Copies a failure or the schedule of a scenario into the corpus, where campaigns and `regress` replay it
///
/// A failure becomes an open bug, with a file NAME.bug.toml beside its schedule. That file has the rules for
/// the failures that the bug excuses; read them before you commit it. A failure that an open bug excuses
/// already joins that bug, unless you give it a name.
///
/// The schedule gets a comment that says what it shows. Say there why it happens, as soon as you know.
#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  misrule keep 63b7d7bb --comment 'n3 accepts a late AcceptSync and drops a \
                  decided entry.'\n  \
                  misrule keep runs/omnipaxos/latest/failures/0001-* --name late-accept-sync\n  \
                  misrule keep 5e0c11a2 --bug late-accept-sync   # another symptom of that bug\n  \
                  misrule keep runs/omnipaxos/latest   # all new failures of a run"
)]
pub(super) struct Arguments {
    /// The failure: its ID, looked up in runs/TARGET/; or the path of its directory or schedule; or a run
    /// directory
    failure: String,
    /// Name of the new file, without its ending [default: the property and the first digits of the
    /// fingerprint]
    #[arg(long)]
    name: Option<String>,
    /// The bug that the failure belongs to, which may be a new one [default: the name of the file]
    #[arg(long, value_name = "NAME")]
    bug: Option<String>,
    /// The bug's place in your tracker. It replaces the link of a bug only if you name that bug
    #[arg(long, value_name = "URL")]
    link: Option<String>,
    /// What the schedule shows [default: the failure's message]
    #[arg(long, value_name = "TEXT")]
    comment: Option<String>,
    #[command(flatten)]
    spec: SpecFlags,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
}

pub(super) fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    arguments.bug.as_ref().map_or(Ok(()), |bug| check_name("--bug", bug))?;
    let given = Path::new(&arguments.failure);
    super::unset::allow_if_unneeded(session, given)?;
    let is_run = session.at(given).join(MANIFEST).exists();
    let sources = if is_run {
        new_failures(arguments, session, given)?
    } else {
        vec![named::schedule(session, given)?]
    };
    let mut all = Vec::new();
    for source in &sources {
        let kept = keep(arguments, session, source, is_run);
        if crate::interrupt::requested() {
            session.warn("interrupted: the last schedule may lack its bug; run the same command again")?;
            return Ok(crate::exit::INTERRUPTED);
        }
        all.extend(kept?);
    }
    if arguments.json {
        write_json(session, &if is_run { json!({ "kept": all }) } else { all.swap_remove(0) })?;
        return Ok(crate::exit::OK);
    }
    let is_explained = arguments.comment.is_some() || all.iter().all(|kept| kept["property"].is_null());
    let first = if is_explained { "" } else { "say in a comment of its schedule why it happens, then " };
    if !all.is_empty() {
        writeln!(session.out, "Next: {first}run `{} regress`", session.name)?;
    }
    for kept in &all {
        let pair = |key: &str| Some(format!("{key}={}", word(kept[key].as_str()?)));
        let pairs: Vec<String> =
            ["file", "property", "fingerprint", "scenario", "bug"].into_iter().filter_map(pair).collect();
        writeln!(session.out, "{}", pairs.join(" "))?;
    }
    if is_run && all.is_empty() {
        session.warn("the run has no new failure that the corpus lacks, so nothing was kept")?;
    }
    if is_run {
        writeln!(session.out, "kept={}", all.len())?;
    }
    Ok(crate::exit::OK)
}

fn check_name(flag: &str, name: &str) -> Result<(), Error> {
    if name.is_empty() || name != safe(name) {
        return Err(Error::Usage(format!(
            "{flag} {name}: use letters, digits, `-` and `_`, at most {SAFE_MAX}"
        )));
    }
    Ok(())
}

/// The schedules of a run's failures that the corpus lacks. The shortest comes first, because its rules
/// excuse the most.
fn new_failures(arguments: &Arguments, session: &Session<'_>, run: &Path) -> Result<Vec<PathBuf>, Error> {
    let read = |(_, path): (_, PathBuf)| Some((Record::read(&session.at(&path))?, path));
    let mut all: Vec<_> = named::failures_of(session, run).filter_map(read).collect();
    all.retain(|(record, _)| (!record.known || record.on_base) && record.corpus_entry().is_none());
    if arguments.name.is_some() && all.len() > 1 {
        return Err(Error::Usage("--name is for one failure; --bug names the bug of a whole run".to_owned()));
    }
    all.sort_by_key(|(record, _)| record.steps_minimized);
    all.iter().map(|(_, path)| named::schedule(session, path)).collect()
}

/// Keeps one schedule, and returns the fields that describe it. If it is `of_run`, it may be there already.
fn keep(
    arguments: &Arguments,
    session: &mut Session<'_>,
    source: &Path,
    of_run: bool,
) -> Result<Option<Value>, Error> {
    let spec = arguments.spec.read(session)?;
    let mut loaded = schedules::load_with(session, source, None, spec.as_ref())?;
    misrule_files::commands::announce(session, &loaded)?;
    let shown = follow(session, &mut loaded, spec.is_some())?;
    let corpus = tie_to_project(session, &mut loaded, source).join("corpus").join(loaded.target.name);
    let scenario = scenario_in(&loaded.file).map(str::to_owned);
    let (property, fingerprint) = match &loaded.file.header.expect {
        Expectation::Fail { property, fingerprint } => (Some(property.clone()), Some(fingerprint.clone())),
        _ => (None, None),
    };
    let default_name = match (&scenario, property.as_ref().zip(fingerprint.as_ref())) {
        (Some(scenario), _) => scenario.clone(),
        (None, Some((property, fingerprint))) => {
            free_name(session, &loaded, &corpus, property, &fingerprint.chars().take(8).collect::<String>())
        }
        (None, None) => {
            let text = format!("{}: no failure: its header has no line `expect fail`", loaded.path);
            return Err(Error::Input(text));
        }
    };
    let name = arguments.name.clone().unwrap_or(default_name);
    check_name("--name", &name)?;
    let mut object = json!({ "property": property, "fingerprint": fingerprint, "scenario": scenario });
    // A schedule from before bugs had files only gets its bug.
    let is_unchanged = arguments.name.is_none() && arguments.comment.is_none() && shown.is_none();
    let own = source.file_name().map(|file| corpus.join(file)).filter(|_| is_unchanged);
    let is_same =
        |path: &PathBuf| session.at(path).canonicalize().ok() == session.at(source).canonicalize().ok();
    let in_place = own.filter(|path| scenario.is_none() && is_same(path));
    let kept = in_place.clone().unwrap_or_else(|| in_corpus(&corpus, &name));
    let needs_bug = property.is_some() && scenario.is_none();
    if in_place.is_none() {
        // A mistake in the file of a bug must not leave this schedule without one.
        let bugs = bugs::in_directory(session, &corpus)?;
        add_comment(session, &mut loaded, source, arguments.comment.clone().or(shown));
        let text = loaded.text();
        // A killed `keep` may have left the schedule without its bug.
        let is_unfinished = || {
            let is_same = |old: String| old == text || arguments.comment.is_none() && is_copy(&old, &text);
            needs_bug
                && !bugs.iter().any(|bug| bug.lists(&kept.display().to_string()))
                && read_text(session, &kept).is_ok_and(is_same)
        };
        if session.at(&kept).symlink_metadata().is_err() {
            copy(session, &kept, &text)?;
        } else if !is_unfinished() {
            let text = format!("{} exists; choose another name with --name", kept.display());
            return if of_run { Ok(None) } else { Err(Error::Usage(text)) };
        }
    }
    object["file"] = kept.display().to_string().into();
    if needs_bug {
        object["bug"] = file_under_bug(arguments, session, &mut loaded, source, &kept)?.into();
    }
    Ok(Some(object))
}

/// Adds the kept schedule to its bug, prints the new rules, and returns the bug's name.
fn file_under_bug(
    arguments: &Arguments,
    session: &mut Session<'_>,
    loaded: &mut Loaded<'_>,
    source: &Path,
    kept: &Path,
) -> Result<Option<String>, Error> {
    let file = kept.file_name().unwrap_or_default().to_string_lossy();
    let own_name = safe(file.split('.').next().unwrap_or_default());
    let started = || {
        let manifest = read_text(session, &source.ancestors().nth(3)?.join(MANIFEST)).ok()?;
        day_of(serde_json::from_str::<Value>(&manifest).ok()?["start"].as_str()?)
    };
    let record = Record::read(&session.at(source).with_file_name(""));
    let (first_seen, known_as) = record.map_or_default(|it| (it.first_seen, it.bug));
    let as_found = source.with_file_name(AS_FOUND);
    let filing = Filing {
        schedule: kept.into(),
        as_found: (source.ends_with(MINIMIZED) && session.at(&as_found).exists()).then(|| as_found.into()),
        bug: arguments.bug.clone().unwrap_or(own_name),
        may_join: arguments.bug.is_none() && arguments.name.is_none(),
        known_as,
        link: arguments.link.clone(),
        since: first_seen.or_else(started).unwrap_or_else(today),
    };
    let Some(Filed { bug, added, is_tested, is_reopened, death }) =
        misrule_campaign::bugs::file(session, &filing, loaded, Limits::default())?
    else {
        session.warn("the schedule does not show its failure on this build, so it gets no bug")?;
        return Ok(None);
    };
    if let Some(death) = death {
        let so = if is_tested { "its rules lack further symptoms" } else { "it gets no rule" };
        session.warn(&format!("an execution near the schedule ends its process, so {so}: {death}"))?;
    } else if !is_tested && !loaded.ends_process() {
        session.warn("the schedule does not show its failure here, so it gets no rule")?;
    }
    if is_reopened {
        let advice = "if its guards fail, restore them from before the fix";
        session.warn(&format!("the bug {} is open again; {advice}", bug.name))?;
    }
    if let Some(link) = arguments.link.as_ref().filter(|link| **link != bug.link) {
        let schedule = quoted(&kept.display().to_string());
        session.warn(&format!(
            "the failure joins the bug {}, which keeps its link {}; if it is another bug, run `{} keep \
             {schedule} --link {} --bug NAME`",
            bug.name,
            bug.link,
            session.name,
            quoted(link)
        ))?;
    }
    if !arguments.json && (is_tested || !added.is_empty()) {
        let already = format!("excuses {} already", clean(&file));
        let what = if added.is_empty() { &already } else { "now excuses a failure of" };
        writeln!(session.out, "{} {what}", clean(&bug.path.display().to_string()))?;
        for rule in added {
            let words = |needs: &[Need]| needs.iter().map(ToString::to_string).collect::<Vec<_>>();
            let needs = match words(&rule.needs).join(", ") {
                all if all.is_empty() => "whatever it needs".to_owned(),
                all => format!("if it needs {all}"),
            };
            writeln!(session.out, "  {}", clean(&format!("{}, {needs}", rule.properties.join(" or "))))?;
            for detail in rule.details.iter().filter(|detail| !detail.is_empty()) {
                writeln!(session.out, "    with the detail {}", clean(&quoted(detail)))?;
            }
            if !rule.fails_in.is_empty() {
                writeln!(
                    session.out,
                    "    and shows in no other delivery, timer or local step than {}",
                    clean(&words(&rule.fails_in).join(" or "))
                )?;
            }
        }
    }
    Ok(Some(bug.name))
}

/// Gives the schedule this comment, or else one that says how it fails.
fn add_comment(session: &Session<'_>, loaded: &mut Loaded<'_>, source: &Path, comment: Option<String>) {
    let message = Record::read(&session.at(source).with_file_name(""));
    let message = message.map(|record| shown::split(&record.checker, &record.message).0.to_owned());
    let breaks = match &loaded.file.header.expect {
        Expectation::Fail { property, .. } => Some(format!("Breaks {property}.")),
        _ => None,
    };
    if let Some(text) = comment.or(message).or(breaks) {
        loaded.file.comments.insert(0, Comment { after: 0, place: CommentPlace::OwnLine, text });
    }
}

fn copy(session: &mut Session<'_>, kept: &Path, text: &str) -> Result<(), Error> {
    if let Some(copy) = copy_beside(session, kept, text) {
        let advice = "delete one of the two, also from `schedules` in the file of its bug";
        session.warn(&format!("{} already has this schedule; {advice}", copy.display()))?;
    }
    let path = session.at(kept);
    path.parent().map_or(Ok(()), std::fs::create_dir_all)?;
    write_new(&path, text)
}

fn in_corpus(corpus: &Path, name: &str) -> PathBuf {
    corpus.join(format!("{name}.schedule"))
}

/// Makes the schedule of a server name its campaign in misrule.toml. Returns the directory whose corpus that
/// campaign reads, which is the working directory for a campaign without a name.
fn tie_to_project(session: &Session<'_>, loaded: &mut Loaded<'_>, source: &Path) -> PathBuf {
    let of_run = Tie::of_failure(&session.at(source), loaded.target, &loaded.setup.settings);
    let project = project::here(session).unwrap_or_default();
    if !loaded.target.is_of_servers() {
        return of_run.map_or_default(|_| project);
    }
    let campaigns = project::named_targets(session, &project).unwrap_or_default();
    // The run may come from another project.
    let of_run = of_run.filter(|tie| campaigns.is_empty() || campaigns.iter().any(|it| it.name == tie.name));
    let by_commands = || {
        let Described { mut tie, changed, .. } =
            Described::find(&loaded.text(), loaded.target, &campaigns).ok()??;
        tie.except.extend(changed);
        Some(tie)
    };
    let Some(tie) = of_run.or_else(by_commands) else { return PathBuf::new() };
    tie.put(&mut loaded.file);
    project
}

/// Whether two schedules are equal, apart from comment lines.
fn is_copy(one: &str, other: &str) -> bool {
    fn lines(text: &str) -> impl Iterator<Item = &str> {
        text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'))
    }
    lines(one).eq(lines(other))
}

/// A copy of `text` in the directory of `kept`.
fn copy_beside(session: &Session<'_>, kept: &Path, text: &str) -> Option<PathBuf> {
    let others = schedules_in(session, kept.parent()?).ok()?;
    others.into_iter().find(|path| read_text(session, path).is_ok_and(|other| is_copy(&other, text)))
}

/// The default name, with a number if another schedule has it: two bugs may share a fingerprint.
fn free_name(session: &Session<'_>, loaded: &Loaded<'_>, corpus: &Path, property: &str, id: &str) -> String {
    let has_another = |name: &str| {
        let path = in_corpus(corpus, name);
        let is_same = |Loaded { file, setup, .. }: Loaded<'_>| {
            file.schedule == loaded.file.schedule
                && setup.settings == loaded.setup.settings
                && setup.contract == loaded.setup.contract
        };
        session.at(&path).exists() && !schedules::load_with(session, &path, None, None).is_ok_and(is_same)
    };
    let mut name = default_name(property, id);
    let mut number = 1;
    while has_another(&name) {
        number += 1;
        name = default_name(property, &format!("{id}-{number}"));
    }
    name
}

/// `PROPERTY-ID`. A long property is cut, so that the ID always fits.
fn default_name(property: &str, id: &str) -> String {
    let room = SAFE_MAX - id.len() - 1;
    safe(&format!("{:.room$}-{id}", safe(property)))
}

/// Makes the header name the specification by its path from the working directory. If the specification
/// differs from the recorded one, replays the schedule, records how it fails now, and returns the failure's
/// message.
fn follow(
    session: &mut Session<'_>,
    loaded: &mut Loaded<'_>,
    is_given: bool,
) -> Result<Option<String>, Error> {
    if let Some(missing) = loaded.spec.as_ref().and_then(Spec::missing) {
        let text =
            format!("{missing}. The corpus cannot depend on a run: restore it, or name it with --spec");
        return Err(Error::Input(format!("{}: {text}", loaded.path)));
    }
    loaded.spec = loaded.spec.as_ref().map(Spec::as_found);
    loaded.spec_note().map_or(Ok(()), |note| session.warn(&note))?;
    if !(is_given || loaded.has_spec_changed()) || loaded.ends_process() {
        return Ok(None);
    }
    let replay = loaded.replay(false, &mut |_, _| {}).evaluated()?.replay;
    let Some(violation) = &replay.violation else {
        return Err(Error::Input(format!("{}: no failure: it passes with this specification", loaded.path)));
    };
    loaded.file.header.expect = schedules::expects(&violation.property, Fingerprint::of(violation));
    loaded.record_trace(&replay);
    Ok(Some(shown::headline(violation).to_owned()))
}

#[cfg(test)]
mod tests {
    use super::{default_name, safe};

    #[test]
    fn every_default_name_is_accepted_and_has_the_id() {
        for length in 0..=100 {
            let name = default_name(&"é".repeat(length), "0123abcd");
            assert!(name == safe(&name) && name.ends_with("-0123abcd"), "{name}");
        }
    }
}
