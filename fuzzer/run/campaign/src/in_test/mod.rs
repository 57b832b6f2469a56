//! A campaign as a call in a test.

mod result;

pub use result::{CampaignFailure, CampaignResult};

use crate::options::{Audience, Options, Purpose, Start};
use crate::plan::Plan;
use crate::run::{Before, run_plan};
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_search::{Conformance, RecoveryWhen, SnapshotUse};
use misrule_world::{STEPS_MAX, Target};
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{io, panic, slice, thread};

/// The budget of a campaign that names none: a test must end.
const STEPS: u64 = 1_000_000;
/// As much stack as the first thread of a program has.
const STACK: usize = 8 << 20;

/// Searches schedules for one that breaks a target, from a `#[test]`.
///
/// Each method means what the flag of `misrule fuzz` with that name means, and equal options give equal
/// results. Without [`steps`](Self::steps), [`executions`](Self::executions) or [`time`](Self::time), the
/// budget is a million steps.
///
/// [`CampaignResult::assert_ok`] saves the schedule of a failure in `misrule-regressions/TARGET/`. Commit
/// that file: a campaign with the same settings, contract and kinds of faults replays it before it searches.
///
/// The target runs in this process. If it aborts, overflows its stack or never returns, so does the test;
/// `misrule fuzz` runs it in worker processes and reports these as failures.
#[derive(Clone)]
#[must_use = "a campaign does nothing until it runs"]
pub struct Campaign {
    target: Target,
    options: Options,
    regressions: PathBuf,
}

impl Campaign {
    /// A campaign with the defaults of the target.
    pub fn new(target: Target) -> Self {
        let options = Options { audience: Audience::Test, quiet: true, ..Options::default() };
        Self { target, options, regressions: PathBuf::from("misrule-regressions") }
    }

    /// Changes a setting of the target: `.set("nodes", "5")` or `.set("nodes", 5)`.
    #[expect(clippy::needless_pass_by_value, reason = "numbers are passed as they are")]
    pub fn set(mut self, name: &str, value: impl ToString) -> Self {
        self.options.set.retain(|(known, _)| known != name);
        self.options.set.push((name.to_owned(), value.to_string()));
        self
    }

    /// Lets each execution draw settings and contracts: `"all"` that the target [survives](Target::survives),
    /// some of them, as in `"nodes,contract"`, or your own values, as in `"nodes=3/5"`. Can be repeated.
    pub fn vary(mut self, what: &str) -> Self {
        self.options.vary.push(what.to_owned());
        self
    }

    /// Overrides what the network, disks and clocks guarantee: `"fifo,no-crash"`. A second call overrides
    /// only the parts that it names.
    pub fn contract(mut self, words: &str) -> Self {
        // If the words of an earlier call are invalid, keep them, so that `run` reports them.
        if let Ok(earlier) = self.target.contract.overridden(self.options.contract.as_deref().unwrap_or("")) {
            self.target.contract = earlier;
            self.options.contract = Some(words.to_owned());
        }
        self
    }

    /// Picks the faults to inject: `"none"`, `"heavy"`, `"swarm"`, weights such as `"drop=0,crash=80"`, or a
    /// file. A second call replaces the first.
    pub fn faults(mut self, profile: &str) -> Self {
        profile.clone_into(&mut self.options.faults);
        self
    }

    /// Picks the search strategy, such as `"random"` or `"frontier"`.
    pub fn strategy(mut self, name: &str) -> Self {
        self.options.strategy = Some(name.to_owned());
        self
    }

    /// Picks what counts as new coverage: lenses and signals, joined by commas.
    pub fn lens(mut self, names: &str) -> Self {
        self.options.lens = Some(names.to_owned());
        self
    }

    /// Checks executions against a TLA+ module that maps steps to your specification. The path is relative to
    /// the package. Needs the feature `tla`.
    pub fn spec(mut self, module: impl AsRef<Path>) -> Self {
        self.options.spec.module = Some(module.as_ref().display().to_string());
        self
    }

