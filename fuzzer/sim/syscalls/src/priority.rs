//! The nice value of a process. It has no effect on the order of threads.

use crate::call::{Call, DONE, Result};
use crate::state::SimulatedSyscalls;
use libc::c_int;
use misrule_tracer::Outcome;

/// Its type in the crate `libc` depends on the C library.
const PRIO_PROCESS: c_int = 0;

impl SimulatedSyscalls {
    /// `None` unless the call names the main thread of a process of this program.
    fn nice(&mut self, call: &Call<'_>, which: c_int, who: u32) -> Option<&mut c_int> {
        let id = if who == 0 { call.thread } else { who };
        let is_own = which == PRIO_PROCESS && (id == call.process || self.processes.contains_key(&id));
        is_own.then(|| &mut self.process(id).inherited.nice)
    }

    pub(crate) fn getpriority(&mut self, call: &mut Call<'_>, which: c_int, who: u32) -> Result {
        let nice = self.nice(call, which, who).map_or(0, |nice| *nice);
        // A negative result would be an error.
        Ok(Outcome::Return((20 - nice).into()))
    }

    pub(crate) fn setpriority(
        &mut self,
        call: &mut Call<'_>,
        which: c_int,
        who: u32,
        value: c_int,
    ) -> Result {
        if let Some(nice) = self.nice(call, which, who) {
            *nice = value.clamp(-20, 19);
        }
        DONE
    }
}
