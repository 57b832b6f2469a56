//! When the clients of processes ask, and when they give up. Times are in microseconds.
//!
//! A request costs a step whether or not it can succeed. So clients back off while requests fail, and adapt
//! their timeout to the observed latency.

use misrule_world::{CLIENTS_MAX, Choice, Enabled, NodeId, Timing, bits};

/// The timeout of clients before the first answer, and the cap on measured latencies.
const TIMEOUT_MAX: u64 = 1_000_000;
/// The pause after a burst of requests without a success, and how many times it doubles after further such
/// bursts.
const BACKOFF: (u64, u32) = (10_000, 9);

#[derive(Clone, Debug)]
pub(super) struct Backoff {
    /// The time of each client's last request.
    asked: [u64; CLIENTS_MAX as usize],
    /// Bit set of the clients that were waiting before the last step. `recent` has the clients that sent a
    /// request in this phase.
    waiting: u64,
    recent: u64,
    /// The latency of the last successful request.
    latency: Option<u64>,
    /// Bursts since the last success or the start of the phase.
    bursts: u32,
}

impl Backoff {
    pub(super) fn new() -> Self {
        Self { asked: [0; CLIENTS_MAX as usize], waiting: 0, recent: 0, latency: None, bursts: 0 }
    }

    pub(super) fn begin_phase(&mut self) {
        self.recent = 0;
        self.bursts = 0;
    }

    /// Returns the node that has just served a request of this phase.
    pub(super) fn observe(&mut self, now: u64, enabled: &Enabled) -> Option<NodeId> {
        let last = enabled.last();
        if let Some(Choice::Request { client, .. }) = last.choice
            && client < CLIENTS_MAX
        {
            self.asked[usize::from(client)] = now;
            self.waiting |= 1 << client;
            self.recent |= 1 << client;
        }
        let ended = std::mem::replace(&mut self.waiting, enabled.clients_waiting) & !enabled.clients_waiting;
        let client = bits(ended & self.recent).next().filter(|_| last.answered)?;
        self.latency = Some(TIMEOUT_MAX.min(now - self.asked[usize::from(client)]));
        self.bursts = 0;
        last.node
    }

    /// Counts a burst. Returns the minimum pause before the next one.
    pub(super) fn begin_burst(&mut self) -> u64 {
        self.bursts += 1;
        if self.is_failing() { BACKOFF.0 << (self.bursts - 2).min(BACKOFF.1) } else { 0 }
    }

    /// Whether nothing has succeeded since the burst before this one began.
    pub(super) fn is_failing(&self) -> bool {
        self.bursts > 1
    }

    /// Whether the pauses have reached their longest: about ten seconds have passed without a success.
    pub(super) fn is_exhausted(&self) -> bool {
        self.bursts > BACKOFF.1 + 2
    }

    /// Whether a client waits for an answer that is not late yet.
    pub(super) fn expects_answer(&self, now: u64) -> bool {
        let usual = 2 * self.latency.unwrap_or(0);
        bits(self.waiting & self.recent).any(|client| now < self.asked[usize::from(client)] + usual)
    }

    /// The client that has waited longest, if it has timed out.
    pub(super) fn timed_out_client(&self, timing: &Timing, enabled: &Enabled) -> Option<u8> {
        let timeout = self.latency.map_or(TIMEOUT_MAX, |latency| (2 * latency).max(timing.timeout / 4));
        let client = bits(self.waiting).min_by_key(|client| self.asked[usize::from(*client)])?;
        let is_late = timing.now >= self.asked[usize::from(client)] + timeout;
        (is_late || enabled.timers_set == 0).then_some(client)
    }
}
