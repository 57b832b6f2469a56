//! Exit codes, and the errors that end a command.

use misrule_search::CampaignError;
use misrule_world::text::ParseError;
use misrule_world::{did_you_mean, nearest};
use std::fmt;
use std::io::{self, ErrorKind};
use std::path::Path;

/// Finished, nothing found.
pub const OK: u8 = 0;
/// At least one failure: a checker failed, a model's property does not hold, or a history is not allowed.
pub const FOUND: u8 = 1;
/// Inconclusive: an obligation is not met, a model or history was too large to decide, a liveness phase
/// was inconclusive, a run was too short to judge its lenses, or campaigns of an experiment were lost.
pub const UNKNOWN: u8 = 2;
/// A schedule has drifted or diverged, because the target has changed or is not deterministic; or its
/// recorded failure is gone.
pub const DIVERGED: u8 = 3;
/// Bad command line.
pub const USAGE: u8 = 64;
/// Bad input file, with position; or a node made a call that is not simulated.
pub const INPUT: u8 = 65;
/// A file or a stream cannot be written: a full disk, a missing permission.
pub const UNWRITTEN: u8 = 74;
/// Internal error: please report it.
pub const INTERNAL: u8 = 70;
/// Interrupted, results saved.
pub const INTERRUPTED: u8 = 130;

/// All codes with their meaning, for the help text.
pub const HELP: &str = "\
Exit codes:
    0  finished, nothing found
    1  at least one failure
    2  inconclusive: misrule could not check what you asked for, and says why
    3  a schedule does not behave as recorded: it has drifted or diverged, because the target has
       changed or is not deterministic; or, for `regress`, a recorded failure is gone
   64  bad command line
   65  bad input file, with position; a wrong set-up of a server; or a node made a call that is
       not simulated
   70  internal error, please report it
   74  a write failed, the machine ran out of something, or a server was killed from outside;
       earlier results are kept
  130  interrupted, results saved";

/// Longer errors are cut.
const CHARS_MAX: usize = 2_000;

/// Why a command ended without a result.
#[derive(Debug)]
pub enum Error {
    /// The command line asks for something that does not exist. Nothing was run.
    Usage(String),
    /// A file cannot be read; the message begins with the position. Nothing was run.
    Input(String),
    /// Writing failed, or the machine ran out of something; earlier results are kept.
    Write(String),
    /// A bug of misrule.
    Internal(String),
}

impl Error {
    /// The exit code for this error.
    pub fn code(&self) -> u8 {
        match self {
            Self::Usage(_) => USAGE,
            Self::Input(_) => INPUT,
            Self::Write(_) => UNWRITTEN,
            Self::Internal(_) => INTERNAL,
        }
    }

    /// This error, or a [`Write`](Self::Write) with its text if `cause` is a [shortage](is_shortage). Then
    /// nothing is wrong with the command line, the input or misrule.
    #[must_use]
    pub fn caused_by(self, cause: &io::Error) -> Self {
        let (Self::Usage(text) | Self::Input(text) | Self::Write(text) | Self::Internal(text)) = &self;
        if is_shortage(cause) { Self::Write(text.clone()) } else { self }
    }

    /// The error for an input file or directory that cannot be read.
    pub fn unreadable(shown: &Path, cause: &io::Error) -> Self {
        Self::Input(format!("{}: {cause}", shown.display())).caused_by(cause)
    }

    /// A parse error as `FILE:LINE:COLUMN: PROBLEM`.
    pub fn parse(file: &str, error: &ParseError) -> Self {
        let text = error.to_string();
        let text = text.split_once(": ").map_or(text.as_str(), |(_, text)| text);
        Self::Input(format!("{file}:{}:{}: {text}", error.line, error.column))
    }

    /// `unknown THING`, with the nearest known name and the list.
    pub fn unknown<'a>(thing: &str, name: &str, known: impl IntoIterator<Item = &'a str>) -> Self {
        let known: Vec<&str> = known.into_iter().collect();
        let near = did_you_mean(nearest(name, known.iter().copied()));
        let list = if known.is_empty() { "there are none".to_owned() } else { known.join(", ") };
        Self::Usage(format!("unknown {thing} `{name}`{near}; known: {list}"))
    }
}

/// Whether the machine has run out of space, descriptors, processes or memory.
pub fn is_shortage(error: &io::Error) -> bool {
    // `ENFILE` and `EMFILE` have no kind, and the same numbers on every Unix.
    let lacks_descriptors = matches!(error.raw_os_error(), Some(23 | 24));
    // `fork` and `pthread_create` fail with `EAGAIN`, which is `WouldBlock`.
    let kinds =
        [ErrorKind::StorageFull, ErrorKind::QuotaExceeded, ErrorKind::OutOfMemory, ErrorKind::WouldBlock];
    lacks_descriptors || kinds.contains(&error.kind())
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            // A message may quote a word from an input file, which can have any length.
            Self::Usage(text) | Self::Input(text) | Self::Write(text) => {
                let end = text.char_indices().nth(CHARS_MAX).map_or(text.len(), |(end, _)| end);
                write!(f, "{}{}", &text[..end], if end < text.len() { "…" } else { "" })
            }
            Self::Internal(text) => write!(f, "internal error, please report: {text}"),
        }
    }
}

impl std::error::Error for Error {}

impl From<CampaignError> for Error {
    fn from(error: CampaignError) -> Self {
        match error {
            CampaignError::Setup(_) | CampaignError::Strategy(_) => Self::Usage(error.to_string()),
            CampaignError::Mapping(text) | CampaignError::Execution(text, _) => Self::Input(text),
            CampaignError::Machine(text) => Self::Write(text),
            CampaignError::Internal(text) => Self::Internal(text),
        }
    }
}

impl From<io::Error> for Error {
    fn from(error: io::Error) -> Self {
        Self::Write(format!("cannot write: {error}"))
    }
}
