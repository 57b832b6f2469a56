//! Turns recipes into choices.

mod kicks;
mod story;
mod writes;

use crate::archive::Archive;
use crate::disks::Disks;
use crate::recipe::{Origin, Recipe, Twist};
use crate::seeds::Seed;
use crate::strategy::Rounds;
use misrule_engine::{Chooser, Fitter, draw_argument};
use misrule_world::{Argument, Choice, Enabled, FaultProfile, Keyed, KeyedValues, NodeId, Rng, Run};
use std::collections::VecDeque;
use story::Story;
use writes::Writes;

/// An execution ends after this many drawn choices in a row that could not apply.
const MISSES_MAX: u32 = 1_000;

/// Makes the choices of one recipe after the other: first what its twists ask for, then what `rounds` draws.
#[derive(Clone)]
pub(crate) struct Driver {
    rounds: Rounds,
    rng: Rng,
    script: VecDeque<Choice>,
    /// The seed that it follows, and how far it is.
    seed: Option<(u32, Fitter)>,
    /// A branch without a story of its own continues its parent's.
    story: Story,
    writes: Writes,
    /// The steps that are left, once the story is over.
    tail: Option<u32>,
    /// The number of the last step that it has seen.
    step: u32,
    /// Choices drawn since that step. The world applied none of them.
    misses: u32,
}

impl Driver {
    pub(crate) fn new(faults: FaultProfile) -> Self {
        Self {
            rounds: Rounds::guided(faults),
            // Each recipe seeds its own.
            rng: Rng::new(0),
            script: VecDeque::new(),
            seed: None,
            story: Story::default(),
            writes: Writes::default(),
            tail: None,
            step: 0,
            misses: 0,
        }
    }

    /// What the sampler has learned about disks.
    pub(crate) fn disks(&self) -> &Disks {
        self.rounds.disks()
    }

    /// Starts a recipe. The world must be at its origin.
    fn begin(&mut self, recipe: &Recipe, enabled: &Enabled) {
        self.rng = Rng::new(recipe.id);
        self.script.clear();
        self.seed = None;
        self.tail = None;
        self.observe(enabled);
        self.misses = 0;
        self.writes.begin(recipe.id);
        match &recipe.origin {
            Origin::Start(disks) => self.rounds.restart(disks),
            Origin::Branch(_) => self.rounds.prolong(enabled, &mut self.rng),
        }
        for twist in &recipe.twists {
            match twist {
                Twist::Play(choices) => {
                    // The script comes between the sampler's follow-up and the step that it belongs to.
                    self.rounds.forget_follow_up();
                    self.script.extend(choices);
                }
                Twist::Seed(at) => self.seed = Some((*at, Fitter::default())),
                Twist::Redraw => self.rounds.redraw(enabled, &mut self.rng),
                Twist::Aim(event) => self.aim(*event, enabled),
                Twist::Story(subject, acts) => {
                    self.rounds.disarm();
                    self.story.begin(*subject % enabled.nodes, acts);
                }
                Twist::EndAfter(steps) => self.tail = Some(*steps),
            }
        }
    }

    /// The next choice of the script, fitted to the state.
    pub(crate) fn scripted(&mut self, enabled: &Enabled) -> Option<Choice> {
        let mut choice = enabled.fitted(self.script.pop_front()?);
        if let Choice::Request { node, operation, argument, .. } = &mut choice
            && let Some((_, kind)) = enabled.operations.get(usize::from(*operation))
        {
            *argument = promised(*argument, *kind, *node, enabled, &mut self.rng);
        }
        Some(choice)
    }

    /// Looks at the last step, once.
    fn observe(&mut self, enabled: &Enabled) {
        // A choice that could not apply leaves the number of the step as it was.
        if std::mem::replace(&mut self.step, enabled.last().number) != self.step {
            self.misses = 0;
            self.rounds.observe_for_branches(enabled);
            let is_acknowledged = self.writes.observe(enabled);
            self.story.observe(is_acknowledged, enabled);
        }
    }

    fn pick(&mut self, run: &dyn Run, seeds: &[Seed]) -> Option<Choice> {
        let enabled = run.enabled();
        self.observe(enabled);
        if let Some((at, fitter)) = &mut self.seed {
            let seed = seeds.get(*at as usize)?;
            return fitter.next(&seed.script, enabled);
        }
        if let Some((key, node)) = self.writes.suspect(enabled, &mut self.rng)
            && self.script.is_empty()
        {
            self.rounds.read_back(key, node, enabled, &mut self.rng);
        }
        while self.script.is_empty()
            && !self.rounds.is_busy()
            && let Some(kick) = self.story.due(&self.rounds, run)
        {
            self.kick(self.story.subject, kick, enabled);
            if self.story.is_over() {
                self.rounds.wake();
            }
        }
        if let Some(choice) = self.scripted(enabled) {
            return Some(choice);
        }
        if let Some(tail) = self.tail.as_mut().filter(|_| self.story.is_over()) {
            *tail = tail.checked_sub(1)?;
        }
        self.misses += 1;
        if self.misses > MISSES_MAX {
            return None;
        }
        self.rounds.next(enabled, &mut self.rng)
    }
}

/// Corrects an argument so that it keeps its kind's promise. A request from another schedule may repeat a
/// value that this execution has used, and a checker that relies on fresh values would report that as a
/// failure.
fn promised(argument: u32, kind: Argument, node: NodeId, enabled: &Enabled, rng: &mut Rng) -> u32 {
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
pub(crate) struct Leg<'a> {
    pub(crate) recipe: &'a Recipe,
    pub(crate) until: u32,
    /// Whether the driver is inside the recipe already.
    pub(crate) has_begun: bool,
}

/// The legs from the start to a recipe's origin, in reverse order, as a route stacks them.
pub(crate) fn ancestors<'a>(
    recipe: &Recipe,
    archive: &'a Archive,
) -> impl Iterator<Item = Leg<'a>> + use<'a> {
    let leg = |of: &Recipe| {
        let parent = of.parent()?;
        Some(Leg { recipe: archive.recipe(parent.recipe)?, until: parent.depth, has_begun: false })
    };
    std::iter::successors(leg(recipe), move |last| leg(last.recipe))
}

/// Drives through a recipe's ancestors, and then through the recipe.
pub(crate) struct Route<'a> {
    pub(crate) driver: Driver,
    /// A stack: the leg that runs first is the last.
    pub(crate) legs: Vec<Leg<'a>>,
    pub(crate) seeds: &'a [Seed],
}

impl Route<'_> {
    /// Moves on to the leg that the next step belongs to; `None` at the end.
    pub(crate) fn advance(&mut self, enabled: &Enabled) -> Option<&mut Driver> {
        while self.legs.last()?.until <= enabled.last().number {
            self.legs.pop();
        }
        let leg = self.legs.last_mut()?;
        if !leg.has_begun {
            leg.has_begun = true;
            self.driver.begin(leg.recipe, enabled);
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
