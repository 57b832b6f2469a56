//! A segment of shared memory.

use super::Table;
use misrule_tracer::NodeCopy;
use std::fs::File;
use std::io;
use std::sync::Arc;

#[derive(Clone, Default)]
pub(crate) struct Segment {
    pub(crate) size: u64,
    /// It is made when the segment is first attached, since it takes a descriptor of the real machine.
    pub(crate) memory: Option<Arc<File>>,
    pub(crate) creator: u32,
    pub(crate) last_user: u32,
    pub(crate) attached: u64,
    pub(crate) detached: u64,
}

impl Table<Segment> {
    pub(crate) fn unshare(&mut self, copy: &NodeCopy) -> io::Result<()> {
        for memory in self.objects.values_mut().filter_map(|it| it.body.memory.as_mut()) {
            *memory = copy.file(memory)?;
        }
        Ok(())
    }
}
