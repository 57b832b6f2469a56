//! The settings and contracts that a campaign varies, and their combinations.

use crate::target::settings_with;
use misrule_world::{Contract, Settings, Setup, SetupError, Target};
use serde::{Deserialize, Serialize};
use std::fmt;

/// The part of a setup that an [`Axis`] changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Subject {
    /// The setting with this name.
    Setting(&'static str),
    /// The contract. Each value overrides some of its words.
    Contract,
}

/// One setting, or one part of the contract, and the values that it can take.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Axis {
    /// The setting or contract that varies.
    pub subject: Subject,
    /// Its values. The first is the usual one, which the minimizer returns to.
    pub values: Vec<String>,
}

impl Axis {
    /// The name of the axes of the contract.
    pub const CONTRACT: &str = "contract";
    /// The value of a contract axis that overrides nothing.
    pub const UNCHANGED: &str = "default";
    /// The most values of an axis.
    pub const VALUES_MAX: usize = 1 << Combination::BITS;

    /// Its name on the command line.
    pub fn name(&self) -> &'static str {
        match self.subject {
            Subject::Setting(name) => name,
            Subject::Contract => Self::CONTRACT,
        }
    }

    /// One of its values with its name: `nodes=5`.
    pub fn assignment(&self, value: usize) -> String {
        format!("{}={}", self.name(), self.values[value])
    }
}

/// As `--vary` takes it: `nodes=3/5/7`.
impl fmt::Display for Axis {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}", self.name(), self.values.join("/"))
    }
}

/// The position of one value on each axis. The default has all the usual values.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Combination(u128);

impl Combination {
    const BITS: usize = 4;

    /// The position of its value on an axis.
    pub fn on(self, axis: usize) -> usize {
        (self.0 >> (axis * Self::BITS)) as usize % Axis::VALUES_MAX
    }

    /// This combination with another value on one axis.
    #[must_use]
    pub fn with(self, axis: usize, value: usize) -> Self {
        debug_assert!(value < Axis::VALUES_MAX, "a value must not spill into the next axis");
        Self(self.0 ^ (((self.on(axis) ^ value) as u128) << (axis * Self::BITS)))
    }
}

/// The axes that a campaign varies. Without any, the only combination is the campaign's own setup.
#[derive(Clone, Debug, Default)]
pub struct Varied {
    /// The axes. Contract axes apply in this order.
    pub axes: Vec<Axis>,
}

impl Varied {
    /// The maximum number of axes.
    pub const AXES_MAX: usize = u128::BITS as usize / Combination::BITS;

    /// Whether nothing varies.
    pub fn is_empty(&self) -> bool {
        self.axes.is_empty()
    }

    /// `base` with the values of a combination.
    ///
    /// # Errors
    /// Its contracts contradict each other.
    pub fn setup(
        &self,
        target: &Target,
        base: &Setup,
        combination: Combination,
    ) -> Result<Setup, SetupError> {
        if self.is_empty() {
            return Ok(base.clone());
        }
        let values = self.axes.iter().enumerate().filter_map(|(at, axis)| match axis.subject {
            Subject::Setting(name) => Some((name, axis.values[combination.on(at)].as_str())),
            Subject::Contract => None,
        });
        let settings =
            settings_with(target, &base.settings, values).map_err(|error| SetupError(error.to_string()))?;
        Ok(Setup {
            settings,
            contract: self.contract(base.contract, combination)?,
            lenses: base.lenses.clone(),
        })
    }

    /// `contract` with the overrides of this combination.
    ///
    /// # Errors
    /// The overrides contradict each other.
    pub fn contract(&self, mut contract: Contract, combination: Combination) -> Result<Contract, SetupError> {
        for (at, axis) in self.axes.iter().enumerate() {
            let words = &axis.values[combination.on(at)];
            if axis.subject == Subject::Contract && words != Axis::UNCHANGED {
                contract = contract.overridden(words).map_err(|error| SetupError(error.to_string()))?;
            }
        }
        Ok(contract)
    }

    /// The combination that turns `base` into these settings and this contract, as far as the axes have their
    /// values. It has the usual value elsewhere.
    pub fn nearest(&self, base: &Setup, settings: &Settings, contract: Contract) -> Combination {
        // The overrides of several axes may overlap, so only whole contracts can be compared.
        let mut contracts = vec![Combination::default()];
        for (at, axis) in self.axes.iter().enumerate().filter(|(_, axis)| axis.subject == Subject::Contract) {
            let each = |known: Combination| (0..axis.values.len()).map(move |value| known.with(at, value));
            contracts = contracts.into_iter().flat_map(each).collect();
        }
        let fits = |combination: &Combination| self.contract(base.contract, *combination) == Ok(contract);
        let mut nearest = contracts.into_iter().find(fits).unwrap_or_default();
        for (at, axis) in self.axes.iter().enumerate() {
            let Subject::Setting(name) = axis.subject else { continue };
            let value = axis.values.iter().position(|value| value == settings.word(name));
            nearest = nearest.with(at, value.unwrap_or(0));
        }
        nearest
    }

    /// The values of a combination that are not the usual ones, each with its name.
    pub fn departures(&self, combination: Combination) -> Vec<String> {
        self.departing(combination).map(|(axis, value)| axis.assignment(value)).collect()
    }

    /// The axes on which a combination has an unusual value, each with the position of that value.
    fn departing(&self, combination: Combination) -> impl Iterator<Item = (&Axis, usize)> {
        let values = self.axes.iter().enumerate().map(move |(at, axis)| (axis, combination.on(at)));
        values.filter(|(_, value)| *value > 0)
    }
}

/// The combination that one execution has drawn, with its context.
#[derive(Clone, Copy, Debug)]
pub struct Drawn<'a> {
    /// The campaign's axes.
    pub varied: &'a Varied,
    /// The campaign's own setup.
    pub base: &'a Setup,
    /// The execution's values.
    pub combination: Combination,
}

impl Drawn<'_> {
    /// The settings that differ from the campaign's own setup, each with its usual value.
    pub fn usual(&self) -> Vec<(String, String)> {
        let names = self.varied.departing(self.combination).filter_map(|(axis, _)| match axis.subject {
            Subject::Setting(name) => Some(name),
            Subject::Contract => None,
        });
        names.map(|name| (name.to_owned(), self.base.settings.word(name).to_owned())).collect()
    }
}
