//! The steps that were picked so far, and what can follow.

use super::choices::offered;
use super::{Explored, PICK};
use crate::exit::Error;
use crate::schedules::{self, Loaded};
use crate::shown;
use misrule_engine::{Replay, replay_recorded};
use misrule_files::spec::{Spec, attached, evaluated};
use misrule_host::choices::named;
use misrule_report::{Failure, Step};
use misrule_world::{Choice, Expectation, Header, Run, Schedule, Setup, Target, Violation, observe};

/// An execution that grows choice by choice. It is replayed from its start each time.
pub(super) struct Exploration {
    /// With the specification attached.
    target: Target,
    spec: Option<Spec>,
    setup: Setup,
    run: Box<dyn Run>,
    seed: u64,
    replay: Replay,
    offered: Vec<Choice>,
}

impl Exploration {
    /// From the start of a target.
    pub(super) fn start(target: &Target, spec: Option<Spec>, setup: Setup) -> Result<Self, Error> {
        let target = attached(target, spec.as_ref(), &[])?;
        let run = target.open(&setup).map_err(|error| Error::Usage(error.to_string()))?;
        Ok(Self::replay(target, spec, setup, run, 1, &Schedule::default()))
    }

    /// From the end of a schedule.
    pub(super) fn of(loaded: Loaded<'_>) -> Self {
        let Loaded { attached, spec, setup, run, file, .. } = loaded;
        Self::replay(attached, spec, setup, run, file.header.seed, &file.schedule)
    }

    fn replay(
        target: Target,
        spec: Option<Spec>,
        setup: Setup,
        mut run: Box<dyn Run>,
        seed: u64,
        schedule: &Schedule,
    ) -> Self {
        let replay = replay_recorded(&mut *run, seed, schedule, None, true, &mut |_, _| {});
        let mut exploration = Self { target, spec, setup, run, seed, replay, offered: Vec::new() };
        exploration.offer();
        exploration
    }

    /// After a violation or a recovery, nothing can follow.
    fn offer(&mut self) {
        let has_ended = self.replay.violation.is_some() || self.replay.recovery.is_some();
        self.offered = if has_ended { Vec::new() } else { offered(self.run.enabled()) };
    }

    fn go(&mut self, choices: Vec<Choice>) {
        let schedule = Schedule { choices, tail: None };
        self.replay = replay_recorded(&mut *self.run, self.seed, &schedule, None, true, &mut |_, _| {});
        self.offer();
    }

    /// The offered choices as reports write them.
    fn choices(&self) -> Vec<Step> {
        let enabled = self.run.enabled();
        let sent_at = |choice: &Choice| {
            let message = choice.message()?;
            let mut waiting = enabled.links.waiting(message.from, message.to);
            waiting.find(|(other, _)| *other == message).map(|(_, step)| step)
        };
        let vocabulary = self.run.vocabulary();
        // Connections lose nothing, so the effects of a step list the same packets as its messages.
        let sending = |choice: &Choice| {
            let sender = self.replay.trace.steps.get(sent_at(choice)? as usize)?;
            let at = sender.sent.iter().position(|id| Some(*id) == choice.message())?;
            sender.details.effects.iter().filter(|line| line.starts_with("sent ")).nth(at)
        };
        let step = |choice: &Choice| Step {
            typed: Some(named(*choice, sent_at(choice), self.target.capabilities(), vocabulary)),
            choice: shown::choice(*choice, sent_at(choice), vocabulary),
            from_n0: vocabulary.numbering == misrule_world::Numbering::FromZero,
            ..Step::default()
        };
        self.offered.iter().map(|choice| step(choice).labelled(sending(choice))).collect()
    }

    fn report(&self) -> Failure {
        let shown = shown::replayed(&self.target, &self.setup, &*self.run, self.seed, &self.replay);
        match self.replay.violation {
            Some(_) => shown,
            None => Failure { message: PICK.to_owned(), ..shown },
        }
    }
}

impl Explored for Exploration {
    fn back(&mut self, step: usize) -> Option<()> {
        if step >= self.replay.trace.steps.len() {
            return None;
        }
        // Going back to a step of the liveness phase returns to the start of that phase.
        let step = step.min(self.replay.steps() as usize);
        if step < self.replay.choices.len() {
            self.go(self.replay.choices[..step].to_vec());
        }
        Some(())
    }

    fn pick(&mut self, choice: usize) -> Option<()> {
        let mut choices = self.replay.choices.clone();
        choices.push(*self.offered.get(choice)?);
        self.go(choices);
        Some(())
    }

    fn shown(&self) -> (Failure, Vec<Step>) {
        (self.report(), self.choices())
    }

    fn evaluated(&self) -> Result<(), Error> {
        // An error of the mapping stays on the page, where the steps show what it could not read.
        let is_unsupported = |violation: &&Violation| violation.checker != observe::ERROR;
        self.replay.violation.iter().filter(is_unsupported).try_for_each(|it| evaluated(None, it))
    }

    fn file(&self) -> String {
        let violation = self.replay.violation.as_ref();
        let expect = violation.zip(self.replay.fingerprint());
        let expect = match expect {
            None => Expectation::Pass,
            // An error of the mapping or of the simulation is not a failure of the target.
            Some((violation, _)) if observe::error_of(violation).is_some() => Expectation::None,
            Some((violation, fingerprint)) => schedules::expects(&violation.property, fingerprint),
        };
        let trace_hash = self.target.recorded_of(&*self.run, &self.replay.trace_hash);
        let header = Header { trace_hash, ..schedules::header(&self.target, &self.setup, self.seed, expect) };
        let schedule = Schedule { choices: self.replay.choices.clone(), tail: None };
        schedules::print(&*self.run, header, self.spec.as_ref(), schedule)
    }
}
