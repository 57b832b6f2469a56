//! A failing execution, before it is minimized.

use crate::outline::Outline;
use misrule_engine::bugs::{Faults, OnBase};
use misrule_engine::{Capture, Class, Combination, Failure, Fingerprint, Source};
use misrule_models::stable_hash;
use misrule_world::{Choice, Violation};
use serde::{Deserialize, Serialize};

/// A failing execution, as it was found.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Found {
    /// Its identifier: a hash of the fingerprint and the choices.
    pub key: u64,
    /// What failed.
    pub violation: Violation,
    /// Its fingerprint.
    pub fingerprint: Fingerprint,
    /// The choices, as executed.
    pub choices: Vec<Choice>,
    /// The number of the execution, counted from 1: within its task at first, and within the campaign once
    /// merged.
    pub execution: u64,
    /// Steps executed by then.
    pub steps: u64,
    /// The trace of the execution, if nodes are processes.
    pub captured: Option<Capture>,
    /// The seed of the target's own draws, if it may differ from the campaign's.
    pub seed: Option<u64>,
    /// Its values of the settings that vary.
    pub combination: Combination,
    /// Its outline, if it was kept only because that is unlike earlier ones.
    pub outlier: Option<Outline>,
    /// Whether it was kept for its number among the failing executions, and not for being unlike them.
    pub is_sampled: bool,
    /// The faults that it needs, if nodes are processes and the search goes on after it.
    pub needs: Option<Faults>,
    /// Whether open bugs name its property, but it lacks a need of each. It is then likely to be new.
    pub lacks_need: bool,
    /// The answer of the base build, if the execution ends its process and so gets no job.
    pub base: Option<OnBase>,
}

impl Found {
    /// A failure of the `execution`-th execution, after this many steps in all.
    pub fn new(violation: Violation, choices: Vec<Choice>, execution: u64, steps: u64) -> Self {
        let fingerprint = Fingerprint::of(&violation);
        let key = Self::key(fingerprint, &choices);
        Self {
            key,
            violation,
            fingerprint,
            choices,
            execution,
            steps,
            captured: None,
            seed: None,
            combination: Combination::default(),
            outlier: None,
            is_sampled: true,
            needs: None,
            lacks_need: false,
            base: None,
        }
    }

    /// The key of an execution that failed with this fingerprint.
    pub fn key(fingerprint: Fingerprint, choices: &[Choice]) -> u64 {
        stable_hash(&(fingerprint.0, choices))
    }

    /// Marks it as an outlier. Those are minimized differently, so the same choices get another key.
    pub(crate) fn into_outlier(self, outline: Outline) -> Self {
        Self { key: !self.key, outlier: Some(outline), is_sampled: false, ..self }
    }

    /// The [key](fn@Self::key) of its fingerprint and choices, even if it is an outlier.
    pub fn execution_key(&self) -> u64 {
        if self.outlier.is_some() { !self.key } else { self.key }
    }

    /// The failure, not minimized.
    pub fn as_found(&self) -> Failure {
        let Self { violation, choices, captured, seed, combination, .. } = self.clone();
        if captured.is_some() {
            return Failure { seed, combination, ..Failure::as_captured(violation, choices, captured) };
        }
        let (class, evidence) = match Source::of(&self.violation) {
            Some(Source::Regression) => {
                (Class::Implementation, "an entry of the regression corpus behaves otherwise than recorded")
            }
            Some(Source::Process) => (Class::Implementation, "the process of the target ends"),
            _ => (Class::Unsure, "it was not minimized"),
        };
        Failure { seed, combination, ..Failure::as_found(violation, choices, class, evidence) }
    }

    /// An entry of the regression corpus is minimal already, and a schedule that kills its process cannot run
    /// in a worker.
    pub(crate) fn can_be_minimized(&self) -> bool {
        !matches!(Source::of(&self.violation), Some(Source::Regression | Source::Process))
    }
}
