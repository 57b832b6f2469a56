//! The thread that calls `ptrace`. Only the thread that has seized a process may trace it and its forks, so a
//! program, its image and its copies share one.

use super::clock::Clock;
use super::copy::{Destination, Survey};
use super::debug::Core;
use super::handler::lock;
use super::image::Frozen;
use super::processor::trap_cpuid;
use super::server_state::Node;
use super::sys::{Processors, Tid, allow_cpuid, processor};
use super::tracer::Tracer;
use super::watch::{Watch, Watchdog};
use crate::step::{Identity, Step, Stepped};
use std::any::Any;
use std::cell::Cell;
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::marker::PhantomData;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::process::Command;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, TryRecvError, channel};
use std::thread::{self, Builder, JoinHandle, Thread};

/// A program of the tracer thread.
#[derive(Debug)]
pub(super) struct Handle {
    pub(super) key: u64,
    /// Its first process.
    pub(super) root: Tid,
    watch: Arc<Watch>,
}

type Job = Box<dyn FnOnce(&mut Programs) -> Box<dyn Any + Send> + Send>;
/// What a job returns, or its panic.
type Answer = thread::Result<Box<dyn Any + Send>>;

struct Request {
    job: Job,
    caller: Thread,
    processor: Option<usize>,
}

/// The sender unparks this thread, and `wait` parks it. A channel's own wait spins and yields first, which is
/// wasted on one processor.
fn receive<T>(channel: &Receiver<T>, mut wait: impl FnMut()) -> Option<T> {
    loop {
        match channel.try_recv() {
            Err(TryRecvError::Empty) => wait(),
            received => return received.ok(),
        }
    }
}

struct Program {
    tracer: Tracer,
    /// Kept from its last copy to its next step.
    survey: Option<Survey>,
    processor: Option<usize>,
}

/// The state that the tracer thread owns.
#[derive(Default)]
pub(super) struct Programs {
    running: BTreeMap<u64, Program>,
    last_key: u64,
    frozen: Option<Frozen>,
    processor: Option<usize>,
}

impl Programs {
    /// Moves to the caller's processor. Only one thread runs at a time, and waking another processor takes
    /// longer than most stops.
    fn follow(&mut self, processor: Option<usize>) {
        if std::mem::replace(&mut self.processor, processor) != processor {
            Tid::OWN.pin_to(processor);
        }
    }

    /// Also brings the program to this thread's processor.
    fn program(&mut self, key: u64) -> &mut Program {
        let program = self.running.get_mut(&key).expect("a program outlives its handle");
        if std::mem::replace(&mut program.processor, self.processor) != self.processor {
            program.tracer.tasks.threads.values().for_each(|thread| thread.tid.pin_to(self.processor));
        }
        program
    }

    fn add(&mut self, tracer: Tracer) -> Handle {
        self.last_key += 1;
        let handle = Handle { key: self.last_key, root: tracer.tasks.root, watch: Arc::clone(&tracer.watch) };
        self.running.insert(handle.key, Program { tracer, survey: None, processor: self.processor });
        handle
    }

    pub(super) fn start(
        &mut self,
        command: Command,
        clock: Clock,
        identity: Identity,
        node: Option<Node>,
    ) -> io::Result<Handle> {
        let tracer = Tracer::start(command, clock, identity, node)?;
        trap_cpuid();
        Ok(self.add(tracer))
    }

    pub(super) fn take_image(&mut self, key: u64) -> io::Result<()> {
        self.frozen = Some(Frozen::of(&mut self.program(key).tracer)?);
        Ok(())
    }

    pub(super) fn copy_image(&mut self, clock: Clock) -> io::Result<Handle> {
        if !self.running.is_empty() {
            return Err(ErrorKind::ResourceBusy.into());
        }
        let copy = self.frozen.as_ref().ok_or(ErrorKind::NotFound)?.copy(clock, self.processor)?;
        Ok(self.add(copy))
    }

    pub(super) fn copy(&mut self, key: u64, destination: Destination) -> io::Result<Handle> {
        let Program { tracer, survey, .. } = self.program(key);
        let known = survey.take().map_or_else(|| Survey::of(tracer), Ok)?;
        let copy = survey.insert(known).copy(tracer, destination)?;
        Ok(self.add(copy))
    }

    pub(super) fn cores(&mut self, key: u64) -> io::Result<Vec<Core>> {
        let tasks = &self.program(key).tracer.tasks;
        tasks.processes.keys().map(|process| Core::of(tasks, *process, None)).collect()
    }

    pub(super) fn kill(&mut self, key: u64) {
        self.program(key).tracer.tasks.kill();
        self.running.remove(&key);
    }

    fn step(&mut self, key: u64, step: Step) -> io::Result<Stepped> {
        let Program { tracer, survey, .. } = self.program(key);
        *survey = None;
        // The caller needs its thread-locals back even after a panic, in which the tracer may lose its
        // handler.
        let handler = tracer.server.as_ref().and_then(|server| server.handler.clone());
        let swap_locals = || handler.iter().for_each(|handler| lock(handler).swap_locals());
        swap_locals();
        let result = catch_unwind(AssertUnwindSafe(|| tracer.step(step)));
        swap_locals();
        result.unwrap_or_else(|payload| resume_unwind(payload))
    }
}

