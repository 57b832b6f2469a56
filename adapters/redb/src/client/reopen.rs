//! Closing and opening again. After a close without trouble, the file needs no repair.

use super::{Leak, Node, Peer, disk_error};
use crate::view::Answer;
use misrule_goals::always;
use misrule_world::DiskHandle;
use redb::{Error, ReadableDatabase};

impl Node {
    pub(super) fn reopen(&mut self, disk: DiskHandle) -> Result<Answer, Error> {
        let was_well = self.database.is_some() && self.leak == Leak::None && self.sharing.is_well();
        self.close();
        let is_clean = was_well && !self.health.has_failed() && !self.sharing.processes.has_victim();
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
        always!("close-needs-no-repair", !is_clean || !self.view.repaired);
        Ok(opened)
    }
}
