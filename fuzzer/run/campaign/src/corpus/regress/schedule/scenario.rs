//! Tests a schedule that names a scenario. The scenario is the test, and the schedule only saves time.
//!
//! A minimized schedule ends with the last stage, and a bug often shows only after that. So a short campaign
//! runs even if the schedule still fits. If it does not, the same campaign finds another.

use super::comments::replace_steps;
use super::{Outcome, failing};
use crate::corpus::CorpusFile;
use crate::goals::{Aim, Reaching, SCENARIO, STAGE, scenario};
use crate::options::{Named, Options};
use crate::plan::Plan;
use misrule_engine::{Budget, Fingerprint};
use misrule_files::described::Tie;
use misrule_files::failures::shrunk;
use misrule_files::listing::schedules_in;
use misrule_files::resolve;
use misrule_files::schedules::{self, Loaded, noted};
use misrule_files::spec::Spec;
use misrule_host::clock::Stopwatch;
use misrule_host::exit::Error;
use misrule_host::files::quoted;
use misrule_host::project;
use misrule_host::session::Session;
use misrule_report::terminal::counted;
use misrule_search::{Campaign, Entry, Observer, Progress, Snapshots, Tasks, Work};
use misrule_world::{Expectation, ScheduleFile, Violation};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The search ends once this many executions have matched the last stage.
const COMPLETED: u64 = 500;
/// The same for a slow target.
const COMPLETED_IF_SLOW: u64 = 50;

const SEED: u64 = 1;

/// The scenario that a schedule names.
pub fn name_in(file: &ScheduleFile) -> Option<&str> {
    file.comments.iter().find_map(|comment| noted(&comment.text, SCENARIO)?.next())
}

/// The test of one file.
pub(super) struct Staging<'a, 's> {
    pub(super) session: &'a Session<'s>,
    pub(super) path: &'a Path,
    pub(super) loaded: &'a mut Loaded<'s>,
    pub(super) name: String,
    pub(super) update: bool,
    pub(super) alive: &'a mut dyn FnMut(),
}

/// Stops a job when the time is up.
struct Limit<'a> {
    since: Stopwatch,
    time: Duration,
    alive: &'a mut dyn FnMut(),
}

impl Observer for Limit<'_> {
    fn progress(&mut self, _: &Progress) -> bool {
        (self.alive)();
        self.since.elapsed() > self.time
    }
}

