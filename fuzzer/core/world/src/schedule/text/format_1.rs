//! Format 1, which names messages in one of two ways.
//!
//! Early files give a message's position on its link (`deliver 1->2 #3 Append`) and call clients sessions.
//! Later ones give its count (`deliver 1->2 Append 3`), as format 2 does. No line is valid in both dialects
//! with different meanings, so the first line that only one of them has decides. Only an execution can turn
//! positions into counts.

use super::error::ParseError;
use super::scan::Word;
use crate::schedule::file::ScheduleFile;
use misrule_models::NodeId;

/// How a schedule names its messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dialect {
    /// By count: format 2, and the later files of format 1.
    Counts,
    /// By position on the link: the early files of format 1.
    Positions,
    /// Format 1, and no line tells which dialect. The choices are the same in both.
    Either,
}

impl Dialect {
    /// Notes that `word` belongs to one dialect only.
    pub(super) fn settle(&mut self, dialect: Self, word: Word<'_>) -> Result<(), ParseError> {
        match (*self, dialect) {
            (Self::Counts, Self::Positions) => Err(word.error(
                "a message by kind and count like `Append 1` \
                 (positions are for files of format 1 that have no counts)",
            )),
            (Self::Positions, Self::Counts) => {
                Err(word.error("no count, since earlier lines name messages by position"))
            }
            _ => {
                *self = dialect;
                Ok(())
            }
        }
    }
}

/// A message by its place on a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Position {
    /// Sender.
    pub from: NodeId,
    /// Receiver.
    pub to: NodeId,
    /// Its place, counted from 1; `None` for the first message of its kind.
    pub at: Option<u16>,
    /// Its kind; `None` for any.
    pub kind: Option<u8>,
}

/// A schedule of any format, as it is written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Written {
    /// The schedule. A choice that has a position names no real message yet.
    pub file: ScheduleFile,
    /// The number on the first line.
    pub format: u64,
    /// How it names messages.
    pub dialect: Dialect,
    /// The messages that are named by position, each with the index of its choice.
    pub positions: Vec<(usize, Position)>,
}
