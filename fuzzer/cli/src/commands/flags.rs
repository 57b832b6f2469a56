//! Flags that several commands share, and the headings that flags stand under.

use crate::exit::Error;
use crate::session::Session;
use crate::{numbers, resolve};
use clap::{Args, ValueHint};
use misrule_files::spec::{Given, Spec};
use misrule_world::{Setup, Target};

pub(super) const TARGET: &str = "Target";
pub(super) const BUDGET: &str = "Budget";
pub(super) const SEARCH: &str = "Search";
pub(super) const SPECIFICATION: &str = "Specification";
pub(super) const WORKERS: &str = "Workers";
pub(super) const OUTPUT: &str = "Output";

/// The headings, in the order of the help.
pub(crate) const HEADINGS: [&str; 6] = [TARGET, BUDGET, SEARCH, SPECIFICATION, WORKERS, OUTPUT];

/// The setup that `--set` and `--contract` give a target, without lenses.
pub(super) fn setup(
    target: &Target,
    set: &[(String, String)],
    contract: Option<&str>,
) -> Result<Setup, Error> {
    Ok(Setup {
        settings: resolve::settings(target, set)?,
        contract: resolve::contract(target.contract, contract)?,
        lenses: Vec::new(),
    })
}

/// The flags of a command that runs a few random executions.
#[derive(Debug, Args)]
pub(super) struct RandomFlags {
    /// Random seed: a number or a commit hash
    #[arg(long, value_parser = numbers::seed, default_value = "1", help_heading = SEARCH)]
    pub(super) seed: u64,
    /// Network and disk guarantees, e.g. `fifo,fsyncgate`; `misrule list TARGET` shows all
    #[arg(long, value_name = "WORDS", help_heading = TARGET)]
    pub(super) contract: Option<String>,
    /// Faults to inject: none, light, default, heavy, swarm, weights like `drop=0,crash=80`, or a file
    #[arg(long, value_name = "PROFILE", default_value = "default", help_heading = TARGET)]
    pub(super) faults: String,
    /// Setting of the target, e.g. `nodes=5`; can be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = numbers::setting, help_heading = TARGET)]
    pub(super) set: Vec<(String, String)>,
}

/// The flags that name a TLA+ specification. They come first under their heading.
#[derive(Debug, Args)]
pub(crate) struct SpecFlags {
    /// Check executions against this TLA+ module, which maps steps to your specification; overrides a
    /// schedule's own
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath, help_heading = SPECIFICATION)]
    #[arg(display_order = 1)]
    spec: Option<String>,
    /// TLC configuration for --spec [default: the module with the ending `.cfg`]
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath, help_heading = SPECIFICATION)]
    #[arg(display_order = 1)]
    spec_config: Option<String>,
    /// Check only --spec: turn off the target's own checkers, model and liveness phase
    #[arg(long, help_heading = SPECIFICATION)]
    #[arg(display_order = 1)]
    spec_only: bool,
}

impl SpecFlags {
    pub(crate) fn given(&self) -> Given {
        Given { module: self.spec.clone(), config: self.spec_config.clone(), only: self.spec_only }
    }

    /// Reads the specification, if one is named.
    pub(crate) fn read(&self, session: &Session<'_>) -> Result<Option<Spec>, Error> {
        self.given().read(session)
    }
}
