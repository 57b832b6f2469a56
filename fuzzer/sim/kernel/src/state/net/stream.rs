//! What a TCP socket holds of its connection.

use std::collections::VecDeque;
use std::time::Duration;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Phase {
    #[default]
    Connecting,
    Open,
    /// Reset, timed out, or shut down from both ends.
    Closed,
}

/// One end of a connection.
#[derive(Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "each may hold with any other")]
pub(super) struct Stream {
    pub(super) phase: Phase,
    /// Whether `connect` has said that it is connected.
    pub(super) is_announced: bool,
    pub(super) received: VecDeque<u8>,
    /// The position of the urgent byte in `received`, and whether nobody has read it out of turn.
    pub(super) mark: Option<usize>,
    pub(super) has_urgent: bool,
    /// Bytes that have arrived and cannot be read yet.
    pub(super) late: Vec<u8>,
    /// Whether the peer has closed its sending side.
    pub(super) has_ended: bool,
    /// Packets that have not reached the peer: this node would send them again.
    pub(super) unacknowledged: u32,
    /// Bytes sent that no window update of the peer has covered yet.
    pub(super) in_flight: usize,
    /// Bytes read since the last window update.
    pub(super) unreported: usize,
    /// Whether the last call was a write, or a read that got nothing.
    pub(super) expects: bool,
    /// When the last packet of the peer has arrived.
    pub(super) heard_at: Duration,
}

impl Stream {
    pub(super) fn accepted(now: Duration) -> Self {
        Self { phase: Phase::Open, is_announced: true, heard_at: now, ..Self::default() }
    }

    pub(super) fn has_unread(&self) -> bool {
        !self.received.is_empty() || !self.late.is_empty()
    }

    pub(super) fn waits_for(&self) -> Option<&'static str> {
        match self.phase {
            Phase::Connecting => Some("a connection to"),
            Phase::Open if self.expects => Some("data from"),
            _ => None,
        }
    }
}
