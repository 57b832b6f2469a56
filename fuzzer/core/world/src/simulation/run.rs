//! The trait through which the engine steps a target. It hides the target's types.

use crate::liveness::{Direction, Duty, Recovery, Standing};
use crate::processes::inspect::Inspector;
use crate::report::counts::Tally;
use crate::report::{Report, Violation, Watch};
use crate::schedule::choice::{Choice, ChoiceKind};
use crate::schedule::vocabulary::Vocabulary;
use crate::state::clients::CallCounts;
use crate::state::disk::CrashStates;
use crate::state::enabled::Enabled;
use misrule_models::NodeId;
use misrule_models::predicates::Tracker;
use serde::{Deserialize, Serialize};
use std::any::Any;
use std::rc::Rc;

/// A target in its world, stepped one choice at a time. A run that wraps another must forward every method,
/// including those with a default body.
pub trait Run {
    /// Begins an execution: empties disks and links, and starts every node. `seed` decides the draws that no
    /// choice fixes. If a start fails, `report` has the violation.
    fn reset(&mut self, seed: u64, watch: Watch, report: &mut Report);

    /// The enabled choices.
    fn enabled(&self) -> &Enabled;

    /// Executes one choice. After a report with a violation, only `reset` is meaningful.
    fn step(&mut self, choice: Choice, report: &mut Report);

    /// Runs the specification's deferred checks, and puts any violation into `report`. If there is none, the
    /// execution can continue as if this had not been called.
    fn conclude(&mut self, _report: &mut Report) {}

    /// Ends the execution and drops its nodes. Then only [`enabled`](Self::enabled), [`about`](Self::about),
    /// [`crash_states`](Self::crash_states) and `reset` are meaningful.
    fn end(&mut self);

    /// Copies the state of the execution. This needs [`System::fork`](crate::System::fork) and
    /// [`Checker::save`](crate::Checker::save). Returns `None` during a recovery or a traced execution.
    fn save(&self) -> Option<Snapshot>;

    /// Continues from a snapshot of this run, in place of `reset`. The same choices then have the same
    /// effects. Returns false, with nothing changed, if `watch` asks for a trace, or for keys or a model that
    /// the snapshot lacks.
    fn restore(&mut self, snapshot: &Snapshot, watch: Watch) -> bool;

    /// Copies the state of the [observer](crate::observe::Observer), if one follows the execution. This also
    /// works for a target without snapshots.
    fn save_observer(&self) -> Option<Rc<dyn Any>> {
        None
    }

    /// In the next execution the observer starts from a state that it had after step `number`, and sees only
    /// later steps. Up to there, the seed and the choices must be those of the execution that it was saved
    /// in.
    fn resume_observer(&mut self, _saved: Rc<dyn Any>, _number: u32) {}

    /// The disk states that the contract lets a crash of the node leave now. For a node that is down, the
    /// states that its last crash could have left. Tries at most `limit` sets of units.
    fn crash_states(&self, node: NodeId, limit: usize) -> CrashStates;

    /// Copies of the node's files as it sees them, or, if it is down, as it will find them.
    #[doc(hidden)]
    fn stored_files(&self, _node: NodeId) -> Vec<crate::state::disk::StoredFile> {
        Vec::new()
    }

    /// The target's recovery policy, if it has one.
    fn recovery(&self) -> Option<Recovery>;

    /// Begins a recovery of `core`, a bit set of nodes. Links inside it heal, all others are cut, and pending
    /// crash points and disk faults are canceled. Until `reset`, pass only choices for the core. The counts
    /// of faults do not change meanwhile.
    fn recover(&mut self, core: u32, report: &mut Report);

    /// The current state of the recovery.
    ///
    /// # Errors
    /// The checker panicked.
    fn standing(&self) -> Result<Standing, Violation>;

    /// Whether a node has [given up](crate::Recovers::stopped). [`Standing`] has room for only 32 nodes.
    ///
    /// # Errors
    /// The checker panicked.
    fn has_stopped(&self, _node: NodeId) -> Result<bool, Violation> {
        Ok(false)
    }

    /// The checker's [measure](crate::Recovers::remaining) of the work left in the recovery, if it has one.
    fn remaining(&self) -> Option<u64> {
        None
    }

    /// Whether the nodes [compensate](crate::Recovers::keeps_pace) for the growing timeouts of the recovery.
    fn keeps_pace(&self) -> bool {
        false
    }

    /// The operation with which the recovery [reads each key](crate::Recovers::final_read).
    fn final_read(&self) -> Option<u8> {
        None
    }

