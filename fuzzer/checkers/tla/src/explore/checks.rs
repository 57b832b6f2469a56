//! What a search and a simulation both ask of a specification, besides its steps.

use super::results::{Broken, Limits};
use crate::error::{ErrorKind, Fallible};
use crate::eval::{MUCH_WORK, Machine, Path};
use crate::spec::Spec;
use crate::surroundings::Progress;
use crate::temporal::Liveness;
use std::rc::Rc;

impl Spec {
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
