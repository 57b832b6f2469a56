//! The text form of schedules, formats 2 to 6 (`docs/reference/formats.md`): made to be read, written and
//! reviewed by people.
//!
//! The words of choices depend on the target and its settings, so text is read in two stages:
//! [`parse_header`] needs nothing, its caller opens the target that the header names, and [`parse_body`]
//! reads the choices with that target's vocabulary. [`parse_written`] does the same, and also reads the early
//! files of format 1. Nothing here touches files.
//!
//! Text may be pasted: the reader ignores code fences, quoting by `>`, indentation and the case of keywords.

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

use crate::schedule::choice::server_fault::ServerFault;
use crate::schedule::file::STEPS_MAX;

pub use choices::choice_line;
pub use error::{Found, ParseError, ParseErrorKind};
pub use format_1::{Dialect, Position, Written};
pub use header::{Body, HeaderLines, SpecLines, parse_header};
pub use parse::{parse, parse_body, parse_foreign, parse_written};
pub use print::{print, print_with_spec};
pub use profile::{parse_faults, parse_profiles};
pub use scan::utf8;

/// The format that this build writes, unless a schedule needs a later one. It reads all earlier ones too.
pub const FORMAT: u64 = 2;

/// The format of a schedule that names a specification: [`FORMAT`] with [`SpecLines`].
pub const FORMAT_WITH_SPEC: u64 = 3;

/// The format of a schedule that has a crash with [`Keep::SENT`](crate::Keep::SENT). It may have
/// [`SpecLines`].
pub const FORMAT_WITH_SENT: u64 = 4;

/// The format of a schedule whose target has [typed requests](crate::TargetBuilder::on_request). It may have
/// all that the earlier formats have.
pub const FORMAT_WITH_FIELDS: u64 = 5;

/// The format of a schedule that names a fault of servers, such as `kill` or `no-pause`. It may have all that
/// the earlier formats have, and is the newest that this build reads.
pub const FORMAT_WITH_SERVER_FAULTS: u64 = 6;

/// The newest format that this build reads. Each fault of servers names the format that has brought it. For
/// misrule's other crates; it may change in any release.
#[doc(hidden)]
pub fn newest_format() -> u64 {
    ServerFault::ALL.map(|kind| kind.row().format).into_iter().fold(FORMAT_WITH_SERVER_FAULTS, u64::max)
}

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
