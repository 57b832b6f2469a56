//! Runs one task: replays its entry of the regression corpus or its seeds, or searches until its budget is
//! spent.

mod failures;

use crate::afl::{Focus, FuzzLoop, Seen, Settings, Start};
use crate::archive::Archive;
use crate::campaign::{Campaign, CampaignError, Entry, Observer, Progress};
use crate::following::{Following, SpecCache, SpecSampler};
use crate::found::Found;
use crate::kept::KeptExecution;
use crate::measuring::Measuring;
use crate::outline::Outlines;
use crate::recovery::RecoveryWhen;
use crate::seeds::Find;
use crate::signal::{GOALS, concerns_goal};
use crate::snapshot_use::SnapshotUse;
use crate::snapshots::Snapshots;
use crate::strategy::{Strategy, StrategyEntry, TaskSizing};
use crate::task::{Place, Task, TaskResult};
use crate::varying::Worlds;
use misrule_engine::{Combination, Fingerprint, Source, replay_recorded, tactics_in};
use misrule_world::machine::left_behind;
use misrule_world::observe::error_of;
use misrule_world::{Enabled, Expectation, Setup, Violation, Vocabulary, mix};
use std::ops::ControlFlow;

/// After this many executions without a step, the empty schedule is taken to be the only one.
const EMPTY_EXECUTIONS_MAX: u64 = 1_000;

/// A task ends once its nodes have left this many threads behind. Only a new worker frees their memory, and a
/// worker is replaced only between tasks.
const LEFT_BEHIND_MAX: usize = 200;

/// Without snapshots a branch replays its whole parent. So `mixed` keeps the shares of this generation, the
/// first that has any branches.
const GENERATION_WITHOUT_SNAPSHOTS: u32 = 2;

/// The strategy of a task. In `mixed`, the share of guided search grows with the generation, so this adjusts
/// the generation to the target.
pub(crate) fn strategy(
    entry: &StrategyEntry,
    campaign: &Campaign<'_>,
    generation: u32,
    enabled: &Enabled,
) -> Box<dyn Strategy> {
    let Campaign { target, options, .. } = campaign;
    if tactics_in(target.capabilities()).numbers().is_guided_at_once || target.watched().is_some() {
        return entry.make_guided_at_once(options.faults, options.steps_max);
    }
    let is_costly = target.has_costly_steps || target.capabilities().is_slow || enabled.has_long_calls();
    let generation = if target.capabilities().has_snapshots {
        // Branches begin in the first generation if steps are slow, or if seeds offer states to return to.
        generation + u32::from(is_costly || !options.seeds.is_empty())
    } else {
        GENERATION_WITHOUT_SNAPSHOTS
    };
    // Only roots try other settings, so if settings vary, lenses must compute coverage for them.
    entry.make(options.faults, options.steps_max, generation, is_costly || !options.varied.is_empty())
}

/// The cells of the campaign's goal, if it has one.
fn focus(campaign: &Campaign<'_>) -> Option<Focus> {
    if let Some((stages, _)) = campaign.stages() {
        return Some(Box::new(move |key| (key.lens, key.facet) == stages));
    }
    let goal = campaign.options.goal.clone()?;
    let lens = campaign.setup.lenses.iter().position(|lens| lens == GOALS)?;
    Some(Box::new(move |key| usize::from(key.lens) == lens && concerns_goal(key, &goal)))
}

/// Ends the campaign if the violation is an error of a mapping, the simulation or the machine, and not a
/// failure of the target.
fn unless_error(violation: &Violation) -> Result<(), CampaignError> {
    if let Some(cause) = misrule_world::machine::trouble_of(violation) {
        return Err(CampaignError::Machine(cause.to_owned()));
    }
    error_of(violation).map_or(Ok(()), |text| Err(CampaignError::Mapping(text.to_owned())))
}

