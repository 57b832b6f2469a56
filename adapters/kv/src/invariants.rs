//! The checker of this target's own property `disk-readable`.

use crate::disk::StoreError;
use crate::system::Kv;
use misrule_world::{Checker, Report, Seen, Violation};

/// A node never has to refuse its own disk. Only for disks that keep their promises.
pub(crate) struct DiskReadable;

impl Checker<Kv> for DiskReadable {
    fn reset(&mut self, _: &Seen<'_, Kv>, _: &mut Report) {}

    fn after(&mut self, seen: &Seen<'_, Kv>, report: &mut Report) {
        let Some(node) = seen.node.filter(|node| seen.up & 1 << node != 0) else { return };
        let Some(StoreError::Contradiction(what)) = seen.views[usize::from(node)].error else { return };
        let text = format!("n{} refuses its own disk: {what}", node + 1);
        let violation = Violation::new("durability", "disk-readable", text);
        report.violation.get_or_insert(Violation { detail: what.to_owned(), ..violation });
    }

    fn reads_input(&self) -> bool {
        false
    }

    fn reads_io(&self) -> bool {
        false
    }
}
