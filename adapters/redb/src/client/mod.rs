//! The node: a client that holds the database open and does what requests ask.

#[cfg(not(feature = "until-4-2"))]
mod kill;
mod maintenance;
#[cfg(not(feature = "until-4-2"))]
mod peer;
#[cfg(not(feature = "until-4-2"))]
mod rare;
mod reads;
#[cfg(not(feature = "until-4-2"))]
mod reopen;
mod savepoints;

use crate::backend::{Backend, Health, MAGIC};
use crate::contents::{Contents, State, place, split};
use crate::operations;
use crate::options::{Options, Peer, Rare};
use crate::view::{Answer, Phase, Trouble, View};
use crate::{index, tables};
use misrule_goals::always;
use misrule_world::{DiskError, DiskFile, DiskHandle, log};
use reads::Read;
use redb::{Builder, Database, Durability, Error, ReadTransaction, ReadableDatabase, WriteTransaction};
use savepoints::EphemeralSavepoint;
use std::sync::Arc;

/// The name of the file.
const FILE: &str = "redb";

/// The pages of a transaction that a panic has dropped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Leak {
    None,
    /// They may still be in redb's write buffer.
    Buffered,
    Flushed,
}

/// A running node. A crash drops it; only the file survives.
pub struct Node {
    // Dropped in this order: before release 4.2 a database waits for its write transaction.
    writing: Option<WriteTransaction>,
    reads: Vec<Read>,
    savepoints: Vec<EphemeralSavepoint>,
    database: Option<Database>,
    /// The process that has `database` open, where there are several.
    process: u32,
    #[cfg(not(feature = "until-4-2"))]
    sharing: peer::Sharing,
    leak: Leak,
    /// Whether the database was given up after an error.
    stopped: bool,
    /// Whether a call runs, has panicked, or has met an error that the disk did not cause.
    broken: bool,
    options: Options,
    health: Arc<Health>,
    view: View,
    /// A scratch buffer for values.
    bytes: Vec<u8>,
}

impl Node {
    /// Starts: opens the database, and creates it where there is none, unless that is left to the first
    /// request.
    pub(crate) fn start(options: Options, disk: DiskHandle) -> Self {
        let mut node = Self {
            writing: None,
            reads: Vec::new(),
            savepoints: Vec::new(),
            database: None,
            process: 0,
            #[cfg(not(feature = "until-4-2"))]
            sharing: peer::Sharing::default(),
            leak: Leak::None,
            stopped: false,
            broken: true,
            options,
            health: Arc::default(),
            view: View::default(),
            bytes: Vec::new(),
        };
        if !options.creates_late || disk.open(FILE) != Err(DiskError::NotFound) {
            let opened = node.file(disk).map_err(disk_error).and_then(|file| node.open(file));
            node.finish(opened);
        }
        node
    }

    /// The node's view.
    pub(crate) fn view(&self) -> &View {
        &self.view
    }

    /// Serves a request.
    pub(crate) fn request(&mut self, operation: u8, argument: u32, disk: DiskHandle) {
        self.view.trouble = None;
        self.view.was_closed = false;
        self.broken = true;
        let answer = self.serve(operation, argument, disk);
        #[cfg(not(feature = "until-4-2"))]
        let answer = self.after_fault(answer).inspect(|_| self.check_sharing());
        self.finish(answer);
    }

