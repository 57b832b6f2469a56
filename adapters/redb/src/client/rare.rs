//! The requests of the setting `rare-calls`.

use super::savepoints::Kept;
use super::{Node, Peer};
use crate::tables;
use crate::view::Answer;
use redb::Error;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

impl Node {
    /// Drops the write transaction while a panic unwinds. redb then skips the abort, and leaks its pages.
    pub(super) fn panic(&mut self) -> Answer {
        let Some(txn) = self.writing.take() else { return Answer::Refused };
        // Unlike `panic!`, this does not call the hook that reports a failure.
        let caught = catch_unwind(AssertUnwindSafe(move || {
            let _unwound = txn;
            resume_unwind(Box::new(()));
        }));
        debug_assert!(caught.is_err());
        self.savepoints.iter_mut().for_each(Kept::abort);
        self.has_leaked = true;
        Answer::Done
    }

    /// Commits a large table, and then its deletion.
    pub(super) fn ballast(&mut self) -> Result<Answer, Error> {
        if self.writing.is_some() {
            return Ok(Answer::Refused);
        }
        for change in [tables::fill_ballast, tables::delete_ballast] {
            let txn = self.database()?.begin_write()?;
            change(&txn)?;
            txn.commit()?;
        }
        self.view.commits.1 = 0;
        Ok(Answer::Committed { durable: true })
    }

    /// Whether an integrity check has a reason to repair. It then removes the reason.
    pub(super) fn excuses_repair(&mut self) -> bool {
        let is_excused = self.has_leaked | std::mem::take(&mut self.sharing.may_need_repair);
        // The leak may be the other writer's.
        self.has_leaked &= self.options.peer == Peer::Writer;
        is_excused
    }
}
