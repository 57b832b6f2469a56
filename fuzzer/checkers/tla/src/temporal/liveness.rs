//! Translates fairness and the negated properties into formulas over the atoms of each step.

use super::formula::Formula;
use super::{Part, Properties, is_uncheckable};
use crate::error::{ErrorKind, Fallible, Problem, Span};
use crate::eval::{Machine, Path, Route};
use crate::program::{Node, Program};
use smallvec::SmallVec;

/// The maximum number of cases into which fairness and one negated conjunct may split.
const MAX_CASES: usize = 4096;

/// A bit set of the atoms that hold of a step. State predicates refer to the state before the step.
pub(crate) type Letter = SmallVec<u64, 2>;

fn has(letter: &Letter, atom: usize) -> bool {
    letter[atom / 64] >> (atom % 64) & 1 == 1
}

enum Atom {
    State(Route),
    /// `ENABLED <<A>>_v`, of a fairness condition.
    Enabled(Route),
    /// `<<A>>_v` of a fairness condition. The previous atom is its `Enabled`.
    Taken(Route),
    MayStep(Route),
    Step(Route),
}

/// An index of [`Liveness::terms`].
pub(super) type Id = usize;

/// A formula with negations only at its atoms.
pub(super) enum Term {
    Literal(usize, bool),
    And(Vec<Id>),
    Or(Vec<Id>),
    Always(Id),
    Eventually(Id),
}

/// `<>[]persistent \/ []<>recurrent`, where either side may be missing. Fairness has this form, and it
/// depends only on a behavior's cycle.
#[derive(Clone, Copy)]
pub(super) struct StreettPair {
    pub persistent: Option<Id>,
    pub recurrent: Option<Id>,
}

/// A conjunction.
#[derive(Clone, Default)]
pub(super) struct Case {
    pub pairs: Vec<StreettPair>,
    /// The other conjuncts, which need the automaton.
    pub rest: Vec<Id>,
}

/// The conjuncts of properties that need the state graph.
#[derive(Default)]
pub(crate) struct Liveness {
    atoms: Vec<Atom>,
    /// The terms, each with a flag that is true if it has no temporal operator.
    pub(super) terms: Vec<(Term, bool)>,
    /// A behavior that satisfies a case is fair, and breaks the property of that name.
    pub(super) cases: Vec<Part<Case>>,
    /// A behavior that satisfies one of these is fair.
    pub(super) fair: Vec<Case>,
    /// The properties with a conjunct that could not be checked, and the reasons.
    pub unchecked: Vec<Part<Box<Problem>>>,
    /// Where a limit is reported.
    pub(super) at: Span,
}

impl Liveness {
    /// `specification` is the formula that has the fairness conditions.
    pub(crate) fn new(
        program: &Program,
        properties: &Properties,
        specification: Option<&Node>,
        at: Span,
    ) -> Fallible<Self> {
        let mut liveness = Self { at, ..Self::default() };
        if properties.rest.is_empty() {
            return Ok(liveness);
        }
        let fairness = liveness.fairness(program, specification);
        liveness.fair =
            fairness.clone().and_then(|conjuncts| liveness.cases_of(conjuncts)).unwrap_or_default();
        for Part { name, formula } in &properties.rest {
            let cases = fairness.clone().and_then(|mut conjuncts| {
                conjuncts.push(liveness.term(formula.as_ref().map_err(Clone::clone)?, false));
                liveness.cases_of(conjuncts)
            });
            match cases {
                Ok(cases) => liveness
                    .cases
                    .extend(cases.into_iter().map(|formula| Part { name: name.clone(), formula })),
                Err(problem) if is_uncheckable(&problem) => {
                    liveness.unchecked.push(Part { name: name.clone(), formula: problem });
                }
                Err(problem) => return Err(problem),
            }
        }
        Ok(liveness)
    }

    pub(crate) fn needs_graph(&self) -> bool {
        !self.cases.is_empty()
    }

