//! Executes a server's schedule and its neighbors.

use super::Known;
use super::neighbor::Neighbor;
use super::served::{Counter, Served, Service};
use misrule_engine::{Chooser, Execution, FULL, IfDisabled, Mode, RecoveryEnd, TailChooser, execute};
use misrule_files::schedules::Loaded;
use misrule_files::spec;
use misrule_host::exit::Error;
use misrule_world::{Choice, Report};

/// One execution.
pub(super) struct Trial {
    pub(super) seed: u64,
    pub(super) execution: Execution,
    pub(super) service: Service,
}

impl Trial {
    /// Executes the schedule as it is written.
    pub(super) fn of_schedule(loaded: &mut Loaded<'_>, alive: &mut dyn FnMut()) -> Result<Self, Error> {
        let schedule = loaded.file.schedule.clone();
        let mut tail = TailChooser::of(&schedule);
        let tail = tail.as_mut().map(|tail| tail as &mut dyn Chooser);
        Self::run(loaded, loaded.file.header.seed, &schedule.choices, tail, alive)
    }

    /// Executes the schedule's other steps.
    pub(super) fn without_faults(loaded: &mut Loaded<'_>, alive: &mut dyn FnMut()) -> Result<Self, Error> {
        let mut choices = loaded.file.schedule.choices.clone();
        choices.retain(|choice| !choice.role().is_of_fault());
        Self::run(loaded, loaded.file.header.seed, &choices, None, alive)
    }

    /// Whether nothing has failed, and the requests were served.
    pub(super) fn serves(&self, recorded: Option<&Served>) -> bool {
        self.execution.violation.is_none() && self.service.shortfall(recorded).is_none()
    }

    fn run(
        loaded: &mut Loaded<'_>,
        seed: u64,
        choices: &[Choice],
        chooser: Option<&mut dyn Chooser>,
        alive: &mut dyn FnMut(),
    ) -> Result<Self, Error> {
        let mode = Mode { seed, watch: FULL, if_disabled: IfDisabled::Skip };
        let mut counter = Counter::new(alive);
        let mut execution = Execution::default();
        let run = &mut *loaded.run;
        execute(run, mode, choices, chooser, &mut counter, &mut Report::default(), &mut execution);
        execution.violation.iter().try_for_each(|it| spec::evaluated(loaded.spec.as_ref(), it))?;
        Ok(Self { seed, execution, service: counter.service })
    }
}

/// What the neighbors of a schedule have shown.
#[derive(Default)]
pub(super) struct Neighborhood {
    pub(super) ran: u32,
    pub(super) inconclusive: u32,
    /// The first error that has kept one of those from its verdict.
    pub(super) error: Option<String>,
    /// How many showed a failure that another schedule records.
    pub(super) known: u32,
    /// A property that a neighbor breaks, and that another schedule records by an outdated fingerprint.
    pub(super) undecided: Option<String>,
    /// A neighbor with the recorded failure, or else the first with a new one.
    pub(super) failing: Option<Trial>,
    /// The first neighbor that passes with its requests served.
    pub(super) passing: Option<Trial>,
}

impl Neighborhood {
    /// Runs up to `count` neighbors of `choices`. `known` has the failures of the server's open bugs.
    pub(super) fn search(
        loaded: &mut Loaded<'_>,
        choices: &[Choice],
        count: u32,
        known: &Known,
        alive: &mut dyn FnMut(),
    ) -> Result<Self, Error> {
        let recover = *loaded.file.schedule.choices.last().expect("it ends with a liveness phase");
        let recorded = Served::recorded(&loaded.file);
        let mut found = Self::default();
        for number in 0..count {
            let mut neighbor = Neighbor::new(number, loaded.file.header.seed, choices, &*loaded.run);
            let end = [neighbor.cast(recover)];
            found.ran += 1;
            let trial = match Trial::run(loaded, neighbor.seed, &end, Some(&mut neighbor), alive) {
                Ok(trial) => trial,
                // A neighbor may reach a call that is not simulated. That is no fault of the schedule.
                Err(Error::Input(why)) => {
                    found.inconclusive += 1;
                    found.error.get_or_insert(why);
                    continue;
                }
                Err(error @ (Error::Usage(_) | Error::Write(_) | Error::Internal(_))) => return Err(error),
            };
            let has_passed = trial.execution.recovery.is_some_and(|it| it.end == RecoveryEnd::Progressed);
            let mut is_known = false;
            let shown = trial.execution.fingerprint().map(|fingerprint| fingerprint.to_string());
            if let Some((violation, shown)) = trial.execution.violation.as_ref().zip(shown.as_ref()) {
                is_known = known.fingerprints.contains(shown);
                // What another schedule records is not this one's failure.
                if !is_known {
                    loaded.recognize(violation);
                }
                if !is_known && known.properties.contains(&violation.property) {
                    is_known = true;
                    found.undecided.get_or_insert_with(|| violation.property.clone());
                }
            }
            match shown {
                Some(shown) if loaded.wanted().map_or(!is_known, |wanted| wanted == shown) => {
                    found.failing = Some(trial);
                    break;
                }
                Some(_) if is_known => found.known += 1,
                Some(_) => _ = found.failing.get_or_insert(trial),
                None if !has_passed => found.inconclusive += 1,
                None if !trial.serves(recorded.as_ref()) => {}
                None => _ = found.passing.get_or_insert(trial),
            }
        }
        Ok(found)
    }
}
