//! The progress of the last minute.

use misrule_files::status::{Recent, Status};
use std::collections::VecDeque;

/// How far back rates look, in seconds.
const SPAN: f64 = 60.0;

/// Remembers the counts of the last minute, one a second.
#[derive(Debug, Default)]
pub struct LastMinute {
    /// Snapshots of the totals. Here `seconds` is the time of the snapshot.
    counts: VecDeque<Recent>,
}

impl LastMinute {
    /// Sets `status.recent`. Call it with each status, from the first one of a session on.
    pub fn fill(&mut self, status: &mut Status) {
        let Status { seconds, executions, steps, cells, .. } = *status;
        let now = Recent { seconds, executions, steps, cells };
        if self.counts.back().is_none_or(|last| seconds - last.seconds >= 1.0) {
            self.counts.push_back(now);
        }
        while self.counts.get(1).is_some_and(|next| next.seconds <= seconds - SPAN) {
            self.counts.pop_front();
        }
        let from = self.counts.front().copied().unwrap_or(now);
        status.recent = Recent {
            seconds: seconds - from.seconds,
            executions: executions.saturating_sub(from.executions),
            steps: steps.saturating_sub(from.steps),
            cells: cells.saturating_sub(from.cells),
        };
    }
}

#[cfg(test)]
mod tests {
    use super::LastMinute;
    use misrule_files::status::{Recent, Status};

    #[test]
    fn the_last_minute_is_what_counts() {
        let mut last_minute = LastMinute::default();
        let mut status = Status::default();
        // A resumed campaign: what earlier sessions did is not recent.
        for quarter in 0..=1_000_u32 {
            status.seconds = 5_000.0 + f64::from(quarter) / 4.0;
            status.executions = 1_000_000 + 25 * u64::from(quarter);
            status.cells = 70 + u64::from(quarter.min(800));
            last_minute.fill(&mut status);
            if quarter == 40 {
                let expected = Recent { seconds: 10.0, executions: 1_000, steps: 0, cells: 40 };
                assert_eq!(status.recent, expected);
            }
        }
        // The last state was new 50 seconds ago, 10 seconds after the minute began.
        let expected = Recent { seconds: 60.0, executions: 6_000, steps: 0, cells: 40 };
        assert_eq!(status.recent, expected);
        assert!(last_minute.counts.len() <= 62, "{}", last_minute.counts.len());
    }
}
