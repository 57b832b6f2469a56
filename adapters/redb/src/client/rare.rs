//! The requests of the setting `rare-calls`.

use super::savepoints::EphemeralSavepoint;
use super::{Leak, Node, Peer};
use crate::view::Answer;
use crate::{operations, tables};
use misrule_goals::always;
use redb::Error;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

/// Savepoints and reads pin each ballast. A longer file gets no more, so that no step outgrows the disk's
/// budget.
const BALLAST_FILE_MAX: u64 = 8 << 20;

impl Node {
    /// Drops the write transaction while a panic unwinds. redb then skips the abort, and leaks its pages.
    pub(super) fn panic(&mut self) -> Answer {
        let Some(txn) = self.writing.take() else { return Answer::Refused };
        // Unlike `panic!`, this does not call the hook that reports a failure.
        drop(catch_unwind(AssertUnwindSafe(move || {
            let _unwound = txn;
            resume_unwind(Box::new(()));
        })));
        self.savepoints.iter_mut().for_each(EphemeralSavepoint::abort);
        self.leak = Leak::Buffered;
        Answer::Done
    }

    /// Commits a large table. Then deletes it, or restores a savepoint from before it.
    pub(super) fn ballast(&mut self, operation: u8) -> Result<Answer, Error> {
        if self.writing.is_some() || self.health.length() > BALLAST_FILE_MAX {
            return Ok(Answer::Refused);
        }
        let txn = self.database()?.begin_write()?;
        let restores = operation == operations::UNDO_BALLAST;
        let before = restores.then(|| txn.ephemeral_savepoint()).transpose()?;
        tables::fill_ballast(&txn)?;
        txn.commit()?;
        let mut txn = self.database()?.begin_write()?;
        match &before {
            Some(savepoint) => txn.restore_savepoint(savepoint)?,
            None => tables::delete_ballast(&txn)?,
        }
        txn.commit()?;
        Ok(self.committed(true))
    }

    pub(super) fn note_commit(&mut self, is_durable: bool) {
        // An integrity check clears the mark for a moment, and may fail just then.
        always!("open-file-is-marked", !is_durable || self.health.is_marked());
        self.sharing.may_need_repair = false;
        if is_durable && self.leak == Leak::Buffered {
            self.leak = Leak::Flushed;
        }
    }

    /// Whether an integrity check has a reason to repair. It then removes the reason.
    pub(super) fn excuses_repair(&mut self) -> bool {
        let is_excused = (self.leak != Leak::None) | std::mem::take(&mut self.sharing.may_need_repair);
        // The leak may be the other writer's.
        if self.options.peer != Peer::Writer {
            self.leak = Leak::None;
        }
        is_excused
    }
}