    /// Names the TLC configuration of the [specification](Self::spec). By default it is the module with the
    /// ending `.cfg`.
    pub fn spec_config(mut self, config: impl AsRef<Path>) -> Self {
        self.options.spec.config = Some(config.as_ref().display().to_string());
        self
    }

    /// Checks only the [specification](Self::spec): turns off the target's own checkers, model and liveness
    /// phase.
    pub fn spec_only(mut self) -> Self {
        self.options.spec.only = true;
        self
    }

    /// Lets the campaign pass though it cannot check the liveness in the [specification](Self::spec)'s
    /// properties.
    pub fn skip_liveness(mut self) -> Self {
        self.options.skip_liveness = true;
        self
    }

    /// Guides the search by an operator of the [specification](Self::spec). With a counterexample to
    /// [`follow`](Self::follow), compares only this variable, operator or field instead. Can be repeated.
    pub fn view(mut self, name: &str) -> Self {
        self.options.views.push(name.to_owned());
        self
    }

    /// Fixes the random seed. Without this, each run draws one.
    pub fn seed(mut self, seed: u64) -> Self {
        self.options.seed = Some(seed);
        self
    }

    /// Stops after this many steps in total.
    pub fn steps(mut self, steps: u64) -> Self {
        self.options.steps = Some(steps);
        self
    }

    /// Stops after this many executions.
    pub fn executions(mut self, executions: u64) -> Self {
        self.options.executions = Some(executions);
        self
    }

    /// Stops after this much wall time. The result then depends on the machine.
    pub fn time(mut self, time: Duration) -> Self {
        self.options.time = Some(time);
        self
    }

    /// Limits the length of one execution.
    pub fn steps_max(mut self, steps: u32) -> Self {
        self.options.steps_max = Some(steps);
        self
    }

    /// Stops after this many new failures: 1 by default, 0 for never.
    pub fn stop_after(mut self, failures: usize) -> Self {
        self.options.stop_after = failures;
        self
    }

    /// Stops only for this property or fingerprint. Can be repeated.
    pub fn until(mut self, name: &str) -> Self {
        self.options.until.push(name.to_owned());
        self
    }

    /// Concentrates the search on a goal, and minimizes a [schedule](CampaignResult::goal_schedule) that
    /// reaches it. The campaign is not ok unless it does. With [`until`](Self::until) and the same name, it
    /// stops there.
    pub fn goal(mut self, name: &str) -> Self {
        self.options.goal = Some(name.to_owned());
        self
    }

    /// Brings about a situation, given as ordered stages, and looks for a failure from there. The campaign is
    /// not ok unless all stages match. This is short for [`Target::scenario`] and [`goal`](Self::goal).
    pub fn scenario(mut self, name: &str, stages: &[impl AsRef<str>]) -> Self {
        self.target = self.target.scenario(name, stages);
        self.goal(name)
    }

    /// Follows a counterexample of the target's model or of the [specification](Self::spec), and looks for a
    /// failure from its end. The path is relative to the package. The campaign is not ok unless an execution
    /// goes through all its states. It cannot also have a [`goal`](Self::goal).
    pub fn follow(mut self, counterexample: impl AsRef<Path>) -> Self {
        self.options.follow = Some(counterexample.as_ref().display().to_string());
        self
    }

    /// Says whether failures are minimized. They are by default.
    pub fn minimize(mut self, minimize: bool) -> Self {
        self.options.minimize = minimize;
        self
    }

    /// Says when the implementation is compared with its model and its specification.
    pub fn conformance(mut self, when: Conformance) -> Self {
        self.options.conformance = Some(when);
        self
    }

    /// Says when executions end with a liveness phase.
    pub fn recovery(mut self, when: RecoveryWhen) -> Self {
        self.options.recovery = when;
        self
    }

    /// Says whether the search returns to a state by a snapshot. Results stay the same.
    pub fn snapshots(mut self, snapshots: SnapshotUse) -> Self {
        self.options.snapshots = snapshots;
        self
    }

    /// Lets the campaign pass although this obligation is not met, such as `"request:cas"`. A campaign that
    /// is inconclusive names it. Can be repeated.
    pub fn waive(mut self, name: &str) -> Self {
        self.options.waive.push(name.to_owned());
        self
    }

