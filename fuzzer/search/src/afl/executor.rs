//! The executor: one input is one execution of the world.

use super::input::Candidate;
use super::observer::RunObserver;
use crate::archive::{Archive, Met};
use crate::campaign::{Conformance, Options};
use crate::observed::MetCell;
use crate::path::Path;
use crate::sample::{RecoveryWhen, Sampler};
use crate::strategy::Strategy;
use libafl::executors::{Executor, ExitKind, HasObservers};
use libafl::state::HasExecutions;
use libafl::{Error, HasMetadata};
use libafl_bolts::tuples::{Handle, MatchName, MatchNameRef, RefIndexable};
use misrule_engine::{Chooser, Misfit, Mode, Unwatched, Watcher, apart, execute, recover, resume};
use misrule_world::{Choice, FaultProfile, Report, Rng, Run, Setup, Snapshot, Watch, mix};

/// What stays the same over a task.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Settings {
    pub(crate) seed: u64,
    pub(crate) draw_seed: u64,
    pub(crate) faults: FaultProfile,
    pub(crate) conformance: Conformance,
    /// Whether lenses need the model in every execution.
    pub(crate) model_guides: bool,
    /// Longest execution, in steps.
    pub(crate) steps_max: u32,
    /// Whether there are lenses at all.
    pub(crate) keys: bool,
    pub(crate) recovery: RecoveryWhen,
}

impl Settings {
    /// What a campaign's options say, with the seed of one of its tasks.
    pub(crate) fn of(setup: &Setup, options: &Options, seed: u64) -> Self {
        Self {
            seed,
            draw_seed: mix(options.seed),
            faults: options.faults,
            conformance: options.conformance,
            model_guides: setup.lenses.iter().any(|lens| misrule_models::model_lens_name(lens).is_some()),
            steps_max: options.steps_max,
            keys: !setup.lenses.is_empty(),
            recovery: options.recovery,
        }
    }
}

pub(crate) struct WorldExecutor<OT> {
    pub(crate) run: Box<dyn Run>,
    pub(crate) guidance: Box<dyn Strategy>,
    pub(crate) settings: Settings,
    pub(crate) observers: OT,
    handle: Handle<RunObserver>,
    report: Report,
    choices: Vec<Choice>,
    sampler: Sampler,
    /// Whether the guidance has nothing left to run.
    pub(crate) done: bool,
    /// Whether lenses look at the next execution.
    pub(crate) keys: bool,
    /// The snapshot at the end of its path, where there is one.
    pub(crate) resume: Option<Snapshot>,
    /// The state at the end of a path that was followed because there was none.
    pub(crate) reached: Option<Snapshot>,
}

impl<OT> WorldExecutor<OT> {
    pub(crate) fn new(
        run: Box<dyn Run>,
        guidance: Box<dyn Strategy>,
        settings: Settings,
        observers: OT,
        handle: Handle<RunObserver>,
    ) -> Self {
        let (report, choices) = (Report::default(), Vec::new());
        let sampler = Sampler::new(settings.recovery, &*run, settings.seed);
        Self {
            run,
            guidance,
            settings,
            observers,
            handle,
            report,
            choices,
            sampler,
            done: false,
            keys: true,
            resume: None,
            reached: None,
        }
    }

    /// Takes up the snapshot at the end of the input's path, if there is one that can be. Where it lacks the model and
    /// only the comparison with it would need that, there is no comparison.
    fn take_up(&mut self, input: &Candidate, watch: &mut Watch) -> bool {
        let Some(snapshot) = self.resume.take().filter(|_| !input.mutant) else { return false };
        if self.run.restore(&snapshot, *watch) {
            return true;
        }
        let plain = Watch { model: self.settings.model_guides && watch.keys, conformance: false, ..*watch };
        if plain != *watch && self.run.restore(&snapshot, plain) {
            *watch = plain;
            return true;
        }
        false
    }

    fn watch(&self, execution: u64) -> Watch {
        let conformance = match self.settings.conformance {
            Conformance::Always => true,
            // By a hash, since a strategy may take turns between kinds of executions.
            Conformance::Sampled => mix(execution) & 1 == 0,
            Conformance::Off => false,
        };
        Watch {
            keys: self.settings.keys && self.keys,
            model: conformance || (self.settings.model_guides && self.keys),
            conformance,
            trace: false,
        }
    }
}

