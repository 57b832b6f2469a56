//! The automaton of a conjunction of temporal formulas, built as far as the steps of a graph need it.
//!
//! Its state is what the rest of a behavior must satisfy. It accepts a run that puts off no `<>F` forever.

use super::liveness::{Id, Term};
use super::{Letter, Liveness};
use crate::error::{ErrorKind, Fallible};
use rustc_hash::FxHashMap;
use std::rc::Rc;

/// How many ways to satisfy a state one step may have to try.
const MAX_TRIES: usize = 100_000;
const MAX_STATES: usize = 100_000;

/// A set of the formulas `<>F`, by their place in [`Automaton::promises`].
pub(super) type Promises = u64;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Move {
    pub put_off: Promises,
    pub to: u32,
}

/// One way to satisfy a state, half worked out.
#[derive(Clone)]
struct Try {
    now: Vec<Id>,
    done: Vec<Id>,
    next: Vec<Id>,
    put_off: Promises,
}

pub(super) struct Automaton<'a> {
    liveness: &'a Liveness,
    letters: &'a [Letter],
    /// The first is the initial one.
    states: Vec<Vec<Id>>,
    numbers: FxHashMap<Vec<Id>, u32>,
    promises: Vec<Id>,
    /// By state and letter.
    moves: FxHashMap<(u32, u32), Rc<[Move]>>,
}

impl<'a> Automaton<'a> {
    pub(super) fn new(liveness: &'a Liveness, letters: &'a [Letter], conjuncts: &[Id]) -> Self {
        let mut automaton = Self {
            liveness,
            letters,
            states: Vec::new(),
            numbers: FxHashMap::default(),
            promises: Vec::new(),
            moves: FxHashMap::default(),
        };
        automaton.number(conjuncts.to_vec());
        automaton
    }

    fn number(&mut self, mut state: Vec<Id>) -> u32 {
        state.sort_unstable();
        state.dedup();
        *self.numbers.entry(state).or_insert_with_key(|state| {
            self.states.push(state.clone());
            self.states.len() as u32 - 1
        })
    }

    pub(super) fn moves(&mut self, state: u32, letter: u32) -> Fallible<Rc<[Move]>> {
        if let Some(known) = self.moves.get(&(state, letter)) {
            return Ok(Rc::clone(known));
        }
        let mut moves = Vec::new();
        let now = self.states[state as usize].clone();
        let mut open = vec![Try { now, done: Vec::new(), next: Vec::new(), put_off: 0 }];
        let mut tries = 0;
        while let Some(mut way) = open.pop() {
            tries += 1;
            if self.work_out(&mut way, &self.letters[letter as usize], &mut open) {
                moves.push(Move { put_off: way.put_off, to: self.number(way.next) });
            }
            if tries > MAX_TRIES
                || self.states.len() > MAX_STATES
                || self.promises.len() > Promises::BITS as usize
            {
                return Err(ErrorKind::Limit.at(self.liveness.at, "its automaton is too large"));
            }
        }
        moves.sort_unstable();
        moves.dedup();
        let moves: Rc<[Move]> = moves.into();
        self.moves.insert((state, letter), Rc::clone(&moves));
        Ok(moves)
    }

    /// Returns whether the step fits. The alternatives that it meets go to `open`.
    fn work_out(&mut self, way: &mut Try, letter: &Letter, open: &mut Vec<Try>) -> bool {
        let liveness = self.liveness;
        let truth = |id: Id| liveness.terms[id].1.then(|| liveness.holds(id, letter));
        while let Some(id) = way.now.pop() {
            if way.done.contains(&id) {
                continue;
            }
            way.done.push(id);
            let with = |way: &Try, part: Id| Try { now: [&way.now[..], &[part]].concat(), ..way.clone() };
            match (truth(id), &liveness.terms[id].0) {
                (Some(true), _) => {}
                (Some(false), _) | (None, Term::Literal(..)) => return false,
                (None, Term::And(parts)) => way.now.extend(parts),
                (None, Term::Or(parts)) if parts.iter().any(|part| truth(*part) == Some(true)) => {}
                (None, Term::Or(parts)) => {
                    open.extend(
                        parts.iter().filter(|part| truth(**part).is_none()).map(|part| with(way, *part)),
                    );
                    return false;
                }
                (None, Term::Always(inner)) => {
                    way.now.push(*inner);
                    way.next.push(id);
                }
                (None, Term::Eventually(inner)) if truth(*inner) == Some(true) => {}
                (None, Term::Eventually(inner)) => {
                    open.extend(truth(*inner).is_none().then(|| with(way, *inner)));
                    way.next.push(id);
                    way.put_off |= self.promise(id);
                }
            }
        }
        true
    }

    /// One too many gets no bit, and `moves` then gives up.
    fn promise(&mut self, id: Id) -> Promises {
        let place = self.promises.iter().position(|known| *known == id).unwrap_or_else(|| {
            self.promises.push(id);
            self.promises.len() - 1
        });
        Promises::checked_shl(1, place as u32).unwrap_or(0)
    }
}
