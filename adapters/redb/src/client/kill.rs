//! A process is killed in a call, and the other one goes on. What it wrote stays in the page cache, and its locks go.

use super::{Node, disk_error};
use crate::operations;
use crate::view::Answer;
use misrule_world::{DiskHandle, log};
use redb::Error;

impl Node {
    /// Serves `kill`, and the requests between a writer's death and the next write transaction. `None` for others.
    pub(super) fn serve_after_kill(
        &mut self,
        operation: u8,
        argument: u32,
        disk: DiskHandle,
    ) -> Option<Result<Answer, Error>> {
        let at = argument as usize;
        match operation {
            // Not before the file is made: the setting `create` is about that.
            operations::KILL if self.database.is_some() || self.sharing.has_lost_writer => {
                self.sharing.processes.kill_after(argument);
                Some(Ok(Answer::Done))
            }
            operations::KILL => Some(Ok(Answer::Refused)),
            _ if !self.sharing.has_lost_writer => None,
            operations::END_READ if at < self.reads.len() => Some(self.end_read(at)),
            _ => Some(self.take_over(disk)),
        }
    }

    /// Readers may see the commit before an interrupted one, until a writer has decided on it.
    fn take_over(&mut self, disk: DiskHandle) -> Result<Answer, Error> {
        self.sharing.has_lost_writer = false;
        self.sharing.may_need_repair = self.database.is_some();
        let Some(survivor) = &self.database else {
            let file = self.file(disk).map_err(disk_error)?;
            return self.open_again(file);
        };
        survivor.begin_write()?.abort()?;
        self.look()?;
        Ok(Answer::Opened)
    }

    /// Drops what a process had, if it was killed in the last call. Its error is then nobody's failure.
    pub(super) fn bury(&mut self, result: Result<Answer, Error>) -> Result<Answer, Error> {
        let Some(victim) = self.sharing.processes.take_victim() else { return result };
        log::line(format_args!("process {victim} is killed"));
        self.reads.retain(|read| read.process != victim);
        let was_serving = victim == self.process;
        if was_serving {
            self.writing = None;
            self.savepoints.clear();
            // A savepoint knows its database by an address, which the next one may get.
            self.sharing.aborted.clear();
            self.database = None;
            self.swap_writers();
        }
        // A process that died in closing has been replaced by now.
        self.sharing.has_lost_writer = was_serving || result.is_err();
        match result {
            Err(_) if self.health.has_failed() => result,
            Err(_) if self.view.answer == Answer::Unsure => Ok(Answer::Unsure),
            Err(_) => Ok(Answer::Stopped),
            Ok(_) => result,
        }
    }
}