impl Staging<'_, '_> {
    /// `replayed` is the result of the plain replay.
    pub(super) fn run(mut self, replayed: (Outcome, String)) -> Result<(Outcome, String), Error> {
        if matches!(replayed.0, Outcome::Fails | Outcome::FailsOtherwise | Outcome::Unknown) {
            return Ok(replayed);
        }
        // A refactoring changes the trace once. A target that is not deterministic changes it each time.
        let mut trace = || self.loaded.replay(false, &mut |_, _| (self.alive)()).replay.trace_hash;
        if replayed.0 == Outcome::Diverged && trace() != trace() {
            return Ok(replayed);
        }
        let plan = self.plan()?;
        let Some(scenario) = plan.attached.watched() else {
            let name = &self.name;
            return Err(Error::Input(format!(
                "neither the target nor misrule.toml has the scenario `{name}`"
            )));
        };
        let path = self.loaded.path.clone();
        let seed = self.loaded.file.header.seed;
        let open =
            || misrule_search::open(&plan.attached, &plan.setup).map_err(|it| Error::Usage(it.to_string()));
        let aim = Aim::Stages(scenario.stages());
        let kept = Reaching { aim, seed, choices: &self.loaded.file.schedule.choices, budget: Budget::NONE };
        let fits = replayed.0 == Outcome::Passes && kept.shorten(open()?, &mut |_| true).is_some();
        let others = self.other_failures()?;
        let outcome = self.search(&plan, &others)?;
        let staged = &outcome.summary.staged;
        if let Some(failure) = outcome.failures.iter().find(|it| !is_among(&it.violation, &others)) {
            return Ok(match failing(&path, &self.loaded.file.header.expect, &failure.violation) {
                (Outcome::Fails, _) => (
                    Outcome::Fails,
                    format!("{path}: no longer fits, but its scenario shows the same failure"),
                ),
                (verdict, text) => (verdict, format!("{text}. Its scenario leads there: {}", self.command())),
            });
        }
        let Some(found) = staged.furthest.as_ref().filter(|_| staged.completed > 0) else {
            let stage = format!("stage {}, `{}`", staged.matched + 1, scenario.text(staged.matched));
            return Ok((
                Outcome::Drifted,
                format!("{path}: no execution has matched {stage}, of `{}`", self.name),
            ));
        };
        if fits {
            return Ok(replayed);
        }
        let tried = counted(staged.completed, "execution");
        let is_fixed = self.loaded.wanted().is_some();
        let what = match replayed.0 {
            _ if is_fixed => "passes now, and so do",
            Outcome::Diverged => "has another trace, but a new search passes in",
            _ => "no longer fits, but a new search passes in",
        };
        let text = format!("{path}: {what} {tried} of its scenario");
        if !self.update {
            let outcome = if is_fixed { Outcome::PassesNow } else { Outcome::Passes };
            return Ok((outcome, format!("{text}; --update writes the new schedule")));
        }
        let reaching = Reaching { aim, seed: found.seed, choices: &found.choices, budget: Budget::default() };
        self.replace(&plan, &reaching, open()?)?;
        Ok((
            if is_fixed { Outcome::Updated } else { Outcome::Repaired },
            format!("{text}; the file has the new schedule"),
        ))
    }

    /// The failures that other schedules in its directory record, with the same settings. They are open bugs,
    /// which the scenario must get past.
    fn other_failures(&self) -> Result<Vec<Expectation>, Error> {
        let Loaded { target, setup, file, .. } = &*self.loaded;
        let own = shrunk::as_found(target, &setup.settings, file.comments.iter().map(|it| it.text.as_str()));
        let recorded = |path: PathBuf| {
            let source = CorpusFile::read(self.session, &path).ok()?;
            let other = source.load(target, self.loaded.spec.clone()).ok()?;
            let found = source.as_found(target, &other.setup.settings);
            let expect = other.file.header.expect;
            (found == own && expect != file.header.expect).then_some(expect)
        };
        let directory = self.path.parent().filter(|it| *it != Path::new("")).unwrap_or(Path::new("."));
        let all = schedules_in(self.session, directory)?.into_iter().filter_map(recorded);
        Ok(all.filter(|expect| matches!(expect, Expectation::Fail { .. })).collect())
    }

    /// The command that repeats the search, and minimizes what it finds.
    fn command(&self) -> String {
        let Loaded { target, setup, spec, .. } = &*self.loaded;
        let defaults = resolve::settings(target, &[]).ok();
        let is_unusual =
            |(name, value): &(&str, &str)| defaults.as_ref().is_none_or(|it| it.word(name) != *value);
        let mut words = vec![self.session.name.clone(), "fuzz".to_owned(), target.name.to_owned()];
        let mut flag = |flag: &str, value: &str| words.extend([flag.to_owned(), quoted(value)]);
        flag("--goal", &self.name);
        for (name, value) in setup.settings.iter().filter(is_unusual) {
            flag("--set", &format!("{name}={value}"));
        }
        flag("--contract", &setup.contract.to_string());
        flag("--seed", &SEED.to_string());
        if let Some(lines) = spec.as_ref().map(Spec::lines) {
            flag("--spec", &lines.module);
            lines.config.iter().for_each(|config| flag("--spec-config", config));
            words.extend(lines.only.then(|| "--spec-only".to_owned()));
        }
        words.join(" ")
    }

