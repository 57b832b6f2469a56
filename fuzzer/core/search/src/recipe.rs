//! Recipes: schedules in the form in which the search keeps and mutates them.
//!
//! A recipe says where to leave an earlier schedule, what to do there, and with which seed `rounds` goes on. It takes about
//! 100 bytes however long the schedule is. Running it again also restores the sampler, which holds much of what makes a
//! situation: the partition, the late messages, the node that clients believe in.

use crate::strategy::Disks;
use misrule_world::{Choice, LastStep, NodeId, mix};
use serde::{Deserialize, Serialize};

/// How to make a schedule. The same recipe gives the same choices.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Recipe {
    /// Seeds the sampler, and names the recipe.
    pub(crate) id: u64,
    pub(crate) origin: Origin,
    /// The execution from the start that it descends from: the low bits of that recipe's id.
    pub(crate) root: u32,
    /// The seed of the target's own draws, if it descends from a stored schedule.
    pub(crate) draws: Option<u64>,
    /// What happens first, in order.
    pub(crate) twists: Vec<Twist>,
    /// The choices that led into its last new cell, for splicing. They do not affect the execution.
    pub(crate) ending: Vec<Choice>,
}

impl Recipe {
    /// An execution from the start.
    pub(crate) fn root(id: u64, disks: Disks) -> Self {
        Self { id, origin: Origin::Start(disks), root: id as u32, ..Self::default() }
    }

    /// These choices from the start.
    pub(crate) fn of(id: u64, choices: Vec<Choice>) -> Self {
        Self { twists: vec![Twist::Play(choices)], ..Self::root(id, Disks::default()) }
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

    /// The choices that it begins with.
    pub(crate) fn script(&self) -> &[Choice] {
        match self.twists.first() {
            Some(Twist::Play(choices)) => choices,
            _ => &[],
        }
    }
}

/// Where an execution begins.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Origin {
    /// At the start, with what the sampler had learned about disks by then.
    Start(Disks),
    Branch(Point),
}

impl Default for Origin {
    fn default() -> Self {
        Self::Start(Disks::default())
    }
}

/// The state after `depth` steps of a recipe, counted from the start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Point {
    pub(crate) recipe: u64,
    pub(crate) depth: u32,
}

/// What a mutator adds to a recipe.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Twist {
    /// These choices, as far as they fit.
    Play(Vec<Choice>),
    /// The campaign's seed at this position, fitted to this build. The execution ends with it.
    Seed(u32),
    /// The sampler draws new parameters.
    Redraw,
    /// This step again, with a crash point or a disk fault inside it.
    Aim(Event),
    Kick(NodeId, Kick),
    /// The kick hits the node that next takes a step of this shape.
    Ambush(u32, Kick),
}

/// A disturbance aimed at one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Kick {
    /// It loses power and restarts.
    Reboot,
    /// The same, and then it is the actor.
    RebootAndPromote,
    /// It is the actor of the next rounds, so that what it holds reaches the others.
    Promote,
    /// A waiting client retries.
    Retry,
    /// The round ends, so that what it has just sent arrives late or never.
    EndRound,
    /// It is cut off from a majority for several rounds.
    Isolate,
}

/// A step that reached a cell.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Event {
    pub(crate) choice: Choice,
    pub(crate) node: Option<NodeId>,
    /// Its disk operations; 0 where the node has no files, since only those get faults inside a call.
    pub(crate) writes: u16,
    pub(crate) shape: u32,
}

impl Event {
    /// `files` is the bit set of nodes that have files. The start is no event.
    pub(crate) fn of(step: &LastStep, files: u64) -> Option<Self> {
        let has_files = step.node.is_some_and(|node| files >> node & 1 != 0);
        let writes = if has_files { u16::try_from(step.writes).unwrap_or(u16::MAX) } else { 0 };
        Some(Self { choice: step.choice?, node: step.node, writes, shape: shape(step) })
    }
}

/// Equal for steps with the same kind of input, the same kinds of messages sent and the same kinds of disk operations.
pub(crate) fn shape(step: &LastStep) -> u32 {
    mix(step.sent.rotate_left(48) ^ u64::from(step.disk) << 16 ^ u64::from(step.choice.map_or(0, input_kind)))
        as u32
}

/// Tells inputs apart by their message kind, timer, local step or operation, and not by node or client.
pub(crate) fn input_kind(choice: Choice) -> u16 {
    let name = match choice {
        Choice::Deliver(id) => id.kind,
        Choice::Retry { .. } | Choice::Abandon { .. } => 0,
        _ => choice.about().1,
    };
    (choice.kind() as u16) << u8::BITS | u16::from(name)
}
