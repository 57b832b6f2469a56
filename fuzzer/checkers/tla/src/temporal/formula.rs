//! A temporal formula with its calls and quantifiers unfolded.

use super::is_uncheckable;
use crate::error::{ErrorKind, Fallible, Problem, Span};
use crate::eval::{Context, DEFAULT_FUEL, Hop, Level, Machine, Path, Route};
use crate::program::{Node, Op, Program, Temporal};
use std::rc::Rc;

/// How many parts a formula may have, and how deep they may nest.
const MAX_PARTS: usize = 100_000;
const MAX_DEPTH: usize = 200;

pub(super) enum Formula {
    /// A predicate of the first state.
    State(Route),
    /// `[A]_v`, of the first step.
    MayStep(Route),
    /// Any other action, of the first step.
    Step(Route, Span),
    Fair {
        strong: bool,
        route: Route,
    },
    Not(Box<Self>),
    /// A conjunction; `TRUE` if empty.
    And(Vec<Self>),
    /// A disjunction; `FALSE` if empty.
    Or(Vec<Self>),
    Always(Box<Self>),
    Eventually(Box<Self>),
    /// A part that misrule cannot check. The other parts may still be checkable.
    Unknown(Box<Problem>),
}

impl Formula {
    fn constant(truth: bool) -> Self {
        if truth { Self::And(Vec::new()) } else { Self::Or(Vec::new()) }
    }

    fn truth(&self) -> Option<bool> {
        match self {
            Self::And(parts) | Self::Or(parts) if parts.is_empty() => Some(matches!(self, Self::And(_))),
            _ => None,
        }
    }

    fn not(self) -> Self {
        self.truth().map_or_else(|| Self::Not(Box::new(self)), |truth| Self::constant(!truth))
    }

    /// A conjunction if `all`, or else a disjunction. It stops at a constant that decides, since that may
    /// guard the rest.
    fn joined(all: bool, parts: impl IntoIterator<Item = Fallible<Self>>) -> Fallible<Self> {
        let mut open = Vec::new();
        for part in parts {
            let part = part?;
            match part.truth() {
                Some(truth) if truth == all => {}
                Some(_) => return Ok(part),
                None => open.push(part),
            }
        }
        Ok(match open.len() {
            1 => open.remove(0),
            _ if all => Self::And(open),
            _ => Self::Or(open),
        })
    }

    /// Returns the formula, or the reason why it cannot be checked.
    pub(super) fn checkable(self) -> Fallible<Self> {
        let mut open = vec![(&self, false)];
        while let Some((part, is_below)) = open.pop() {
            match part {
                Self::Unknown(problem) => return Err(problem.clone()),
                Self::Step(_, span) if !is_below => {
                    return Err(ErrorKind::Unsupported.at(*span, "an action is no property; write [][A]_v"));
                }
                Self::MayStep(route) if !is_below => {
                    return Err(ErrorKind::Unsupported.at(route.root().span, "[A]_v needs [] before it"));
                }
                Self::Not(inner) => open.push((inner, is_below)),
                Self::Always(inner) | Self::Eventually(inner) => open.push((inner, true)),
                Self::And(parts) | Self::Or(parts) => open.extend(parts.iter().map(|part| (part, is_below))),
                _ => {}
            }
        }
        Ok(self)
    }
}

/// # Errors
/// A constant in it has no value.
pub(super) fn of(program: &Program, node: &Node) -> Fallible<Formula> {
    let machine = Machine::new(program, DEFAULT_FUEL);
    let nothing = Path::at(Rc::new([]));
    let formula = Unfolder { machine: &machine, constants: machine.before(&nothing), parts: 0 }
        .formula(&Route::to(node));
    formula.or_else(
        |problem| if is_uncheckable(&problem) { Ok(Formula::Unknown(problem)) } else { Err(problem) },
    )
}

struct Unfolder<'a> {
    machine: &'a Machine<'a>,
    constants: Context<'a>,
    parts: usize,
}

/// The properties of a node that the unfolder needs.
struct Form {
    op: Op,
    children: usize,
    span: Span,
    level: Level,
}

