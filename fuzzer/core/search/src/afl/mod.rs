//! The LibAFL fuzzer of a task: its corpus holds the kept schedules, and its mutational stage makes all
//! guided executions. LibAFL is named in this module and nowhere else.

mod boot_seeds;
mod branching;
mod climbing;
mod clock;
mod executor;
mod feedback;
mod input;
mod metadata;
mod mutators;
mod observer;
mod scheduler;
mod settings;
mod turn;

use crate::archive::Archive;
use crate::campaign::{Campaign, CampaignError};
use crate::counts::Counts;
use crate::hill_climbing::Climber;
use crate::mutator_yield::MutatorYield;
use crate::observed::Observed;
use crate::recipe::{Mutation, Recipe};
use crate::seeds::Seed;
use crate::signal::{times_counted, times_reached};
use crate::snapshots::Snapshots;
use crate::strategy::{Plan, Source, Strategy, steps_cost};
use crate::summary::Summary;
use crate::varying::{CombinationSampler, Worlds};
use boot_seeds::BootSeeds;
use branching::BRANCHING;
use climbing::{root_mutations, turn_of, with_climber};
use executor::WorldExecutor;
use feedback::{CellFeedback, FailureFeedback};
use input::{Candidate, Picker};
use libafl::corpus::{Corpus, InMemoryCorpus, Testcase};
use libafl::events::NopEventManager;
use libafl::fuzzer::{Evaluator, Fuzzer, HasScheduler, NopInputFilter, StdFuzzer};
use libafl::inputs::BytesInputConverter;
use libafl::schedulers::Scheduler;
use libafl::stages::StdMutationalStage;
use libafl::state::{HasCorpus, HasSolutions, StdState};
use libafl::{Error, HasMetadata};
use libafl_bolts::impl_serdeany;
use libafl_bolts::rands::StdRand;
use libafl_bolts::tuples::Handled;
use misrule_engine::haste::Haste;
use misrule_engine::sampler::DiskStats;
use misrule_engine::{Combination, Fingerprint};
use misrule_models::stable_hash;
use misrule_world::{Choice, Rng, Run, bits, mix};
use mutators::Stack;
use observer::RunObserver;
use scheduler::CellScheduler;
use std::num::NonZeroUsize;
use std::sync::{Mutex, PoisonError};

pub(crate) use feedback::Seen;
pub(crate) use scheduler::Focus;
pub(crate) use settings::Settings;

/// The version of LibAFL that campaigns run on, as pinned in the workspace.
pub const LIBAFL_VERSION: &str = "0.16.1";

/// After this many combinations that were refused or too large, an execution takes the usual one. The limit
/// only keeps the draw from looping.
const DRAWS_MAX: usize = 64;

impl_serdeany!(Archive);

type State = StdState<InMemoryCorpus<Candidate>, Candidate, StdRand, InMemoryCorpus<Candidate>>;
type Observers = (RunObserver, ());
type Engine = StdFuzzer<CellScheduler, CellFeedback, BytesInputConverter, NopInputFilter, FailureFeedback>;
type Stage<'a> =
    StdMutationalStage<WorldExecutor<'a>, NopEventManager, Candidate, Candidate, Stack, State, Engine>;

/// The initial state of a task's fuzzer.
pub(crate) struct Start<'a> {
    /// The open worlds. The current one has the usual settings.
    pub(crate) worlds: Worlds,
    pub(crate) strategy: Box<dyn Strategy>,
    pub(crate) settings: Settings,
    pub(crate) archive: Archive,
    pub(crate) seen: Seen,
    pub(crate) focus: Option<Focus>,
    pub(crate) snapshots: &'a mut Snapshots,
    pub(crate) campaign: &'a Campaign<'a>,
    pub(crate) generation: u32,
    pub(crate) shard: u32,
}

