//! Turns recipes into choices.

mod actions;
mod aim;
#[cfg(test)]
mod role_tests;
mod stall;
mod tries;

use crate::archive::Archive;
use crate::recipe::{Mutation, Origin, Planned, Recipe, Trigger};
use crate::seeds::Seed;
use aim::Aim;
use misrule_engine::sampler::{self, DiskStats, Sampler};
use misrule_engine::{ChoiceGenerator, Chooser, Fitter, draw_argument};
use misrule_world::{Argument, Choice, Enabled, FaultProfile, Keyed, KeyedValues, NodeId, Rng, Run};
use stall::StallLimit;
use std::collections::VecDeque;
use tries::ShortTry;

/// An execution ends after this many drawn choices in a row that could not apply. The limit only keeps a
/// world in which nothing can happen from looping.
const MISSES_MAX: u32 = 1_000;

/// After this many, only the sampler draws, because a try or a scenario may insist on such a choice.
const STEERED_MISSES_MAX: u32 = 16;

/// Produces the choices of successive recipes. A recipe's mutations come first, and then the sampler takes
/// over.
#[derive(Clone)]
pub(crate) struct Driver {
    /// `None` until the first recipe begins.
    sampler: Option<Box<dyn Sampler>>,
    generator: ChoiceGenerator,
    rng: Rng,
    script: VecDeque<Choice>,
    /// The position of the stored seed that is being replayed, and the progress in it.
    seed: Option<(u32, Fitter)>,
    /// The remaining actions. They wait for `trigger`.
    planned: VecDeque<Planned>,
    trigger: Trigger,
    /// Set while a short try takes the place of the sampler.
    short_try: Option<ShortTry>,
    aim: Option<Aim>,
    stall_limit: Option<StallLimit>,
    /// The number of the last step that it has seen.
    step: u32,
    /// Choices drawn since that step. The world applied none of them.
    misses: u32,
}

impl Driver {
    pub(crate) fn new(faults: FaultProfile) -> Self {
        Self {
            sampler: None,
            generator: ChoiceGenerator::new(faults),
            // A placeholder: each recipe seeds the RNG again.
            rng: Rng::new(0),
            script: VecDeque::new(),
            seed: None,
            planned: VecDeque::new(),
            trigger: Trigger::Node(0),
            short_try: None,
            aim: None,
            stall_limit: None,
            step: 0,
            misses: 0,
        }
    }

    /// The sampler's disk statistics.
    pub(crate) fn disks(&self) -> Option<&DiskStats> {
        self.sampler.as_ref()?.disks()
    }

    /// Starts a recipe. The world must be at its origin.
    fn begin(&mut self, recipe: &Recipe, enabled: &Enabled) {
        self.rng = Rng::new(recipe.id);
        self.script.clear();
        self.seed = None;
        self.planned.clear();
        self.short_try = None;
        self.aim = None;
        self.stall_limit = None;
        self.misses = 0;
        let Self { sampler, generator, rng, .. } = self;
        match &recipe.origin {
            Origin::Start(disks) => {
                *sampler = Some(sampler::start(&recipe.tuning, disks, generator, enabled, rng));
            }
            Origin::Branch(_) => sampler.iter_mut().for_each(|sampler| sampler.prolong()),
        }
        for mutation in &recipe.mutations {
            match mutation {
                Mutation::Play(choices) => self.script.extend(choices),
                Mutation::Seed(at) => self.seed = Some((*at, Fitter::default())),
                Mutation::Retune => {
                    self.generator.reset(enabled, &mut self.rng);
                    self.sampler.iter_mut().for_each(|it| it.retune(&recipe.tuning, enabled, &mut self.rng));
                }
                Mutation::Interrupt(event) => self.interrupt(*event, enabled),
                Mutation::FaultInCode(event, code) => self.set_fault_in_code(*event, *code, enabled),
                Mutation::Act(trigger, planned) => {
                    self.trigger = *trigger;
                    self.planned.extend(planned);
                }
                Mutation::Try(node, position) => {
                    self.short_try = Some(ShortTry::new(*node, *position, enabled));
                }
                Mutation::Aim(one_in) => self.aim = Some(Aim::new(*one_in)),
                Mutation::StallLimit(steps) => self.stall_limit = Some(StallLimit::new(*steps, enabled)),
            }
        }
    }

