//! Collects the records of an execution's steps, with no follower that could end it.

use crate::records::{Head, Records};
use misrule_engine::{Chooser, Execution, IfDisabled, Mode, SPEC, TailChooser, Unwatched, execute};
use misrule_tla::{Spec, Value};
use misrule_world::observe::{Datum, Event, Observer, SpecCounts, Step, Values};
use misrule_world::{Choice, Key, NodeId, Report, Run, Schedule, Setup, SetupError, Target, Violation};
use std::any::Any;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};

/// One step of a node.
#[derive(Clone, Debug)]
pub struct Recorded {
    /// Its number in the execution, from 1; 0 for a first start.
    pub number: u32,
    /// The record that the mapping gets as `s`.
    pub record: Value,
}

/// The steps of nodes in one execution.
#[derive(Clone, Debug)]
pub struct Recording {
    /// The steps, in order.
    pub steps: Vec<Recorded>,
    /// The choices as executed.
    pub choices: Vec<Choice>,
    /// The violation that ended the execution: from a checker of the target, a failing node, or a malformed
    /// event.
    pub violation: Option<Violation>,
    /// Why `steps` ends before the execution, if the target has lost track of what its nodes do.
    pub lost: Option<&'static str>,
}

/// A world that records steps.
pub struct Probe {
    run: Box<dyn Run>,
    spec: Rc<Spec>,
    records: Records,
    captured: Receiver<Result<CapturedStep, &'static str>>,
}

impl Probe {
    /// Opens the target, without any specification that it has. Records are values of `spec`.
    ///
    /// # Errors
    /// Settings that do not go together.
    pub fn open(target: &Target, setup: &Setup, spec: Rc<Spec>) -> Result<Self, SetupError> {
        let (sender, captured) = channel();
        let target = target
            .observed(move |_| Ok(Box::new(StepRecorder { sender: sender.clone(), views: Vec::new() })));
        let run = target.open(&Setup { lenses: Vec::new(), ..setup.clone() })?;
        Ok(Self { run, records: Records::new(Rc::clone(&spec), false), spec, captured })
    }

    /// From now on, records also have the fields that the mapping does not mention.
    pub fn every_field(&mut self) {
        self.records = Records::new(Rc::clone(&self.spec), true);
    }

    /// Executes a schedule, with its tail.
    pub fn record(&mut self, seed: u64, schedule: &Schedule) -> Recording {
        let mut execution = Execution::default();
        let mut tail = TailChooser::of(schedule);
        execute(
            &mut *self.run,
            Mode { seed, watch: SPEC, if_disabled: IfDisabled::Skip },
            &schedule.choices,
            tail.as_mut().map(|tail| tail as &mut dyn Chooser),
            &mut Unwatched,
            &mut Report::default(),
            &mut execution,
        );
        self.records.invalidate_views();
        let mut steps = Vec::new();
        let mut lost = None;
        for captured in self.captured.try_iter() {
            match captured {
                _ if lost.is_some() => {}
                Ok(captured) => steps.push(Recorded {
                    number: captured.number,
                    record: self.records.of(captured.head, &captured.events, &captured),
                }),
                Err(reason) => lost = Some(reason),
            }
        }
        Recording { steps, choices: execution.choices, violation: execution.violation, lost }
    }
}

/// A step with all its values. A world may run on another thread, where values of a specification cannot go.
struct CapturedStep {
    number: u32,
    head: Head,
    events: Vec<Event>,
    got: Datum,
    sent: Datum,
    answers: Datum,
    views: Vec<Arc<Datum>>,
}

impl Values for CapturedStep {
    fn got(&self) -> Datum {
        self.got.clone()
    }

    fn sent(&self) -> Datum {
        self.sent.clone()
    }

    fn answers(&self) -> Datum {
        self.answers.clone()
    }

    fn view(&self, node: NodeId) -> Datum {
        Datum::clone(&self.views[usize::from(node)])
    }
}

/// Sends each step to the probe, which outlives it.
struct StepRecorder {
    sender: Sender<Result<CapturedStep, &'static str>>,
    /// Empty before the first step.
    views: Vec<Arc<Datum>>,
}

impl Observer for StepRecorder {
    fn reset(&mut self) {
        self.views.clear();
    }

    fn step(&mut self, step: &Step<'_>, _: Option<&mut Vec<Key>>) -> Result<(), Violation> {
        let values = step.values;
        match self.views.get_mut(usize::from(step.node)) {
            Some(view) => *view = Arc::new(values.view(step.node)),
            None => self.views.extend((0..step.nodes).map(|node| Arc::new(values.view(node)))),
        }
        let _ = self.sender.send(Ok(CapturedStep {
            number: step.number,
            head: Head::of(step),
            events: step.events.to_vec(),
            got: values.got(),
            sent: values.sent(),
            answers: values.answers(),
            views: self.views.clone(),
        }));
        Ok(())
    }

    fn lose_track(&mut self, reason: &'static str) {
        let _ = self.sender.send(Err(reason));
    }

    fn conclude(&mut self) -> Result<(), Violation> {
        Ok(())
    }

    fn save(&self) -> Box<dyn Any> {
        Box::new(())
    }

    fn load(&mut self, _: &dyn Any) {
        self.reset();
    }

    fn counts(&self) -> SpecCounts {
        SpecCounts::default()
    }
}