/// The fuzzer. Each call of [`FuzzLoop::once`] runs one execution.
pub(crate) struct FuzzLoop<'a> {
    state: State,
    manager: NopEventManager,
    fuzzer: Engine,
    executor: WorldExecutor<'a>,
    stages: (Stage<'a>, ()),
    /// For plans and the ids of recipes.
    rng: Rng,
    /// `None` if no setting varies.
    combinations: Option<CombinationSampler<'a>>,
    yields: Vec<MutatorYield>,
    /// How many executions have run from the start.
    fresh: u64,
    /// `None` unless snapshots are copies of processes.
    boot_seeds: Option<BootSeeds>,
    is_done: bool,
}

/// An error from LibAFL means a bug in misrule.
#[expect(clippy::needless_pass_by_value, reason = "for `map_err`")]
fn internal(error: Error) -> CampaignError {
    CampaignError::Internal(error.to_string())
}

/// The settings of the next execution from the start; `None` for the usual ones.
fn draw_combination(
    sampler: &mut CombinationSampler<'_>,
    executor: &mut WorldExecutor<'_>,
    archive: &Archive,
) -> Option<Combination> {
    (0..DRAWS_MAX).find_map(|_| {
        let combination = sampler.draw(archive);
        if sampler.wants_model() && executor.loses_model(combination) {
            return None;
        }
        let nodes = executor.enter(combination).ok()?.enabled().nodes;
        sampler.accepts(nodes).then_some(combination)
    })
}

impl<'a> FuzzLoop<'a> {
    pub(crate) fn new(start: Start<'a>) -> Result<Self, CampaignError> {
        Self::build(start).map_err(internal)
    }

    fn build(start: Start<'a>) -> Result<Self, Error> {
        /// LibAFL numbers its stages in a `static mut`, and tests run campaigns on several threads.
        static NUMBERING: Mutex<()> = Mutex::new(());
        let Start { settings, archive, campaign, generation, .. } = start;
        let varied = &campaign.options.varied;
        let depth_max = if settings.is_guided { settings.steps_max } else { 0 };
        let climber =
            if settings.is_guided { Climber::new(campaign, settings.seed) } else { Climber::default() };
        let observer = RunObserver {
            finds_per_point: campaign.finds_per_point(),
            climbed_lenses: climber.lenses(),
            depth_max,
            ..RunObserver::default()
        };
        let mut feedback = CellFeedback(observer.handle());
        let mut objective = FailureFeedback(observer.handle());
        let rand = StdRand::with_seed(mix(settings.seed));
        let corpus = InMemoryCorpus::new();
        let solutions = InMemoryCorpus::new();
        let mut state = StdState::new(rand, corpus, solutions, &mut feedback, &mut objective)?;
        let scheduler = CellScheduler::new(settings, observer.handle(), start.focus);
        let mut fuzzer = StdFuzzer::new(scheduler, feedback, objective);
        for recipe in archive.kept() {
            let id = state.corpus_mut().add(Testcase::new(Candidate::kept(recipe.clone())))?;
            HasScheduler::<Candidate, State>::scheduler_mut(&mut fuzzer).on_add(&mut state, id)?;
        }
        state.add_metadata(archive);
        state.add_metadata(climber);
        state.add_metadata(start.seen);
        let stack = Stack(settings);
        let mutators = BRANCHING.iter().filter(|_| settings.is_guided);
        let yields = mutators.map(|(name, _)| MutatorYield::new(name)).collect();
        let _numbering = NUMBERING.lock().unwrap_or_else(PoisonError::into_inner);
        Ok(Self {
            state,
            manager: NopEventManager::new(),
            fuzzer,
            executor: WorldExecutor::new(
                start.worlds,
                start.strategy,
                settings,
                observer,
                start.snapshots,
                campaign,
            ),
            // One stage runs one execution, so that budgets and the crash journal count executions exactly.
            // The scheduler stays with a cell until its turn is over.
            stages: (StdMutationalStage::with_max_iterations(stack, NonZeroUsize::MIN), ()),
            rng: Rng::new(settings.seed),
            combinations: (!varied.is_empty())
                .then(|| CombinationSampler::new(varied, settings.seed, settings.nodes, generation)),
            yields,
            fresh: 0,
            boot_seeds: settings
                .copier
                .map(|copier| BootSeeds::new(copier, settings.draw_seed, generation, start.shard)),
            is_done: false,
        })
    }

