//! Model-checks a specification, either by a breadth-first search with TLC's state counts or by random
//! simulation.

mod behavior;
mod checks;
mod conjuncts;
mod dead;
mod digests;
mod encodings;
mod expand;
mod parallel;
mod pool;
mod results;
mod search;
mod simulate;
mod storage;
mod symmetry;
mod trace_mismatch;

pub use results::{Broken, Counterexample, Explored, Limits, TraceMismatch, Unchecked, Watch};

use crate::error::{Error, Fallible};
use crate::eval::Cover;
use crate::spec::Spec;

impl Spec {
    /// Visits all states that satisfy the constraints, or simulates if the [`Setup`](crate::Setup) says so,
    /// and checks all that the configuration names. States are told apart by 128-bit digests.
    ///
    /// # Errors
    /// An expression has no value in a reachable state, or the configuration has no specification.
    pub fn explore(&self, limits: &Limits) -> Result<Explored, Error> {
        self.explore_watched(limits, &mut |_| true)
    }

    /// Like [`explore`](Self::explore), but reports progress to `watch`, which can stop the search.
    ///
    /// # Errors
    /// The same as for [`explore`](Self::explore).
    pub fn explore_watched(&self, limits: &Limits, watch: Watch<'_>) -> Result<Explored, Error> {
        self.explored(limits, watch).map_err(|problem| self.locate(&problem))
    }

    fn explored(&self, limits: &Limits, watch: Watch<'_>) -> Fallible<Explored> {
        // Such a model only evaluates its assumptions.
        if self.variables().is_empty() && self.behavior().is_err() {
            let counterexample =
                self.broken_postcondition()?.map(|broken| self.counterexample(broken, Vec::new(), None));
            return Ok(Explored {
                complete: true,
                taken: vec![0; self.labels().len()],
                counterexample,
                ..Explored::default()
            });
        }
        let runtime = self.program.runtime.as_ref();
        let simulation = runtime.and_then(|runtime| runtime.setup.simulation);
        let obstacle = match (simulation, &self.config().symmetry) {
            (Some(_), _) => Some("a simulation does not check liveness"),
            (_, Some(_)) => Some("SYMMETRY hides cycles and invents others; remove it to check liveness"),
            _ => None,
        };
        let limits = Limits {
            max_states: limits.max_states.min(u64::from(u32::MAX - 1)),
            deadlock: limits.deadlock && self.config().check_deadlock != Some(false),
            liveness: limits.liveness && obstacle.is_none(),
            workers: if self.needs_order() { 1 } else { limits.workers },
        };
        let cover = Cover::new(&self.program);
        let mut found = match simulation {
            Some(simulation) => simulate::run(self, simulation, &limits, &cover, watch)?,
            None if limits.workers > 1 => parallel::run(self, &limits, &cover, watch)?,
            None => search::run(self, &limits, &cover, watch)?,
        };
        if found.complete {
            found.never_taken = self.never_taken(&self.behavior()?.1, &cover);
        }
        for name in self.properties.beyond_safety().into_iter().filter(|_| !limits.liveness) {
            let why = obstacle.unwrap_or("liveness is skipped").to_owned();
            found.unchecked.push(Unchecked { name: name.to_owned(), why });
        }
        Ok(found)
    }

    /// Whether a formula of the configuration reads a register or a count of the search, or has an effect.
    fn needs_order(&self) -> bool {
        let config = self.config();
        let single = [&config.specification, &config.init, &config.next, &config.view].into_iter().flatten();
        let lists = [&config.invariants, &config.properties, &config.constraints, &config.action_constraints];
        let mut names = single.chain(lists.into_iter().flatten());
        names.any(|name| self.named(name).is_ok_and(|node| self.analysis.of(node).order))
    }
}
