//! Turns recipes into choices.

use crate::archive::Archive;
use crate::disks::{Disks, draw_failing_operation};
use crate::recipe::{Kick, Origin, Recipe, Twist};
use crate::seeds::Seed;
use crate::step::{Event, shape};
use crate::strategy::Rounds;
use misrule_engine::{Chooser, Fitter, draw_argument, draw_keep, draw_outcome, draw_power_loss};
use misrule_world::{
    Argument, Choice, ChoiceKind, Enabled, FaultProfile, Keyed, KeyedValues, NodeId, Rng, Run,
};
use std::collections::VecDeque;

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
    /// The shape that a kick waits for.
    ambush: Option<(u32, Kick)>,
    /// The number of the last step that it has seen.
    step: u32,
    /// Choices drawn since that step. The world applied none of them.
    misses: u32,
}

impl Driver {
    pub(crate) fn new(faults: FaultProfile) -> Self {
        Self {
            rounds: Rounds::new(faults, u32::MAX),
            // Each recipe seeds its own.
            rng: Rng::new(0),
            script: VecDeque::new(),
            seed: None,
            ambush: None,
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
        self.ambush = None;
        self.step = enabled.last().number;
        self.misses = 0;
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
                Twist::Kick(node, kick) => self.kick(*node, *kick, enabled),
                Twist::Ambush(shape, kick) => self.ambush = Some((*shape, *kick)),
            }
        }
    }

    /// Repeats a call with a disk fault or a crash point. Mostly the node restarts at once, and sometimes
    /// crashes again while it recovers.
    fn aim(&mut self, event: Event, enabled: &Enabled) {
        let Self { rounds, rng, script, .. } = self;
        let Some(node) = event.node else { return };
        let writes = u32::from(event.writes);
        let crash_point = |unsynced: u16, rng: &mut Rng| {
            let at = rng.below(writes + 1);
            let keep = draw_keep(u32::from(unsynced) + 1 + rng.below(at + 1), rng);
            Choice::CrashAt { node, at: at as u16, keep }
        };
        let may_crash = rounds.draws(ChoiceKind::Crash) && enabled.contract.down > 0;
        let outcome = draw_outcome(enabled, rng).filter(|_| rounds.draws(ChoiceKind::Disk));
        let fault = match outcome {
            Some(outcome) if !may_crash || rng.chance(1, 4) => {
                Choice::Disk { node, outcome, at: draw_failing_operation(writes, rng) }
            }
            _ if may_crash => crash_point(enabled.unsynced[usize::from(node)], rng),
            _ => return,
        };
        rounds.forget_follow_up();
        // A fault applies to the node's next call, so it comes first.
        script.extend([fault, event.choice]);
        if may_crash && rounds.draws(ChoiceKind::Restart) && rng.chance(3, 4) {
            if rng.chance(1, 3) {
                script.extend([crash_point(0, rng), Choice::Restart { node }]);
            }
            script.push_back(Choice::Restart { node });
        }
        if rng.chance(1, 3) {
            // As the actor, the node passes on to the others what the fault left on its disk.
            rounds.promote(node, enabled, rng);
        }
    }

    /// A kick that the fault model or the state does not allow becomes a milder one.
    fn kick(&mut self, node: NodeId, kick: Kick, enabled: &Enabled) {
        let Self { rounds, rng, script, .. } = self;
        rounds.forget_follow_up();
        let reboots = matches!(kick, Kick::Reboot | Kick::RebootAndPromote);
        if reboots && enabled.may_crash(node) && rounds.draws(ChoiceKind::Crash) {
            script.push_back(draw_power_loss(node, enabled, rng));
            script.extend(rounds.draws(ChoiceKind::Restart).then_some(Choice::Restart { node }));
        }
        let may_retry = enabled.clients_waiting != 0 && !enabled.asks_once && rounds.draws(ChoiceKind::Retry);
        match kick {
            Kick::Reboot => {}
            Kick::RebootAndPromote | Kick::Promote => rounds.promote(node, enabled, rng),
            Kick::Retry if may_retry => {
                let node = if rng.chance(1, 2) { node } else { rng.bit_of(enabled.up).unwrap_or(node) };
                let client = rng.bit_of(enabled.clients_waiting);
                script.extend(client.map(|client| Choice::Retry { node, client }));
            }
            Kick::Retry | Kick::EndRound => rounds.end_round(),
            Kick::Isolate => rounds.isolate(node, enabled, rng),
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

    fn pick(&mut self, enabled: &Enabled, seeds: &[Seed]) -> Option<Choice> {
        if let Some((at, fitter)) = &mut self.seed {
            let seed = seeds.get(*at as usize)?;
            return fitter.next(&seed.script, enabled);
        }
        let last = enabled.last();
        // A choice that could not apply leaves the number of the step as it was.
        if self.step != last.number {
            self.step = last.number;
            self.misses = 0;
            if let Some(node) = last.node
                && let Some((_, kick)) = self.ambush.take_if(|(wanted, _)| *wanted == shape(last))
            {
                self.kick(node, kick, enabled);
            }
        }
        if let Some(choice) = self.scripted(enabled) {
            return Some(choice);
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
        let enabled = run.enabled();
        let seeds = self.seeds;
        self.advance(enabled)?.pick(enabled, seeds)
    }
}
