//! Flags that several commands share.

use crate::exit::Error;
use crate::session::Session;
use clap::{Args, ValueHint};
use misrule_files::spec::{Given, Spec};

/// The flags that name a TLA+ specification.
#[derive(Debug, Args)]
pub(crate) struct SpecFlags {
    /// Check executions against this TLA+ module, which maps steps to your specification; overrides a schedule's own
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    spec: Option<String>,
    /// TLC configuration for --spec [default: the module with the ending `.cfg`]
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    spec_config: Option<String>,
    /// Check only --spec: turn off the target's own checkers, model and liveness phase
    #[arg(long)]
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