    /// Runs the execution that the strategy plans. Returns whether it is a solution in LibAFL's sense: a
    /// failure that is worth minimizing.
    pub(crate) fn once(&mut self) -> Result<bool, CampaignError> {
        let Self { state, manager, fuzzer, executor, stages, rng, combinations, .. } = self;
        let solutions = state.solutions().count();
        let climb = with_climber(state, |climber, archive| climber.next(archive)).map_err(internal)?;
        let archive = state.metadata::<Archive>().map_err(internal)?;
        let plan = match climb {
            Some((None, _)) => Plan { source: Source::Root, ..Plan::fresh(executor.settings.steps_max, 0) },
            Some((Some(_), _)) => Plan { source: Source::Mutant, ..Plan::fresh(0, 0) },
            None => executor.strategy.get_mut().plan(archive, rng),
        };
        let combinations = combinations.as_mut().filter(|_| plan.source != Source::Mutant);
        let drawn = combinations.and_then(|sampler| draw_combination(sampler, executor, archive));
        let draws = self.boot_seeds.as_ref().map(BootSeeds::current).or(executor.settings.draws(self.fresh));
        self.fresh += u64::from(plan.source != Source::Mutant);
        let fresh = |recipe, picker| Candidate {
            recipe: Recipe { combination: drawn.unwrap_or_default(), draws, ..recipe },
            steps: plan.tail,
            picker,
            is_keyed: plan.keys,
            climbs: climb.is_some(),
            ..Candidate::default()
        };
        let input = match plan.source {
            Source::Strategy => Some(fresh(Recipe::of(rng.next(), Vec::new()), Picker::Strategy)),
            Source::Root => {
                let root = Recipe::root(rng.next(), executor.disks.clone());
                let mutations = root_mutations(climb.map(|(_, attempt)| attempt), &executor.settings, rng);
                Some(fresh(Recipe { mutations, ..root }, Picker::Recipe))
            }
            Source::Mutant => {
                let scheduler = HasScheduler::<Candidate, State>::scheduler_mut(fuzzer);
                scheduler.climbing =
                    climb.and_then(|(origin, attempt)| Some(turn_of(origin?, attempt, archive)));
                None
            }
        };
        let evaluated = match input {
            Some(input) => fuzzer.evaluate_input(state, executor, manager, &input).map(drop),
            None => fuzzer.fuzz_one(stages, executor, state, manager).map(drop),
        };
        evaluated.map_err(internal)?;
        let observed = &executor.observers.0.observed;
        let cost = steps_cost(&observed.execution);
        with_climber(state, |climber, archive| climber.charge(climb.is_some(), cost, archive))
            .map_err(internal)?;
        if climb.is_none() {
            self.is_done = executor.strategy.get_mut().learn(&plan, &observed.execution).is_break();
        }
        if let Some(seeds) = self.boot_seeds.as_mut().filter(|_| plan.source != Source::Mutant) {
            seeds.count_root(observed);
        }
        for mutator in bits(executor.mutators) {
            self.yields[usize::from(mutator)].count(observed);
        }
        Ok(state.solutions().count() > solutions)
    }

    /// Executes a known schedule, such as an entry of the regression corpus, so that it feeds the archive.
    /// Returns whether it could run.
    pub(crate) fn feed(
        &mut self,
        choices: &[Choice],
        combination: Combination,
        draws: Option<u64>,
    ) -> Result<bool, CampaignError> {
        // The campaign's lenses may not work with these settings.
        if self.executor.enter(combination).is_err() {
            return Ok(false);
        }
        // Two entries may have the same choices under different settings.
        let id = if self.combinations.is_some() {
            stable_hash(&(choices, combination))
        } else {
            stable_hash(&choices)
        };
        let recipe = Recipe { draws, combination, ..Recipe::of(id, choices.to_vec()) };
        let input = Candidate { recipe, steps: choices.len() as u32, is_keyed: true, ..Candidate::default() };
        self.evaluate(&input).map(|_| true)
    }