impl Unfolder<'_> {
    fn form(&self, route: &Route) -> Fallible<Form> {
        self.machine.inspect(route, |node, level| Form {
            op: node.op.clone(),
            children: node.children.len(),
            span: node.span,
            level,
        })
    }

    fn formula(&mut self, route: &Route) -> Fallible<Formula> {
        let form = self.form(route)?;
        self.parts += 1;
        if self.parts > MAX_PARTS || route.depth() > MAX_DEPTH {
            let message = format!("a temporal formula may have {MAX_PARTS} parts, nested {MAX_DEPTH} deep");
            return Err(ErrorKind::Limit.at(form.span, message));
        }
        match crate::resolve::deeper(|| self.unfolded(route, &form)) {
            Err(problem) if is_uncheckable(&problem) && self.parts <= MAX_PARTS => {
                Ok(Formula::Unknown(problem))
            }
            result => result,
        }
    }

    fn child(&mut self, route: &Route, place: usize) -> Fallible<Formula> {
        self.formula(&route.then(Hop::Child(place)))
    }

    fn unfolded(&mut self, route: &Route, form: &Form) -> Fallible<Formula> {
        let unsupported = |message: &str| Err(ErrorKind::Unsupported.at(form.span, message));
        match (&form.op, form.level) {
            // A whole property that is constant is instead checked as a predicate of the initial states.
            (_, Level::Constant) if route.depth() > 0 => self.constants.holds(route).map(Formula::constant),
            (_, Level::Constant | Level::State) => Ok(Formula::State(route.clone())),
            (Op::Call(_) | Op::CallLocal(_) | Op::Let | Op::Local(_), _) => {
                self.formula(&route.then(Hop::Enter))
            }
            (Op::Once(_), _) => self.child(route, 0),
            (Op::MayStep, Level::Step) => Ok(Formula::MayStep(route.clone())),
            (_, Level::Step) => Ok(Formula::Step(route.clone(), form.span)),
            (Op::And | Op::Or, _) => Formula::joined(
                matches!(form.op, Op::And),
                (0..form.children).map(|place| self.child(route, place)),
            ),
            (Op::Not, _) => self.child(route, 0).map(Formula::not),
            (Op::Implies, _) => {
                let unless = self.child(route, 0)?.not();
                Formula::joined(
                    false,
                    std::iter::once(Ok(unless)).chain(std::iter::once_with(|| self.child(route, 1))),
                )
            }
            (Op::Equivalent, _) => {
                let right = self.child(route, 1)?;
                let opposite = self.child(route, 1)?.not();
                self.choice(route, 0, right, opposite)
            }
            (Op::Case, _) => self.arms(route, 0, form),
            (Op::Forall | Op::Exists, _) => {
                let set = route.then(Hop::Child(0));
                if self.form(&set)?.level > Level::Constant {
                    return unsupported("a temporal formula is quantified over a set that is not constant");
                }
                let elements = self.constants.elements(&set)?;
                let parts =
                    elements.iter().map(|element| self.formula(&route.then(Hop::Bind(element.clone()))));
                Formula::joined(matches!(form.op, Op::Forall), parts)
            }
            (Op::Temporal(Temporal::Always), _) => Ok(Formula::Always(Box::new(self.child(route, 0)?))),
            (Op::Temporal(Temporal::Eventually), _) => {
                Ok(Formula::Eventually(Box::new(self.child(route, 0)?)))
            }
            (Op::Temporal(Temporal::LeadsTo), _) => {
                let unless = self.child(route, 0)?.not();
                let then = Formula::Eventually(Box::new(self.child(route, 1)?));
                Ok(Formula::Always(Box::new(Formula::Or(vec![unless, then]))))
            }
            (Op::Temporal(Temporal::Fair { strong, .. }), _) => {
                Ok(Formula::Fair { strong: *strong, route: route.clone() })
            }
            _ => unsupported("misrule, like TLC, cannot check a temporal formula of this form"),
        }
    }

    /// An `IF` or a `CASE`, from the child `first` on.
    fn arms(&mut self, route: &Route, first: usize, form: &Form) -> Fallible<Formula> {
        if first + 1 == form.children {
            return self.child(route, first);
        }
        if first == form.children {
            return Err(ErrorKind::Unsupported.at(form.span, "a CASE of temporal formulas needs OTHER"));
        }
        if first > MAX_DEPTH {
            return Err(ErrorKind::Limit.at(form.span, "this CASE of temporal formulas has too many arms"));
        }
        match self.child(route, first)?.truth() {
            Some(true) => self.child(route, first + 1),
            Some(false) => self.arms(route, first + 2, form),
            None => {
                let then = self.child(route, first + 1)?;
                let otherwise = self.arms(route, first + 2, form)?;
                self.choice(route, first, then, otherwise)
            }
        }
    }

    /// `IF` the child at `place` `THEN first ELSE second`. It unfolds the child twice, so that both copies
    /// count as parts.
    fn choice(&mut self, route: &Route, place: usize, first: Formula, second: Formula) -> Fallible<Formula> {
        let then = Formula::joined(true, [self.child(route, place), Ok(first)]);
        let otherwise = Formula::joined(true, [self.child(route, place).map(Formula::not), Ok(second)]);
        Formula::joined(false, [then, otherwise])
    }
}
