//! Adapts the linearizability checker to the trait `Checker`.

use super::Linearizable;
use super::linearizable::Forked;
use crate::adapter::system::System;
use crate::checker::{Checker, Seen};
use crate::report::Report;
use crate::report::counts::Tally;
use crate::schedule::choice::Choice;
use crate::state::clients::ClientEvent;
use misrule_history::Specification;
use std::any::Any;

/// A [`Checker`] that counts the calls of clients, and passes their events to an optional [`Linearizable`].
pub struct Listener<S: Specification> {
    checker: Option<Box<Linearizable<S>>>,
    /// The number of the last call.
    calls: u32,
    /// The number of the last call before the recovery.
    calls_before: u32,
}

impl<S: Specification> Default for Listener<S> {
    fn default() -> Self {
        Self::new(None)
    }
}

impl<S: Specification> Listener<S> {
    /// Makes a listener. Without a checker, it only counts calls.
    pub fn new(checker: Option<Linearizable<S>>) -> Self {
        Self { checker: checker.map(Box::new), calls: 0, calls_before: 0 }
    }

    /// Begins an execution.
    pub fn reset(&mut self) {
        if let Some(checker) = &mut self.checker {
            checker.reset();
        }
        self.calls = 0;
        self.calls_before = 0;
    }

    /// Checks a step, given its choice and the events of its clients.
    #[inline]
    pub fn after(&mut self, choice: Choice, clients: &[ClientEvent], report: &mut Report) {
        if let Choice::Recover { .. } = choice {
            self.calls_before = self.calls;
        }
        if !clients.is_empty() {
            self.listen(clients, report);
        }
    }

    /// The number of the last call that a client had made when the recovery began.
    pub fn calls_before(&self) -> u32 {
        self.calls_before
    }

    /// In how many executions the checker gave up; for [`Tally::undecided`](crate::Tally::undecided).
    pub fn undecided(&self) -> Vec<(&'static str, u64)> {
        self.checker.iter().map(|checker| checker.undecided()).collect()
    }

    fn listen(&mut self, clients: &[ClientEvent], report: &mut Report) {
        for event in clients {
            if let ClientEvent::Asked { call, .. } = event {
                self.calls = call.number();
            }
        }
        if let Some(checker) = &mut self.checker {
            checker.after(clients, report);
        }
    }
}

/// A listener's part of a snapshot.
struct Saved<S: Specification> {
    checker: Option<Forked<S>>,
    calls: u32,
    calls_before: u32,
}

impl<S: System, P: Specification + 'static> Checker<S> for Listener<P> {
    fn reset(&mut self, _: &Seen<'_, S>, _: &mut Report) {
        Listener::reset(self);
    }

    fn after(&mut self, seen: &Seen<'_, S>, report: &mut Report) {
        Listener::after(self, seen.choice, seen.clients, report);
    }

    fn reads_input(&self) -> bool {
        false
    }

    fn reads_io(&self) -> bool {
        false
    }

    fn save(&self) -> Option<Box<dyn Any>> {
        let checker = self.checker.as_ref().map(|checker| checker.fork());
        Some(Box::new(Saved { checker, calls: self.calls, calls_before: self.calls_before }))
    }

    fn load(&mut self, saved: &dyn Any) {
        let Some(saved) = saved.downcast_ref::<Saved<P>>() else { return };
        self.calls = saved.calls;
        self.calls_before = saved.calls_before;
        if let (Some(checker), Some(saved)) = (&mut self.checker, &saved.checker) {
            checker.resume(saved);
        }
    }

    fn tally(&self) -> Tally {
        Tally { undecided: self.undecided(), ..Tally::default() }
    }
}

#[cfg(test)]
mod tests {
    use super::Listener;
    use crate::checker::histories::Linearizable;
    use crate::report::Report;
    use crate::schedule::choice::Choice;
    use crate::schedule::vocabulary::{Argument, Operation, Vocabulary};
    use crate::state::clients::{Answer, Call, ClientEvent};
    use misrule_history::specifications::Cell;

    fn listener() -> Listener<Cell> {
        let operations = vec![Operation { name: "read", argument: Argument::None, weight: 1 }];
        let vocabulary = Vocabulary { nodes: 1, operations, clients: 2, ..Vocabulary::default() };
        Listener::new(Some(Linearizable::new(&vocabulary, Cell::register())))
    }

    /// A client reads 5, which nobody wrote. Returns whether that is a violation.
    fn fails(listener: &mut Listener<Cell>, client: u8, number: u32) -> bool {
        let call = Call::new(client, number).expect("a call");
        let mut report = Report::default();
        for event in [
            ClientEvent::Asked { call, node: 0, operation: 0, argument: 0 },
            ClientEvent::Answered { call, answer: Answer::Number(5) },
        ] {
            listener.after(Choice::Heal { from: 0, to: 0 }, &[event], &mut report);
        }
        report.violation.is_some()
    }

    #[test]
    fn calls_before_the_recovery_are_counted_with_and_without_a_checker() {
        for (mut listener, checks) in [(listener(), true), (Listener::default(), false)] {
            assert_eq!(fails(&mut listener, 0, 1), checks);
            fails(&mut listener, 1, 2);
            assert_eq!(listener.calls_before(), 0);
            listener.after(Choice::Recover { core: 1 }, &[], &mut Report::default());
            fails(&mut listener, 0, 3);
            assert_eq!(listener.calls_before(), 2);
            listener.reset();
            assert_eq!(listener.calls_before(), 0);
        }
        assert!(Listener::<Cell>::default().undecided().is_empty());
    }
}
