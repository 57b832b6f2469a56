//! Campaigns: options, worker processes, the run directory, failures on disk, and regression runs. `misrule_search` decides
//! what runs next, without a clock, a file or a process; this crate has those.
//!
//! [`run`] runs one campaign. It has two callers: the command `fuzz`, and [`Campaign`] in a test.
//!
//! Projects depend on `misrule`, which names what is stable. This crate's own items may change in any release.
#![expect(clippy::missing_errors_doc, reason = "each error is a message for people and an exit code")]

pub mod brake;
mod builder;
pub mod codec;
pub mod commands;
mod corpus;
pub mod coverage;
pub mod early_run;
pub mod exchange;
pub mod failures;
pub mod fatal;
pub mod folder;
pub mod goals;
pub mod http;
pub mod lenses;
pub mod minimizing;
pub mod named;
mod options;
mod plan;
pub mod pool;
pub mod problems;
pub mod regress;
mod regressions;
pub mod resolve;
mod result;
mod run;
pub mod schedules;
pub mod shown;
pub mod spec;
pub mod steady;
mod store;
mod supervisor;
pub mod upgrade;
pub mod watch;
pub mod watchdog;

pub use builder::Campaign;
pub use options::{Audience, Options, Start};
pub use plan::{CAMPAIGN, Plan};
pub use result::{CampaignFailure, CampaignResult};
pub use run::{Finished, Verdict, pull, run};
pub use store::supervisors;
