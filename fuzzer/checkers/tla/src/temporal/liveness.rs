//! What a behavior that breaks a property must satisfy, as formulas over the facts of its steps.

use super::formula::Formula;
use super::{Part, Properties, is_beyond_us};
use crate::error::{ErrorKind, Fallible, Problem, Span};
use crate::eval::{Machine, Path, Route};
use crate::program::{Node, Program};
use smallvec::{SmallVec, smallvec};

/// Into how many cases the negation of one conjunct may fall, with the fairness of the specification.
const MAX_CASES: usize = 4096;

/// Which atoms hold of a step, as bits. Those of a state are about the state before the step.
pub(crate) type Letter = SmallVec<[u64; 2]>;

fn has(letter: &Letter, atom: usize) -> bool {
    letter[atom / 64] >> (atom % 64) & 1 == 1
}

enum Atom {
    State(Route),
    /// `ENABLED <<A>>_v`, of a fairness condition.
    Enabled(Route),
    /// `<<A>>_v` of the same, which is the atom before this one.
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

/// `<>[]calm \/ []<>answer`, where either may be missing. Fairness has this form, and a cycle alone decides it.
#[derive(Clone, Copy)]
pub(super) struct Pair {
    pub calm: Option<Id>,
    pub answer: Option<Id>,
}

/// A conjunction.
#[derive(Clone, Default)]
pub(super) struct Case {
    pub pairs: Vec<Pair>,
    /// For the automaton.
    pub rest: Vec<Id>,
}

/// The conjuncts of properties that need the state graph.
#[derive(Default)]
pub(crate) struct Liveness {
    atoms: Vec<Atom>,
    /// Each with whether it has no temporal operator.
    pub(super) terms: Vec<(Term, bool)>,
    /// A behavior that satisfies a case is fair, and breaks the property of that name.
    pub(super) cases: Vec<Part<Case>>,
    /// A behavior that satisfies one of these is fair.
    pub(super) fair: Vec<Case>,
    /// The properties that have a conjunct without cases.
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
                Err(problem) if is_beyond_us(&problem) => {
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

    /// The conjuncts of the specification but its initial predicate and its next-state relation.
    fn fairness(&mut self, program: &Program, specification: Option<&Node>) -> Fallible<Vec<Id>> {
        let mut parts = Properties::default();
        if let Some(specification) = specification {
            parts.add(program, "", specification)?;
        }
        // The search keeps to the initial predicate and to `[][Next]_v`, but knows nothing of what is below a quantifier.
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

    fn pair(&self, id: Id) -> Option<Pair> {
        let term = |id: &Id| &self.terms[*id].0;
        let plain = |id: &Id| self.terms[*id].1.then_some(*id);
        match term(&id) {
            Term::Always(inner) | Term::Eventually(inner) => match (term(&id), term(inner)) {
                (Term::Always(_), Term::Eventually(answer)) => {
                    Some(Pair { calm: None, answer: Some(plain(answer)?) })
                }
                (Term::Eventually(_), Term::Always(calm)) => {
                    Some(Pair { calm: Some(plain(calm)?), answer: None })
                }
                _ => None,
            },
            Term::Or(parts) if parts.len() == 2 => match (self.pair(parts[0])?, self.pair(parts[1])?) {
                (Pair { calm, answer: None }, Pair { calm: None, answer })
                | (Pair { calm: None, answer }, Pair { calm, answer: None }) => Some(Pair { calm, answer }),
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
        let chance = machine.chance.get();
        let mut of_state: Letter = smallvec![0; self.atoms.len().div_ceil(64)];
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
        if machine.chance.get() != chance {
            // An action that draws again would never count as taken.
            return Err(ErrorKind::Unsupported
                .at(self.at, "liveness or fairness draws at random; pass --skip-liveness"));
        }
        letters
    }
}
