//! Faults of one process that shares the file with another: a kill within a call, or a refused lock.

use super::{Node, disk_error};
use crate::operations;
use crate::processes::ProcessFault;
use crate::view::Answer;
use misrule_goals::always;
use misrule_world::{DiskHandle, log};
use redb::{Error, ReadableDatabase};

impl Node {
    /// Arms a fault. Once it has fired, a writer takes over in place of the next ordinary request. Returns
    /// `None` for a request that is served as usual.
    pub(super) fn serve_fault(
        &mut self,
        operation: u8,
        argument: u32,
        disk: DiskHandle,
    ) -> Option<Result<Answer, Error>> {
        let at = argument as usize;
        let fault = match operation {
            operations::KILL => ProcessFault::Kill,
            operations::FAIL_LOCK => ProcessFault::NoLock,
            operations::END_READ if at < self.reads.len() => return None,
            _ => return self.sharing.lost_writer.take().map(|fault| self.take_over(fault, disk)),
        };
        // Arm no fault before the file exists; the setting `create` covers that case.
        if self.database.is_none() && self.sharing.lost_writer.is_none() {
            return Some(Ok(Answer::Refused));
        }
        self.sharing.processes.arm(fault, argument);
        Some(Ok(Answer::Done))
    }

    /// The next write transaction decides whether an interrupted commit counts.
    fn take_over(&mut self, fault: ProcessFault, disk: DiskHandle) -> Result<Answer, Error> {
        match self.database.as_ref().map(redb::Database::begin_write) {
            None => {}
            // After a failed call, redb may ask to be opened again. Both processes do that.
            Some(Err(_)) if fault == ProcessFault::NoLock && !self.health.has_failed() => self.close(),
            Some(begun) => {
                begun?.abort()?;
                self.sharing.may_need_repair = true;
                return self.read_committed().map(|()| Answer::Opened);
            }
        }
        let file = self.file(disk).map_err(disk_error)?;
        self.open_again(file)
    }

    /// Runs after each call. If a fault fired in it, drops the handles that the fault has ended. The error
    /// that the fault caused is not a failure.
    pub(super) fn after_fault(&mut self, result: Result<Answer, Error>) -> Result<Answer, Error> {
        let Some((fault, victim)) = self.sharing.processes.take_victim() else { return result };
        log::line(format_args!("process {victim} {fault}"));
        let was_serving = victim == self.process;
        let was_opening = victim == self.sharing.processes.last_started() && result.is_err();
        if fault == ProcessFault::Kill {
            self.reads.retain(|read| read.process != victim);
        }
        // A process that was closing has been replaced by now.
        if !was_serving && !was_opening && !self.sharing.is_peer(victim) {
            return result;
        }
        self.writing = None;
        self.savepoints.clear();
        if was_serving && fault == ProcessFault::Kill {
            self.database = None;
            self.swap_writers();
        }
        self.sharing.lost_writer = Some(fault);
        match result {
            Err(_) if self.health.has_failed() => result,
            Err(_) if self.view.answer == Answer::Unsure => self.check_hidden().map(|()| Answer::Unsure),
            Err(_) => Ok(Answer::Stopped),
            Ok(_) => result,
        }
    }

    /// While the header hides an interrupted commit, another process must read the one before it.
    fn check_hidden(&mut self) -> Result<(), Error> {
        let was_killed = self.sharing.lost_writer == Some(ProcessFault::Kill);
        if !was_killed || !self.sharing.processes.is_commit_hidden() {
            return Ok(());
        }
        let txn = match (&self.database, &self.sharing.reader) {
            (Some(writer), _) => writer.begin_read()?,
            (_, Some((reader, _))) => reader.begin_read()?,
            (None, None) => return Ok(()),
        };
        let contents = self.read(&txn)?;
        always!("commits-show-once-synced", contents == self.view.latest.contents);
        Ok(())
    }
}
