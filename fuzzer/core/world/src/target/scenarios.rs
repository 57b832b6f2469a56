//! The scenarios that a target declares, and the one that its worlds match.

use super::{Setup, Target};
use crate::scenario::Scenario;
use crate::simulation::environment::Watching;
use std::sync::Arc;

#[derive(Clone, Default)]
pub(super) struct Scenarios {
    /// Each name with its stages, as they were written.
    declared: Vec<(String, Vec<String>)>,
    watched: Option<Arc<Scenario>>,
}

impl Target {
    /// Declares a scenario: a situation as ordered stages, such as `["became-leader at a", "crash at a"]`. A
    /// campaign whose goal has this name brings it about, and looks for a failure from there. That campaign
    /// also checks the stages. A later scenario replaces an earlier one with the same name.
    #[must_use]
    pub fn scenario(mut self, name: &str, stages: &[impl AsRef<str>]) -> Self {
        let declared = &mut self.scenarios.declared;
        declared.retain(|(known, _)| known != name);
        declared.push((name.to_owned(), stages.iter().map(|stage| stage.as_ref().to_owned()).collect()));
        self
    }

    /// The declared scenarios with their stages.
    #[doc(hidden)]
    pub fn scenarios(&self) -> &[(String, Vec<String>)] {
        &self.scenarios.declared
    }

    /// The same target, whose executions [match](crate::Enabled::scenario) this scenario if they compute
    /// coverage.
    #[doc(hidden)]
    #[must_use]
    pub fn watched_by(mut self, scenario: Scenario) -> Self {
        self.scenarios.watched = Some(Arc::new(scenario));
        self
    }

    /// That scenario.
    #[doc(hidden)]
    pub fn watched(&self) -> Option<&Scenario> {
        self.scenarios.watched.as_deref()
    }

    /// The predicates with this setup.
    #[doc(hidden)]
    pub fn predicates_with(&self, setup: &Setup) -> Vec<misrule_models::predicates::PredicateName> {
        (self.predicates)(setup)
    }

    pub(super) fn watching(&self, setup: &Setup) -> Option<Box<Watching>> {
        let scenario = self.scenarios.watched.clone()?;
        Some(Box::new(Watching::new(scenario, self.predicates_with(setup))))
    }
}
