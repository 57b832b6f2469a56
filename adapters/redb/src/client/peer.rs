//! A second process on the same file: another handle, with its own cache and locks.
//!
//! The two take turns between calls, and close or lose power together.

use super::{Node, Peer, disk_error};
use crate::backend::Backend;
use crate::locks::Locks;
use crate::operations::KEPT;
use crate::view::Answer;
use misrule_goals::always;
use misrule_world::{DiskFile, DiskHandle};
use redb::{Builder, ConcurrencyMode, Database, DatabaseError, Error, ReadOnlyDatabase, ReadableDatabase};

/// The second process, which opens the file when it is first asked.
#[derive(Default)]
pub(super) struct Sharing {
    reader: Option<ReadOnlyDatabase>,
    writer: Option<Database>,
    locks: Locks,
}

impl Sharing {
    pub(super) fn close(&mut self) {
        self.reader = None;
        self.writer = None;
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

    pub(super) fn open_writer(&mut self, backend: Backend) -> Result<Database, DatabaseError> {
        self.sharing_builder().create_with_backend(self.sharing.locks.join(backend))
    }

    fn open_reader(&mut self, backend: Backend) -> Result<ReadOnlyDatabase, DatabaseError> {
        self.sharing_builder().open_read_only_with_backend(self.sharing.locks.join(backend))
    }

    pub(super) fn ask_peer(&mut self, disk: DiskHandle) -> Result<Answer, Error> {
        let file = self.file(disk).map_err(disk_error)?;
        match self.options.peer {
            Peer::None => Ok(Answer::Refused),
            Peer::Refused => {
                locked_out(self.open_writer(self.backend(file)))?;
                locked_out(self.open_reader(self.backend(file)))
            }
            Peer::Reader => {
                locked_out(self.open_writer(self.backend(file)))?;
                self.begin_read_at_peer(file)
            }
            Peer::Writer => self.change_places(file),
        }
    }

    fn begin_read_at_peer(&mut self, file: DiskFile) -> Result<Answer, Error> {
        if self.reads.len() == KEPT {
            return Ok(Answer::Refused);
        }
        let reader = match self.sharing.reader.take() {
            Some(reader) => reader,
            None => self.open_reader(self.backend(file))?,
        };
        let read = self.sharing.reader.insert(reader).begin_read()?;
        self.reads.push((read, self.view.latest));
        Ok(Answer::Done)
    }

    /// The other process serves the next requests. Read transactions stay where they began.
    fn change_places(&mut self, file: DiskFile) -> Result<Answer, Error> {
        if self.writing.is_some() {
            return Ok(Answer::Refused);
        }
        if self.sharing.writer.is_none() {
            self.sharing.writer = Some(self.open_writer(self.backend(file))?);
        }
        std::mem::swap(&mut self.database, &mut self.sharing.writer);
        Ok(Answer::Done)
    }
}

fn locked_out<T>(opened: Result<T, DatabaseError>) -> Result<Answer, Error> {
    always!("locks-keep-others-out", opened.is_err());
    match opened {
        Ok(_) | Err(DatabaseError::DatabaseAlreadyOpen) => Ok(Answer::Refused),
        Err(other) => Err(other.into()),
    }
}
