//! `Target::observed`: a specification beside any checker and model.

use super::{Setup, SetupError, Target};
use crate::adapter::observe::{Observer, has_spec_lens, spec_lens_name};
use crate::simulation::environment::Observing;
use misrule_models::model_lens_name;
use std::sync::Arc;

type Make = dyn Fn(&Setup) -> Result<Box<dyn Observer>, SetupError> + Send + Sync;

/// A target's observer, and whether the target's own checkers are off.
#[derive(Clone, Default)]
pub(super) struct Observed {
    make: Option<Arc<Make>>,
    ignores_checkers: bool,
}

impl Observed {
    /// Also returns the setup for the checker and the model, which leaves out the observer's lenses.
    pub(super) fn open(&self, setup: &Setup) -> Result<(Option<Observing>, Setup), SetupError> {
        let observer = self.make.as_ref().map(|make| make(setup)).transpose()?;
        if observer.is_none() {
            return Ok((self.ignores_checkers.then(|| Observing::new(None, true, None)), setup.clone()));
        }
        let (rest, positions) = setup.with_lenses(|name| spec_lens_name(name).is_none());
        let positions = has_spec_lens(&setup.lenses).then_some(positions);
        Ok((Some(Observing::new(observer, self.ignores_checkers, positions)), rest))
    }
}

impl Target {
    /// The same target with this observer, which replaces any earlier one. `make` gets the whole setup,
    /// and the observer makes the keys of the lenses named `NAME@spec` there.
    #[must_use]
    pub fn observed(
        &self,
        make: impl Fn(&Setup) -> Result<Box<dyn Observer>, SetupError> + Send + Sync + 'static,
    ) -> Self {
        let mut target = self.unobserved();
        target.observed.make = Some(Arc::new(make));
        target
    }

    /// The same target without its observer and the observer's lenses.
    #[must_use]
    pub fn unobserved(&self) -> Self {
        let mut target = self.clone();
        target.observed.make = None;
        target.lenses.retain(|lens| spec_lens_name(lens).is_none());
        target
    }

    /// Whether a specification follows the target.
    pub fn has_observer(&self) -> bool {
        self.observed.make.is_some()
    }

    /// Turns off the target's checker, its model, `always!` and recoveries, to see what an observer catches
    /// alone. Panics and other failures of a node remain. The checker still makes keys, up to its first
    /// violation in an execution.
    #[must_use]
    pub fn unchecked(mut self) -> Self {
        self.observed.ignores_checkers = true;
        self.model = None;
        self.lenses.retain(|lens| model_lens_name(lens).is_none());
        self.with_model.clear();
        self.properties.clear();
        self
    }
}
