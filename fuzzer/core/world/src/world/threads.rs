//! Keeps the threads alive whose thread-locals the target may point into.
//!
//! Systems and nodes need not be `Send`, yet a world is built and run on short-lived threads where the target uses
//! thread-local random state. Some handles to such state are plain pointers.

use super::{Beside, World};
use crate::checker::Checker;
use crate::contract::Contract;
use crate::system::System;
use crate::target::SetupError;
use misrule_interpose::{CHECKER, KeepAlive, inside, lend, seed};

/// A system with its checker, and its model if it has one.
type Parts<S, J> = ((S, J), Option<Beside<S>>);

/// The threads that a world's values were created on.
#[derive(Default)]
pub(super) struct Threads {
    /// Built the system and the checker.
    built: KeepAlive,
    /// Ran the previous execution. Views and the checker drop its values only while the current one starts.
    previous: KeepAlive,
    current: KeepAlive,
}

impl Threads {
    /// Notes that a step runs on this thread.
    #[inline]
    pub(super) fn step(&mut self) {
        self.current.add_current();
    }

    /// Lets the threads of the execution before the last one end.
    pub(super) fn next_execution(&mut self) {
        self.previous = std::mem::take(&mut self.current);
    }
}

impl<S: System, J: Checker<S>> World<S, J> {
    /// Builds a world. `make` gets fixed entropy and time, since what it builds may hold hash maps or timestamps.
    #[expect(unsafe_code, reason = "systems and checkers need not be `Send`")]
    pub(crate) fn open(
        contract: Contract,
        make: impl FnOnce() -> Result<Parts<S, J>, SetupError>,
    ) -> Result<Self, SetupError> {
        let mut built = KeepAlive::default();
        let make = || {
            built.add_current();
            seed(0);
            inside(CHECKER, make)
        };
        // SAFETY: the world keeps the thread alive until its parts are dropped, and the error is `Send`.
        // `System` rules out types that depend on the thread in other ways.
        let ((system, checker), model) = unsafe { lend(make) }?;
        let mut world = Self::new(system, checker, contract).with_model(model);
        world.threads.built = built;
        Ok(world)
    }
}
