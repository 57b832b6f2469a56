//! Recipes: schedules in the form in which the search keeps and mutates them.
//!
//! A recipe says where to leave an earlier schedule, what to do there, and with which seed the sampler goes
//! on. It takes about 150 bytes however long the schedule is. Running it again also restores the sampler,
//! whose state matters as much as the world's: the partition, the late messages, and the node that clients
//! take for the leader.

use crate::step::Event;
use misrule_engine::Combination;
use misrule_engine::sampler::{DiskStats, Tuning};
use misrule_models::predicates::Holding;
use misrule_world::{Choice, NodeId, Rng};
use serde::{Deserialize, Serialize};

/// How to make a schedule. The same recipe gives the same choices.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Recipe {
    /// Seeds the sampler, and names the recipe.
    pub(crate) id: u64,
    pub(crate) origin: Origin,
    /// The execution from the start that it descends from: the low bits of that recipe's id.
    pub(crate) root: u32,
    /// The seed of the target's own draws, if it descends from a stored schedule or nodes are processes.
    pub(crate) draws: Option<u64>,
    /// The settings that its root has drawn.
    pub(crate) combination: Combination,
    /// The mutations that apply at the origin, in order.
    pub(crate) mutations: Vec<Mutation>,
    /// The parameters of its sampler.
    pub(crate) tuning: Tuning,
}

impl Recipe {
    /// An execution from the start.
    pub(crate) fn root(id: u64, disks: DiskStats) -> Self {
        Self {
            id,
            origin: Origin::Start(disks),
            root: id as u32,
            tuning: Tuning::draw(&mut Rng::new(!id)),
            ..Self::default()
        }
    }

    /// A root that plays these choices.
    pub(crate) fn of(id: u64, choices: Vec<Choice>) -> Self {
        Self { mutations: vec![Mutation::Play(choices)], ..Self::root(id, DiskStats::default()) }
    }

    /// The step after which it leaves its parent.
    pub(crate) fn depth(&self) -> u32 {
        self.parent().map_or(0, |parent| parent.depth)
    }

    pub(crate) fn parent(&self) -> Option<Point> {
        match self.origin {
            Origin::Start(_) => None,
            Origin::Branch(point) => Some(point),
        }
    }

    /// The position of the campaign's seed that it replays, if it does.
    pub(crate) fn seed(&self) -> Option<usize> {
        match self.mutations.first() {
            Some(Mutation::Seed(at)) => Some(*at as usize),
            _ => None,
        }
    }
}

/// Where an execution begins.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Origin {
    /// At the start, with the disk statistics that the sampler had when the recipe was made.
    Start(DiskStats),
    Branch(Point),
}

impl Default for Origin {
    fn default() -> Self {
        Self::Start(DiskStats::default())
    }
}

/// The state after `depth` steps of a recipe, counted from the start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Point {
    pub(crate) recipe: u64,
    pub(crate) depth: u32,
}

/// A change that a mutator adds to a recipe.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Mutation {
    /// Plays these choices, as far as they apply.
    Play(Vec<Choice>),
    /// The campaign's seed at this position, fitted to this build. The execution ends with it. Positions must
    /// not change while the campaign lasts, so it stores its own copy of the seeds.
    Seed(u32),
    /// The sampler takes the recipe's tuning.
    Retune,
    /// Repeats this step with a crash point or a disk fault inside it.
    Interrupt(Event),
    /// Repeats this step with a fault at a place that it has reached, given by the code of its key.
    FaultInCode(Event, u64),
    /// Actions that hit one node, one after the other.
    Act(Trigger, Vec<Planned>),
    /// In place of the sampler, takes the enabled choice at this position, and follows what it causes. The
    /// choices of the node come first.
    Try(Option<NodeId>, Position),
    /// Takes the choice that a scenario's next stage names, in one of this many steps at which it is enabled.
    Aim(u32),
    /// The execution ends when a scenario falls back, or after this many steps without a further stage.
    StallLimit(u32),
}

/// Picks one of the enabled choices.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Position {
    /// Seeds their order. It is the same for all tries from one state.
    pub(crate) order: u64,
    /// The position in that order, modulo the number of choices.
    pub(crate) index: u32,
}

/// When actions begin, and which node they hit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Trigger {
    /// At once, at this node.
    Node(NodeId),
    /// After the next step of this shape, at its node.
    Shape(u32),
    /// As soon as these predicates hold of a node.
    Holds(Holding),
}

/// An action that a branch will take.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Planned {
    /// The steps between the trigger, or the action before it, and this one.
    pub(crate) after: u32,
    /// Its position among the kinds of actions that are possible by then, modulo their number.
    pub(crate) kind: u32,
}
