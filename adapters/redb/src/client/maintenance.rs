//! Compaction and integrity checks.

use super::{Leak, Node, Rare};
use crate::contents::SAVED;
use crate::view::Answer;
use redb::Error;

impl Node {
    /// Whether an open savepoint or transaction explains this refusal to compact or check. Before release
    /// 4.2, commits that are not durable do so too.
    fn is_busy(&self, error: &Error) -> bool {
        let persistent = self.view.latest.saved != [0; SAVED];
        let ephemeral = !self.savepoints.is_empty();
        match error {
            Error::PersistentSavepointExists => persistent,
            Error::EphemeralSavepointExists => ephemeral,
            Error::TransactionInProgress => {
                persistent || ephemeral || self.view.commits.1 > 0 || !self.reads.is_empty()
            }
            _ => false,
        }
    }

    /// Compacts, but not beside a write transaction of its own, for which releases before 4.4 wait forever.
    pub(super) fn compact(&mut self) -> Result<Answer, Error> {
        let Some(database) = self.database.as_mut().filter(|_| self.writing.is_none()) else {
            return Ok(Answer::Refused);
        };
        #[cfg(not(feature = "since-5"))]
        let compacted = database.compact();
        #[cfg(feature = "since-5")]
        let compacted = {
            let modes = [redb::CompactionMode::Balanced, redb::CompactionMode::Maximum];
            database.compact(modes[self.view.commits.0 as usize % modes.len()])
        };
        match compacted.map_err(Error::from) {
            Err(error) if self.is_busy(&error) => Ok(Answer::Refused),
            other => other.map(|_| Answer::Done),
        }
    }

    pub(super) fn check(&mut self) -> Result<Answer, Error> {
        if self.leak == Leak::Buffered && !self.options.peer.shares() && self.options.rare != Rare::All {
            return Ok(Answer::Refused);
        }
        let Some(database) = self.database.as_mut().filter(|_| self.writing.is_none()) else {
            return Ok(Answer::Refused);
        };
        match database.check_integrity().map_err(Error::from) {
            Err(error) if self.is_busy(&error) => Ok(Answer::Refused),
            Err(error) => Err(error),
            Ok(is_intact) => {
                #[cfg(not(feature = "until-4-2"))]
                let is_intact = is_intact | self.excuses_repair();
                self.read_committed().map(|()| Answer::Checked(is_intact))
            }
        }
    }
}
