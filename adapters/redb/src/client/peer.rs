//! A second process on the same file: another handle, with its own cache and locks.
//!
//! The two take turns between calls, and close or lose power together. `kill` ends one of them alone.

use super::savepoints::refused;
use super::{Node, Peer, disk_error};
use crate::operations::KEPT;
use crate::processes::{ProcessFault, Processes};
use crate::view::Answer;
use misrule_goals::always;
use misrule_world::{DiskFile, DiskHandle};
use redb::{
    Builder, ConcurrencyMode, Database, DatabaseError, Error, ReadOnlyDatabase, ReadableDatabase, Savepoint,
    TransactionError, WriteTransaction,
};

/// The second process, which opens the file when it is first asked. Each handle has the number of its
/// process.
#[derive(Default)]
pub(super) struct Sharing {
    pub(super) reader: Option<(ReadOnlyDatabase, u32)>,
    writer: Option<(Database, u32)>,
    pub(super) processes: Processes,
    /// The fault that has interrupted a call. It stays until a writer has read the file again.
    pub(super) lost_writer: Option<ProcessFault>,
    /// Until the next commit, the file may be longer than its header says, or lack the allocator's state.
    pub(super) may_need_repair: bool,
    /// Persistent savepoints whose transactions were aborted. Another process may use their ids again.
    aborted: Vec<Savepoint>,
}

impl Sharing {
    pub(super) fn close(&mut self) {
        self.aborted.clear();
        self.reader = None;
        self.writer = None;
        self.lost_writer = None;
        self.may_need_repair = false;
    }

    pub(super) fn is_peer(&self, process: u32) -> bool {
        self.reader.as_ref().is_some_and(|(_, number)| *number == process)
            || self.writer.as_ref().is_some_and(|(_, number)| *number == process)
    }
}

impl Node {
    fn sharing_builder(&self) -> Builder {
        let mut builder = self.builder();
        builder.set_concurrency_mode(match self.options.peer {
            Peer::None | Peer::Refused => ConcurrencyMode::ExclusiveWriter,
            Peer::Reader => ConcurrencyMode::SingleWriter,
            Peer::Writer => ConcurrencyMode::MultiWriter,
        });
        builder
    }

    fn open_writer(&mut self, file: DiskFile) -> Result<(Database, u32), DatabaseError> {
        let process = self.sharing.processes.start(self.backend(file), self.options);
        let number = process.number();
        Ok((self.sharing_builder().create_with_backend(process)?, number))
    }

    pub(super) fn open_reader(&mut self, file: DiskFile) -> Result<(ReadOnlyDatabase, u32), DatabaseError> {
        let process = self.sharing.processes.start(self.backend(file), self.options);
        let number = process.number();
        Ok((self.sharing_builder().open_read_only_with_backend(process)?, number))
    }

    /// Opens the file for the process that serves requests.
    pub(super) fn open_serving(&mut self, file: DiskFile) -> Result<Database, DatabaseError> {
        let (database, process) = self.open_writer(file)?;
        self.process = process;
        Ok(database)
    }

    pub(super) fn ask_peer(&mut self, disk: DiskHandle) -> Result<Answer, Error> {
        if self.options.peer == Peer::None {
            return Ok(Answer::Refused);
        }
        let file = self.file(disk).map_err(disk_error)?;
        match self.options.peer {
            Peer::None | Peer::Refused => {
                always!("locks-keep-others-out", self.sharing.processes.is_protocol_locked());
                locked_out(self.open_writer(file))?;
                locked_out(self.open_reader(file))
            }
            Peer::Reader => {
                locked_out(self.open_writer(file))?;
                self.begin_read_at_peer(file)
            }
            Peer::Writer => self.switch_writer(file),
        }
    }

    /// Ends the oldest read if there are enough, so that pages are reused under the reader's cache.
    fn begin_read_at_peer(&mut self, file: DiskFile) -> Result<Answer, Error> {
        if self.reads.len() == KEPT {
            return self.end_read(0);
        }
        let reader = match self.sharing.reader.take() {
            Some(reader) => reader,
            None => self.open_reader(file)?,
        };
        let (reader, process) = self.sharing.reader.insert(reader);
        let process = *process;
        let txn = reader.begin_read()?;
        Ok(self.keep_read(txn, process))
    }

    /// The other process serves the next requests. Read transactions stay where they began.
    fn switch_writer(&mut self, file: DiskFile) -> Result<Answer, Error> {
        if self.writing.is_some() {
            let other = self.sharing.writer.iter().map(|(database, _)| database);
            return self.database.iter().chain(other).try_for_each(would_block).map(|()| Answer::Refused);
        }
        if self.sharing.writer.is_none() {
            self.sharing.writer = Some(self.open_writer(file)?);
        }
        self.swap_writers();
        Ok(Answer::Done)
    }

    pub(super) fn swap_writers(&mut self) {
        let serving = self.database.take().map(|database| (database, self.process));
        if let Some((database, process)) = std::mem::replace(&mut self.sharing.writer, serving) {
            self.database = Some(database);
            self.process = process;
        }
    }

    /// The other writer is idle, so the call that never waits must work too.
    pub(super) fn begin_beside_peer(&mut self) -> Result<WriteTransaction, Error> {
        let database = self.database()?;
        let waits = self.view.commits.0.is_multiple_of(2);
        let mut txn = if waits { database.begin_write()? } else { database.try_begin_write()? };
        for aborted in &self.sharing.aborted {
            refused(txn.restore_savepoint(aborted), "a savepoint of an aborted transaction is restored")?;
        }
        Ok(txn)
    }

    /// Two writers have no ephemeral savepoints. The nearest thing is a persistent one that is never
    /// committed.
    pub(super) fn save_and_abort(&mut self) -> Result<Answer, Error> {
        let txn = self.begin_beside_peer()?;
        self.sharing.aborted.push(txn.get_persistent_savepoint(txn.persistent_savepoint()?)?);
        txn.abort()?;
        Ok(Answer::Done)
    }

    /// Checks the header and the locks that the other process sees after a call.
    pub(super) fn check_sharing(&self) {
        if !self.options.peer.shares() || self.health.has_failed() {
            return;
        }
        let processes = &self.sharing.processes;
        always!(
            "commits-show-once-synced",
            self.sharing.lost_writer.is_some() || !processes.is_commit_hidden()
        );
        let is_idle = self.writing.is_none() && self.reads.is_empty() && self.savepoints.is_empty();
        always!("locks-are-released", !is_idle || !processes.is_transaction_pinned());
    }
}

/// Checks that no second write transaction can begin while one is open.
fn would_block(database: &Database) -> Result<(), Error> {
    let begun = database.try_begin_write();
    always!("locks-keep-others-out", begun.is_err());
    match begun {
        Ok(_) | Err(TransactionError::WouldBlock) => Ok(()),
        Err(other) => Err(other.into()),
    }
}

fn locked_out<T>(opened: Result<T, DatabaseError>) -> Result<Answer, Error> {
    always!("locks-keep-others-out", opened.is_err());
    match opened {
        Ok(_) | Err(DatabaseError::DatabaseAlreadyOpen) => Ok(Answer::Refused),
        Err(other) => Err(other.into()),
    }
}