    /// A campaign with the schedule's settings, contract and specification.
    fn plan<'t>(&self) -> Result<Plan<'t>, Error>
    where
        Self: 't,
    {
        let Loaded { target, setup, spec, .. } = &*self.loaded;
        let project = project::of(self.session, self.path);
        let options = Options {
            seed: Some(SEED),
            goal: Some(self.name.clone()),
            set: setup.settings.iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect(),
            contract: Some(setup.contract.to_string()),
            spec_text: spec.clone(),
            minimize: false,
            // `search` ends at the first failure that is no open bug.
            stop_after: 0,
            named: project.map(|project| Named { tie: Tie::default(), project }),
            ..Options::default()
        };
        Plan::resolve(self.session, target, &options)
    }

    fn search(&mut self, plan: &Plan<'_>, known: &[Expectation]) -> Result<misrule_search::Outcome, Error> {
        let ScheduleFile { header, schedule, .. } = &self.loaded.file;
        let start = Entry {
            has_outdated_fingerprint: false,
            before_fix: None,
            name: self.loaded.path.clone(),
            setup: self.loaded.setup.clone(),
            seed: header.seed,
            schedule: schedule.clone(),
            expect: Expectation::None,
            target: None,
        };
        let campaign =
            Campaign { target: &plan.attached, setup: &plan.setup, options: &plan.search, corpus: &[start] };
        let wanted = if plan.target.capabilities().is_slow { COMPLETED_IF_SLOW } else { COMPLETED };
        let time = scenario::default_time(plan.target);
        let mut limit = Limit { since: Stopwatch::start(), time, alive: self.alive };
        let mut tasks = Tasks::new(campaign);
        let mut snapshots = Snapshots::default();
        while let Some(work) = tasks.next_work() {
            let job = tasks.job(work).ok_or_else(|| Error::Internal("a job is unknown".to_owned()))?;
            let done = job.run(&campaign, &mut snapshots, &mut limit)?;
            tasks.put(work, done, limit.since.elapsed());
            let has_enough = || {
                let outcome = tasks.outcome(false);
                let has_failed = outcome.failures.iter().any(|it| !is_among(&it.violation, known));
                has_failed || outcome.summary.staged.completed >= wanted
            };
            if matches!(work, Work::Task(_)) && (limit.since.elapsed() > time || has_enough()) {
                tasks.end();
            }
        }
        Ok(tasks.outcome(false))
    }

    /// Puts a minimized execution in place of the file's.
    fn replace(
        &mut self,
        plan: &Plan<'_>,
        reaching: &Reaching<'_>,
        run: Box<dyn misrule_world::Run>,
    ) -> Result<(), Error> {
        let alive = &mut *self.alive;
        let shortened = reaching.shorten(run, &mut |_| {
            alive();
            true
        });
        let unrepeatable =
            || Error::Input("the new schedule does not match its scenario when it is replayed".to_owned());
        let (mut shortened, scenario) = shortened.zip(plan.attached.watched()).ok_or_else(unrepeatable)?;
        let (stages, _) = shortened.stages(scenario, reaching.seed);
        let loaded = &mut *self.loaded;
        loaded.file.comments.retain(|comment| noted(&comment.text, STAGE).is_none());
        replace_steps(loaded, None, &shortened.minimized.choices);
        loaded.file.comments.extend(stages);
        loaded.file.header =
            schedules::header(loaded.target, &loaded.setup, reaching.seed, Expectation::Pass);
        let replay = loaded.replay(false, &mut |_, _| {}).replay;
        if let Some(violation) = &replay.violation {
            loaded.file.header.expect = schedules::expects(&violation.property, Fingerprint::of(violation));
        }
        loaded.record_trace(&replay);
        loaded.rewrite(self.session, self.path)
    }
}

fn is_among(violation: &Violation, recorded: &[Expectation]) -> bool {
    recorded.iter().any(|expect| failing("", expect, violation).0 == Outcome::Fails)
}