    /// The next choice of the script, fitted to the state.
    fn scripted(&mut self, enabled: &Enabled) -> Option<Choice> {
        let mut choice = enabled.fitted(self.script.pop_front()?);
        if let Choice::Request { node, operation, argument, .. } = &mut choice
            && let Some((_, kind)) = enabled.operations.get(usize::from(*operation))
        {
            *argument = valid_argument(*argument, *kind, *node, enabled, &mut self.rng);
        }
        Some(choice)
    }

    fn pick(&mut self, run: &dyn Run, seeds: &[Seed]) -> Option<Choice> {
        let enabled = run.enabled();
        // A choice that could not apply leaves the number of the step as it was.
        if std::mem::replace(&mut self.step, enabled.last().number) != self.step {
            self.misses = 0;
        }
        if let Some((at, fitter)) = &mut self.seed {
            let seed = seeds.get(*at as usize)?;
            return fitter.next(&seed.script, enabled);
        }
        let is_busy = !self.script.is_empty() || self.repeats_timer(enabled);
        if self.stall_limit.as_mut().is_some_and(|it| it.is_over(is_busy, enabled, &mut self.rng)) {
            return None;
        }
        if self.script.is_empty() && self.misses < STEERED_MISSES_MAX {
            if self.short_try.is_some() { self.continue_try(run) } else { self.aim_at_stage(run) }
        }
        while self.script.is_empty()
            && let Some((node, kind)) = self.due(run)
        {
            self.act(node, kind, enabled);
        }
        if let Some(choice) = self.scripted(enabled) {
            self.misses += u32::from(self.short_try.is_some() || self.aim.is_some());
            return Some(choice);
        }
        self.misses += 1;
        if self.misses > MISSES_MAX {
            return None;
        }
        let Self { sampler, generator, rng, aim, .. } = self;
        let mut draw = || sampler.as_mut()?.next(generator, enabled, rng);
        if aim.is_some() { aim::unless_forbidden(&mut draw, run) } else { draw() }
    }
}

/// Corrects an argument so that it is valid for its kind. A request from another schedule may repeat a
/// value that this execution has used, and a checker that relies on fresh values would report that as a
/// failure.
fn valid_argument(argument: u32, kind: Argument, node: NodeId, enabled: &Enabled, rng: &mut Rng) -> u32 {
    match kind {
        Argument::Fresh => argument.max(enabled.fresh),
        Argument::Keyed { values: KeyedValues::Fresh | KeyedValues::FromTo, .. } => {
            let keyed = Keyed::of(argument);
            let fresh = enabled.fresh.min(Keyed::VALUE_MAX.into()) as u16;
            Keyed { value: keyed.value.max(fresh), ..keyed }.argument()
        }
        Argument::Peer if argument == u32::from(node) => draw_argument(kind, node, enabled, rng),
        _ => argument,
    }
}

/// A part of a route: a recipe up to the step `until`, counted from the start.
#[derive(Clone, Copy)]
pub(crate) struct PathSection<'a> {
    pub(crate) recipe: &'a Recipe,
    pub(crate) until: u32,
    /// Whether the driver is inside the recipe already.
    pub(crate) has_begun: bool,
}

/// The sections from the start to a recipe's origin, in reverse order, as a route stacks them.
pub(crate) fn ancestors<'a>(
    recipe: &Recipe,
    archive: &'a Archive,
) -> impl Iterator<Item = PathSection<'a>> + use<'a> {
    let section = |of: &Recipe| {
        let parent = of.parent()?;
        Some(PathSection { recipe: archive.recipe(parent.recipe)?, until: parent.depth, has_begun: false })
    };
    std::iter::successors(section(recipe), move |last| section(last.recipe))
}

/// Drives through a recipe's ancestors, and then through the recipe.
pub(crate) struct Route<'a> {
    pub(crate) driver: Driver,
    /// A stack: the section that runs first is the last.
    pub(crate) sections: Vec<PathSection<'a>>,
    pub(crate) seeds: &'a [Seed],
}

impl Route<'_> {
    /// Moves on to the section that the next step belongs to; `None` at the end.
    pub(crate) fn advance(&mut self, enabled: &Enabled) -> Option<&mut Driver> {
        while self.sections.last()?.until <= enabled.last().number {
            self.sections.pop();
        }
        let section = self.sections.last_mut()?;
        if !section.has_begun {
            section.has_begun = true;
            self.driver.begin(section.recipe, enabled);
        }
        Some(&mut self.driver)
    }
}

impl Chooser for Route<'_> {
    fn next(&mut self, run: &dyn Run) -> Option<Choice> {
        let seeds = self.seeds;
        self.advance(run.enabled())?.pick(run, seeds)
    }
}