    /// Records the result of a call. After a disk error, the database is closed. Any other error is a
    /// failure, so there is no point in closing the database.
    fn finish(&mut self, result: Result<Answer, Error>) {
        // The error of one process does not stop the other.
        if matches!(result, Err(Error::Io(_))) && self.health.has_failed() && self.options.peer == Peer::None
        {
            self.writing = None;
            let begun = self.database.as_ref().map(|database| database.begin_write().map_err(Error::from));
            always!("io-error-stops-writes", matches!(begun, None | Some(Err(Error::PreviousIo))));
        }
        let (answer, trouble) = match result {
            Ok(answer) => (answer, None),
            Err(Error::PersistentSavepointModified) => (Answer::Refused, None),
            #[cfg(not(feature = "until-4-2"))]
            Err(Error::NonDurableCommitUnsupported | Error::EphemeralSavepointUnsupported)
                if self.options.peer.shares() =>
            {
                (Answer::Refused, None)
            }
            // These releases refuse a savepoint after a persistent one in the same transaction. 4.3.0 fixed
            // that.
            #[cfg(feature = "until-4-2")]
            Err(Error::InvalidSavepoint) => (Answer::Refused, None),
            Err(error) => (Answer::Stopped, Some(trouble(&error))),
        };
        self.view.disk_failed = self.health.has_failed();
        self.broken = trouble.is_some() && !self.view.disk_failed;
        if trouble.is_some() {
            if !self.broken {
                self.close();
            }
            self.stopped = true;
        }
        // After a failed commit, the view keeps the state that it tried to commit.
        let unsure = self.view.answer == Answer::Unsure && (trouble.is_some() || answer == Answer::Unsure);
        if !unsure {
            self.view.answer = answer;
            if self.writing.is_none() {
                self.view.phase = Phase::Idle;
                self.view.working = self.view.latest;
            }
        }
        self.view.trouble = trouble;
        self.view.kept = (self.savepoints.len() as u8, self.reads.len() as u8);
        self.view.writes = self.health.writes();
    }

    fn serve(&mut self, operation: u8, argument: u32, disk: DiskHandle) -> Result<Answer, Error> {
        self.view.answer = Answer::Done;
        if operation == operations::REOPEN {
            self.stopped = false;
            return self.reopen(disk);
        }
        if self.stopped {
            return Ok(Answer::Stopped);
        }
        #[cfg(not(feature = "until-4-2"))]
        if let Some(answer) = self.serve_fault(operation, argument, disk) {
            return answer;
        }
        // A read transaction that has outlived its writer needs no open database.
        let has_read = operation == operations::END_READ && (argument as usize) < self.reads.len();
        if self.database.is_none() && !has_read {
            let file = self.file(disk).map_err(disk_error)?;
            self.open(file)?;
        }
        #[cfg(not(feature = "until-4-2"))]
        if operation == operations::PEER {
            return self.ask_peer(disk);
        }
        let before = self.view.working.contents;
        let answer = self.call(operation, argument)?;
        let changes_tables =
            matches!(operation, operations::INSERT | operations::REMOVE | operations::DELETE_TABLE);
        if let Some(txn) = self.writing.as_ref().filter(|_| self.options.has_index && changes_tables) {
            index::update(txn, &before, &self.view.working.contents, &mut self.bytes)?;
        }
        Ok(answer)
    }

    fn call(&mut self, operation: u8, argument: u32) -> Result<Answer, Error> {
        let at = argument as usize;
        match operation {
            operations::RENAME => self.rename(at),
            operations::INSERT => self.insert(argument),
            operations::REMOVE => self.remove(split(at)),
            operations::DELETE_TABLE => self.delete_table(at),
            operations::ABORT => self.abort(),
            operations::BEGIN_READ => self.begin_read(),
            operations::END_READ => self.end_read(at),
            operations::COMPACT => self.compact(),
            operations::CHECK => self.check(),
            #[cfg(not(feature = "until-4-2"))]
            operations::SAVE if self.options.peer == Peer::Writer && self.writing.is_none() => {
                self.save_and_abort()
            }
            operations::SAVE => self.save(),
            operations::RESTORE => self.restore(at),
            operations::RELEASE => Ok(self.release(at)),
            operations::PERSIST => self.persist(),
            operations::RESTORE_PERSISTENT => self.restore_persistent(at),
            operations::DELETE_PERSISTENT => self.delete_persistent(at),
            #[cfg(not(feature = "until-4-2"))]
            operations::PANIC => Ok(self.panic()),
            #[cfg(not(feature = "until-4-2"))]
            operations::BALLAST | operations::UNDO_BALLAST => self.ballast(operation),
            operations::FAIL_LEN => {
                self.health.fail_len();
                Ok(Answer::Done)
            }
            _ => self.commit(operation),
        }
    }

    /// Opens the file, or creates it and syncs its directory, which redb leaves to its user.
    fn file(&self, disk: DiskHandle) -> Result<DiskFile, DiskError> {
        let opened = match disk.open(FILE) {
            Err(DiskError::NotFound) => create(disk),
            Ok(file) if self.options.recreates => clear_unfinished(file).map(|()| file),
            other => other,
        };
        self.health.checked(opened)
    }

