//! Closing and opening again. A close without trouble keeps every commit, and leaves nothing to repair.

use super::{Leak, Node, Peer, disk_error};
use crate::view::Answer;
use misrule_goals::always;
use misrule_world::DiskHandle;
use redb::{Error, ReadableDatabase};

impl Node {
    pub(super) fn reopen(&mut self, disk: DiskHandle) -> Result<Answer, Error> {
        let was_open = self.database.is_some() && self.sharing.lost_writer.is_none();
        let needed_repair = self.leak != Leak::None || self.sharing.may_need_repair;
        self.close();
        let is_closed = was_open && !self.health.has_failed() && !self.sharing.processes.has_victim();
        let is_clean = is_closed && !needed_repair;
        let file = self.file(disk).map_err(disk_error)?;
        // A process that only reads cannot repair, so it needs the mark of a clean close.
        let mut read_alone = None;
        if is_clean && self.options.peer == Peer::Refused {
            let (reader, _) = self.open_reader(file)?;
            read_alone = Some(self.read(&reader.begin_read()?)?);
        }
        let opened = self.open(file)?;
        let is_same = read_alone.is_none_or(|contents| contents == self.view.found.contents);
        always!("reads-see-one-commit", is_same);
        self.view.was_closed = is_closed;
        always!("close-needs-no-repair", !is_clean || !self.view.repaired);
        Ok(opened)
    }
}