/// Describes an entry's expectation, unless a replay with this failure meets it.
fn unmet(entry: &Entry, shown: Option<&Violation>) -> Option<String> {
    match &entry.expect {
        Expectation::None => None,
        Expectation::Pass => shown.is_some().then(|| "that it passes".to_owned()),
        Expectation::Fail { property, fingerprint } => {
            shown.is_none_or(|it| !entry.records(it)).then(|| format!("{property} ({fingerprint})"))
        }
    }
}

/// A task while it runs.
pub(crate) struct TaskRunner<'a> {
    campaign: &'a Campaign<'a>,
    observer: &'a mut dyn Observer,
    fuzz: FuzzLoop<'a>,
    /// Picks the executions that a specification follows.
    spec_sampler: Option<SpecSampler>,
    /// The vocabulary under the usual settings.
    vocabulary: Vocabulary,
    /// The worlds that record the digests of finds. Their counts are not the campaign's.
    recording: Worlds,
    /// New failures so far that count toward the end of the task.
    counted: usize,
    outlines: Outlines,
    progress: Progress,
    result: TaskResult,
}

/// Which executions of a task end in a recovery.
fn recovery(asked: RecoveryWhen, replays_entry: bool, replays_seeds: bool) -> RecoveryWhen {
    match asked {
        _ if replays_entry => RecoveryWhen::Never,
        // Each seed ends in a state that was new once, so it is worth a check.
        RecoveryWhen::Sampled if replays_seeds => RecoveryWhen::Always,
        _ => asked,
    }
}

