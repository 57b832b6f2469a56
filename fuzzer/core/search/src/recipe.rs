//! Recipes: schedules in the form in which the search keeps and mutates them.
//!
//! A recipe says where to leave an earlier schedule, what to do there, and with which seed `rounds` goes on.
//! It takes about 100 bytes however long the schedule is. Running it again also restores the sampler, whose
//! state matters as much as the world's: the partition, the late messages, and the node that clients take for
//! the leader.

use crate::disks::Disks;
use crate::step::Event;
use misrule_engine::Combination;
use misrule_models::predicates::Holding;
use misrule_world::{Choice, MessageId, NodeId};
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

    /// The acts of its story, unless that is a single kick.
    pub(crate) fn story(&self) -> Option<&[(Cue, Kick)]> {
        self.twists.iter().find_map(|twist| match twist {
            Twist::Story(_, acts) if acts.len() > 1 => Some(&acts[..]),
            _ => None,
        })
    }

    /// The explicit choices that it begins with, if any.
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
    /// The campaign's seed at this position, fitted to this build. The execution ends with it. Positions must
    /// not change while the campaign lasts, so it stores its own copy of the seeds.
    Seed(u32),
    /// The sampler draws new parameters.
    Redraw,
    /// This step again, with a crash point or a disk fault inside it.
    Aim(Event),
    /// Kicks that hit one node, the subject, in a row. Each waits for its cue. The subject is taken modulo the
    /// number of nodes.
    Story(NodeId, Vec<(Cue, Kick)>),
    /// The execution ends this many steps after the story.
    EndAfter(u32),
}

/// What a kick waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Cue {
    Steps(u8),
    /// A step of this shape. Its node becomes the subject.
    Shape(u32),
    /// These predicates hold of a node, which becomes the subject.
    Holds(Holding),
    /// A message is held. Its receiver becomes the subject.
    Caught,
    /// A node tells a client that a write is done.
    Acknowledged,
    /// The subject has written to its disk, or has crashed while it did.
    Wrote,
}

/// What is held back.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Hold {
    Message(MessageId),
    /// A message that the node has just sent.
    Sent,
    /// A message that waits for it.
    Waiting,
    /// One of the next messages for it.
    Arriving,
    /// One of the next messages of a random kind, for any node.
    Kind,
    /// Its local steps, or one kind of them.
    Locals,
}

/// A disturbance aimed at one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Kick {
    /// It loses power, unless it is down, and restarts.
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
    /// It loses its link to one node.
    Sever,
    /// All links open, so that it catches up.
    Heal,
    /// Clients only read, for so many rounds.
    Idle(u8),
    /// Something is held back, until a release.
    Hold(Hold),
    /// A client asks it.
    Ask(Wish),
    /// It gets what was held back, or else old messages.
    Release,
    /// It crashes inside its next call that writes files.
    CrashInWrite,
    /// Anything that may happen to it.
    Stir,
    /// A node for which old messages wait becomes the subject.
    Turn,
    /// The node that served last becomes the subject.
    TurnToServer,
    /// Any node but the subject does.
    TurnAway,
    /// The sampler draws no faults until the story ends.
    Hush,
    /// The same, and clients only read and retry.
    Audit,
    /// Each node reboots.
    RebootAll,
    /// Only its cue matters.
    Nothing,
}

/// The request that a story wants. Only the kind of an operation's argument tells what it does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Wish {
    Any,
    /// Of the key that was written last, if there are keys.
    Read,
    Write,
    /// Neither, such as a change of members.
    Other,
}