    /// Executes the campaign's seed at this position. Returns whether that is a solution.
    pub(crate) fn run_seed(&mut self, at: usize, seed: &Seed) -> Result<bool, CampaignError> {
        let id = stable_hash(&(at as u64, seed.draws));
        let recipe = Recipe {
            mutations: vec![Mutation::Seed(at as u32)],
            draws: Some(seed.draws),
            combination: seed.combination,
            ..Recipe::root(id, DiskStats::default())
        };
        self.evaluate(&Candidate { recipe, steps: u32::MAX, is_keyed: true, ..Candidate::default() })
    }

    /// Executes an input that no strategy has planned. Returns whether that is a solution.
    fn evaluate(&mut self, input: &Candidate) -> Result<bool, CampaignError> {
        let Self { state, manager, fuzzer, executor, .. } = self;
        let solutions = state.solutions().count();
        fuzzer.evaluate_input(state, executor, manager, input).map_err(internal)?;
        Ok(state.solutions().count() > solutions)
    }

    /// Executes a variation of the last execution, which has failed. Returns the choices that ran if it fails
    /// in the same way. It counts toward no budget, and guides nothing.
    pub(crate) fn fails_too(
        &mut self,
        choices: &[Choice],
        may_hurry: bool,
    ) -> Result<Option<Vec<Choice>>, CampaignError> {
        let fingerprint = self.observed().execution.fingerprint().expect("the last execution has failed");
        let may_hurry = may_hurry && !self.state.metadata::<Seen>().map_err(internal)?.has_withdrawn;
        let haste = Haste::counting(may_hurry.then_some(fingerprint).into_iter().collect());
        let execution = self.executor.execute_aside(choices, self.state.metadata().map_err(internal)?)?;
        self.state.metadata_mut::<Seen>().map_err(internal)?.has_withdrawn |= haste.has_withdrawn();
        Ok((execution.fingerprint() == Some(fingerprint)).then_some(execution.choices))
    }

    /// The observations of the last execution.
    pub(crate) fn observed(&self) -> &Observed {
        &self.executor.observers.0.observed
    }

    /// How often a failure was seen in the campaign, as far as this task knows.
    pub(crate) fn seen(&self, fingerprint: Fingerprint) -> u64 {
        let Ok(Seen { counts, .. }) = self.state.metadata::<Seen>() else { return 0 };
        counts.get(&fingerprint).copied().unwrap_or(0)
    }

    pub(crate) fn only_counts_repeats(&self) -> bool {
        self.executor.settings.only_counts_repeats
    }

    /// Counts a failure that was found outside the loop. Returns whether it is worth minimizing.
    pub(crate) fn count(&mut self, fingerprint: Fingerprint) -> bool {
        self.state.metadata_mut::<Seen>().is_ok_and(|seen| seen.count(fingerprint))
    }

    pub(crate) fn archive(&self) -> Result<&Archive, CampaignError> {
        self.state.metadata::<Archive>().map_err(internal)
    }

    /// Whether the strategy has nothing left to run.
    pub(crate) fn is_done(&self) -> bool {
        self.is_done
    }

    /// The world of the last execution.
    pub(crate) fn run(&self) -> &dyn Run {
        self.executor.worlds.current()
    }

    /// Adds the counts of all worlds and mutators to the task's.
    pub(crate) fn close(&self, summary: &mut Summary) {
        // The open worlds come first, because they determine the order of the named counts.
        self.executor.worlds.all().for_each(|run| summary.close(&Counts::of(run)));
        summary.close(&self.executor.closed);
        summary.has_withdrawn = self.state.metadata::<Seen>().is_ok_and(|seen| seen.has_withdrawn);
        summary.mutators.clone_from(&self.yields);
        summary.functions.clone_from(&self.executor.functions.coverage);
    }

    /// Whether an execution of this task has reached a goal.
    pub(crate) fn has_reached(&self, goal: &str) -> bool {
        times_counted(&self.executor.closed.tally, goal) > 0 || times_reached(self.run(), goal) > 0
    }
}