    /// The specification's conjuncts, except its initial predicate and its next-state relation.
    fn fairness(&mut self, program: &Program, specification: Option<&Node>) -> Fallible<Vec<Id>> {
        let mut parts = Properties::default();
        if let Some(specification) = specification {
            parts.add(program, "", specification)?;
        }
        // The search enforces the initial predicate and `[][Next]_v`, but not conjuncts under a quantifier.
        let below =
            |parts: Vec<Part<Route>>| parts.into_iter().map(|part| part.formula).filter(Route::is_bound);
        let states = parts.always.into_iter().map(|part| Formula::State(part.formula));
        let always = states
            .chain(below(parts.steps).map(Formula::MayStep))
            .map(|formula| Formula::Always(Box::new(formula)));
        let always = always.chain(below(parts.initial).map(Formula::State)).map(Ok);
        parts
            .rest
            .into_iter()
            .map(|part| part.formula)
            .chain(always)
            .map(|formula| Ok(self.term(&formula?, true)))
            .collect()
    }

    fn add(&mut self, term: Term) -> Id {
        let is_plain = match &term {
            Term::Literal(..) => true,
            Term::And(parts) | Term::Or(parts) => parts.iter().all(|part| self.terms[*part].1),
            Term::Always(_) | Term::Eventually(_) => false,
        };
        self.terms.push((term, is_plain));
        self.terms.len() - 1
    }

    fn literal(&mut self, atom: Atom, truth: bool) -> Id {
        self.atoms.push(atom);
        self.add(Term::Literal(self.atoms.len() - 1, truth))
    }

    fn joined(&mut self, all: bool, parts: Vec<Id>) -> Id {
        self.add(if all { Term::And(parts) } else { Term::Or(parts) })
    }

    /// `[]inner` if `always`, or else `<>inner`.
    fn modal(&mut self, always: bool, inner: Id) -> Id {
        self.add(if always { Term::Always(inner) } else { Term::Eventually(inner) })
    }

    /// `[]<>inner` if `often`, or else `<>[]inner`.
    fn in_the_end(&mut self, often: bool, inner: Id) -> Id {
        let inner = self.modal(!often, inner);
        self.modal(often, inner)
    }

    /// The formula if `truth`, or else its negation.
    fn term(&mut self, formula: &Formula, truth: bool) -> Id {
        match formula {
            Formula::State(route) => self.literal(Atom::State(route.clone()), truth),
            Formula::MayStep(route) => self.literal(Atom::MayStep(route.clone()), truth),
            Formula::Step(route, _) => self.literal(Atom::Step(route.clone()), truth),
            Formula::Fair { strong, route } => {
                let disabled = self.literal(Atom::Enabled(route.clone()), !truth);
                let taken = self.literal(Atom::Taken(route.clone()), truth);
                if *strong {
                    let parts = vec![self.in_the_end(!truth, disabled), self.in_the_end(truth, taken)];
                    self.joined(!truth, parts)
                } else {
                    let either = self.joined(!truth, vec![disabled, taken]);
                    self.in_the_end(truth, either)
                }
            }
            Formula::Not(inner) => self.term(inner, !truth),
            Formula::And(parts) | Formula::Or(parts) => {
                let parts = parts.iter().map(|part| self.term(part, truth)).collect();
                self.joined(matches!(formula, Formula::And(_)) == truth, parts)
            }
            Formula::Always(inner) | Formula::Eventually(inner) => {
                let inner = self.term(inner, truth);
                self.modal(matches!(formula, Formula::Always(_)) == truth, inner)
            }
            Formula::Unknown(_) => unreachable!("the formula is checkable"),
        }
    }

