//! The thread that calls `ptrace`. Only the thread that has seized a process may trace it and its forks, so a
//! program and its image share one.

use super::clock::Clock;
use super::debug::Core;
use super::handler::SyscallHandler;
use super::image::Frozen;
use super::processor::trap_cpuid;
use super::server_state::Node;
use super::sys::{Processors, Tid, allow_cpuid, processor};
use super::tracer::Tracer;
use super::watch::{Watch, Watchdog, Watched};
use crate::step::{Identity, Step, Stepped};
use std::cell::Cell;
use std::io::{self, ErrorKind};
use std::marker::PhantomData;
use std::process::Command;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, TryRecvError, channel};
use std::thread::{self, Builder, JoinHandle, Thread};
use std::time::Duration;

/// A tracer thread that has panicked unparks nobody, so the caller checks this often.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

pub(super) enum Request {
    Start(Box<Command>, Clock, Identity, Option<Node>),
    Step(Step),
    Freeze,
    /// Starts a copy of the image.
    Copy(Clock),
    /// Sends a core file of each process.
    Dump(Sender<Core>),
    Kill,
}

/// The program's first process, and what a step has done.
type Answer = io::Result<(Tid, Stepped)>;

struct Caller {
    thread: Thread,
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

/// The state that the tracer thread owns.
#[derive(Default)]
struct Programs {
    running: Option<Tracer>,
    frozen: Option<Frozen>,
    watch: Arc<Watch>,
    processor: Option<usize>,
}

impl Programs {
    /// Moves to the caller's processor. Only one thread runs at a time, and waking another processor takes
    /// longer than most stops.
    fn follow(&mut self, processor: Option<usize>) {
        if std::mem::replace(&mut self.processor, processor) != processor {
            let threads = self.running.iter().flat_map(|tracer| tracer.tasks.threads.values());
            threads.map(|thread| thread.tid).chain([Tid::OWN]).for_each(|tid| tid.pin_to(processor));
        }
    }

    fn handle(&mut self, request: Request) -> Answer {
        let mut stepped = Stepped::default();
        match (request, &mut self.running) {
            (Request::Start(command, clock, identity, node), None) => {
                self.running = Some(Tracer::start(*command, clock, identity, node, Arc::clone(&self.watch))?);
                trap_cpuid();
            }
            (Request::Copy(clock), None) => {
                *self.watch.lock() = Watched::default();
                self.running =
                    Some(self.frozen.as_ref().ok_or(ErrorKind::NotFound)?.copy(clock, self.processor)?);
            }
            (Request::Step(step), Some(tracer)) => {
                tracer.with_handler(SyscallHandler::swap_locals);
                let result = tracer.step(step);
                tracer.with_handler(SyscallHandler::swap_locals);
                stepped = result?;
            }
            (Request::Freeze, Some(tracer)) => self.frozen = Some(Frozen::of(tracer)?),
            (Request::Dump(cores), Some(tracer)) => {
                for process in tracer.tasks.processes.keys() {
                    _ = cores.send(Core::of(&tracer.tasks, *process, None)?);
                }
            }
            (Request::Kill, running) => running.take().iter_mut().for_each(|tracer| tracer.tasks.kill()),
            _ => return Err(ErrorKind::ResourceBusy.into()),
        }
        Ok((self.running.as_ref().map_or(Tid::OWN, |tracer| tracer.tasks.root), stepped))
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
    watch: Arc<Watch>,
    requests: Option<Sender<(Request, Caller)>>,
    answers: Receiver<Answer>,
    thread: Option<JoinHandle<()>>,
}

impl TracerThread {
    pub(super) fn new() -> io::Result<Self> {
        let watch = Arc::new(Watch::default());
        let shared = Arc::clone(&watch);
        let (requests, incoming) = channel();
        let (answer, answers) = channel();
        let thread = Builder::new().name("tracer".to_owned()).spawn(move || {
            let mut programs = Programs { watch: shared, ..Programs::default() };
            while let Some((request, Caller { thread, processor })) = receive(&incoming, thread::park) {
                programs.follow(processor);
                _ = answer.send(programs.handle(request));
                thread.unpark();
            }
        })?;
        Ok(Self { watch, requests: Some(requests), answers, thread: Some(thread) })
    }

    /// Sends a request, and stays on this processor while it waits. Between requests, Linux may move the
    /// caller to an idle processor.
    fn ask(&self, request: Request, wait: impl FnMut()) -> Answer {
        let _pin = (!IS_IN_SERIES.get()).then(Pin::new);
        let processor = processor();
        if let Some((requests, tracer)) = self.requests.as_ref().zip(self.thread.as_ref()) {
            _ = requests.send((request, Caller { thread: thread::current(), processor }));
            tracer.thread().unpark();
        }
        receive(&self.answers, wait).unwrap_or(Err(ErrorKind::BrokenPipe.into()))
    }

    /// Sends a request that runs none of the program's code.
    pub(super) fn request(&self, request: Request) -> io::Result<Tid> {
        self.ask(request, || thread::park_timeout(CHECK_INTERVAL)).map(|(root, _)| root)
    }

    /// Runs a step, and meanwhile watches for threads that never stop.
    pub(super) fn step(&self, step: Step, is_canceled: &dyn Fn() -> bool) -> io::Result<Stepped> {
        let mut watchdog = Watchdog::new(&self.watch, &step);
        let mut waits = 0_u64;
        let wait = || {
            // The first wait may end at once, on an unpark left over from the previous request.
            if waits > 1 {
                watchdog.check(is_canceled());
            }
            waits += 1;
            thread::park_timeout(watchdog.interval());
        };
        self.ask(Request::Step(step), wait).map(|(_, stepped)| stepped)
    }
}

impl Drop for TracerThread {
    fn drop(&mut self) {
        self.requests = None;
        if let Some(tracer) = self.thread.take() {
            tracer.thread().unpark();
            _ = tracer.join();
        }
    }
}
