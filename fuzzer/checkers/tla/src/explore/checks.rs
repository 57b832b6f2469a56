//! Checks that exhaustive search and simulation share.

use super::results::{Broken, Limits};
use crate::error::{ErrorKind, Fallible};
use crate::eval::{DEFAULT_FUEL, Machine, Path};
use crate::runtime::Progress;
use crate::spec::Spec;
use crate::temporal::Liveness;
use std::rc::Rc;

impl Spec {
    /// Warnings that a pass may prove less than the user expects. Call this after the search, because they
    /// depend on which files it read.
    pub fn cautions(&self, limits: &Limits) -> Vec<String> {
        let config = self.config();
        let checks_ends = limits.deadlock || !config.postconditions.is_empty();
        let mut cautions = Vec::new();
        let has_formulas = !config.invariants.is_empty() || !config.properties.is_empty();
        if !checks_ends && !has_formulas && !self.variables().is_empty() {
            cautions.push("the configuration names nothing to check".to_owned());
        }
        let mut names = config.invariants.iter().chain(&config.properties);
        let asks_search = names.any(|name| self.named(name).is_ok_and(|node| self.analysis.of(node).order));
        let has_liveness = limits.liveness && !self.properties.beyond_safety().is_empty();
        if self.has_recordings() && !checks_ends && !asks_search && !has_liveness {
            cautions.push(
                "a trace that gets stuck may pass too: no POSTCONDITION or PROPERTY needs its end".to_owned(),
            );
        }
        for name in config.properties.iter().filter(|name| self.properties.is_only_initial(&name.text)) {
            let name = &name.text;
            cautions.push(format!(
                "the property {name} is only about the initial states; an INVARIANT is about all"
            ));
        }
        cautions
    }

    pub(super) fn liveness(&self, limits: &Limits) -> Fallible<Liveness> {
        if !limits.liveness {
            return Ok(Liveness::default());
        }
        let config = self.config();
        let specification = config.specification.as_ref().map(|name| self.named(name)).transpose()?;
        let at = config.properties.first().map_or(self.title, |name| name.span);
        Liveness::new(&self.program, &self.properties, specification, at)
    }

    /// The first `POSTCONDITION` that is false.
    pub(super) fn broken_postcondition(&self) -> Fallible<Option<Broken>> {
        let nothing = Path::at(Rc::new([]));
        for name in &self.config().postconditions {
            match Machine::new(&self.program, DEFAULT_FUEL).before(&nothing).truth(self.named(name)?, None) {
                Ok(true) => {}
                Err(problem) if problem.kind != ErrorKind::Assertion => return Err(problem),
                _ => return Ok(Some(Broken::Postcondition(name.text.clone()))),
            }
        }
        Ok(None)
    }

    /// Publishes the counts for `TLCGet`.
    pub(super) fn report(&self, progress: Progress) {
        self.program.runtime.iter().for_each(|runtime| runtime.progress.set(progress));
    }

    pub(super) fn exits(&self) -> bool {
        self.program.runtime.as_ref().is_some_and(|runtime| runtime.exits.get())
    }
}
