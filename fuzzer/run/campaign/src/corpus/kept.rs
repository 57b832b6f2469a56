//! The regression corpus of a campaign: `corpus/TARGET/*.schedule`.

use super::{CorpusFile, coverage};
use crate::plan::Plan;
use misrule_engine::bugs::Bug;
use misrule_files::bugs::{self, BugFile, State};
use misrule_files::commands;
use misrule_files::described::Tie;
use misrule_files::listing::schedules_in;
use misrule_files::schedules::{self, Loaded};
use misrule_files::spec::Spec;
use misrule_host::deadline::Deadline;
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_models::stable_hash;
use misrule_search::Entry;
use misrule_world::{Expectation, Target};
use serde::{Deserialize, Serialize};

/// The files as they were when the campaign began. Workers get this copy, so the directory may change
/// meanwhile.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Corpus {
    /// Each with the specification that its header names, in the order of names.
    files: Vec<(CorpusFile, Option<Spec>)>,
    /// The schedules that belong to this campaign, but record commands that it no longer
    /// has. Only `regress` runs them, and their bugs stay open.
    outdated: Vec<CorpusFile>,
    /// The bugs that have a schedule among those.
    pub(crate) bugs: Vec<BugFile>,
    /// The bugs whose files list no schedule that exists.
    pub(crate) bare_bugs: Vec<BugFile>,
    /// How many schedules were left out because they start another node program.
    pub(crate) of_other_programs: usize,
}

impl Corpus {
    pub(crate) fn read(session: &Session<'_>, plan: &Plan<'_>) -> Result<Self, Error> {
        let mut corpus = Self::default();
        let own = commands::of(plan.target, &plan.options.set);
        let directory = plan.options.project().join("corpus").join(plan.target.name);
        for path in schedules_in(session, &directory)? {
            let file = CorpusFile::read(session, &path)?;
            let header = file.header().filter(|header| header.target == plan.target.name);
            if coverage::is_named_by_content(&path)
                && header.as_ref().is_some_and(|it| it.expect == Expectation::None)
            {
                // The file belongs to a coverage corpus: the user passed this directory to `--corpus`.
                continue;
            }
            if header.is_some_and(|header| commands::of(plan.target, &header.settings) != own) {
                let tie = Tie::read(&file.text(), plan.target).ok().flatten();
                let named = plan.options.named.as_ref();
                if tie.zip(named).is_some_and(|(tie, named)| tie.name == named.tie.name) {
                    corpus.outdated.push(file);
                } else {
                    corpus.of_other_programs += 1;
                }
            } else {
                let spec = schedules::spec_of(session, &path, &file.bytes)?;
                corpus.files.push((file, spec));
            }
        }
        let is_bare = |bug: &BugFile| !bug.schedule_paths().any(|path| session.at(&path).exists());
        let (bare_bugs, mut bugs): (Vec<_>, Vec<_>) =
            bugs::in_directory(session, &directory)?.into_iter().partition(is_bare);
        bugs.retain(|bug| corpus.files_of(bug).next().is_some());
        Ok(Self { bugs, bare_bugs, ..corpus })
    }

    fn files_of(&self, bug: &BugFile) -> impl Iterator<Item = &CorpusFile> {
        self.files.iter().map(|(file, _)| file).chain(&self.outdated).filter(|file| bug.lists(&file.name))
    }

    /// How many schedules of this campaign are left out because its commands have changed.
    pub(crate) fn outdated(&self) -> usize {
        self.outdated.len()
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
        self.files.iter().map(|(file, spec)| file.load(target, spec.clone())).collect()
    }
}

/// The schedules as the search replays them.
pub(crate) fn entries(corpus: &[Loaded<'_>], deadline: &Deadline) -> Vec<Entry> {
    let entry = |loaded: &Loaded<'_>| Entry {
        name: loaded.path.clone(),
        setup: loaded.setup.clone(),
        seed: loaded.file.header.seed,
        schedule: loaded.file.schedule.clone(),
        expect: loaded.file.header.expect.clone(),
        target: Some(deadline.wrap_target(&loaded.attached)),
    };
    corpus.iter().map(entry).collect()
}

/// A hash of all that the replays of these schedules, and the excuses of these bugs, depend on.
pub(crate) fn hash(corpus: &[Loaded<'_>], bugs: &[Bug]) -> u64 {
    let one = |Loaded { path, setup, file, spec, .. }: &Loaded<'_>| {
        let spec = spec.as_ref().map(|spec| (spec.hash(), spec.is_only()));
        format!("{:?}", (path, setup, file.header.seed, &file.schedule, &file.header.expect, spec))
    };
    let bugs = bugs.iter().map(|bug| format!("{bug:?}"));
    stable_hash(&corpus.iter().map(one).chain(bugs).collect::<Vec<_>>())
}
