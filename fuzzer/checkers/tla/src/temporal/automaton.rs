//! The automaton of a conjunction of temporal formulas. It is built lazily, for the steps that the graph has.
//!
//! A state is the set of formulas that the rest of the behavior must satisfy. A run is accepted if it
//! postpones no `<>F` forever.

use super::liveness::{Id, Term};
use super::{Letter, Liveness};
use crate::error::{ErrorKind, Fallible};
use rustc_hash::FxHashMap;
use std::rc::Rc;

/// The maximum number of tableau branches for one state and step.
const MAX_BRANCHES: usize = 100_000;
const MAX_STATES: usize = 100_000;

/// A set of the formulas `<>F`, by their place in [`Automaton::eventualities`].
pub(super) type Eventualities = u64;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Move {
    pub postponed: Eventualities,
    pub to: u32,
}

/// A partly expanded branch of the tableau.
#[derive(Clone)]
struct Branch {
    now: Vec<Id>,
    done: Vec<Id>,
    next: Vec<Id>,
    postponed: Eventualities,
}

pub(super) struct Automaton<'a> {
    liveness: &'a Liveness,
    letters: &'a [Letter],
    /// The first is the initial one.
    states: Vec<Vec<Id>>,
    numbers: FxHashMap<Vec<Id>, u32>,
    eventualities: Vec<Id>,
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
            eventualities: Vec::new(),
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
        let mut open = vec![Branch { now, done: Vec::new(), next: Vec::new(), postponed: 0 }];
        let mut tries = 0;
        while let Some(mut branch) = open.pop() {
            tries += 1;
            if self.expand(&mut branch, &self.letters[letter as usize], &mut open) {
                moves.push(Move { postponed: branch.postponed, to: self.number(branch.next) });
            }
            if tries > MAX_BRANCHES
                || self.states.len() > MAX_STATES
                || self.eventualities.len() > Eventualities::BITS as usize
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

    /// Expands a branch, and returns whether the step satisfies it. Alternative branches are added to `open`.
    fn expand(&mut self, branch: &mut Branch, letter: &Letter, open: &mut Vec<Branch>) -> bool {
        let liveness = self.liveness;
        let truth = |id: Id| liveness.terms[id].1.then(|| liveness.holds(id, letter));
        while let Some(id) = branch.now.pop() {
            if branch.done.contains(&id) {
                continue;
            }
            branch.done.push(id);
            let with = |branch: &Branch, part: Id| Branch {
                now: [&branch.now[..], &[part]].concat(),
                ..branch.clone()
            };
            match (truth(id), &liveness.terms[id].0) {
                (Some(true), _) => {}
                (Some(false), _) | (None, Term::Literal(..)) => return false,
                (None, Term::And(parts)) => branch.now.extend(parts),
                (None, Term::Or(parts)) if parts.iter().any(|part| truth(*part) == Some(true)) => {}
                (None, Term::Or(parts)) => {
                    open.extend(
                        parts.iter().filter(|part| truth(**part).is_none()).map(|part| with(branch, *part)),
                    );
                    return false;
                }
                (None, Term::Always(inner)) => {
                    branch.now.push(*inner);
                    branch.next.push(id);
                }
                (None, Term::Eventually(inner)) if truth(*inner) == Some(true) => {}
                (None, Term::Eventually(inner)) => {
                    open.extend(truth(*inner).is_none().then(|| with(branch, *inner)));
                    branch.next.push(id);
                    branch.postponed |= self.eventuality(id);
                }
            }
        }
        true
    }

    /// The bit of a formula `<>F`. Returns 0 if no bit is left, and `moves` then reports the limit.
    fn eventuality(&mut self, id: Id) -> Eventualities {
        let place = self.eventualities.iter().position(|known| *known == id).unwrap_or_else(|| {
            self.eventualities.push(id);
            self.eventualities.len() - 1
        });
        Eventualities::checked_shl(1, place as u32).unwrap_or(0)
    }
}
