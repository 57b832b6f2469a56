//! Campaigns: options, worker processes, checkpoints, corpora and regression runs. `misrule_search` decides
//! what runs next, without a clock or a process; this crate has those. `misrule_files` reads and writes
//! schedules and run directories.
//!
//! [`run`] runs one campaign. It has two callers: the command `fuzz`, and [`Campaign`] in a test.
//!
//! A module imports only those further down:
//!
//! | module | job |
//! | --- | --- |
//! | `in_test` | [`Campaign`] and its result |
//! | `run`, [`minimizing`] | one campaign from its options to its verdict; minimizing in this process |
//! | `supervisor` | the loop that hands out tasks, and takes their results |
//! | `checkpoints` | the stored results from which a campaign resumes, on disk or at Redis |
//! | [`workers`] | the processes that run the target |
//! | `obligations` | counts what a campaign was to check |
//! | [`summary`] | what a campaign has exercised, and advice |
//! | [`steady`] | the execution without faults that `maelstrom test` begins with |
//! | [`bugs`] | known bugs, and the base build |
//! | [`corpus`] | regression and coverage corpora |
//! | [`plan`] | the options, resolved for a target |
//! | [`goals`] | goals, scenarios and counterexamples |
//! | [`options`], `verdict` | the flags of `fuzz`; the verdict that follows from failures and obligations |
//! | [`watch`] | what people see meanwhile: the status, pages, metrics and the log |
#![expect(clippy::missing_errors_doc, reason = "each error is a message for people and an exit code")]

pub mod bugs;
mod checkpoints;
pub mod corpus;
pub mod goals;
mod in_test;
pub mod minimizing;
mod obligations;
pub mod options;
pub mod plan;
mod run;
pub mod steady;
pub mod summary;
mod supervisor;
mod verdict;
pub mod watch;
pub mod workers;

pub use checkpoints::supervisors;
pub use in_test::Campaign;
pub use in_test::{CampaignFailure, CampaignResult};
pub use options::{Audience, CAMPAIGN, Limits, Named, Options, Start};
pub use plan::Plan;
pub use run::{Finished, pull, run, run_after_steady};
pub use verdict::{Account, Obligation, Standing, Verdict};
