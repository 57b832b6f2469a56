//! Hands the disk operations of inner choices to the system, which knows their time. They cannot be effects
//! of the step, because stored trace hashes do not cover them.

use super::{CURRENT, DiskHandle, DiskWatch};
use crate::schedule::choice::outcome::DiskOutcome;

#[doc(hidden)]
impl DiskHandle {
    /// Takes a line for each operation so far, if the running call is an inner choice of a traced step.
    pub fn take_inner_lines(self) -> Vec<String> {
        CURRENT.with_borrow_mut(|disk| match disk {
            Some(disk) if disk.watch == DiskWatch::InnerLines => std::mem::take(&mut disk.lines),
            _ => Vec::new(),
        })
    }

    /// Takes the faults that the running call has met so far, each with the operation that it has hit, if the
    /// step is traced.
    pub fn take_hits(self) -> Vec<(DiskOutcome, String)> {
        CURRENT.with_borrow_mut(|disk| disk.as_mut().map_or_default(|it| std::mem::take(&mut it.hits)))
    }
}
