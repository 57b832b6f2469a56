//! Checks liveness after a file of a coverage corpus. The files store no recovery, because it adds no
//! coverage, and because the build that reads them may promise more than the one that wrote them.

use misrule_engine::{Execution, IfDisabled, Mode, RecoveryEnd, Watcher, execute};
use misrule_files::spec::{self, Spec};
use misrule_host::exit::Error;
use misrule_world::text::choice_line;
use misrule_world::{Choice, Report, Run, Violation, Watch, whole_core};

/// The result of a recovery of all nodes after a schedule.
pub(crate) enum Liveness {
    /// The nodes made progress, or the target promises none.
    Holds,
    Inconclusive,
    /// `advice` says how to replay the failure, which the file alone does not show.
    Fails {
        violation: Violation,
        advice: String,
    },
}

impl Liveness {
    /// The warning for [`Self::Inconclusive`].
    pub(crate) const INCONCLUSIVE: &str = "the liveness phase after its last step was inconclusive";

    /// Executes `choices`, which have passed, and then a recovery. Calls `alive` at each step.
    pub(crate) fn after(
        run: &mut dyn Run,
        seed: u64,
        choices: &[Choice],
        spec: Option<&Spec>,
        alive: &mut dyn FnMut(),
    ) -> Result<Self, Error> {
        if run.recovery().is_none() {
            return Ok(Self::Holds);
        }
        let recover = Choice::Recover { core: whole_core(run.enabled().nodes) };
        let choices = [choices, &[recover]].concat();
        let mode = Mode { seed, watch: Watch::default(), if_disabled: IfDisabled::Skip };
        let mut execution = Execution::default();
        execute(run, mode, &choices, None, &mut Alive(alive), &mut Report::default(), &mut execution);
        let Some(violation) = execution.violation else {
            let has_progressed = execution.recovery.is_some_and(|it| it.end == RecoveryEnd::Progressed);
            return Ok(if has_progressed { Self::Holds } else { Self::Inconclusive });
        };
        spec::evaluated(spec, &violation)?;
        let line = choice_line(run.vocabulary(), recover);
        Ok(Self::Fails { violation, advice: format!("To replay this, end the file with `{line}`") })
    }
}

struct Alive<'a>(&'a mut dyn FnMut());

impl Watcher for Alive<'_> {
    fn on_step(&mut self, _: u32, _: &dyn Run, _: &Report) {
        (self.0)();
    }

    fn on_recovery_step(&mut self, _: u32, _: &dyn Run, _: &Report) {
        (self.0)();
    }

    fn before_untraced_step(&mut self, _: &dyn Run) {
        (self.0)();
    }
}
