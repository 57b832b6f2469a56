//! What every command needs: streams and targets, the clock, Ctrl-C, input and output files, flag values, exit codes, and
//! the build's version.

pub mod build;
pub mod choices;
pub mod clock;
pub mod exit;
pub mod files;
pub mod interrupt;
pub mod numbers;
pub mod session;
pub mod text;
pub mod toml_file;