/// Lets the guidance choose inside the tail.
struct Guided<'a> {
    guidance: &'a mut dyn Strategy,
    rng: Rng,
    left: u32,
    /// Steps until the execution is as long as one may be.
    room: u32,
    /// Whether the state at the end of the path is to be saved.
    saves: bool,
    reached: Option<Snapshot>,
}

impl Chooser for Guided<'_> {
    fn next(&mut self, run: &dyn Run) -> Option<Choice> {
        if std::mem::take(&mut self.saves) {
            self.reached = run.save();
        }
        self.left = self.left.checked_sub(1)?;
        self.room = self.room.checked_sub(1)?;
        self.guidance.pick(run, &mut self.rng)
    }
}

/// Enters the keys of each step into the archive.
pub(crate) struct Meeting<'a> {
    pub(crate) archive: &'a mut Archive,
    pub(crate) met: &'a mut Vec<MetCell>,
    pub(crate) new_cells: u32,
}

impl Watcher for Meeting<'_> {
    fn saw(&mut self, step: u32, _run: &dyn Run, report: &Report) {
        for key in &report.keys {
            match self.archive.meet(*key, step) {
                Met::New(cell) => {
                    self.met.push(MetCell { step, cell });
                    self.new_cells += 1;
                }
                Met::Shorter(cell) => self.met.push(MetCell { step, cell }),
                Met::Known | Met::Beyond => {}
            }
        }
    }
}

impl<OT: MatchName, EM, S: HasExecutions + HasMetadata, Z> Executor<EM, Candidate, S, Z>
    for WorldExecutor<OT>
{
    fn run_target(
        &mut self,
        _fuzzer: &mut Z,
        state: &mut S,
        _manager: &mut EM,
        input: &Candidate,
    ) -> Result<ExitKind, Error> {
        *state.executions_mut() += 1;
        let mut watch = self.watch(*state.executions());
        let resumed = self.take_up(input, &mut watch);
        let archive = state.metadata_mut::<Archive>()?;
        // An execution that no lens looks at enters no cell, and is none of those that could have.
        if watch.keys {
            archive.start_run();
        }
        let mut observers = RefIndexable::from(&mut self.observers);
        let observer: &mut RunObserver =
            observers.get_mut(&self.handle).ok_or_else(|| Error::illegal_state("no run observer"))?;
        let observed = &mut observer.observed;
        observed.met.clear();
        observed.conformance = watch.conformance;
        observed.kept = None;
        observed.returned = if input.mutant || resumed { 0 } else { input.path.len() };
        observed.before = if resumed { input.path.clone() } else { Path::default() };
        self.choices.clear();
        if !resumed {
            input.path.append_to(&mut self.choices);
        }
        let mut guided = input.tail.map(|tail| Guided {
            guidance: &mut *self.guidance,
            rng: Rng::new(tail.seed),
            left: tail.steps,
            room: self.settings.steps_max.saturating_sub(input.path.len()),
            saves: !resumed && !input.mutant && !input.path.is_empty(),
            reached: None,
        });
        let mut meeting = Meeting { archive, met: &mut observed.met, new_cells: 0 };
        let (report, execution, sampler) = (&mut self.report, &mut observed.execution, &mut self.sampler);
        let skipped = apart(&mut *self.run, |run| {
            match &mut guided {
                Some(guided) if resumed => {
                    resume(run, input.path.len(), guided, &mut meeting, report, execution);
                }
                guided => {
                    let misfit = if input.mutant { Misfit::Repair } else { Misfit::Skip };
                    let mode = Mode { seed: self.settings.draw_seed, watch, misfit };
                    let chooser = guided.as_mut().map(|guided| guided as &mut dyn Chooser);
                    execute(run, mode, &self.choices, chooser, &mut meeting, report, execution);
                }
            }
            let skipped = execution.skipped;
            if input.tail.is_some()
                && let Some(core) = sampler.draw(execution)
            {
                recover(run, core, &mut Unwatched, report, execution);
                sampler.charge(execution);
            }
            skipped
        });
        observed.new_cells = meeting.new_cells;
        self.reached = guided.and_then(|guided| guided.reached).filter(|_| skipped == 0);
        Ok(if observed.execution.violation.is_some() { ExitKind::Crash } else { ExitKind::Ok })
    }
}

impl<OT> HasObservers for WorldExecutor<OT> {
    type Observers = OT;
    fn observers(&self) -> RefIndexable<&OT, OT> {
        RefIndexable::from(&self.observers)
    }
    fn observers_mut(&mut self) -> RefIndexable<&mut OT, OT> {
        RefIndexable::from(&mut self.observers)
    }
}
