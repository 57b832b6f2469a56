//! The values that a target is opened with.

use crate::adapter::settings::Settings;
use crate::schedule::contract::Contract;

/// The options that a target is opened with. misrule checks them against the target first.
#[derive(Clone, Debug)]
pub struct Setup {
    /// Every setting of the target, with defaults filled in.
    pub settings: Settings,
    /// The complete contract.
    pub contract: Contract,
    /// The lenses to compute, by full name, such as `pairs@model`. A key's `lens` is an index into this list.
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
