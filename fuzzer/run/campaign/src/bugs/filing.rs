//! Files a kept failure under a bug, and proposes the rules that excuse it.

use super::{bench, case_of, with_heartbeat};
use misrule_engine::Fingerprint;
use misrule_engine::bugs::{BUDGET, Bug, Case, Neighborhood, Rule};
use misrule_files::bugs::{self, BugFile, State};
use misrule_files::failures::shrunk;
use misrule_files::schedules::{self, Loaded};
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_world::{Expectation, Violation};
use serde::{Deserialize, Serialize};
use std::ffi::OsString;
use std::path::Path;
use std::slice::from_ref;

/// A failure that has been copied into the regression corpus.
#[derive(Clone, Serialize, Deserialize)]
pub struct Filing {
    /// The path of the copy.
    pub schedule: OsString,
    /// The path of the execution that found it, if its run has that.
    pub as_found: Option<OsString>,
    /// The name of its bug. The bug is made if it does not exist.
    pub bug: String,
    /// Whether an open bug that excuses the failure takes the place of that one.
    pub may_join: bool,
    /// The bug that has excused the failure in its campaign.
    pub known_as: Option<String>,
    /// The bug's place in a tracker.
    pub link: Option<String>,
    /// The day on which the failure was found.
    pub since: String,
}

/// What the experiments of a [`Filing`] have shown. Nothing is written yet.
#[derive(Serialize, Deserialize)]
pub(crate) struct Examined {
    /// The name of the failure's bug.
    bug: String,
    /// The rules that the bug lacks.
    rules: Vec<Rule>,
    /// How many neighbors of the schedule they describe, if those have run.
    failing_neighbors: Option<u32>,
    is_tested: bool,
}

/// The result of a [`Filing`].
pub struct Filed {
    /// The bug, as it has been written.
    pub bug: BugFile,
    /// The rules that were added to it.
    pub added: Vec<Rule>,
    /// Whether the schedule has shown its failure here, so that the rules could be tested.
    pub is_tested: bool,
    /// Whether the bug had been closed.
    pub is_reopened: bool,
    /// How an execution near the schedule has ended its process, so that the rules rest on fewer experiments.
    pub death: Option<String>,
}

/// Which executions a [`Filing`] runs.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Depth {
    /// It tests the needs, and looks for further symptoms.
    Symptoms,
    /// It only tests the needs.
    Needs,
    /// It reads the schedule's text.
    Text,
}

impl Filing {
    pub(super) fn schedule(&self) -> &Path {
        Path::new(&self.schedule)
    }

    fn directory(&self) -> &Path {
        self.schedule().parent().unwrap_or(Path::new(""))
    }

    /// Takes the bug of that name out of the list, or makes it.
    fn take_bug(&self, all: &mut Vec<BugFile>, name: &str) -> Result<BugFile, Error> {
        match all.iter().position(|bug| bug.name == name) {
            Some(at) => Ok(all.swap_remove(at)),
            None => BugFile::new(self.directory(), name, &self.since),
        }
    }

    /// Runs the experiments in this process. It writes nothing, so it can be repeated if an execution ends
    /// the process.
    pub(crate) fn examine(
        &self,
        session: &Session<'_>,
        loaded: &mut Loaded<'_>,
        depth: Depth,
    ) -> Result<Option<Examined>, Error> {
        let mut all = bugs::in_directory(session, self.directory())?;
        let starts_programs = loaded.target.capabilities().starts_programs;
        let runs = depth != Depth::Text;
        let case = runs.then(|| recorded_case(loaded)).flatten();
        if case.is_none() && !starts_programs && runs {
            return Ok(None);
        }
        // The servers of all campaigns share a directory, and their rules have only faults.
        let is_of_campaign = |bug: &BugFile| !starts_programs || self.known_as.as_ref() == Some(&bug.name);
        let may_join = |bug: &BugFile| self.may_join && bug.state == State::Open && is_of_campaign(bug);
        let asked = all.iter().filter(|bug| bug.name == self.bug || may_join(bug));
        let asked: Vec<Bug> = asked.map(|bug| bug.as_bug(loaded.target, from_ref(loaded))).collect();
        let excuse = case.as_ref().map_or_default(|case| bench(loaded).excuse(&asked, case));
        let unexcused = case.as_ref().filter(|_| excuse.bug().is_none());
        let proposal = match unexcused {
            Some(case) => Some(Proposal::of(loaded, case, depth)),
            None if loaded.ends_process() => Proposal::untested(loaded),
            None => None,
        };
        let mut bug = self.take_bug(&mut all, excuse.bug().unwrap_or(&self.bug))?;
        let rules_before = bug.rules.len();
        proposal.iter().flat_map(|it| &it.rules).try_for_each(|rule| bug.add_rule(rule))?;
        if !starts_programs && runs {
            self.cover_as_found(session, loaded, &mut bug, depth)?;
        }
        Ok(Some(Examined {
            rules: bug.rules.split_off(rules_before),
            bug: bug.name,
            failing_neighbors: proposal.and_then(|it| it.failing_neighbors),
            is_tested: case.is_some(),
        }))
    }

