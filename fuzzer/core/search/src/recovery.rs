//! Which executions end in a recovery, and which nodes take part in it: its core.

use misrule_engine::{Execution, RecoveryEnd, Watcher, recover};
use misrule_world::{NodeId, Recovery, Report, Rng, Run, mix, whole_core};
use serde::{Deserialize, Serialize};

/// When the executions of a campaign end in a recovery. None does if the target promises no progress.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum RecoveryWhen {
    /// Never.
    Never,
    /// Whenever recoveries have used less than their [share](Recovery::sampled) of steps, usually one step
    /// per 16 ordinary ones. So one long execution allows several recoveries. Large clusters get more.
    #[default]
    Sampled,
    /// After each execution that has not failed.
    Always,
}

impl RecoveryWhen {
    /// All values with their words.
    pub const ALL: [(Self, &'static str); 3] =
        [(Self::Never, "never"), (Self::Sampled, "sampled"), (Self::Always, "always")];

    /// Its name on the command line.
    pub fn word(self) -> &'static str {
        Self::ALL[self as usize].1
    }
}

/// The counts of a campaign's recoveries.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecoverySummary {
    /// Executions that ended in a recovery.
    pub executions: u64,
    /// Steps of recoveries. They do not count among the campaign's steps.
    pub steps: u64,
    /// Recoveries that made progress.
    pub progressed: u64,
    /// Recoveries in which the core did not behave as the policy promises.
    pub stalled: u64,
    /// Recoveries that reached a limit, although the core may only have needed more time.
    pub inconclusive: u64,
}

impl RecoverySummary {
    /// Adds another task's counts.
    pub(crate) fn add(&mut self, other: Self) {
        self.executions += other.executions;
        self.steps += other.steps;
        self.progressed += other.progressed;
        self.stalled += other.stalled;
        self.inconclusive += other.inconclusive;
    }

    /// Counts an execution.
    pub(crate) fn count(&mut self, execution: &Execution) {
        let Some(recovered) = execution.recovery else { return };
        self.executions += 1;
        self.steps += u64::from(recovered.steps);
        self.progressed += u64::from(recovered.end == RecoveryEnd::Progressed);
        self.stalled += u64::from(recovered.end == RecoveryEnd::Stalled);
        self.inconclusive += u64::from(recovered.end == RecoveryEnd::Inconclusive);
    }
}

/// Separates this RNG from others with the same seed.
const SALT: u64 = 16;

/// The steps of a recovery that count toward the share. A round takes more steps with each link, so at the
/// full price a large cluster would hardly ever be checked.
fn cost(steps: u32, nodes: NodeId) -> u64 {
    let small = u64::from(Recovery::SMALL_CLUSTER);
    (u64::from(steps) * small.pow(2)).div_ceil(u64::from(nodes).max(small).pow(2))
}

/// Draws recoveries. It has its own RNG, so that recoveries do not change the search's draws.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Recoveries {
    when: RecoveryWhen,
    rng: Rng,
    /// Ordinary steps so far.
    steps: u64,
    /// The [`cost`] of recoveries so far.
    recovering: u64,
}

impl Recoveries {
    pub(crate) fn new(when: RecoveryWhen, seed: u64) -> Self {
        Self { when, rng: Rng::new(mix(seed ^ SALT)), steps: 0, recovering: 0 }
    }

    /// Ends an execution with a recovery, if one is due.
    pub(crate) fn conclude(
        &mut self,
        run: &mut dyn Run,
        watcher: &mut dyn Watcher,
        report: &mut Report,
        execution: &mut Execution,
    ) {
        if let Some(core) = self.draw(execution, run)
            && !execution.ended_early
        {
            recover(run, core, watcher, report, execution);
            let steps = execution.recovery.map_or(0, |recovered| recovered.steps);
            self.recovering += cost(steps, run.enabled().nodes);
        }
    }

    /// Whether a recovery follows this execution, and if so its core, as a bit set.
    fn draw(&mut self, execution: &Execution, run: &dyn Run) -> Option<u32> {
        let policy: Recovery = run.recovery().filter(|_| self.when != RecoveryWhen::Never)?;
        let nodes = run.enabled().nodes;
        self.steps += u64::from(execution.steps());
        let is_paid_for = self.recovering * u64::from(policy.sampled) < self.steps;
        // Until a scenario is complete, the time goes to its stages.
        let is_on_the_way = run.enabled().scenario().is_some_and(|it| !it.is_complete());
        let is_due = self.when == RecoveryWhen::Always || is_paid_for && !is_on_the_way;
        if !is_due || execution.violation.is_some() {
            return None;
        }
        let mut core = whole_core(nodes);
        let left_out = self.rng.below(u32::from(policy.may_stay_down) + 1);
        for _ in 0..left_out {
            let spare = u64::from(core & !policy.needed);
            if let Some(node) = self.rng.bit_of(spare) {
                core &= !(1 << node);
            }
        }
        policy.refusal(core, nodes).is_none().then_some(core)
    }
}
