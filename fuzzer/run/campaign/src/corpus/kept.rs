//! The regression corpus of a campaign: `corpus/TARGET/*.schedule`.

use super::CorpusFile;
use crate::plan::Plan;
use misrule_engine::bugs::Bug;
use misrule_files::bugs::{self, BugFile, State};
use misrule_files::commands;
use misrule_files::described::{Described, Tie};
use misrule_files::listing::{is_named_by_content, schedules_in};
use misrule_files::schedules::{self, Loaded};
use misrule_files::spec::Spec;
use misrule_host::deadline::Deadline;
use misrule_host::exit::Error;
use misrule_host::project;
use misrule_host::session::Session;
use misrule_models::stable_hash;
use misrule_search::Entry;
use misrule_world::{Expectation, Target};
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// The files as they were when the campaign began. Workers get this copy, so the directory may change
/// meanwhile.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Corpus {
    /// In the order of names.
    files: Vec<Kept>,
    /// For each schedule that belongs to this campaign and cannot run, the reason.
    pub(crate) unrun: Vec<String>,
    /// The bugs that have a schedule among `files`, except fixed ones with a guard that cannot run.
    pub(crate) bugs: Vec<BugFile>,
    /// The open bugs whose files list no schedule that exists.
    pub(crate) bare_bugs: Vec<BugFile>,
    /// How many schedules were left out because they start another node program.
    pub(crate) of_other_programs: usize,
}

/// A schedule of the corpus.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Kept {
    file: CorpusFile,
    /// The specification that its header names.
    spec: Option<Spec>,
    /// The campaign as `misrule.toml` describes it now, if that has changed the schedule's commands.
    described: Option<Described>,
}

impl Kept {
    fn load<'a>(&self, target: &'a Target) -> Result<Loaded<'a>, Error> {
        let Self { file, spec, described } = self;
        schedules::parse_described(file.name.clone(), &file.bytes, target, spec.clone(), described.as_ref())
    }
}

impl Corpus {
    pub(crate) fn read(session: &Session<'_>, plan: &Plan<'_>) -> Result<Self, Error> {
        let mut corpus = Self::default();
        let own = commands::of(plan.target, &plan.options.set);
        let directory = plan.options.project().join("corpus").join(plan.target.name);
        let mut unloaded = Vec::new();
        for path in schedules_in(session, &directory)? {
            let file = CorpusFile::read(session, &path)?;
            let header = file.header().filter(|header| header.target == plan.target.name);
            if is_named_by_content(&path) && header.as_ref().is_some_and(|it| it.expect == Expectation::None)
            {
                // The file belongs to a coverage corpus: the user passed this directory to `--corpus`.
                continue;
            }
            let has_other_commands = header.is_some_and(|it| commands::of(plan.target, &it.settings) != own);
            let described = if has_other_commands { described(session, plan, &file)? } else { None };
            if has_other_commands && described.is_none() {
                corpus.of_other_programs += 1;
                continue;
            }
            let kept = Kept { spec: schedules::spec_of(session, &path, &file.bytes)?, file, described };
            // The steps may not fit the new commands, which is no reason not to search.
            match has_other_commands.then(|| kept.load(plan.target).err()).flatten() {
                Some(error) => {
                    corpus.unrun.push(format!("{error}; run `regress --repair --update`"));
                    unloaded.push(kept.file.name);
                }
                None => corpus.files.push(kept),
            }
        }
        for bug in bugs::in_directory(session, &directory)? {
            corpus.add_bug(session, bug, &unloaded);
        }
        Ok(corpus)
    }

    /// `unloaded` has the schedules that exist, and cannot run.
    fn add_bug(&mut self, session: &Session<'_>, bug: BugFile, unloaded: &[String]) {
        let missing: Vec<_> = bug.schedule_paths().filter(|path| !session.at(path).exists()).collect();
        let is_bare = missing.len() == bug.schedules.len();
        let has_own = self.files_of(&bug).next().is_some();
        let is_fixed = bug.state == State::Fixed;
        // Nothing tells to which campaign a bug without any schedule belongs.
        if is_fixed && (has_own || is_bare) {
            let lists = |path: &PathBuf| {
                format!(
                    "{} lists {}, which does not exist; restore it, or take it out of `schedules`",
                    bug.path.display(),
                    path.display()
                )
            };
            self.unrun.extend(missing.iter().map(lists));
        }
        let is_whole = missing.is_empty() && !unloaded.iter().any(|name| bug.lists(name));
        if is_bare && !is_fixed {
            self.bare_bugs.push(bug);
        } else if has_own && (is_whole || !is_fixed) {
            self.bugs.push(bug);
        }
    }

