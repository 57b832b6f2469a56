//! Samplers draw the choices of an execution from a seed and a [`Tuning`]. They never read coverage.
//!
//! `rounds` is the sampler for systems whose timers the world fires. A system with a clock of its own
//! [brings its sampler](crate::Tactics::sampler), and builds it from the parts that this module exports.
//!
//! `rounds` was tuned as a whole, on the tuning half of `benches/search`. The comment of a constant says what
//! it is for. Unless it also names a measurement, none is on record for that value alone.

mod arbitrary;
mod connections;
mod disks;
mod rounds;
mod tuning;
pub mod workload;

pub use arbitrary::arbitrary;
pub use connections::Connections;
pub use disks::{DiskStats, draw_crash_point, draw_failing_operation, input_kind};
pub use tuning::{Chance, Tuning, one_of, small};

use crate::draw::ChoiceGenerator;
use crate::tactics_of;
use misrule_world::{Choice, Enabled, MessageId, NodeId, Rng};
use rounds::Rounds;

/// Draws one execution. The caller keeps the [`ChoiceGenerator`], which holds the weights of the fault
/// profile.
pub trait Sampler {
    /// The next choice, or `None` at the end of the execution.
    fn next(&mut self, generator: &mut ChoiceGenerator, enabled: &Enabled, rng: &mut Rng) -> Option<Choice>;

    /// Called when a branch begins. The sampler then continues until the branch's length ends the execution.
    fn prolong(&mut self);

    /// Switches to other parameters. Partitions, late messages and the state of clients stay as they are.
    fn retune(&mut self, tuning: &Tuning, enabled: &Enabled, rng: &mut Rng);

    /// Applies a branch's action to a node, as far as this sampler supports it.
    fn steer(
        &mut self,
        node: NodeId,
        steer: CompoundAction,
        generator: &ChoiceGenerator,
        enabled: &Enabled,
        rng: &mut Rng,
    );

    /// The disk statistics to pass on to the next execution.
    fn disks(&self) -> Option<&DiskStats> {
        None
    }

    /// A copy for a snapshot.
    fn copy(&self) -> Box<dyn Sampler>;
}

impl Clone for Box<dyn Sampler> {
    fn clone(&self) -> Self {
        self.copy()
    }
}

/// An action that a branch delegates to the sampler, because it takes more than one choice.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CompoundAction {
    /// Delivers the messages that the branch's own choices have caused.
    Deliver,
    /// One of the node's timers fires until the node reacts.
    Fire,
    /// The node acts for the next rounds, so that its state reaches the others.
    Promote,
    /// The node is cut off from a majority.
    Isolate,
    /// The messages in flight arrive late or never.
    EndRound,
    /// This message arrives only after many steps.
    Delay(MessageId),
    /// The node's local steps, such as syncs, wait while it handles messages.
    Slow,
    /// The node crashes inside its next call that writes.
    CrashInWrite,
}

/// Starts the target's sampler, and resets the choice generator for it.
pub fn start(
    tuning: &Tuning,
    disks: &DiskStats,
    generator: &mut ChoiceGenerator,
    enabled: &Enabled,
    rng: &mut Rng,
) -> Box<dyn Sampler> {
    generator.reset(enabled, rng);
    let own = tactics_of(enabled).sampler(tuning, enabled, rng);
    own.unwrap_or_else(|| Box::new(Rounds::new(tuning, disks, enabled, rng)))
}
