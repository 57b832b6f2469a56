//! Requests about savepoints. Restoring one ends all that were made after it, once its transaction commits.

use super::{Node, Peer};
use crate::contents::{Contents, SAVED, State};
use crate::operations::KEPT;
use crate::tables;
use crate::view::{Answer, Phase};
use redb::{Error, Savepoint, SavepointError};

/// An ephemeral savepoint.
pub(super) struct EphemeralSavepoint {
    savepoint: Savepoint,
    contents: Contents,
    /// The newest persistent savepoint before it, as in [`State::saved`].
    follows: u64,
    /// Whether it is valid after the last commit, and in the open transaction.
    was_valid: bool,
    is_valid: bool,
}

impl EphemeralSavepoint {
    pub(super) fn commit(&mut self) {
        self.was_valid = self.is_valid;
    }

    pub(super) fn abort(&mut self) {
        self.is_valid = self.was_valid;
    }
}

impl Node {
    pub(super) fn save(&mut self) -> Result<Answer, Error> {
        let made = self.begin()?.ephemeral_savepoint();
        if self.view.phase == Phase::Dirty {
            return refused(made, "a transaction with changes makes a savepoint");
        }
        let savepoint = made?;
        if self.savepoints.len() == KEPT {
            self.savepoints.remove(0);
        }
        let State { contents, saved } = self.view.latest;
        let follows = saved.into_iter().chain(self.view.working.saved).max().unwrap_or(0);
        self.savepoints.push(EphemeralSavepoint {
            savepoint,
            contents,
            follows,
            was_valid: true,
            is_valid: true,
        });
        Ok(Answer::Done)
    }

    pub(super) fn restore(&mut self, at: usize) -> Result<Answer, Error> {
        if at >= self.savepoints.len() {
            return Ok(Answer::Refused);
        }
        self.begin()?;
        let Some(txn) = &mut self.writing else { return Ok(Answer::Refused) };
        let EphemeralSavepoint { ref savepoint, contents, follows, is_valid, .. } = self.savepoints[at];
        let restored = txn.restore_savepoint(savepoint);
        if !is_valid {
            return refused(restored, "a savepoint is restored after an older one");
        }
        restored?;
        self.restored(at + 1, follows)?;
        self.view.expected = State { contents, ..self.view.found };
        Ok(Answer::Read)
    }

    /// Reads the write transaction after a restore. The first `ephemeral` ephemeral savepoints stay valid,
    /// and so do the persistent ones up to the number `persistent`.
    fn restored(&mut self, ephemeral: usize, persistent: u64) -> Result<(), Error> {
        for later in &mut self.savepoints[ephemeral..] {
            later.is_valid = false;
        }
        let Some(txn) = &self.writing else { return Ok(()) };
        // Check this before the read, which redb also counts as a change.
        if self.options.peer != Peer::Writer {
            refused(txn.ephemeral_savepoint(), "a transaction makes a savepoint after a restore")?;
        }
        let contents = tables::read_writing(txn, &mut self.bytes)?;
        let saved: [u64; SAVED] = self.view.working.saved.map(|id| if id > persistent { 0 } else { id });
        if tables::saved(txn)? != saved {
            return Err(tables::corrupted(
                "a restore leaves other persistent savepoints than the older ones",
            ));
        }
        self.view.found = State { contents, saved };
        self.view.working = self.view.found;
        self.view.phase = Phase::Dirty;
        Ok(())
    }

    pub(super) fn release(&mut self, at: usize) -> Answer {
        if at >= self.savepoints.len() {
            return Answer::Refused;
        }
        self.savepoints.remove(at);
        Answer::Done
    }

    pub(super) fn persist(&mut self) -> Result<Answer, Error> {
        let free = self.view.working.saved.iter().position(|id| *id == 0);
        let Some(free) = free.filter(|_| self.view.phase != Phase::Dirty) else {
            return Ok(Answer::Refused);
        };
        let id = self.begin()?.persistent_savepoint()? + 1;
        self.view.working.saved[free] = id;
        Ok(Answer::Saved(id))
    }

    pub(super) fn restore_persistent(&mut self, at: usize) -> Result<Answer, Error> {
        let id = self.view.working.saved[at];
        if id == 0 {
            return Ok(Answer::Refused);
        }
        let txn = self.begin()?;
        let savepoint = txn.get_persistent_savepoint(id - 1)?;
        txn.restore_savepoint(&savepoint)?;
        let older = self.savepoints.iter().take_while(|kept| kept.follows < id).count();
        self.restored(older, id)?;
        Ok(Answer::Restored(id))
    }

    pub(super) fn delete_persistent(&mut self, at: usize) -> Result<Answer, Error> {
        let id = self.view.working.saved[at];
        if id == 0 {
            return Ok(Answer::Refused);
        }
        if !self.begin()?.delete_persistent_savepoint(id - 1)? {
            return Err(tables::corrupted("a persistent savepoint is gone"));
        }
        let saved = &mut self.view.working.saved;
        saved[at] = 0;
        saved.sort_unstable_by_key(|id| (*id == 0, *id));
        Ok(Answer::Done)
    }
}

/// The answer to a call that redb must refuse.
pub(super) fn refused<T>(result: Result<T, SavepointError>, otherwise: &str) -> Result<Answer, Error> {
    match result {
        Err(SavepointError::InvalidSavepoint) => Ok(Answer::Refused),
        Err(other) => Err(other.into()),
        Ok(_) => Err(tables::corrupted(otherwise)),
    }
}
