//! Searches for the choices that repair a schedule.

use super::prune::without_needless_steps;
use super::states::{Recorder, States};
use super::wanted::Wanted;
use misrule_engine::{
    Attempts, Budget, Candidate, Execution, FULL, Fingerprint, Fitness, IfDisabled, Mode, Nearby, PLAIN,
    Script, execute_explicit, minimize,
};
use misrule_files::resolve::{self, ModelLenses::LastResort};
use misrule_files::schedules::Loaded;
use misrule_host::clock::Stopwatch;
use misrule_search::{Campaign, Found, Observer, Progress, RecoveryWhen, Seed, Snapshots, Tasks, Work};
use misrule_world::{Choice, Setup, Violation, Watch};
use std::collections::BTreeSet;
use std::time::Duration;

/// The step budget of one search near a schedule. Each execution costs 50 steps on top of its own.
const NEAR_STEPS: u64 = 1_000_000;
/// The step budget of the guided search that follows: normally, and if the bug is probably fixed.
const GUIDED_STEPS: (u64, u64) = (5_000_000, 200_000);
/// After the first repair of a guard, this many more candidates run, in case one keeps more of the old steps.
const EXTRA_CANDIDATES: u32 = 1_000;

/// Choices that repair a schedule.
pub(super) struct Repair {
    pub(super) choices: Vec<Choice>,
    /// The seed of the target's own draws.
    pub(super) seed: u64,
    /// The violation that the choices cause. `None` for a guard.
    pub(super) violation: Option<Violation>,
    /// Whether the guided search found them, which may have gone far from the schedule.
    pub(super) is_far: bool,
}

impl Repair {
    /// A candidate, if it fails.
    fn failing(candidate: &Candidate<'_>, seed: u64) -> Option<Self> {
        let violation = candidate.execution.violation.clone()?;
        let choices = candidate.execution.choices.clone();
        Some(Self { choices, seed, violation: Some(violation), is_far: false })
    }
}

/// The search for one schedule.
pub(super) struct Search<'a, 'l> {
    pub(super) loaded: &'a mut Loaded<'l>,
    pub(super) script: &'a Script,
    /// The recovery that ends the schedule, if one does.
    pub(super) recovery: Option<Choice>,
    pub(super) since: Stopwatch,
    pub(super) time: Duration,
    /// How many candidates have run.
    pub(super) tried: u64,
    /// Whether the time limit has cut a part of the search short.
    pub(super) was_late: bool,
    pub(super) alive: &'a mut dyn FnMut(),
}

impl Search<'_, '_> {
    /// Runs the schedule as fitted to this build. If it fails, returns it, and whether the failure is the
    /// wanted one. One checker may hide another, so each watch is tried. Only here does a panic at another
    /// line match, and only in the last step; any other panic is a new failure.
    pub(super) fn fitted(&mut self, wanted: Option<&Wanted>) -> Option<(Repair, bool)> {
        let seed = self.loaded.file.header.seed;
        let mut other = None;
        for watch in self.watches().iter().rev() {
            let mut found = None;
            self.near(*watch, (0, Duration::MAX), false, &mut |candidate| {
                found = Repair::failing(candidate, seed).map(|repair| (repair, candidate.has_ended));
                Fitness::Done
            });
            let Some((repair, has_ended)) = found else { break };
            let is_wanted =
                |(wanted, it): (&Wanted, _)| wanted.is(it) || has_ended && wanted.has_moved_to(it);
            if wanted.zip(repair.violation.as_ref()).is_some_and(is_wanted) {
                return Some((repair, true));
            }
            other = other.or(Some((repair, false)));
            if wanted.is_none() {
                break;
            }
        }
        other
    }

