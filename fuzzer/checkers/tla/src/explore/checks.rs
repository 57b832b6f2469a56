//! What a search and a simulation both ask of a specification, besides its steps.

use super::results::{Broken, Limits};
use crate::error::{ErrorKind, Fallible};
use crate::eval::{MUCH_WORK, Machine, Path};
use crate::spec::Spec;
use crate::surroundings::Progress;
use crate::temporal::Liveness;
use std::rc::Rc;

impl Spec {
    /// Why a pass may mean less than its user thinks. Ask after the search, which may read a file.
    pub fn cautions(&self, limits: &Limits) -> Vec<String> {
        let config = self.config();
        let judges_ends = limits.deadlock || !config.postconditions.is_empty();
        let mut cautions = Vec::new();
        let has_formulas = !config.invariants.is_empty() || !config.properties.is_empty();
        if !judges_ends && !has_formulas && !self.variables().is_empty() {
            cautions.push("the configuration names nothing to check".to_owned());
        }
        let mut names = config.invariants.iter().chain(&config.properties);
        let asks_search = names.any(|name| self.named(name).is_ok_and(|node| self.survey.of(node).order));
        let has_liveness = limits.liveness && !self.properties.beyond_safety().is_empty();
        if self.has_recordings() && !judges_ends && !asks_search && !has_liveness {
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
            match Machine::new(&self.program, MUCH_WORK).before(&nothing).truth(self.named(name)?, None) {
                Ok(true) => {}
                Err(problem) if problem.kind != ErrorKind::Assertion => return Err(problem),
                _ => return Ok(Some(Broken::Postcondition(name.text.clone()))),
            }
        }
        Ok(None)
    }

    /// Tells `TLCGet` the counts.
    pub(super) fn report(&self, progress: Progress) {
        self.program.surroundings.iter().for_each(|surroundings| surroundings.progress.set(progress));
    }

    pub(super) fn exits(&self) -> bool {
        self.program.surroundings.as_ref().is_some_and(|surroundings| surroundings.exits.get())
    }
}
