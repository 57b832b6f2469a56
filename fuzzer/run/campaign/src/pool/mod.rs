//! Worker processes. Each does one order at a time, and may die of it. Campaigns, regression runs and the minimizer all drive them
//! through `Pool`.

mod batch;
mod file_job;
mod frame;
mod journal;
mod pipes;
mod processes;
mod protocol;
mod shortage;
mod worker;

pub(crate) use batch::run_file_jobs;
pub(crate) use file_job::{FileJob, Outcome};
pub(crate) use journal::{Noted, read_journal};
pub(crate) use processes::running;
pub(crate) use protocol::{Answer, Brief, Order, Progress};
pub(crate) use worker::{Supervision, Worker};
pub use worker::{is_worker, serve};

use crate::options::Limits;
use misrule_engine::Source;
use misrule_host::clock::Stopwatch;
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_search::codec::{decode, encode};
use misrule_world::Violation;
use processes::{Death, How, Processes};
use protocol::Greeting;
use shortage::{NO_MEMORY, Shortages};
use std::collections::BTreeMap;
use std::time::Duration;

/// How long [`Pool::next`] waits, so that callers can look at the clock and at Ctrl-C.
const TICK: Duration = Duration::from_millis(100);

/// How often an order is repeated because somebody killed its worker. After that, the target is taken to cause it.
const KILLS_MAX: u32 = 8;

/// A worker whose nodes are processes may be silent this many times longer.
const PROCESSES_SLOWER: u32 = 60;

/// The property that a silent worker breaks.
const ENDS: &str = "execution-ends";

/// What happened to an order.
pub(crate) enum Event {
    /// It goes on.
    Progress(Progress),
    /// It is done.
    Answer(Answer),
    /// The target ended the worker. The next order starts a new one.
    Died(Violation),
    /// Somebody killed the worker after the order was stopped.
    Lost,
}

/// An order that a worker has.
struct Open {
    bytes: Vec<u8>,
    kills: u32,
    /// When it was stopped.
    stopped: Option<Stopwatch>,
}

/// Processes that work for this one.
pub(crate) struct Pool {
    processes: Processes,
    open: BTreeMap<usize, Open>,
    restarts: Vec<u32>,
    hang_after: Duration,
    shortages: Shortages,
}

impl Pool {
    /// A pool of `size` copies of this program, which start with their first order. None if `size` is 0.
    pub(crate) fn new(
        session: &Session<'_>,
        size: usize,
        limits: Limits,
        campaign: Option<Brief>,
    ) -> Option<Self> {
        let program = session.program.clone().filter(|_| size > 0)?;
        let greeting = encode(&Greeting { memory: limits.memory, campaign });
        let processes = Processes::new(program, greeting, size, limits.hang_after);
        Some(Self {
            processes,
            open: BTreeMap::new(),
            restarts: vec![0; size],
            hang_after: limits.hang_after,
            shortages: Shortages::watch(limits.memory),
        })
    }

    /// A worker without an order.
    pub(crate) fn idle(&self) -> Option<usize> {
        (0..self.restarts.len()).find(|worker| !self.open.contains_key(worker))
    }

    /// How often the process of a worker has died.
    pub(crate) fn restarts(&self, worker: usize) -> u32 {
        self.restarts[worker]
    }

    pub(crate) fn start(&mut self, worker: usize, order: &Order) -> Result<(), Error> {
        self.send(worker, Open { bytes: encode(order), kills: 0, stopped: None })
    }

    fn send(&mut self, worker: usize, open: Open) -> Result<(), Error> {
        let started = self.processes.start(worker, &open.bytes);
        self.open.insert(worker, open);
        started.map_err(|error| Error::Write(format!("a worker process cannot be started: {error}")))
    }

    /// Asks a worker to end its order early. It answers with what it has done so far.
    pub(crate) fn stop(&mut self, worker: usize) {
        if let Some(open) = self.open.get_mut(&worker).filter(|open| open.stopped.is_none()) {
            open.stopped = Some(Stopwatch::start());
            self.processes.stop(worker);
        }
    }

