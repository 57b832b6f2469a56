//! The erased boundary: what the engine knows of a target.

use crate::choice::{Choice, ChoiceKind};
use crate::clients::CallCounts;
use crate::disk::CrashStates;
use crate::enabled::Enabled;
use crate::recovery::{Direction, Recovery, Standing};
use crate::report::{Report, Violation, Watch};
use crate::tally::Tally;
use crate::vocabulary::Vocabulary;
use misrule_models::NodeId;
use serde::{Deserialize, Serialize};
use std::any::Any;
use std::rc::Rc;

/// A target in its world: a passive step machine. All generic code ends here. A run that wraps another one must
/// forward every method, also those with a default body.
pub trait Run {
    /// Back to the start: empty disks and links, every node booted. `seed` gives the values of draws that no
    /// choice fixes. A violation to start is in `report`.
    fn reset(&mut self, seed: u64, watch: Watch, report: &mut Report);

    /// What can be chosen now.
    fn enabled(&self) -> &Enabled;

    /// Executes one choice. After a report with a violation, only `reset` is meaningful.
    fn step(&mut self, choice: Choice, report: &mut Report);

    /// No more steps may come: a specification makes the checks that it has put off, and leaves a violation in `report`. If
    /// there is none, the execution can go on as if this had not been called.
    fn conclude(&mut self, _report: &mut Report) {}

    /// Ends the execution: its nodes are gone. Then only [`enabled`](Self::enabled), [`about`](Self::about),
    /// [`crash_states`](Self::crash_states) and `reset` are meaningful.
    fn end(&mut self);

    /// A copy of the state that the execution has come to, where the target offers [`System::fork`](crate::System::fork)
    /// and its checker [`Checker::save`](crate::Checker::save); none during a recovery or while steps are told.
    fn save(&self) -> Option<Snapshot>;

    /// Takes up a snapshot of this run in place of `reset`: what the same choices do from here is what they did there.
    /// Returns false, with nothing changed, where `watch` asks for what the snapshot lacks: keys, the model, steps told.
    fn restore(&mut self, snapshot: &Snapshot, watch: Watch) -> bool;

    /// The states that a crash of the node may leave now, as the contract permits, or, when the node is down, that
    /// its last crash could have left. At most `limit` sets of units are gone through.
    fn crash_states(&self, node: NodeId, limit: usize) -> CrashStates;

    /// What the target promises once faults have stopped, if it promises anything.
    fn recovery(&self) -> Option<Recovery>;

    /// Begins a recovery: links inside `core`, a bit set of nodes, heal, all others are cut, and what choices have
    /// decided about next calls of nodes is forgotten. Until `reset`, choices are for the core only, and what is
    /// counted of faults stays as it is.
    fn recover(&mut self, core: u32, report: &mut Report);

    /// How the recovery stands.
    ///
    /// # Errors
    /// The violation that stands for a panic of the checker.
    fn standing(&self) -> Result<Standing, Violation>;

    /// The checker's [measure](crate::Recovers::remaining) of the work left in the recovery, if it has one.
    fn remaining(&self) -> Option<u64> {
        None
    }

    /// What comes next in a recovery that the checker [directs](crate::Recovers::direct).
    fn direct(&self) -> Option<Direction> {
        None
    }

    /// What each node of the recovery's core [waits for](crate::Recovers::waits_for).
    fn waits(&self) -> Vec<String> {
        Vec::new()
    }

    /// What a stalled recovery waits for, on one line for people.
    fn stall(&self) -> String;

    /// Bit set of the timers that nodes have set since the last call of this, those that were set already
    /// included.
    fn take_armed(&mut self) -> u32;

    /// Names and counts; for text and summaries.
    fn about(&self) -> About<'_>;
}

/// Implements the methods of [`Run`] that no wrapper changes, by calling the run in `$field`. For misrule's other crates; it may
/// change in any release.
#[doc(hidden)]
#[macro_export]
macro_rules! forward_run {
    ($field:ident) => {
        fn enabled(&self) -> &$crate::Enabled {
            self.$field.enabled()
        }

        fn conclude(&mut self, report: &mut $crate::Report) {
            self.$field.conclude(report);
        }

        fn end(&mut self) {
            self.$field.end();
        }

        fn crash_states(&self, node: $crate::NodeId, limit: usize) -> $crate::CrashStates {
            self.$field.crash_states(node, limit)
        }

        fn recovery(&self) -> Option<$crate::Recovery> {
            self.$field.recovery()
        }

        fn standing(&self) -> Result<$crate::Standing, $crate::Violation> {
            self.$field.standing()
        }

        fn remaining(&self) -> Option<u64> {
            self.$field.remaining()
        }

        fn direct(&self) -> Option<$crate::Direction> {
            self.$field.direct()
        }

        fn waits(&self) -> Vec<String> {
            self.$field.waits()
        }

        fn stall(&self) -> String {
            self.$field.stall()
        }

        fn take_armed(&mut self) -> u32 {
            self.$field.take_armed()
        }

        fn about(&self) -> $crate::About<'_> {
            self.$field.about()
        }
    };
}

/// The state of an execution between two steps. Copies share it.
#[derive(Clone, Debug)]
pub struct Snapshot(Rc<dyn Any>);

impl Snapshot {
    /// A snapshot of what a run keeps.
    pub fn new(state: impl Any) -> Self {
        Self(Rc::new(state))
    }

    /// What it holds, where that is of type `T`.
    pub fn get<T: Any>(&self) -> Option<&T> {
        self.0.downcast_ref()
    }
}

/// What a run can tell of itself outside the loop.
pub struct About<'a> {
    /// The target's names.
    pub vocabulary: &'a Vocabulary,
    /// What the checker counted.
    pub tally: Tally,
    /// For each kind of choice that is a fault, how often it was drawn and how often it had an effect.
    pub faults: [FaultCount; ChoiceKind::COUNT],
    /// Messages lost because a link was full.
    pub overflow: u64,
    /// What clients did.
    pub calls: CallCounts,
}

/// How often a fault was drawn, and how often it had an effect.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FaultCount {
    /// Executed choices of the kind.
    pub drawn: u64,
    /// Those that changed something: a cut that blocked or lost a message, a heal of such a cut, a crash point that
    /// was reached, a disk outcome that an operation met.
    pub applied: u64,
}
