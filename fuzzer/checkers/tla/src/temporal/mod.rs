//! `PROPERTY` and fairness.
//!
//! The conjuncts of a property that speak of initial states, of each state or of each step are checked during
//! the search. For the rest, the state graph is searched for a fair cycle that satisfies their negation.

mod automaton;
mod formula;
mod graph;
mod lasso;
mod liveness;

pub(crate) use graph::Graph;
pub(crate) use lasso::Lasso;
pub(crate) use liveness::{Letter, Liveness};

use crate::error::{ErrorKind, Fallible, Problem};
use crate::eval::Route;
use crate::program::{Node, Op, Program};
use crate::value::Value;
use formula::Formula;

/// A conjunct of the property of this name.
#[derive(Clone)]
pub(crate) struct Part<T> {
    pub name: String,
    pub formula: T,
}

/// The configuration's properties, taken apart.
#[derive(Default)]
pub(crate) struct Properties {
    /// `P`.
    pub initial: Vec<Part<Route>>,
    /// `[]P`.
    pub always: Vec<Part<Route>>,
    /// `[][A]_v`.
    pub steps: Vec<Part<Route>>,
    /// The other conjuncts, or why misrule cannot check one.
    rest: Vec<Part<Fallible<Formula>>>,
}

/// Whether a problem leaves a property unchecked. Any other one is a fault of the specification.
fn is_uncheckable(problem: &Problem) -> bool {
    matches!(problem.kind, ErrorKind::Unsupported | ErrorKind::Limit)
}

impl Properties {
    pub(crate) fn add(&mut self, program: &Program, name: &str, property: &Node) -> Fallible<()> {
        let falsity =
            Node { op: Op::Const(Value::Bool(false)), children: Box::new([]), picks: true, ..*property };
        self.sort(name, formula::of(program, property)?, false, &Route::to(&falsity));
        Ok(())
    }

    /// Files each conjunct under its form. `always` is true under `[]`. `falsity` is `FALSE` with the
    /// property's source position.
    fn sort(&mut self, name: &str, formula: Formula, always: bool, falsity: &Route) {
        let part = |formula| Part { name: name.to_owned(), formula };
        match formula {
            Formula::And(parts) => parts.into_iter().for_each(|part| self.sort(name, part, always, falsity)),
            Formula::Always(inner) => self.sort(name, *inner, true, falsity),
            Formula::Or(parts) if parts.is_empty() => self.initial.push(part(falsity.clone())),
            Formula::State(route) if always => self.always.push(part(route)),
            Formula::State(route) => self.initial.push(part(route)),
            Formula::MayStep(route) if always => self.steps.push(part(route)),
            _ => {
                let formula = if always { Formula::Always(Box::new(formula)) } else { formula };
                self.rest.push(Part { name: name.to_owned(), formula: formula.checkable() });
            }
        }
    }

    pub(crate) fn is_only_initial(&self, name: &str) -> bool {
        let has = |parts: &[Part<Route>]| parts.iter().any(|part| part.name == name);
        has(&self.initial) && !has(&self.always) && !has(&self.steps) && !self.beyond_safety().contains(&name)
    }

    /// The distinct properties that have a conjunct other than `P`, `[]P` and `[][A]_v`.
    pub(crate) fn beyond_safety(&self) -> Vec<&str> {
        let mut names: Vec<&str> = self.rest.iter().map(|part| part.name.as_str()).collect();
        names.dedup();
        names
    }
}
