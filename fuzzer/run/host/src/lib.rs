//! The environment of every command: streams and targets, the clock, Ctrl-C, deadlines, input and output
//! files, flag values, exit codes, and the build's version.

pub mod build;
pub mod choices;
pub mod clock;
pub mod deadline;
pub mod exit;
pub mod files;
pub mod heartbeat;
pub mod interrupt;
pub mod migrate;
pub mod numbers;
pub mod process;
pub mod project;
pub mod session;
pub mod startup;
pub mod text;
pub mod toml_file;
pub mod variables;
