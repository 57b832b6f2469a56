//! The laboratory: which search strategy finds bugs sooner, and whether a lens tells executions apart.
//!
//! [`runner`] runs campaigns of several strategies and lenses as child processes and keeps a row for each, [`report`] says what
//! the rows tell, [`lens`] what a run tells of its lenses. Each is a command of `misrule`: its arguments and a function that
//! runs it. [`statistics`] is what the figures are made with.

mod experiment;
pub mod lens;
mod page;
pub mod report;
pub mod runner;
pub mod statistics;
