//! Campaigns: options, worker processes, checkpoints, corpora and regression runs. `misrule_search` decides
//! what runs next, without a clock or a process; this crate has those. `misrule_files` reads and writes
//! schedules and run directories.
//!
//! [`run`] runs one campaign. It has two callers: the command `fuzz`, and [`Campaign`] in a test.
//!
//! Modules import only those in rows further down, or to their right:
//!
//! | layer | modules |
//! | --- | --- |
//! | a campaign in a test | `builder`, `result` |
//! | what commands call | `run`, [`preview`], [`minimizing`] |
//! | the campaign loop | `supervisor`, `store`, `concerns`, [`steady`], [`problems`],
//! [`followed`] |
//! | worker processes | [`pool`] |
//! | known bugs and stored schedules | [`bugs`], [`corpus`], `programs` |
//! | what is to be done | `plan`, [`goals`], `options`, `verdict` |
//! | tools | [`watch`], [`watchdog`], [`exchange`], [`http`], [`log`] |
//!
//! Projects depend on `misrule`, which names what is stable. This crate's own items may change in any
//! release.
#![expect(clippy::missing_errors_doc, reason = "each error is a message for people and an exit code")]

pub mod bugs;
mod builder;
mod concerns;
pub mod corpus;
pub mod exchange;
mod failure_names;
pub mod fatal;
pub mod faults;
pub mod followed;
pub mod goals;
pub mod http;
mod inconclusive;
pub mod lenses;
pub mod log;
pub mod minimizing;
mod options;
mod plan;
pub mod pool;
pub mod preview;
pub mod problems;
mod programs;
mod result;
mod run;
pub mod server_problems;
pub mod steady;
mod store;
mod supervisor;
mod until;
pub mod vary;
mod verdict;
pub mod watch;
pub mod watchdog;

// Delete these two once `builder` and the command line name the modules themselves.
pub use corpus::regress;
use result as regressions;

pub use builder::Campaign;
pub use options::{Audience, CAMPAIGN, Limits, Named, Options, Start};
pub use plan::Plan;
pub use result::{CampaignFailure, CampaignResult};
pub use run::{Finished, pull, run, run_after_steady};
pub use store::supervisors;
pub use verdict::Verdict;