    /// Makes the campaign fail also if it missed something that you did not ask for, such as a goal of the
    /// model.
    pub fn strict(mut self) -> Self {
        self.options.strict = true;
        self
    }

    /// Writes the run directory here; it must not exist. By default it is temporary, and kept only if
    /// [`assert_ok`](CampaignResult::assert_ok) fails.
    pub fn out(mut self, directory: impl Into<PathBuf>) -> Self {
        self.options.start = Start::Out(directory.into());
        self
    }

    /// Starts from the schedules in this coverage corpus, and adds those that reach new coverage.
    pub fn corpus(mut self, directory: impl Into<PathBuf>) -> Self {
        self.options.corpus = Some(directory.into());
        self
    }

    /// Saves and looks for failing schedules here instead of in `misrule-regressions`.
    pub fn regressions(mut self, directory: impl Into<PathBuf>) -> Self {
        self.regressions = directory.into();
        self
    }

    /// Replays the saved schedules and, if none fails, searches.
    ///
    /// # Panics
    /// Where [`try_run`](Self::try_run) returns an error.
    #[track_caller]
    pub fn run(self) -> CampaignResult {
        match self.try_run() {
            Ok(result) => result,
            Err(error) => panic!("the campaign cannot run: {error}"),
        }
    }

    /// Like [`run`](Self::run), but returns an error instead of panicking.
    ///
    /// # Errors
    /// An option that the target does not take, a schedule or a specification that cannot be read, an
    /// evaluation error in the specification, a call of a node that is not simulated, or a file that cannot
    /// be written.
    pub fn try_run(self) -> Result<CampaignResult, Error> {
        // Executions seed the random generators of their thread. A separate thread keeps the test's own
        // generators random.
        let name = thread::current().name().unwrap_or("campaign").to_owned();
        thread::scope(|scope| {
            let thread =
                thread::Builder::new().name(name).stack_size(STACK).spawn_scoped(scope, || self.search());
            let thread = thread
                .map_err(|error| Error::Write(format!("cannot start a thread for the campaign: {error}")))?;
            thread.join().unwrap_or_else(|payload| {
                match payload.downcast::<misrule_world::machine::NoThread>() {
                    Ok(cause) => Err(Error::Write(cause.to_string())),
                    Err(payload) => panic::resume_unwind(payload),
                }
            })
        })
    }

    fn search(mut self) -> Result<CampaignResult, Error> {
        self.check_budgets()?;
        if !self.options.has_budget() {
            self.options.steps = Some(STEPS);
        }
        let mut out = io::sink();
        let mut err = io::sink();
        let mut session = Session::silent(slice::from_ref(&self.target), &mut out, &mut err);
        let mut temporary = None;
        if self.options.start == Start::New {
            let directory = temporary.insert(tempfile::Builder::new().prefix("misrule-").tempdir()?);
            self.options.start = Start::Out(directory.path().join("run"));
        }
        let plan = Plan::resolve(&session, &self.target, &self.options)?;
        plan.check()?;
        let directory = self.regressions.join(self.target.name);
        let mut result = CampaignResult::new(plan.search.seed, directory.clone());
        let obligations = result::replay_saved(&session, &plan, &directory, &mut result)?;
        if result.failures().is_empty() {
            let before = Before { obligations, ..Before::default() };
            result.add(run_plan(&mut session, plan, before, Purpose::Search)?, temporary)?;
        }
        Ok(result)
    }

    /// Refuses a budget of zero, which would pass without testing anything.
    fn check_budgets(&self) -> Result<(), Error> {
        let Options { steps, executions, time, steps_max, .. } = self.options;
        if steps == Some(0) || executions == Some(0) || time == Some(Duration::ZERO) {
            return Err(Error::Usage("steps, executions and time must be more than 0".to_owned()));
        }
        if steps_max.is_some_and(|steps| !(1..=STEPS_MAX).contains(&steps)) {
            return Err(Error::Usage(format!("steps_max must be from 1 to {STEPS_MAX}")));
        }
        Ok(())
    }
}