    /// A worker that has not answered this long after it was stopped. None while events wait: its answer may be among them.
    pub(crate) fn overdue(&mut self, patience: Duration) -> Option<usize> {
        let is_overdue = |open: &Open| open.stopped.is_some_and(|since| since.elapsed() > patience);
        let overdue = self.open.iter().find(|(_, open)| is_overdue(open)).map(|(worker, _)| *worker);
        overdue.filter(|_| !self.processes.has_events())
    }

    /// How long a worker has said nothing, although it had a processor.
    pub(crate) fn silence(&self, worker: usize) -> Duration {
        self.processes.silence(worker)
    }

    /// Says whether a worker's next orders run nodes that are processes. Those cannot make it hang, but they can make it slow.
    pub(crate) fn expect_processes(&mut self, worker: usize, has_processes: bool) {
        let factor = if has_processes { PROCESSES_SLOWER } else { 1 };
        self.processes.silence_max[worker] = self.hang_after.saturating_mul(factor);
    }

    /// Kills a worker and forgets its order.
    pub(crate) fn abandon(&mut self, worker: usize) {
        self.open.remove(&worker);
        self.processes.reap(worker, true);
    }

    /// The next event, or `None` after a tenth of a second without one.
    pub(crate) fn next(&mut self) -> Result<Option<(usize, Event)>, Error> {
        let Some((worker, event)) = self.processes.next(TICK) else { return Ok(None) };
        let unreadable = || Error::Internal("a worker's answer cannot be read".to_owned());
        let event = match event {
            processes::Event::Progress(bytes) => Event::Progress(decode(&bytes).ok_or_else(unreadable)?),
            processes::Event::Done(bytes) => {
                self.open.remove(&worker);
                let answer: Result<Answer, String> = decode(&bytes).ok_or_else(unreadable)?;
                Event::Answer(answer.map_err(Error::Internal)?)
            }
            processes::Event::Died(death) => {
                self.restarts[worker] += 1;
                let Some(open) = self.open.remove(&worker) else { return Ok(None) };
                let is_killed = matches!(
                    death.how,
                    How::Signal(libc::SIGHUP | libc::SIGINT | libc::SIGKILL | libc::SIGTERM)
                );
                if is_killed && open.stopped.is_some() {
                    Event::Lost
                } else if is_killed && open.kills < KILLS_MAX {
                    return self.send(worker, Open { kills: open.kills + 1, ..open }).map(|()| None);
                } else if let Some(cause) = self.shortages.cause(&death) {
                    return Err(Error::Write(format!("{CANNOT_WORK}{cause}")));
                } else if death.was_ready {
                    Event::Died(violation(&death))
                } else {
                    return Err(Error::Internal(format!("{CANNOT_WORK}{}", death.errors)));
                }
            }
        };
        Ok(Some((worker, event)))
    }
}

const CANNOT_WORK: &str = "a worker cannot work: ";

/// Whether a worker was killed for its silence. With nodes that are processes, that says nothing about them.
pub(crate) fn was_silent(death: &Violation) -> bool {
    death.property == ENDS
}

/// What the target did to its process.
fn violation(death: &Death) -> Violation {
    let lines = || death.errors.lines().filter(|line| !line.starts_with("note: "));
    let said = lines().find(|line| line.contains(NO_MEMORY)).or_else(|| lines().next_back());
    let said = said.map(|line| format!(": {line}")).unwrap_or_default();
    let (property, what) = match death.how {
        _ if death.errors.contains("has overflowed its stack") => {
            ("stack-bounded", "the stack overflows".to_owned())
        }
        _ if death.errors.contains(NO_MEMORY) => {
            ("memory-bounded", format!("the process has no memory left{said}"))
        }
        How::Silent => (ENDS, "the step does not end: a loop that calls nothing of the world".to_owned()),
        How::Signal(signal) => ("process-survives", format!("the process dies of signal {signal}{said}")),
        How::Exit(code) => ("process-survives", format!("the process exits with code {code}{said}")),
    };
    Violation::new(Source::Process.checker(), property, what)
}