    fn builder(&self) -> Builder {
        let health = Arc::clone(&self.health);
        let mut builder = Builder::new();
        builder.set_cache_size(self.options.cache).set_repair_callback(move |_| health.note_repair());
        builder
    }

    fn backend(&self, file: DiskFile) -> Backend {
        Backend { file, health: Arc::clone(&self.health) }
    }

    #[cfg(feature = "until-4-2")]
    fn reopen(&mut self, disk: DiskHandle) -> Result<Answer, Error> {
        self.close();
        let file = self.file(disk).map_err(disk_error)?;
        self.open(file)
    }

    fn open(&mut self, file: DiskFile) -> Result<Answer, Error> {
        self.health = Arc::new(self.health.renewed());
        self.open_again(file)
    }

    /// Opens the database without resetting `health`, which a surviving process still shares.
    fn open_again(&mut self, file: DiskFile) -> Result<Answer, Error> {
        let database = match self.options.peer {
            #[cfg(not(feature = "until-4-2"))]
            Peer::Refused | Peer::Reader | Peer::Writer => self.open_serving(file)?,
            _ => self.builder().create_with_backend(self.backend(file))?,
        };
        self.database = Some(database);
        // Without the mark, only a crash that tears the header in one way would show harm.
        always!("open-file-is-marked", self.health.is_marked());
        self.view.repaired = self.health.take_repaired();
        self.read_committed()?;
        Ok(Answer::Opened)
    }

    /// Reads the committed state, and makes it the client's latest known state.
    fn read_committed(&mut self) -> Result<(), Error> {
        let database = self.database()?;
        let read = database.begin_read()?;
        let write = database.begin_write()?;
        let contents = self.read(&read)?;
        let saved = tables::saved(&write)?;
        write.abort()?;
        self.view.found = State { contents, saved };
        self.view.latest = self.view.found;
        self.view.commits.1 = 0;
        Ok(())
    }

    fn read(&mut self, txn: &ReadTransaction) -> Result<Contents, Error> {
        let contents = tables::read(txn, &mut self.bytes)?;
        if self.options.has_index {
            index::check(txn, &contents, &mut self.bytes)?;
        }
        Ok(contents)
    }

    fn close(&mut self) {
        self.writing = None;
        // Read transactions may outlive their database. That order matters only if the file is shared, when
        // there are locks to release.
        if !self.options.peer.shares() {
            self.reads.clear();
        }
        self.savepoints.clear();
        self.database = None;
        #[cfg(not(feature = "until-4-2"))]
        self.sharing.close();
        self.reads.clear();
        self.process = 0;
        self.leak = Leak::None;
    }

    fn database(&self) -> Result<&Database, Error> {
        self.database.as_ref().ok_or(Error::DatabaseClosed)
    }

    /// The write transaction, a new one if none is open.
    fn begin(&mut self) -> Result<&mut WriteTransaction, Error> {
        if self.writing.is_none() {
            self.writing = Some(match self.options.peer {
                #[cfg(not(feature = "until-4-2"))]
                Peer::Writer => self.begin_beside_peer()?,
                _ => self.database()?.begin_write()?,
            });
            self.view.phase = Phase::Clean;
        }
        self.writing.as_mut().ok_or(Error::DatabaseClosed)
    }

    fn insert(&mut self, number: u32) -> Result<Answer, Error> {
        let (table, key) = place(number);
        log::line(format_args!("table {table} key {key}"));
        self.begin()?;
        self.view.phase = Phase::Dirty;
        if let Some(txn) = &self.writing {
            tables::insert(txn, (table, key), number, &mut self.bytes)?;
        }
        self.view.working.contents[table][key] = number;
        Ok(Answer::Done)
    }

    fn remove(&mut self, (table, key): (usize, usize)) -> Result<Answer, Error> {
        self.begin()?;
        self.view.phase = Phase::Dirty;
        let Some(txn) = &self.writing else { return Ok(Answer::Refused) };
        let measures = self.options.rare != Rare::Off;
        let removed = tables::remove(txn, (table, key), measures, &mut self.bytes)?;
        self.view.expected = self.view.working;
        self.view.found = self.view.working;
        self.view.found.contents[table][key] = removed;
        self.view.working.contents[table][key] = 0;
        Ok(Answer::Read)
    }

