//! Closes a bug after its fix: failures that are gone become guards, and those that remain another bug.

use super::filing::Filing;
use super::keep::{file, run_apart};
use super::near::{Near, SearchNear};
use crate::corpus::CorpusFile;
use crate::corpus::regress::{Outcome, Tested, drop_states, make_guard};
use crate::options::Limits;
use misrule_engine::Fingerprint;
use misrule_engine::bugs::Case;
use misrule_files::bugs::{self, BugFile, State};
use misrule_files::schedules::{self, Loaded};
use misrule_host::exit::{Error, OK};
use misrule_host::files::write_new;
use misrule_host::session::Session;
use misrule_world::{Expectation, Schedule};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The bugs in the directories of these schedules.
///
/// # Errors
/// The file of a bug has a mistake.
pub fn bugs_of(session: &Session<'_>, schedules: &[PathBuf]) -> Result<Vec<BugFile>, Error> {
    let directories: BTreeSet<&Path> = schedules.iter().filter_map(|path| path.parent()).collect();
    let all = directories.into_iter().map(|directory| bugs::in_directory(session, directory));
    Ok(all.collect::<Result<Vec<_>, _>>()?.concat())
}

/// Marks an open bug as fixed if all its schedules are guards. Returns whether it did.
///
/// # Errors
/// Its file cannot be written.
pub fn close_guarded(session: &Session<'_>, bug: &mut BugFile) -> Result<bool, Error> {
    let header = |path: PathBuf| CorpusFile::read(session, &path).ok()?.header();
    let is_guard = |path| header(path).is_some_and(|header| header.expect == Expectation::Pass);
    let is_due = |bug: &BugFile| {
        bug.state == State::Open && !bug.schedules.is_empty() && bug.schedule_paths().all(is_guard)
    };
    if !is_due(bug) {
        return Ok(false);
    }
    // `keep` may have added a failure since the file was read.
    bug.update(session, |now| if is_due(now) { now.set_state(State::Fixed) } else { Ok(()) })?;
    Ok(bug.state == State::Fixed)
}

/// A bug that the user believes to be fixed.
pub struct Closing<'a, 's> {
    /// The session.
    pub session: &'a Session<'s>,
    /// The bug.
    pub bug: BugFile,
    /// The other open bugs of its directory.
    pub others: Vec<BugFile>,
    /// Today's date.
    pub today: &'a str,
    /// The limits of the worker that runs the experiments.
    pub limits: Limits,
}

impl Closing<'_, '_> {
    /// Closes the bug, given the replays of its schedules, and updates their outcomes. Returns a sentence on
    /// the bug, and whether nothing of it remains.
    ///
    /// # Errors
    /// A file cannot be read or written.
    pub fn close(mut self, tested: &mut [Tested]) -> Result<(String, bool), Error> {
        let name = self.bug.name.clone();
        if tested.iter().all(|it| it.outcome == Outcome::Fails) {
            return Ok((format!("{name}: not fixed: all its schedules still fail"), false));
        }
        let heir = self.heir();
        let mut remaining = Vec::new();
        for tested in tested.iter_mut() {
            remaining.extend(self.settle(tested, &heir)?);
        }
        if self.bug.schedules.iter().all(|own| remaining.iter().any(|path| path.ends_with(own))) {
            // With no guard, the bug has only changed its symptoms.
            self.refile(&remaining, &name)?;
            return Ok((
                format!("{name}: not fixed: all its schedules still fail, and its rules say how"),
                false,
            ));
        }
        self.refile(&remaining, &heir)?;
        self.bug
            .update(self.session, |bug| remaining.iter().try_for_each(|path| bug.set_listed(path, false)))?;
        let is_sound = tested.iter().all(|it| it.outcome.word_and_code().1 == OK);
        let is_closed =
            is_sound && (close_guarded(self.session, &mut self.bug)? || self.bug.state == State::Fixed);
        let text = match (is_closed, remaining.is_empty()) {
            (true, true) => "fixed".to_owned(),
            (true, false) => format!("fixed in part; what still fails is now the bug {heir}"),
            (false, true) => {
                "stays open, because not all its schedules are guards; see the lines above".to_owned()
            }
            (false, false) => format!("stays open; what still fails is now the bug {heir}"),
        };
        Ok((format!("{name}: {text}"), is_closed && remaining.is_empty()))
    }

