//! Measures which search strategy finds bugs sooner, and whether a lens is too coarse or too fine.
//!
//! [`runner`] runs the campaigns of an experiment as child processes, and stores a row for each. [`report`]
//! analyzes the rows with [`statistics`], and [`lens`] analyzes the coverage of a run. `runner`, `report` and
//! `lens` are commands of `misrule`: each has its arguments and a function `run`.

mod experiment;
pub mod lens;
mod page;
pub mod report;
pub mod runner;
pub mod statistics;