    /// The watches to try, cheapest first.
    fn watches(&self) -> &'static [Watch] {
        let is_plain = !self.loaded.target.has_model() && self.loaded.spec.is_none();
        if is_plain { &[FULL] } else { &[PLAIN, FULL] }
    }

    /// Choices that show the wanted failure. `seems_fixed` if the schedule fits and passes.
    pub(super) fn failure(&mut self, wanted: &Wanted, seems_fixed: bool) -> Option<Repair> {
        let seed = self.loaded.file.header.seed;
        let watches = self.watches();
        let parts = watches.len() as u32 * 2;
        let near = (1..).zip(watches).find_map(|(part, watch)| {
            let mut found = None;
            self.near(*watch, (NEAR_STEPS, self.time / parts * part), true, &mut |candidate| {
                let is_wanted = candidate.execution.violation.as_ref().is_some_and(|it| wanted.is(it));
                found = is_wanted.then(|| Repair::failing(candidate, seed)).flatten();
                if is_wanted { Fitness::Done } else { Fitness::Partial(0) }
            });
            found
        });
        near.or_else(|| self.guided(wanted, if seems_fixed { GUIDED_STEPS.1 } else { GUIDED_STEPS.0 }))
    }

    /// The repair of a failure, minimized if it has grown.
    pub(super) fn shortened(&mut self, repair: Repair) -> Repair {
        let is_short = !repair.is_far && repair.choices.len() <= self.loaded.file.schedule.choices.len();
        if is_short { repair } else { self.minimized(repair) }
    }

    /// Choices that pass, and reach the recorded states. Without a record, each choice of the schedule must
    /// have a counterpart.
    ///
    /// # Errors
    /// What the best candidate lacks.
    pub(super) fn guard(&mut self, record: Option<&States>) -> Result<Repair, String> {
        let mut record = record.and_then(|states| Some((Recorder::of(self.loaded, states)?, &states.hashes)));
        let steps = self.script.choices().len();
        let all = record.as_ref().map_or(steps, |(_, hashes)| hashes.len());
        let has_record = record.is_some();
        let mut best = 0;
        let mut found = None;
        let mut more = if self.loaded.target.capabilities().is_slow { 1 } else { EXTRA_CANDIDATES };
        self.near(FULL, (NEAR_STEPS, self.time), false, &mut |candidate| {
            let execution = candidate.execution;
            if execution.violation.is_some() {
                return Fitness::Partial(0);
            }
            let part = match &mut record {
                Some((recorder, hashes)) => {
                    recorder.states(&execution.choices).hashes.intersection(hashes).count()
                }
                None => candidate.followed,
            };
            best = best.max(part);
            let is_whole = part == all && candidate.has_ended && !execution.ended_early;
            if is_whole && found.as_ref().is_none_or(|(most, _)| candidate.followed > *most) {
                found = Some((candidate.followed, execution.choices.clone()));
            }
            more -= u32::from(found.is_some());
            if more == 0 || is_whole && candidate.followed == steps {
                Fitness::Done
            } else {
                Fitness::Partial(part)
            }
        });
        let seed = self.loaded.file.header.seed;
        let found = found.map(|(_, choices)| match &mut record {
            Some((recorder, hashes)) => self.pruned(choices, recorder, hashes),
            None => choices,
        });
        found.map(|choices| Repair { choices, seed, violation: None, is_far: false }).ok_or_else(|| {
            match has_record {
                _ if best == all => "no schedule nearby ends with its last step".to_owned(),
                true => format!(
                    "the best schedule nearby reaches {best} of its {all} recorded states. To \
                    go by its steps alone, delete its lines `# states`"
                ),
                false => format!(
                    "it records no states, and the best schedule nearby has {best} of its {all} steps"
                ),
            }
        })
    }

    /// The repair of a guard, without the added steps that it does not need to reach the states `hashes`.
    fn pruned(
        &mut self,
        choices: Vec<Choice>,
        recorder: &mut Recorder,
        hashes: &BTreeSet<u32>,
    ) -> Vec<Choice> {
        let Self { loaded, script, since, time, alive, .. } = self;
        let mode = Mode { seed: loaded.file.header.seed, watch: FULL, if_disabled: IfDisabled::Skip };
        let mut outcome = |choices: &[Choice]| {
            alive();
            let mut execution = Execution::default();
            execute_explicit(&mut *loaded.run, mode, choices, &mut execution);
            let passes = execution.violation.is_none() && execution.choices == choices;
            passes.then(|| execution.recovery.map(|recovered| recovered.end))
        };
        let Some(wanted) = outcome(&choices) else { return choices };
        without_needless_steps(script.choices(), choices, &mut |rest| {
            since.elapsed() < *time
                && outcome(rest) == Some(wanted)
                && recorder.states(rest).hashes.is_superset(hashes)
        })
    }

    /// Runs candidates until `score` returns [`Fitness::Done`], or the steps or the time are used up. At
    /// least one runs.
    fn near(
        &mut self,
        watch: Watch,
        (steps, time): (u64, Duration),
        has_tails: bool,
        score: &mut dyn FnMut(&Candidate<'_>) -> Fitness,
    ) {
        let Self { loaded, script, recovery, since, tried, was_late, alive, .. } = self;
        let nearby = Nearby { script, recovery: *recovery, seed: loaded.file.header.seed, watch, has_tails };
        let mut spent = 0;
        nearby.search(&mut *loaded.run, &mut |candidate| {
            alive();
            spent += u64::from(50 + candidate.steps);
            let worth = score(&candidate);
            let is_late = spent < steps && since.elapsed() >= time;
            *tried += 1;
            *was_late = *was_late || is_late;
            if spent >= steps || is_late { Fitness::Done } else { worth }
        });
    }

    /// A campaign whose only seed is the schedule.
    fn guided(&mut self, wanted: &Wanted, steps: u64) -> Option<Repair> {
        let Loaded { attached: target, setup, file, .. } = &*self.loaded;
        let options = misrule_search::Options {
            guidance: "frontier".to_owned(),
            shards: 1,
            stop_after_steps: Some(steps),
            stop_after_failures: 0,
            minimize: Budget::NONE,
            steps_max: target.steps_max,
            recovery: if self.recovery.is_some() { RecoveryWhen::Sampled } else { RecoveryWhen::Never },
            seeds: [Seed { draws: file.header.seed, script: self.script.clone(), ..Seed::default() }].into(),
            ..misrule_search::Options::default()
        };
        let lenses = resolve::lenses(target, &setup.settings, None, &options.guidance, LastResort).ok()?;
        let campaign =
            Campaign { target, setup: &Setup { lenses, ..setup.clone() }, options: &options, corpus: &[] };
        let mut tasks = Tasks::new(campaign);
        let mut snapshots = Snapshots::default();
        let since = self.since;
        let time = self.time;
        let mut observer =
            StopAtFailure { wanted, found: None, is_late: &|| since.elapsed() >= time, alive: self.alive };
        while let Some(work) = tasks.next_work().filter(|_| observer.found.is_none() && !(observer.is_late)())
        {
            // Other failures are not minimized.
            if let Work::Task(_) = work {
                let done = tasks.job(work)?.run(&campaign, &mut snapshots, &mut observer).ok()?;
                tasks.put(work, done, Duration::ZERO);
            }
        }
        self.was_late |= since.elapsed() >= time;
        let Found { choices, seed, violation, .. } = observer.found?;
        Some(Repair { choices, seed: seed?, violation: Some(violation), is_far: true })
    }

    /// Minimizes the repair, with a fresh time limit as long as that of the search.
    fn minimized(&mut self, repair: Repair) -> Repair {
        let Some(fingerprint) = repair.violation.as_ref().map(Fingerprint::of) else { return repair };
        let since = Stopwatch::start();
        let Self { loaded, alive, time, .. } = self;
        let mut goes_on = |_: &Attempts<'_>| {
            alive();
            since.elapsed() < *time
        };
        let run = &mut *loaded.run;
        let shorter = [PLAIN, FULL].into_iter().find_map(|watch| {
            minimize(run, repair.seed, watch, &repair.choices, fingerprint, Budget::default(), &mut goes_on)
        });
        match shorter.filter(|shorter| shorter.choices.len() < repair.choices.len()) {
            Some(shorter) => Repair { choices: shorter.choices, ..repair },
            None => repair,
        }
    }
}

/// Stops a campaign at the wanted failure.
struct StopAtFailure<'a> {
    wanted: &'a Wanted,
    found: Option<Found>,
    is_late: &'a dyn Fn() -> bool,
    alive: &'a mut dyn FnMut(),
}

impl Observer for StopAtFailure<'_> {
    fn progress(&mut self, _: &Progress) -> bool {
        (self.alive)();
        self.found.is_some() || (self.is_late)()
    }

    fn failed(&mut self, found: &Found) {
        if self.found.is_none() && self.wanted.is(&found.violation) {
            self.found = Some(found.clone());
        }
    }
}
