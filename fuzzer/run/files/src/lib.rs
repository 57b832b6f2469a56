//! The files of a run: schedules, the run directory, and what it holds. This crate starts no campaign and no
//! worker; `misrule_campaign` does.
//!
//! | to | use |
//! | --- | --- |
//! | find, read, replay and print a schedule | [`named`], [`listing`], [`schedules`], [`shown`] |
//! | open a target as a header or a flag says | [`resolve`], [`spec`], [`commands`], [`described`] |
//! | make a run directory, and save failures in it | [`folder`], [`failures`] |
//! | date failures by earlier runs, and prune those | [`nights`] |
//! | read and edit the file of a known bug | [`bugs`] |
//! | record how a campaign goes | [`status`], [`progress`], [`lenses`], [`functions`] |
//! | read what earlier releases wrote | [`migrate`] |
#![expect(clippy::missing_errors_doc, reason = "each error is a message for people and an exit code")]

pub mod bugs;
pub mod commands;
pub mod counterexample;
pub mod described;
pub mod failures;
pub mod folder;
pub mod functions;
pub mod lenses;
pub mod listing;
pub mod migrate;
pub mod named;
pub mod nights;
pub mod processor;
pub mod progress;
mod renumber;
pub mod resolve;
mod run_contents;
pub mod schedules;
pub mod shown;
pub mod spec;
pub mod status;