    /// A node's [duty](crate::Recovers::duty) in the recovery.
    ///
    /// # Errors
    /// The checker panicked.
    fn duty(&self, _operation: u8, _node: NodeId) -> Result<Duty, Violation> {
        Ok(Duty::None)
    }

    /// Whether the system [owes](crate::Recovers::owes) an operator this request.
    ///
    /// # Errors
    /// The checker panicked.
    fn owes(&self, _operation: u8, _argument: u32) -> Result<bool, Violation> {
        Ok(false)
    }

    /// What comes next in a recovery that the checker [directs](crate::Recovers::direct).
    fn direct(&self) -> Option<Direction> {
        None
    }

    /// What each node of the recovery's core [waits for](crate::Recovers::waits_for).
    fn waits(&self) -> Vec<String> {
        Vec::new()
    }

    /// Describes on one line what a stalled recovery waits for.
    fn stall(&self) -> String;

    /// Bit set of the timers that nodes have set, or set again, since the last call of this method.
    fn take_armed(&mut self) -> u32;

    /// The target's names and counts.
    fn about(&self) -> About<'_>;

    /// The target's names. Unlike [`about`](Self::about), it gathers no counts.
    fn vocabulary(&self) -> &Vocabulary {
        self.about().vocabulary
    }

    /// Looks into the nodes, if they are servers.
    #[doc(hidden)]
    fn inspector(&self) -> Option<Box<dyn Inspector + '_>> {
        None
    }

    /// The [tracker](crate::Checker::tracker) of the model or the checker.
    fn tracker(&self) -> Option<&Tracker> {
        None
    }
}

/// Implements the methods of [`Run`] that no wrapper changes, by calling the run in `$field`.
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

        fn save_observer(&self) -> Option<::std::rc::Rc<dyn ::std::any::Any>> {
            self.$field.save_observer()
        }

        fn resume_observer(&mut self, saved: ::std::rc::Rc<dyn ::std::any::Any>, number: u32) {
            self.$field.resume_observer(saved, number);
        }

        fn stored_files(&self, node: $crate::NodeId) -> Vec<$crate::StoredFile> {
            self.$field.stored_files(node)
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

        fn has_stopped(&self, node: $crate::NodeId) -> Result<bool, $crate::Violation> {
            self.$field.has_stopped(node)
        }

        fn remaining(&self) -> Option<u64> {
            self.$field.remaining()
        }

        fn keeps_pace(&self) -> bool {
            self.$field.keeps_pace()
        }

        fn final_read(&self) -> Option<u8> {
            self.$field.final_read()
        }

        fn duty(&self, operation: u8, node: $crate::NodeId) -> Result<$crate::Duty, $crate::Violation> {
            self.$field.duty(operation, node)
        }

        fn owes(&self, operation: u8, argument: u32) -> Result<bool, $crate::Violation> {
            self.$field.owes(operation, argument)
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

        fn vocabulary(&self) -> &$crate::Vocabulary {
            self.$field.vocabulary()
        }

        fn about(&self) -> $crate::About<'_> {
            self.$field.about()
        }

        fn inspector(&self) -> Option<Box<dyn $crate::inspect::Inspector + '_>> {
            self.$field.inspector()
        }

        fn tracker(&self) -> Option<&$crate::Tracker> {
            self.$field.tracker()
        }
    };
}

/// The state of an execution between two steps. Copies share it.
#[derive(Clone, Debug)]
pub struct Snapshot(Rc<dyn Any>);

impl Snapshot {
    /// Wraps a run's saved state.
    pub fn new(state: impl Any) -> Self {
        Self(Rc::new(state))
    }

    /// The saved state, if it has type `T`.
    pub fn get<T: Any>(&self) -> Option<&T> {
        self.0.downcast_ref()
    }
}

/// A run's names, and its counts over all executions.
pub struct About<'a> {
    /// The target's names.
    pub vocabulary: &'a Vocabulary,
    /// The checker's counts.
    pub tally: Tally,
    /// For each kind of choice that is a fault, how often it was drawn and how often it had an effect.
    pub faults: [FaultCount; ChoiceKind::COUNT],
    /// Messages lost because a link was full.
    pub overflow: u64,
    /// The counts of client calls.
    pub calls: CallCounts,
}

/// How often a fault was drawn, and how often it had an effect.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FaultCount {
    /// Executed choices of the kind.
    pub drawn: u64,
    /// The choices that had an effect: a cut that blocked or lost a message, a heal of such a cut, a crash
    /// point that was reached, or a disk fault that was injected into an operation.
    pub applied: u64,
}
