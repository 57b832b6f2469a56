//! The objects of System V, as in `sysvipc(7)`. Real ones would outlast misrule, so Linux never sees them.

mod queues;
mod segments;
mod semaphores;
mod waits;

use crate::call::Call;
use crate::state::SimulatedSyscalls;

impl SimulatedSyscalls {
    fn date_in_seconds(&self, call: &Call<'_>) -> u64 {
        (self.boot_clock().date() + call.now).as_secs()
    }
}
