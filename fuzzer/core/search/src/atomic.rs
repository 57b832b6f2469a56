//! Keeps faults out of the calls of a target with [atomic steps](misrule_world::Target::atomic_steps).

use misrule_world::{Choice, Effect, Report, Run, Snapshot, Watch};

/// Only the search runs in such a world, so a replay still does what its schedule says.
pub(crate) struct AtomicSteps {
    pub(crate) run: Box<dyn Run>,
}

impl Run for AtomicSteps {
    misrule_world::forward_run!(run);

    fn reset(&mut self, seed: u64, watch: Watch, report: &mut Report) {
        self.run.reset(seed, watch, report);
    }

    fn step(&mut self, choice: Choice, report: &mut Report) {
        if matches!(choice, Choice::CrashAt { .. } | Choice::Disk { .. }) && self.run.enabled().files == 0 {
            report.effect = Effect::Skipped("the target's steps are atomic");
            return;
        }
        self.run.step(choice, report);
    }

    fn save(&self) -> Option<Snapshot> {
        self.run.save()
    }

    fn restore(&mut self, snapshot: &Snapshot, watch: Watch) -> bool {
        self.run.restore(snapshot, watch)
    }

    fn recover(&mut self, core: u32, report: &mut Report) {
        self.run.recover(core, report);
    }
}
