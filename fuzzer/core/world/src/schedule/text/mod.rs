//! The text form of schedules (`docs/reference/formats.md`): made to be read, written and
//! reviewed by people.
//!
//! The words of choices depend on the target and its settings, so text is read in two stages:
//! [`parse_header`] needs nothing, its caller opens the target that the header names, and [`parse_body`]
//! reads the choices with that target's vocabulary. [`parse_written`] does the same, and also reads the early
//! files of format 1. Nothing here touches files.
//!
//! The reader ignores indentation, spaces around signs, and the case of keywords.

mod choices;
mod error;
mod foreign;
mod format_1;
mod header;
mod parse;
mod print;
mod profile;
mod scan;
mod server_faults;

#[cfg(test)]
mod tests;

use crate::schedule::file::STEPS_MAX;

pub use choices::choice_line;
pub use error::{Found, ParseError, ParseErrorKind};
pub use format_1::{Dialect, Position, Written};
pub use header::{Body, HeaderLines, SpecLines, parse_header};
pub use parse::{parse, parse_body, parse_foreign, parse_written};
pub use print::{print, print_with_spec};
pub use profile::{parse_faults, parse_profiles};
pub use scan::utf8;

/// The format that this build writes. It reads all earlier ones too.
pub const FORMAT: u64 = 7;

/// The longest text that is read, in bytes: 64 MiB.
pub const TEXT_BYTES_MAX: usize = 64 << 20;

/// How many choices a text may hold, and how many comments and blank lines.
pub const CHOICES_MAX: usize = STEPS_MAX as usize;

/// How many settings a header may hold.
pub const SETTINGS_MAX: usize = 1_000;

/// The limits, as values so that tests can take small ones.
#[derive(Clone, Copy, Debug)]
struct Limits {
    bytes: usize,
    choices: usize,
    settings: usize,
}

const LIMITS: Limits = Limits { bytes: TEXT_BYTES_MAX, choices: CHOICES_MAX, settings: SETTINGS_MAX };
