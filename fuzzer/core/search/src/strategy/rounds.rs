//! `rounds`: independent executions of the [sampler](misrule_engine::sampler) that suits the system.

use super::{Plan, Strategy};
use crate::archive::Archive;
use misrule_engine::sampler::{self, DiskStats, Sampler, Tuning};
use misrule_engine::{ChoiceGenerator, Execution};
use misrule_world::{Choice, FaultProfile, Rng, Run};
use std::ops::ControlFlow;

pub(super) struct Rounds {
    generator: ChoiceGenerator,
    steps_max: u32,
    disks: DiskStats,
    /// `None` before the first pick of an execution.
    sampler: Option<Box<dyn Sampler>>,
}

impl Rounds {
    pub(super) fn new(faults: FaultProfile, steps_max: u32) -> Self {
        Self {
            generator: ChoiceGenerator::new(faults),
            steps_max,
            disks: DiskStats::default(),
            sampler: None,
        }
    }
}

impl Strategy for Rounds {
    fn plan(&mut self, _archive: &Archive, _rng: &mut Rng) -> Plan {
        if let Some(disks) = self.sampler.take().as_deref().and_then(Sampler::disks) {
            self.disks.clone_from(disks);
        }
        Plan::fresh(self.steps_max, 0)
    }

    fn pick(&mut self, run: &dyn Run, rng: &mut Rng) -> Option<Choice> {
        let enabled = run.enabled();
        let start = || sampler::start(&Tuning::draw(rng), &self.disks, &mut self.generator, enabled, rng);
        self.sampler.get_or_insert_with(start).next(&mut self.generator, enabled, rng)
    }

    fn learn(&mut self, _plan: &Plan, _run: &Execution) -> ControlFlow<()> {
        ControlFlow::Continue(())
    }
}