    fn files_of(&self, bug: &BugFile) -> impl Iterator<Item = &CorpusFile> {
        self.files.iter().map(|kept| &kept.file).filter(|file| bug.lists(&file.name))
    }

    /// The names of the schedules that can run, and are to pass.
    pub(crate) fn guards(&self) -> impl Iterator<Item = &String> {
        let is_guard = |file: &&CorpusFile| file.header().is_some_and(|it| it.expect == Expectation::Pass);
        self.files.iter().map(|kept| &kept.file).filter(is_guard).map(|file| &file.name)
    }

    /// The bugs that excuse failures. A bug whose schedules have all become guards does not, whatever its
    /// file says, so that nobody can forget to close it.
    pub(crate) fn open_bugs(&self, target: &Target, loaded: &[Loaded<'_>]) -> Vec<Bug> {
        // The schedules of a bug that is marked as fixed must not excuse by their similarity either.
        let as_bug = |bug: &BugFile| match bug.state {
            State::Open => bug.as_bug(target, loaded),
            State::Fixed => Bug { rules: Vec::new(), ..bug.as_bug(target, loaded) },
        };
        self.bugs
            .iter()
            .filter(|bug| self.files_of(bug).any(CorpusFile::records_failure))
            .map(as_bug)
            .collect()
    }

    pub(crate) fn load<'a>(&self, target: &'a Target) -> Result<Vec<Loaded<'a>>, Error> {
        self.files.iter().map(|kept| kept.load(target)).collect()
    }
}

/// The campaign of `misrule.toml` for a schedule, if that is the campaign that runs.
fn described(session: &Session<'_>, plan: &Plan<'_>, file: &CorpusFile) -> Result<Option<Described>, Error> {
    let tie = Tie::read(&file.text(), plan.target).ok().flatten();
    let Some(named) = plan.options.named.as_ref().filter(|it| tie.is_some_and(|tie| tie.name == it.tie.name))
    else {
        return Ok(None);
    };
    let campaigns = project::named_targets(session, &named.project)?;
    Described::find(&file.text(), plan.target, &campaigns)
        .map_err(|why| Error::Input(format!("{}: {why}", file.name)))
}

/// The schedules as the search replays them.
pub(crate) fn entries(corpus: &[Loaded<'_>], deadline: &Deadline) -> Vec<Entry> {
    let entry = |loaded: &Loaded<'_>| Entry {
        name: loaded.path.clone(),
        setup: loaded.setup.clone(),
        seed: loaded.file.header.seed,
        schedule: loaded.file.schedule.clone(),
        expect: loaded.file.header.expect.clone(),
        has_outdated_fingerprint: loaded.origin.has_outdated_fingerprint,
        before_fix: loaded.before_fix.clone().map(|it| (it.seed, it.schedule)),
        target: Some(deadline.wrap_target(&loaded.attached)),
    };
    corpus.iter().map(entry).collect()
}

/// A hash of all that the replays of these schedules, and the excuses of these bugs, depend on.
pub(crate) fn hash(corpus: &[Loaded<'_>], bugs: &[Bug]) -> u64 {
    let one = |Loaded { path, setup, file, spec, before_fix, .. }: &Loaded<'_>| {
        let spec = spec.as_ref().map(|spec| (spec.hash(), spec.is_only()));
        format!(
            "{:?}",
            (path, setup, file.header.seed, &file.schedule, &file.header.expect, spec, before_fix)
        )
    };
    let bugs = bugs.iter().map(|bug| format!("{bug:?}"));
    stable_hash(&corpus.iter().map(one).chain(bugs).collect::<Vec<_>>())
}
