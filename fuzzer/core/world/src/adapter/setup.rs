//! The values that a target is opened with.

use crate::adapter::settings::Settings;
use crate::schedule::contract::Contract;
use std::fmt::Display;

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

/// Why a target cannot be opened, such as settings that are valid one by one, but not together.
///
/// If one setting or the contract is at fault, make the error with [`of_setting`](Self::of_setting) or
/// [`of_contract`](Self::of_contract). misrule then points at that line of a schedule or a campaign.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct SetupError(pub String);

// Targets build the struct from a text, so it can gain no field. The start of the text says what is at fault.
impl SetupError {
    const SETTING: &str = "setting `";
    const CONTRACT: &str = "contract: ";

    /// An error in a setting. `path` is its name, or `NAME.KEY` for a key of a table.
    ///
    /// ```
    /// # use misrule_world::SetupError;
    /// let error = SetupError::of_setting("nodes", "it must be odd");
    /// assert_eq!(error.to_string(), "setting `nodes`: it must be odd");
    /// assert_eq!(error.setting(), Some("nodes"));
    /// ```
    pub fn of_setting(path: &str, why: impl Display) -> Self {
        Self(format!("{}{path}`: {why}", Self::SETTING))
    }

    /// An error in the contract.
    pub fn of_contract(why: impl Display) -> Self {
        Self(format!("{}{why}", Self::CONTRACT))
    }

    /// The path that was given to [`of_setting`](Self::of_setting).
    pub fn setting(&self) -> Option<&str> {
        self.0.strip_prefix(Self::SETTING)?.split_once("`: ").map(|(path, _)| path)
    }

    /// Whether the error came from [`of_contract`](Self::of_contract).
    pub fn is_of_contract(&self) -> bool {
        self.0.starts_with(Self::CONTRACT)
    }
}
