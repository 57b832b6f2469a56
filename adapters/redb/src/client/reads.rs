//! Read transactions, which stay open while others commit.

use super::Node;
use crate::contents::State;
use crate::operations::KEPT;
use crate::view::Answer;
use redb::{Error, ReadTransaction, ReadableDatabase};

/// An open read transaction.
pub(super) struct Read {
    txn: ReadTransaction,
    expected: State,
    /// The process that it belongs to, where there are several.
    pub(super) process: u32,
}

impl Node {
    pub(super) fn keep_read(&mut self, txn: ReadTransaction, process: u32) -> Answer {
        self.reads.push(Read { txn, expected: self.view.latest, process });
        Answer::Done
    }

    pub(super) fn begin_read(&mut self) -> Result<Answer, Error> {
        if self.reads.len() == KEPT {
            return Ok(Answer::Refused);
        }
        let txn = self.database()?.begin_read()?;
        Ok(self.keep_read(txn, self.process))
    }

    /// Reads all of a read transaction and ends it; of a new one where there is none.
    pub(super) fn end_read(&mut self, at: usize) -> Result<Answer, Error> {
        let (txn, expected) = if at < self.reads.len() {
            let Read { txn, expected, .. } = self.reads.remove(at);
            (txn, expected)
        } else {
            (self.database()?.begin_read()?, self.view.latest)
        };
        let contents = self.read(&txn)?;
        self.view.found = State { contents, ..expected };
        self.view.expected = expected;
        Ok(Answer::Read)
    }
}