    fn pair(&self, id: Id) -> Option<StreettPair> {
        let term = |id: &Id| &self.terms[*id].0;
        let plain = |id: &Id| self.terms[*id].1.then_some(*id);
        match term(&id) {
            Term::Always(inner) | Term::Eventually(inner) => match (term(&id), term(inner)) {
                (Term::Always(_), Term::Eventually(recurrent)) => {
                    Some(StreettPair { persistent: None, recurrent: Some(plain(recurrent)?) })
                }
                (Term::Eventually(_), Term::Always(persistent)) => {
                    Some(StreettPair { persistent: Some(plain(persistent)?), recurrent: None })
                }
                _ => None,
            },
            Term::Or(parts) if parts.len() == 2 => match (self.pair(parts[0])?, self.pair(parts[1])?) {
                (
                    StreettPair { persistent, recurrent: None },
                    StreettPair { persistent: None, recurrent },
                )
                | (
                    StreettPair { persistent: None, recurrent },
                    StreettPair { persistent, recurrent: None },
                ) => Some(StreettPair { persistent, recurrent }),
                _ => None,
            },
            _ => None,
        }
    }

    /// Multiplies out the outermost disjunctions.
    fn cases_of(&self, conjuncts: Vec<Id>) -> Fallible<Vec<Case>> {
        let mut cases = Vec::new();
        let mut open = vec![(conjuncts, Case::default())];
        let mut count = 0;
        while let Some((mut conjuncts, mut case)) = open.pop() {
            let Some(id) = conjuncts.pop() else {
                cases.push(case);
                continue;
            };
            match (self.pair(id), &self.terms[id]) {
                (Some(pair), _) => case.pairs.push(pair),
                (None, (Term::And(parts), false)) => conjuncts.extend(parts),
                (None, (Term::Or(parts), false)) => {
                    count += parts.len();
                    if count > MAX_CASES {
                        return Err(ErrorKind::Limit
                            .at(self.at, format!("it falls into more than {MAX_CASES} cases")));
                    }
                    open.extend(
                        parts.iter().rev().map(|part| ([&conjuncts[..], &[*part]].concat(), case.clone())),
                    );
                    continue;
                }
                (None, _) => case.rest.push(id),
            }
            open.push((conjuncts, case));
        }
        Ok(cases)
    }

    /// Whether a term without a temporal operator holds of a step.
    pub(super) fn holds(&self, id: Id, letter: &Letter) -> bool {
        match &self.terms[id].0 {
            Term::Literal(atom, truth) => has(letter, *atom) == *truth,
            Term::And(parts) => parts.iter().all(|part| self.holds(*part, letter)),
            Term::Or(parts) => parts.iter().any(|part| self.holds(*part, letter)),
            Term::Always(_) | Term::Eventually(_) => unreachable!("the term is plain"),
        }
    }

    /// The letter of the stuttering step of a state, and then those of its steps to `successors`.
    pub(crate) fn letters(
        &self,
        machine: &Machine<'_>,
        from: &Path,
        successors: &[Path],
    ) -> Fallible<Vec<Letter>> {
        let random = machine.random.get();
        let mut of_state: Letter = std::iter::repeat_n(0, self.atoms.len().div_ceil(64)).collect();
        for (place, atom) in self.atoms.iter().enumerate() {
            let holds = match atom {
                Atom::State(route) => machine.at(from).holds(route)?,
                Atom::Enabled(route) => machine.at(from).can_take(route)?,
                _ => false,
            };
            of_state[place / 64] |= u64::from(holds) << (place % 64);
        }
        let letter = |to: &Path| {
            let step = machine.between(from, to);
            let mut letter = of_state.clone();
            for (place, atom) in self.atoms.iter().enumerate() {
                let holds = match atom {
                    Atom::Taken(route) => has(&of_state, place - 1) && step.takes(route)?,
                    Atom::MayStep(route) => step.allows(route)?,
                    Atom::Step(route) => step.holds(route)?,
                    _ => false,
                };
                letter[place / 64] |= u64::from(holds) << (place % 64);
            }
            Ok(letter)
        };
        let letters = std::iter::once(from).chain(successors).map(letter).collect();
        if machine.random.get() != random {
            // An action that draws again would never count as taken.
            return Err(ErrorKind::Unsupported
                .at(self.at, "liveness or fairness draws at random; pass --skip-liveness"));
        }
        letters
    }
}