    /// A free name for the bug that takes over what remains.
    fn heir(&self) -> String {
        let directory = self.bug.path.parent().unwrap_or(Path::new(""));
        let is_free = |name: &String| {
            let paths = [bugs::path_of(directory, name), directory.join(format!("{name}.schedule"))];
            paths.iter().all(|path| !self.session.at(path).exists())
        };
        (2..u64::MAX).map(|number| format!("{}-{number}", self.bug.name)).find(is_free).unwrap_or_default()
    }

    fn refile(&self, schedules: &[PathBuf], bug: &str) -> Result<(), Error> {
        let link = Some(self.bug.link.clone()).filter(|link| !link.is_empty());
        for schedule in schedules {
            let mut loaded = schedules::load_with(self.session, schedule, None, None)?;
            let filing = Filing {
                schedule: schedule.into(),
                as_found: None,
                bug: bug.to_owned(),
                may_join: false,
                known_as: None,
                link: link.clone(),
                since: self.today.to_owned(),
            };
            file(self.session, &filing, &mut loaded, self.limits)?;
        }
        Ok(())
    }

    /// Makes a guard of one schedule if it can. Returns the schedule of what still fails: this one, or a
    /// neighbor.
    fn settle(&self, tested: &mut Tested, heir: &str) -> Result<Option<PathBuf>, Error> {
        let path = PathBuf::from(&tested.file);
        if matches!(tested.outcome, Outcome::Unknown | Outcome::Unreadable | Outcome::Skipped)
            || !CorpusFile::read(self.session, &path).is_ok_and(|file| file.records_failure())
        {
            return Ok(None);
        }
        if tested.outcome == Outcome::Fails {
            return Ok(Some(path));
        }
        // The recorded commands may be gone if misrule.toml has others. A schedule that has ended its worker
        // would end this process too.
        if tested.ran.campaign.is_some() || tested.has_died {
            return Ok(None);
        }
        let mut loaded = schedules::load_with(self.session, &path, None, None)?;
        // A worker has tried the neighbors of a server's schedule.
        if loaded.target.is_of_servers() {
            return Ok(None);
        }
        let replay = loaded.replay(false, &mut |_, _| {}).evaluated()?.replay;
        if let Some(violation) = replay.violation {
            let text = format!("{}: still fails, with {}", tested.file, violation.property);
            record_failure(&mut loaded, &Case::new(violation, replay.choices));
            loaded.rewrite(self.session, &path)?;
            *tested = Tested { outcome: Outcome::Updated, text, ..tested.clone() };
            return Ok(Some(path));
        }
        let job =
            SearchNear { schedule: path.clone().into(), bug: self.bug.clone(), others: self.others.clone() };
        let Near { told, unexcused: neighbor } = match run_apart(self.session, &job, self.limits)? {
            Ok(near) => near,
            Err(death) => {
                let text = format!(
                    "{}: passes now, but a neighbor ends its process: {}. A campaign can find and save \
                     that, and --update makes the guard without neighbors",
                    tested.file, death.message
                );
                *tested = Tested { outcome: Outcome::Unknown, text, ..tested.clone() };
                return Ok(None);
            }
        };
        // The guard comes last: after a kill before it, the bug is open, and has all that still fails.
        let saved = path.with_file_name(format!("{heir}.schedule"));
        let neighbor = neighbor.filter(|_| !self.session.at(&saved).exists());
        let has_neighbor = neighbor.is_some();
        if let Some((violation, choices)) = neighbor {
            let mut near = schedules::load_with(self.session, &path, None, None)?;
            near.target.version.clone_into(&mut near.file.header.version);
            record_failure(&mut near, &Case::new(violation, choices));
            write_new(&self.session.at(&saved), &near.text())?;
            self.bug.clone().update(self.session, |bug| bug.set_listed(&saved, true))?;
        }
        let (outcome, text) = make_guard(self.session, &path, &mut loaded);
        *tested = Tested { outcome, text: text + &told, ..tested.clone() };
        Ok(has_neighbor.then_some(saved))
    }
}

/// Puts a failure in place of the file's steps and verdict.
fn record_failure(loaded: &mut Loaded<'_>, case: &Case) {
    if loaded.file.schedule.choices != case.choices {
        loaded.file.comments.retain(|comment| comment.after == 0);
    }
    drop_states(loaded);
    loaded.file.schedule = Schedule { choices: case.choices.clone(), tail: None };
    loaded.file.header.expect =
        schedules::expects(&case.violation.property, Fingerprint::of(&case.violation));
    loaded.file.header.trace_hash = None;
    let replay = loaded.replay(false, &mut |_, _| {}).replay;
    loaded.record_trace(&replay);
}
