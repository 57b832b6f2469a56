//! The values that a target is opened with.

use crate::contract::Contract;
use crate::settings::Settings;

/// What a target is opened with. Values are checked against the target before it is opened.
#[derive(Clone, Debug)]
pub struct Setup {
    /// Every setting of the target, defaults filled in.
    pub settings: Settings,
    /// The contract of the run, complete.
    pub contract: Contract,
    /// Lenses to compute, by full name (`pairs@model`); positions here are the `lens` of keys.
    pub lenses: Vec<String>,
}

impl Setup {
    /// The same setup with only the lenses that `is_kept` picks, and the position that each had here.
    pub(crate) fn with_lenses(&self, is_kept: impl Fn(&str) -> bool) -> (Self, Vec<u8>) {
        let kept = (0..).zip(&self.lenses).filter(|(_, name)| is_kept(name));
        let (positions, lenses) = kept.map(|(position, name): (u8, _)| (position, name.clone())).unzip();
        (Self { lenses, ..self.clone() }, positions)
    }
}

/// Settings that are valid one by one, but not together.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct SetupError(pub String);