/// Keeps the calling thread on its processor.
#[derive(Debug)]
struct Pin {
    allowed: Option<Processors>,
    is_not_send: PhantomData<*const ()>,
}

impl Pin {
    fn new() -> Self {
        let allowed = Tid::OWN.processors();
        Tid::OWN.pin_to(processor().filter(|_| allowed.is_some()));
        Self { allowed, is_not_send: PhantomData }
    }
}

impl Drop for Pin {
    fn drop(&mut self) {
        self.allowed.inspect(|allowed| Tid::OWN.allow(allowed));
    }
}

thread_local! {
    static IS_IN_SERIES: Cell<bool> = const { Cell::new(false) };
}

/// A guard for a series of steps. While it lives, short steps take a fifth less time. But `cpuid` traps on
/// the calling thread, as on the tracer's, so that thread must run no user code.
#[derive(Debug)]
pub struct Series {
    _pin: Pin,
}

impl Series {
    /// A thread can have one at a time.
    pub fn begin() -> Self {
        debug_assert!(!IS_IN_SERIES.get());
        IS_IN_SERIES.set(true);
        trap_cpuid();
        Self { _pin: Pin::new() }
    }
}

impl Drop for Series {
    fn drop(&mut self) {
        allow_cpuid(true);
        IS_IN_SERIES.set(false);
    }
}

/// The caller's handle to the tracer thread.
#[derive(Debug)]
pub(super) struct TracerThread {
    requests: Option<Sender<Request>>,
    answers: Receiver<Answer>,
    thread: Option<JoinHandle<()>>,
}

impl TracerThread {
    pub(super) fn new() -> io::Result<Self> {
        let (requests, incoming) = channel();
        let (answer, answers) = channel();
        let thread = Builder::new().name("tracer".to_owned()).spawn(move || {
            let mut programs = Programs::default();
            while let Some(Request { job, caller, processor }) = receive(&incoming, thread::park) {
                programs.follow(processor);
                // After a panic, the thread must still be there to kill its programs.
                let handled = catch_unwind(AssertUnwindSafe(|| job(&mut programs)));
                answer.send(handled).expect("the caller joins this thread before it drops the receiver");
                caller.unpark();
            }
        })?;
        Ok(Self { requests: Some(requests), answers, thread: Some(thread) })
    }

    /// Runs a job on the tracer thread, and stays on this processor meanwhile. Between jobs, Linux may move
    /// the caller to an idle processor.
    ///
    /// A panic of the tracer goes on in the caller. As an error, it could be taken for one of the program.
    fn run_waiting<R: Any + Send>(
        &self,
        job: impl FnOnce(&mut Programs) -> io::Result<R> + Send + 'static,
        wait: impl FnMut(),
    ) -> io::Result<R> {
        let _pin = (!IS_IN_SERIES.get()).then(Pin::new);
        let (requests, tracer) = self.requests.as_ref().zip(self.thread.as_ref()).expect("it is not dropped");
        let request = Request {
            job: Box::new(|programs| Box::new(job(programs))),
            caller: thread::current(),
            processor: processor(),
        };
        requests.send(request).expect("the tracer's thread outlives its sender");
        tracer.thread().unpark();
        match receive(&self.answers, wait).expect("the tracer's thread answers each request") {
            Ok(answer) => *answer.downcast().expect("the answer is that of this job"),
            // A second panic would abort the process, and hide the first.
            Err(_) if thread::panicking() => Err(ErrorKind::BrokenPipe.into()),
            Err(payload) => resume_unwind(payload),
        }
    }

    /// Runs a job that takes no step.
    pub(super) fn run<R: Any + Send>(
        &self,
        job: impl FnOnce(&mut Programs) -> io::Result<R> + Send + 'static,
    ) -> io::Result<R> {
        self.run_waiting(job, thread::park)
    }

    /// Runs a step, and meanwhile watches for threads that never stop.
    pub(super) fn step(
        &self,
        program: &Handle,
        step: Step,
        is_canceled: &dyn Fn() -> bool,
    ) -> io::Result<Stepped> {
        let mut watchdog = Watchdog::new(&program.watch, &step);
        let mut waits = 0_u64;
        let wait = || {
            // The first wait may end at once, on an unpark left over from the previous request.
            if waits > 1 {
                watchdog.check(is_canceled());
            }
            waits += 1;
            thread::park_timeout(watchdog.interval());
        };
        let key = program.key;
        self.run_waiting(move |programs| programs.step(key, step), wait)
    }
}

impl Drop for TracerThread {
    fn drop(&mut self) {
        self.requests = None;
        if let Some(tracer) = self.thread.take() {
            tracer.thread().unpark();
            // Its panics have gone to the callers already.
            _ = tracer.join();
        }
    }
}
