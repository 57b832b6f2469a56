//! What every command needs: streams and targets, the clock, Ctrl-C and the brake that they pull, input and
//! output files, flag values, exit codes, and the build's version.

pub mod brake;
pub mod build;
pub mod choices;
pub mod clock;
pub mod exit;
pub mod files;
pub mod interrupt;
pub mod numbers;
pub mod pulse;
pub mod session;
pub mod text;
#[cfg(feature = "command-line")]
pub mod toml_file;