    fn delete_table(&mut self, table: usize) -> Result<Answer, Error> {
        let txn = self.begin()?;
        tables::delete(txn, table)?;
        self.view.phase = Phase::Dirty;
        self.view.working.contents[table].fill(0);
        Ok(Answer::Done)
    }

    fn rename(&mut self, table: usize) -> Result<Answer, Error> {
        tables::rename_and_back(self.begin()?, table)?;
        self.view.phase = Phase::Dirty;
        Ok(Answer::Done)
    }

    fn commit(&mut self, operation: u8) -> Result<Answer, Error> {
        let txn = self.begin()?;
        let durable = operation != operations::COMMIT_NONE;
        if !durable {
            txn.set_durability(Durability::None)?;
        }
        txn.set_two_phase_commit(operation == operations::COMMIT_TWO_PHASE);
        txn.set_quick_repair(operation == operations::COMMIT_QUICK_REPAIR);
        if let Some(txn) = self.writing.take() {
            self.view.answer = Answer::Unsure;
            let syncs = self.health.syncs();
            txn.commit()?;
            // One phase fails only where an attacker forges a checksum, so no crash shows the difference.
            let has_two_phases =
                matches!(operation, operations::COMMIT_TWO_PHASE | operations::COMMIT_QUICK_REPAIR);
            always!("two-phases-sync-twice", !has_two_phases || self.health.syncs() >= syncs + 2);
        }
        Ok(self.committed(durable))
    }

    fn committed(&mut self, durable: bool) -> Answer {
        self.savepoints.iter_mut().for_each(EphemeralSavepoint::commit);
        #[cfg(not(feature = "until-4-2"))]
        self.note_commit(durable);
        self.view.latest = self.view.working;
        self.view.commits.0 += 1;
        self.view.commits.1 = if durable { 0 } else { self.view.commits.1 + 1 };
        Answer::Committed { durable }
    }

    fn abort(&mut self) -> Result<Answer, Error> {
        let Some(txn) = self.writing.take() else { return Ok(Answer::Refused) };
        txn.abort()?;
        self.savepoints.iter_mut().for_each(EphemeralSavepoint::abort);
        Ok(Answer::Done)
    }
}

impl Drop for Node {
    /// Closes the database, but leaks a broken one, as if its process had ended. redb's destructors work on
    /// the file; on a broken file they loop, or panic a second time, which aborts our process.
    fn drop(&mut self) {
        if self.broken {
            std::mem::forget((self.writing.take(), self.database.take()));
            std::mem::forget((std::mem::take(&mut self.reads), std::mem::take(&mut self.savepoints)));
            #[cfg(not(feature = "until-4-2"))]
            std::mem::forget(std::mem::take(&mut self.sharing));
        }
        self.close();
    }
}

/// Leaves no file if its name cannot be synced, since the next open would trust that name.
fn create(disk: DiskHandle) -> Result<DiskFile, DiskError> {
    let file = disk.create(FILE)?;
    if let Err(error) = disk.sync_dir() {
        disk.remove(FILE)?;
        return Err(error);
    }
    Ok(file)
}

/// Empties a file whose creation was interrupted.
fn clear_unfinished(file: DiskFile) -> Result<(), DiskError> {
    let mut head = [0; MAGIC.len()];
    let read = file.read_at(0, &mut head)?;
    if head[..read] == MAGIC[..read] { Ok(()) } else { file.set_len(0).and_then(|()| file.sync_all()) }
}

fn disk_error(error: DiskError) -> Error {
    Error::Io(error.into())
}

/// The error as failures show it.
fn trouble(error: &Error) -> Trouble {
    let text = format!("{error:?}");
    let kind = text.split(|c: char| !c.is_ascii_alphanumeric()).next().unwrap_or_default().to_owned();
    let detail = match error {
        Error::Corrupted(what) => {
            let what: String = what.chars().filter(|c| !c.is_ascii_digit()).collect();
            format!("{kind}: {what}")
        }
        _ => kind,
    };
    Trouble { detail, text }
}
