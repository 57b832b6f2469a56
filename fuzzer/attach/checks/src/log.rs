//! The log of a node in the form that checkers compare.

use crate::{Entry, Replica};
use misrule_models::stable_hash;
use std::fmt;
use std::hash::Hash;

/// How many terms of a log are printed.
const SHOWN: usize = 12;

/// The log of a node, for systems that have no hashes of their own.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Log(Vec<Entry>);

impl Log {
    /// Puts an entry at an index, counted from 1. This removes any entries from that index on, as when a
    /// leader overwrites them.
    pub fn put(&mut self, index: u64, term: u64, content: &(impl Hash + ?Sized)) {
        self.cut(index.saturating_sub(1));
        let before = self.0.last().map_or(0, |last| last.hash);
        self.0.push(Entry { term, hash: stable_hash(&(before, term, content)) });
    }

    /// Truncates the log to `length` entries.
    pub fn cut(&mut self, length: u64) {
        self.0.truncate(length as usize);
    }

    /// The entry at an index.
    pub fn entry(&self, index: u64) -> Option<Entry> {
        self.0.get((index as usize).checked_sub(1)?).copied()
    }

    /// An electable [`Replica`] with this log's length and last term. Its other fields have their defaults.
    pub fn replica(&self) -> Replica {
        let log_term = self.0.last().map_or(0, |last| last.term);
        Replica { length: self.0.len() as u64, log_term, electable: true, ..Replica::default() }
    }
}

/// The terms of the last entries, or `-`.
impl fmt::Debug for Log {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hidden = self.0.len().saturating_sub(SHOWN);
        let start = match (self.0.len(), hidden) {
            (0, _) => "-",
            (_, 0) => "",
            _ => "... ",
        };
        let terms: Vec<String> = self.0[hidden..].iter().map(|entry| entry.term.to_string()).collect();
        write!(f, "{start}{}", terms.join(" "))
    }
}
