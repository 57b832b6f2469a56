//! Keeps the counts of enabled choices up to date.

use super::Enabled;
use misrule_models::NodeId;

impl Enabled {
    #[inline]
    pub(crate) fn set_timers(&mut self, node: NodeId, timers: u32, locals: u32) {
        let at = usize::from(node);
        // Most calls set no timer, or set the same one again.
        if self.timers[at] == timers && self.locals[at] == locals {
            return;
        }
        replace(&mut self.timers[at], timers, &mut self.timers_set);
        replace(&mut self.locals[at], locals, &mut self.locals_enabled);
    }

    /// Counts the messages that a link could deliver, from the link itself.
    pub(crate) fn count_deliverable(&self, from: NodeId, to: NodeId) -> u16 {
        let link = self.links.get(from, to);
        let is_open = self.is_up(to) && !link.cut.on && !link.clog.on;
        if is_open { link.len() as u16 } else { 0 }
    }

    /// Checks the counts that steps update against the state that they count. Strategies pick by these
    /// counts, so a wrong one would make them pick a choice that is not enabled.
    #[cfg(debug_assertions)]
    pub(crate) fn assert_counts(&self) {
        let mut waiting = 0;
        let mut cuts = 0;
        let mut clogs = 0;
        for (at, link) in self.links.all().iter().enumerate() {
            let (from, to) = self.ends(at);
            assert_eq!(self.deliverable[at], self.count_deliverable(from, to), "link {from}->{to}");
            waiting += u32::from(self.deliverable[at]);
            cuts += u32::from(link.cut.on);
            clogs += u32::from(link.clog.on);
        }
        assert_eq!(self.waiting, waiting);
        assert_eq!(self.cuts, cuts);
        assert_eq!(self.clogs, clogs);
        let members = |sets: &[u32]| sets.iter().map(|set| set.count_ones()).sum::<u32>();
        assert_eq!(self.timers_set, members(&self.timers));
        assert_eq!(self.locals_enabled, members(&self.locals));
    }

    /// Counts one more deliverable message.
    #[inline]
    pub(crate) fn add_deliverable(&mut self, link: usize) {
        self.deliverable[link] += 1;
        self.waiting += 1;
    }

    #[inline]
    pub(crate) fn set_deliverable(&mut self, link: usize, count: u16) {
        self.waiting = self.waiting + u32::from(count) - u32::from(self.deliverable[link]);
        self.deliverable[link] = count;
    }
}

/// Replaces a bit set and keeps the sum over all sets up to date. Few bits differ, so looking at each is
/// cheaper than counting all.
fn replace(set: &mut u32, with: u32, sum: &mut u32) {
    let mut differ = *set ^ with;
    while differ != 0 {
        let bit = differ.isolate_lowest_one();
        if with & bit != 0 {
            *sum += 1;
        } else {
            *sum -= 1;
        }
        differ ^= bit;
    }
    *set = with;
}