impl TaskRunner<'_> {
    pub(crate) fn run(
        campaign: &Campaign<'_>,
        task: Task,
        snapshots: &mut Snapshots,
        observer: &mut dyn Observer,
    ) -> Result<TaskResult, CampaignError> {
        let Task { place: Place { generation, shard }, archive: before, seen, spec_cost, seeds, .. } = task;
        let options = campaign.options;
        let seed = mix(options.seed ^ mix(u64::from(generation) << 32 | u64::from(shard)));
        let entry = StrategyEntry::named(&options.guidance)
            .ok_or_else(|| CampaignError::Strategy(options.guidance.clone()))?;
        let following = Following::of(campaign);
        let replays_entry = generation == 0 && seeds.is_empty();
        let spec_sampler = if following == Following::Sampled && !replays_entry {
            Some(SpecSampler::new(campaign, std::mem::take(&mut snapshots.spec_cache), seed, spec_cost)?)
        } else {
            None
        };
        // Unless the search itself needs the specification, its world runs without one.
        let searches_alone = matches!(following, Following::Never | Following::Sampled);
        let unobserved = searches_alone.then(|| campaign.target.unobserved());
        let guiding = campaign.setup;
        let setup = &Setup { lenses: [&guiding.lenses, observer.measures()].concat(), ..guiding.clone() };
        if options.snapshots == SnapshotUse::Off || task.has_differed {
            snapshots.turn_off();
        }
        let searched =
            Campaign { target: unobserved.as_ref().unwrap_or(campaign.target), setup, ..*campaign };
        let mut worlds = Worlds::default();
        worlds.enter(Combination::default(), || searched.open(Combination::default()))?;
        let run = worlds.current();
        let strategy = strategy(entry, campaign, generation, run.enabled());
        let mut settings = Settings::of(&Campaign { setup: guiding, ..searched }, entry, seed, run.enabled());
        settings.measuring = Measuring::of(&guiding.lenses, observer.measures());
        settings.recovery = recovery(options.recovery, replays_entry, !seeds.is_empty());
        let vocabulary = run.vocabulary().clone();
        let start = Start {
            worlds,
            strategy,
            settings,
            archive: before.clone(),
            seen: Seen { counts: seen, has_withdrawn: task.has_withdrawn },
            focus: focus(campaign),
            snapshots,
            campaign: &searched,
            generation,
            shard,
        };
        let mut running = TaskRunner {
            campaign,
            observer,
            fuzz: FuzzLoop::new(start)?,
            spec_sampler,
            vocabulary,
            recording: Worlds::default(),
            counted: 0,
            outlines: task.outlines,
            progress: Progress::default(),
            result: TaskResult::default(),
        };
        if replays_entry {
            running.replay(&campaign.corpus[shard as usize])?;
        } else if !seeds.is_empty() {
            let most = task.executions.map_or(usize::MAX, |executions| executions as usize);
            running.replay_seeds(seeds.take(most))?;
        } else {
            // Tasks of a slow target take long, so a task ends at its first failure and frees its worker to
            // report it.
            let frees_worker =
                campaign.target.capabilities().is_slow && entry.task_sizing != TaskSizing::Whole;
            let failures = if frees_worker { 1 } else { task.stop_after_failures };
            running.fuzz(task.executions, task.steps, failures, entry.task_sizing)?;
        }
        let (mut result, spec_cache) = running.finish(&before)?;
        result.summary.snapshots = snapshots.take_counts();
        if let Some(spec_cache) = spec_cache {
            snapshots.spec_cache = spec_cache;
        }
        Ok(result)
    }

    /// Returns the result, and the worlds of the specification for the next task. `before` is the archive
    /// that the task started from.
    fn finish(self, before: &Archive) -> Result<(TaskResult, Option<SpecCache>), CampaignError> {
        let Self { fuzz, spec_sampler, mut result, .. } = self;
        fuzz.close(&mut result.summary);
        result.delta = fuzz.archive()?.delta_since(before);
        drop(fuzz);
        let Some(spec_sampler) = spec_sampler else { return Ok((result, None)) };
        let (tally, spec_cache) = spec_sampler.close();
        result.summary.tally.add(&tally);
        Ok((result, Some(spec_cache)))
    }

    /// Replays an entry of the regression corpus, and feeds the archive with it.
    fn replay(&mut self, entry: &Entry) -> Result<(), CampaignError> {
        let target = entry.target.as_ref().unwrap_or(self.campaign.target);
        let mut run = target.open(&entry.setup)?;
        let recorded = match &entry.expect {
            Expectation::Fail { fingerprint, .. } => Some(fingerprint.as_str()),
            Expectation::None | Expectation::Pass => None,
        };
        let mut replay_of = |seed, schedule| {
            (seed, schedule, replay_recorded(&mut *run, seed, schedule, recorded, false, &mut |_, _| {}))
        };
        let before_fix = entry.before_fix.as_ref().map(|(seed, schedule)| replay_of(*seed, schedule));
        let (seed, schedule, replay) = before_fix
            .filter(|(.., replay)| replay.violation.is_some())
            .unwrap_or_else(|| replay_of(entry.seed, &entry.schedule));
        if self.is_cut() {
            return Ok(());
        }
        if let Some(violation) = &replay.violation {
            unless_error(violation)?;
        }
        let expected = unmet(entry, replay.violation.as_ref());
        if expected.is_some() && replay.violation.is_none() {
            self.result.summary.gone.insert(entry.name.clone());
        }
        let is_idle = !replay.drift.is_empty() || replay.inconclusive().is_some();
        if entry.expect == Expectation::Pass && replay.violation.is_none() {
            let summary = &mut self.result.summary;
            let guards = if is_idle { &mut summary.idle_guards } else { &mut summary.passed_guards };
            guards.insert(entry.name.clone());
        }
        if let Some((expected, now)) = expected.zip(replay.violation.as_ref()) {
            let detail = if now.detail.is_empty() { String::new() } else { format!(" ({})", now.detail) };
            let text = format!("{} records {expected}; now it breaks {}{detail}", entry.name, now.property);
            let mut violation = Violation::new(Source::Regression.checker(), "behaves-as-recorded", text);
            violation.detail.clone_from(&entry.name);
            // The schedule does not list the choices of its tail, so report those that ran.
            let choices = if schedule.tail.is_some() { &replay.choices } else { &schedule.choices };
            self.count(Fingerprint::of(&violation));
            let found = Found { seed: Some(seed), ..self.last_as_found(violation, choices.clone()) };
            self.add_found(found, true);
        }
        // A recovery adds no coverage, so its choice is left out.
        let choices = &replay.choices[..replay.steps() as usize];
        // The search branches from what it keeps, so the entry must fit this campaign's setup and fault
        // profile.
        let setup = self.campaign.setup;
        let combination =
            self.campaign.options.varied.nearest(setup, &entry.setup.settings, entry.setup.contract);
        let has_same_setup = self
            .campaign
            .setup_of(combination)
            .is_ok_and(|own| entry.setup.settings == own.settings && entry.setup.contract == own.contract);
        let fits_profile = choices.iter().all(|choice| self.campaign.options.faults.draws_choice(*choice));
        if has_same_setup && fits_profile && !setup.lenses.is_empty() {
            // With another seed, processes would have other timeouts.
            let has_run = self.fuzz.feed(
                choices,
                combination,
                target.capabilities().starts_programs.then_some(seed),
            )?;
            // Branches from the entry's states do not match again the stages that it has matched.
            if !self.is_cut() && has_run {
                self.count_stages();
            }
        }
        Ok(())
    }

    /// Notes how far the last execution has come in the campaign's scenario.
    fn count_stages(&mut self) {
        if let Some((facet, stages)) = self.campaign.stages() {
            self.result.summary.staged.count(facet, stages, self.fuzz.observed());
        }
    }

    /// Whether the last execution was cut short, which stops the task.
    fn is_cut(&mut self) -> bool {
        self.result.is_stopped |= self.observer.has_cut();
        self.result.is_stopped
    }

    /// Searches until a budget is spent, or until it has found `failures` new failures; 0 means no limit.
    fn fuzz(
        &mut self,
        executions: Option<u64>,
        steps: Option<u64>,
        failures: usize,
        sizing: TaskSizing,
    ) -> Result<(), CampaignError> {
        let reached = |limit: Option<u64>, value| limit.is_some_and(|limit| value >= limit);
        let numbers = tactics_in(self.campaign.target.capabilities()).numbers();
        let mut work = 0;
        let leaks_max = (sizing != TaskSizing::Whole).then(|| left_behind() + LEFT_BEHIND_MAX);
        while !reached(executions, self.progress.executions)
            && !sizing.is_spent(numbers, self.progress.executions, work)
            && !reached(steps, self.progress.steps)
            && leaks_max.is_none_or(|most| left_behind() < most)
            && (failures == 0 || (self.counted < failures && !self.awaits_excuse()))
        {
            // Empty executions would never use up a budget of steps.
            let is_stuck = steps.is_some()
                && self.progress.steps == 0
                && self.progress.executions >= EMPTY_EXECUTIONS_MAX;
            if is_stuck || self.fuzz.is_done() {
                self.result.summary.exhausted = true;
                break;
            }
            let is_solution = self.fuzz.once()?;
            if self.is_cut() {
                break;
            }
            work += self.fuzz.observed().execution.work.unwrap_or(0);
            self.result.summary.count(self.fuzz.observed());
            self.result.summary.covered.count(&self.campaign.options.varied, self.fuzz.observed());
            if self.conclude(is_solution, true)?.is_break() {
                break;
            }
        }
        Ok(())
    }

    /// Executes seeds. They count toward no budget.
    fn replay_seeds(&mut self, positions: impl Iterator<Item = usize>) -> Result<(), CampaignError> {
        for at in positions {
            let seed = &self.campaign.options.seeds[at];
            let is_solution = self.fuzz.run_seed(at, seed)?;
            if self.is_cut() {
                break;
            }
            let execution = &self.fuzz.observed().execution;
            let stored = seed.script.choices();
            let executed = &execution.choices[..execution.steps() as usize];
            self.result.summary.count_recovery(self.fuzz.observed());
            let counts = &mut self.result.summary.seeds;
            counts.replayed += 1;
            counts.repaired += u64::from(execution.violation.is_none() && executed != stored);
            counts.steps += u64::from(execution.steps());
            if !seed.digests.is_empty() {
                let names = self.fuzz.run().vocabulary();
                self.result.summary.diff.count(at, self.fuzz.observed().difference, names);
            }
            // If the seed only ended early, the coverage corpus has these choices already. If it behaves
            // otherwise, that may be due to a setting, and then it lacks them under this one.
            let is_unsaved = !stored.starts_with(executed) || self.fuzz.observed().difference.is_some();
            if self.conclude(is_solution, is_unsaved)?.is_break() {
                break;
            }
        }
        Ok(())
    }

    /// Records what the last execution found, and says whether the task goes on. `is_unsaved` is false if the
    /// coverage corpus has the execution already.
    fn conclude(&mut self, is_solution: bool, is_unsaved: bool) -> Result<ControlFlow<()>, CampaignError> {
        let options = self.campaign.options;
        if options.keeps_finds && is_unsaved {
            self.keep_find()?;
        }
        let observed = self.fuzz.observed();
        self.progress.count(observed);
        self.observer.measured(&observed.measured);
        let origin = observed.execution.resumed + observed.returned;
        self.observer.executed(&|| KeptExecution::of(observed), origin as usize);
        if !observed.new_points.is_empty() {
            self.result.last_new = self.result.summary.executions;
        }
        if let Some(violation) = &observed.execution.violation {
            unless_error(violation).map_err(|error| match error {
                // The detail of an error names the failure that it replaces. The user needs that schedule.
                CampaignError::Mapping(text) if !violation.detail.is_empty() => {
                    CampaignError::Execution(text, KeptExecution::of(observed).into())
                }
                other => other,
            })?;
            self.record_failure(is_solution)?;
        }
        self.follow()?;
        if self.is_cut() {
            return Ok(ControlFlow::Break(()));
        }
        self.count_stages();
        if self.result.summary.witness.is_none() && self.has_reached_goal() {
            self.result.summary.witness = Some(KeptExecution::of(self.fuzz.observed()));
            if options.stop_at_goal {
                return Ok(ControlFlow::Break(()));
            }
        }
        self.result.is_stopped = self.observer.progress(&self.progress);
        Ok(if self.result.is_stopped { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
    }

    /// Keeps the last execution for the coverage corpus, if it has reached a rare point.
    fn keep_find(&mut self) -> Result<(), CampaignError> {
        let Some(mut find) = Find::of(self.fuzz.observed(), &self.vocabulary) else { return Ok(()) };
        if self.campaign.has_digests() {
            let setup = &Setup { lenses: Vec::new(), ..self.campaign.setup.clone() };
            let plain = Campaign { target: &self.campaign.target.unobserved(), setup, ..*self.campaign };
            self.recording.enter(find.combination, || plain.open(find.combination))?;
            find.record_digests(self.recording.current_mut());
        }
        self.result.finds.push(find);
        Ok(())
    }

    /// Whether an execution of this task has reached the campaign's goal.
    fn has_reached_goal(&self) -> bool {
        if self.campaign.target.watched().is_some() {
            return self.result.summary.staged.completed > 0;
        }
        let goal = self.campaign.options.goal.as_ref();
        goal.is_some_and(|goal| self.fuzz.has_reached(goal))
    }

    /// Lets the specification follow the last execution, if that is in its sample.
    fn follow(&mut self) -> Result<(), CampaignError> {
        let Some(spec_sampler) = &mut self.spec_sampler else { return Ok(()) };
        let failure = spec_sampler.follow(self.campaign, self.fuzz.observed())?;
        let Some((violation, choices)) = failure else { return Ok(()) };
        unless_error(&violation)?;
        let fingerprint = Fingerprint::of(&violation);
        self.count(fingerprint);
        if self.fuzz.count(fingerprint) {
            self.add_found(self.last_as_found(violation, choices), self.fuzz.seen(fingerprint) == 1);
        }
        Ok(())
    }
}
