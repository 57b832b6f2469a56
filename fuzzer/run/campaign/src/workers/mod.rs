//! Worker processes. A worker executes one `Order` at a time, and the target may kill it. Campaigns,
//! regression runs and the minimizer all drive workers through `Pool`.

mod batch;
pub mod fatal;
mod file_job;
mod frame;
mod journal;
mod pipes;
mod processes;
mod protocol;
mod shortage;
pub mod watchdog;
mod worker;

pub(crate) use journal::{JournalContent, read_journal};
pub(crate) use processes::running;
pub(crate) use protocol::{Answer, CampaignConfig, Order, Progress};
pub(crate) use worker::{Supervision, Worker};
pub use worker::{is_worker, serve};

use crate::options::Limits;
use misrule_engine::Source;
use misrule_host::clock::Stopwatch;
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_search::codec::{decode, encode};
use misrule_world::{ABORTS_AFTER, Violation};
use processes::{Death, ExitCause, Processes};
use protocol::WorkerConfig;
use shortage::{NO_MEMORY, Shortages};
use std::collections::BTreeMap;
use std::time::Duration;

/// How long [`Pool::next`] waits, so that callers can look at the clock and at Ctrl-C.
const TICK: Duration = Duration::from_millis(100);

/// How often an order is retried after its worker was killed from outside. After that, the target is blamed.
const KILLS_MAX: u32 = 8;

/// A worker whose nodes are processes may be silent this many times longer.
const PROGRAMS_TIMEOUT_FACTOR: u32 = 60;

/// The property that a silent worker breaks.
const ENDS: &str = "execution-ends";

/// What happened to an order.
pub(crate) enum Event {
    /// The worker reports progress.
    Progress(Progress),
    /// The worker has finished the order.
    Answer(Answer),
    /// The target ended the worker. The next order starts a new one.
    Died(Violation),
    /// Somebody killed the worker after the order was stopped.
    Lost,
}

/// An order that a worker has not answered yet.
struct PendingOrder {
    bytes: Vec<u8>,
    kills: u32,
    /// When it was stopped.
    stopped: Option<Stopwatch>,
}

/// The worker processes of this process.
pub(crate) struct Pool {
    processes: Processes,
    open: BTreeMap<usize, PendingOrder>,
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
        campaign: Option<CampaignConfig>,
    ) -> Option<Self> {
        let program = session.program.clone().filter(|_| size > 0)?;
        let config = encode(&WorkerConfig { memory: limits.memory, campaign });
        let processes = Processes::new(program, config, size, limits.hang_after);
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
        self.send(worker, PendingOrder { bytes: encode(order), kills: 0, stopped: None })
    }

    fn send(&mut self, worker: usize, open: PendingOrder) -> Result<(), Error> {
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

    /// A worker that has not answered within `timeout` of being stopped. One with unread events is not
    /// overdue, because its answer may be among them.
    pub(crate) fn overdue(&self, timeout: Duration) -> Option<usize> {
        let is_overdue = |open: &PendingOrder| open.stopped.is_some_and(|since| since.elapsed() > timeout);
        let late = self.open.iter().filter(|(_, open)| is_overdue(open));
        late.map(|(worker, _)| *worker).find(|worker| !self.processes.has_events(*worker))
    }

    /// The time since a worker's last frame, without the time that it waited for a processor.
    pub(crate) fn silence(&self, worker: usize) -> Duration {
        self.processes.silence(worker)
    }

    /// Sets a worker's hang timeout for its next orders. Nodes that are programs get a longer one: they
    /// cannot make the worker hang, but they can make it slow.
    pub(crate) fn set_hang_timeout(&mut self, worker: usize, starts_programs: bool) {
        let factor = if starts_programs { PROGRAMS_TIMEOUT_FACTOR } else { 1 };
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
                let (answer, has_leaked): (Result<Answer, String>, bool) =
                    decode(&bytes).ok_or_else(unreadable)?;
                if has_leaked {
                    self.processes.reap(worker, true);
                }
                Event::Answer(answer.map_err(Error::Internal)?)
            }
            processes::Event::Died(death) => {
                self.restarts[worker] += 1;
                let Some(open) = self.open.remove(&worker) else { return Ok(None) };
                let is_killed = matches!(
                    death.how,
                    ExitCause::Signal(libc::SIGHUP | libc::SIGINT | libc::SIGKILL | libc::SIGTERM)
                );
                if is_killed && open.stopped.is_some() {
                    Event::Lost
                } else if is_killed && open.kills < KILLS_MAX {
                    return self.send(worker, PendingOrder { kills: open.kills + 1, ..open }).map(|()| None);
                } else if let Some(cause) = self.shortages.cause(&death) {
                    return Err(Error::Write(format!("{CANNOT_WORK}{cause}")));
                } else if let Some(limit) = misrule_world::machine::limit_in(&death.errors) {
                    return Err(Error::Input(limit.to_owned()));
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

/// Whether a worker was killed for exceeding its hang timeout. If the nodes are processes, that is not their
/// failure.
pub(crate) fn was_silent(death: &Violation) -> bool {
    death.property == ENDS
}

/// Converts a worker's death into a violation of the target.
fn violation(death: &Death) -> Violation {
    let lines = || death.errors.lines().filter(|line| !line.starts_with("note: "));
    // Earlier lines of this kind come from crashed nodes, whose aborts the process has survived.
    let abort = lines().rfind(|line| line.starts_with(ABORTS_AFTER));
    let abort = abort.filter(|_| death.how == ExitCause::Signal(libc::SIGABRT));
    let last_line = lines().find(|line| line.contains(NO_MEMORY)).or(abort).or_else(|| lines().next_back());
    let last_line = last_line.map_or_default(|line| format!(": {line}"));
    let (property, what) = match death.how {
        _ if death.errors.contains("has overflowed its stack") => {
            ("stack-bounded", "the stack overflows".to_owned())
        }
        _ if death.errors.contains(NO_MEMORY) => {
            ("memory-bounded", format!("the process has no memory left{last_line}"))
        }
        ExitCause::Silent => {
            (ENDS, "the step does not end: a loop that calls nothing of the world".to_owned())
        }
        ExitCause::Signal(signal) => {
            ("process-survives", format!("the process dies of signal {signal}{last_line}"))
        }
        ExitCause::Exit(code) => {
            ("process-survives", format!("the process exits with code {code}{last_line}"))
        }
    };
    // Like other panics, one that ends in an abort has a fingerprint for its place.
    let panic = abort.and_then(|line| line.strip_prefix(ABORTS_AFTER)?.split_once(": "));
    let detail = panic.map_or_default(|(place, _)| place.to_owned());
    Violation { detail, ..Violation::new(Source::Process.checker(), property, what) }
}

#[cfg(test)]
mod tests {
    use super::{ABORTS_AFTER, Death, ExitCause, violation};

    #[test]
    fn aborts_differ_by_the_place_of_their_panic_and_not_by_its_message() {
        let abort = |panic: &str| {
            let errors =
                format!("{ABORTS_AFTER}src/b.rs:1: survived\n{ABORTS_AFTER}{panic}\nnon-unwinding panic");
            let death = Death { how: ExitCause::Signal(libc::SIGABRT), errors, was_ready: true };
            misrule_engine::Fingerprint::of(&violation(&death))
        };
        assert_eq!(abort("src/a.rs:1: index 3"), abort("src/a.rs:1: index 4"));
        assert_ne!(abort("src/a.rs:1: index 3"), abort("src/a.rs:2: index 3"));
    }
}