    /// Adds the schedule and the new rules to the bug's file as it is now.
    pub(super) fn record(
        &self,
        session: &Session<'_>,
        examined: &Examined,
        death: Option<String>,
    ) -> Result<Filed, Error> {
        bugs::edit(session, self.directory(), |all| {
            let mut bug = self.take_bug(all, &examined.bug)?;
            if let Some(count) = examined.failing_neighbors.filter(|_| bug.schedules.is_empty()) {
                bug.set_failing_neighbors(count)?;
            }
            // The user may not know of a bug that misrule has chosen, and of its link.
            let is_named = !self.may_join || bug.schedule_paths().any(|path| path == self.schedule());
            if let Some(link) = self.link.as_ref().filter(|_| is_named || bug.link.is_empty()) {
                bug.set_link(link)?;
            }
            let rules_before = bug.rules.len();
            examined.rules.iter().try_for_each(|rule| bug.add_rule(rule))?;
            bug.set_listed(self.schedule(), true)?;
            let is_reopened = bug.state == State::Fixed;
            bug.set_state(State::Open)?;
            all.iter_mut().try_for_each(|former| former.set_listed(self.schedule(), false))?;
            // It is written first, so that a kill cannot leave the schedule without a bug.
            all.insert(0, bug.clone());
            let added = bug.rules[rules_before..].to_vec();
            Ok(Filed { bug, added, is_tested: examined.is_tested, is_reopened, death })
        })
    }

    /// Makes the bug excuse the execution as it was found. That is what a campaign tests, and minimizing may
    /// have taken another way to the failure.
    fn cover_as_found(
        &self,
        session: &Session<'_>,
        loaded: &Loaded<'_>,
        bug: &mut BugFile,
        depth: Depth,
    ) -> Result<(), Error> {
        let load = |path| schedules::load_with(session, path, Some(loaded.target), loaded.spec.as_ref()).ok();
        let Some(found) = self.as_found.as_ref().map(Path::new).and_then(load) else { return Ok(()) };
        let mut found = with_heartbeat(found);
        let Some(case) = recorded_case(&mut found) else { return Ok(()) };
        let known = bug.as_bug(loaded.target, from_ref(loaded));
        if bench(&mut found).excuse(&[known], &case).bug().is_none() {
            let settings = found.setup.settings.clone();
            let near = explored(&mut found, &case, depth);
            let rules = bench(&mut found).propose(&case, near.as_slice(), &settings);
            rules.iter().try_for_each(|rule| bug.add_rule(rule))?;
        }
        Ok(())
    }
}

/// The shortened failure of a schedule, if it is the one that its header records.
fn recorded_case(loaded: &mut Loaded<'_>) -> Option<Case> {
    let case = case_of(loaded)?;
    let is_recorded = loaded.wanted() == Some(&Fingerprint::of(&case.violation).to_string());
    is_recorded.then(|| bench(loaded).shortened(&case, BUDGET, &mut |_| true))
}

/// The rules for a case.
struct Proposal {
    rules: Vec<Rule>,
    /// How many neighbors of the schedule they describe, if those have run.
    failing_neighbors: Option<u32>,
}

impl Proposal {
    fn of(loaded: &mut Loaded<'_>, case: &Case, depth: Depth) -> Self {
        // `regress --fixed` will run the neighbors of the file's choices, and not those of the shortened
        // ones.
        let choices = loaded.file.schedule.choices.clone();
        let near = (depth == Depth::Symptoms).then(|| bench(loaded).neighborhood(&choices)).flatten();
        let branches = explored(loaded, case, depth);
        let comments = loaded.file.comments.iter().map(|comment| comment.text.as_str());
        let as_found = shrunk::as_found(loaded.target, &loaded.setup.settings, comments);
        let rules = bench(loaded).propose(case, near.iter().chain(&branches), &as_found);
        let failing_neighbors = near.map(|near| near.covered_by(&rules).0);
        Self { rules, failing_neighbors }
    }

    /// The rule for a schedule that ends its process, from its text alone. Any other failure that cannot be
    /// tested gets no rule, since that could only be a guess.
    fn untested(loaded: &Loaded<'_>) -> Option<Self> {
        let Expectation::Fail { property, .. } = &loaded.file.header.expect else { return None };
        let case = Case::new(Violation::new("", property.clone(), ""), loaded.file.schedule.choices.clone());
        let rules = vec![Rule::untested(&case, loaded.setup.contract, loaded.run.vocabulary())];
        Some(Self { rules, failing_neighbors: None })
    }
}

fn explored(loaded: &mut Loaded<'_>, case: &Case, depth: Depth) -> Option<Neighborhood> {
    (depth == Depth::Symptoms).then(|| bench(loaded).branches(&case.choices))
}
