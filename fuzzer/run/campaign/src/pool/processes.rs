//! How workers are spawned, watched and reaped. Orders and answers are bytes here.

use super::frame::{Kind, read_frame, write_frame};
use super::worker::ARGUMENT;
use misrule_host::clock::{pause, time_waited_by};
use std::io::{self, Read};
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

/// How much of what a worker wrote to standard error is kept.
const ERRORS_KEPT: usize = 4_096;
/// How often silent workers are looked for.
const LOOK_EVERY: Duration = Duration::from_millis(200);
/// How long idle workers get to end before they are killed.
const ENDS_WITHIN: Duration = Duration::from_millis(500);

/// What happened to a worker.
#[derive(Debug)]
pub(super) enum Event {
    /// It said something about its job, and goes on with it.
    Progress(Vec<u8>),
    /// It has finished its job.
    Done(Vec<u8>),
    /// Its process has ended before the job did. The next job starts a new one.
    Died(Death),
}

/// How a worker died.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Death {
    /// How.
    pub(super) how: How,
    /// The end of what it wrote to standard error.
    pub(super) errors: String,
    /// Whether it had begun to take orders.
    pub(super) was_ready: bool,
}

/// How a process ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum How {
    /// By a signal: 6 for an abort, 9 if somebody killed it, 11 for an invalid access.
    Signal(i32),
    /// It exited by itself with this code.
    Exit(i32),
    /// It said nothing for too long and was killed.
    Silent,
}

#[expect(clippy::disallowed_methods, reason = "a worker that hangs is told by the clock alone")]
fn now() -> Instant {
    Instant::now()
}

/// Starts a thread of the supervisor, which runs no execution.
fn listen(reader: impl FnOnce() + Send + 'static) -> io::Result<JoinHandle<()>> {
    thread::Builder::new().spawn(reader)
}

/// Processes that work for this one.
pub(super) struct Processes {
    program: PathBuf,
    /// The first frame to each new process.
    greeting: Vec<u8>,
    /// For each worker: if it says nothing for this long, it hangs.
    pub(super) silence_max: Vec<Duration>,
    workers: Vec<Option<Worker>>,
    sender: Sender<Heard>,
    receiver: Receiver<Heard>,
    /// What `has_events` took from the receiver, which has no way to peek. It is the next to be read.
    peeked: Option<Heard>,
    started: u64,
}

struct Worker {
    /// Tells its frames from those of a dead one in its place.
    number: u64,
    child: Child,
    stdin: ChildStdin,
    heard: Instant,
    /// How long it had waited for a processor then.
    waited: Duration,
    busy: bool,
    is_ready: bool,
    errors: Arc<Mutex<Vec<u8>>>,
}

/// A frame of a worker, or the end of its output.
struct Heard {
    place: usize,
    number: u64,
    frame: Option<(Kind, Vec<u8>)>,
}

impl Processes {
    /// Room for this many processes of `program`. Each starts with its first job.
    pub(super) fn new(program: PathBuf, greeting: Vec<u8>, workers: usize, silence_max: Duration) -> Self {
        let (sender, receiver) = channel();
        let silence_max = vec![silence_max; workers];
        let workers = (0..workers).map(|_| None).collect();
        Self { program, greeting, silence_max, workers, sender, receiver, peeked: None, started: 0 }
    }

    /// Gives a worker its next job.
    pub(super) fn start(&mut self, place: usize, job: &[u8]) -> io::Result<()> {
        if self.workers[place].is_none() {
            self.workers[place] = Some(self.spawn(place)?);
        }
        if let Some(worker) = &mut self.workers[place] {
            worker.busy = true;
            worker.is_heard();
            // A worker that has died in the meantime is told of by `next`.
            let _ = write_frame(&mut worker.stdin, Kind::Order, job);
        }
        Ok(())
    }

    /// Asks a worker to end its job early; what it has done so far comes as [`Event::Done`].
    pub(super) fn stop(&mut self, place: usize) {
        if let Some(worker) = self.workers[place].as_mut().filter(|worker| worker.busy) {
            let _ = write_frame(&mut worker.stdin, Kind::Stop, &[]);
        }
    }

    /// The next event, or `None` if there is none for this long.
    pub(super) fn next(&mut self, wait: Duration) -> Option<(usize, Event)> {
        let until = now() + wait;
        loop {
            let left = until.saturating_duration_since(now());
            let heard = match self.peeked.take() {
                Some(heard) => Ok(heard),
                None => self.receiver.recv_timeout(left.min(LOOK_EVERY)),
            };
            match heard {
                Ok(heard) => {
                    if let Some(event) = self.take(heard) {
                        return Some(event);
                    }
                }
                Err(RecvTimeoutError::Timeout | RecvTimeoutError::Disconnected) => {
                    if let Some(place) = (0..self.workers.len()).find(|place| self.is_silent(*place)) {
                        return Some((place, Event::Died(self.reap(place, true))));
                    }
                    if left.is_zero() {
                        return None;
                    }
                }
            }
        }
    }

    /// Whether a worker hangs. One that waits for a processor does not.
    fn is_silent(&self, place: usize) -> bool {
        let max = self.silence_max[place];
        self.workers[place]
            .as_ref()
            .is_some_and(|worker| worker.busy && worker.heard.elapsed() > max && worker.silence() > max)
    }

    /// The silence of a worker that has begun to take orders.
    pub(super) fn silence(&self, place: usize) -> Duration {
        self.workers[place].as_ref().filter(|worker| worker.is_ready).map(Worker::silence).unwrap_or_default()
    }

    /// Whether [`next`](Self::next) has something to read.
    pub(super) fn has_events(&mut self) -> bool {
        if self.peeked.is_none() {
            self.peeked = self.receiver.try_recv().ok();
        }
        self.peeked.is_some()
    }

    fn take(&mut self, heard: Heard) -> Option<(usize, Event)> {
        let Heard { place, number, frame } = heard;
        let worker = self.workers[place].as_mut().filter(|worker| worker.number == number)?;
        worker.is_heard();
        let event = match frame {
            Some((Kind::Progress, bytes)) => Event::Progress(bytes),
            Some((Kind::Done, bytes)) => {
                worker.busy = false;
                Event::Done(bytes)
            }
            Some((Kind::Ready, _)) => {
                worker.is_ready = true;
                return None;
            }
            Some((Kind::Order | Kind::Stop, _)) => return None,
            None => {
                let was_busy = worker.busy;
                let death = self.reap(place, false);
                // One that dies without a job costs nothing: the next job starts another.
                return was_busy.then_some((place, Event::Died(death)));
            }
        };
        Some((place, event))
    }

    /// Ends a process, if it has not ended itself, and says how it died.
    pub(super) fn reap(&mut self, place: usize, silent: bool) -> Death {
        let Some(mut worker) = self.workers[place].take() else {
            return Death { how: How::Silent, errors: String::new(), was_ready: false };
        };
        if silent {
            let _ = worker.child.kill();
        }
        let status = worker.child.wait();
        let how = match status {
            _ if silent => How::Silent,
            Ok(status) => status.signal().map_or_else(|| How::Exit(status.code().unwrap_or(-1)), How::Signal),
            Err(_) => How::Exit(-1),
        };
        log::info!("a worker has ended worker={place} how={how:?}");
        let errors = worker.errors.lock().unwrap_or_else(PoisonError::into_inner);
        Death { how, errors: String::from_utf8_lossy(&errors).trim().to_owned(), was_ready: worker.is_ready }
    }

    fn spawn(&mut self, place: usize) -> io::Result<Worker> {
        let mut child = Command::new(running(&self.program))
            .arg0(&self.program)
            .arg(ARGUMENT)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            // What it says last is what people read.
            .env("RUST_BACKTRACE", "0")
            // Ctrl-C is for the supervisor, which asks its workers to end.
            .process_group(0)
            .spawn()?;
        let missing = || io::Error::other("a stream of the new process is missing");
        let mut stdin = child.stdin.take().ok_or_else(missing)?;
        let mut stdout = child.stdout.take().ok_or_else(missing)?;
        let mut stderr = child.stderr.take().ok_or_else(missing)?;
        self.started += 1;
        log::info!("started a worker worker={place} process={}", child.id());
        let number = self.started;
        let sender = self.sender.clone();
        let errors = Arc::default();
        let kept: Arc<Mutex<Vec<u8>>> = Arc::clone(&errors);
        let listener = listen(move || {
            let mut buffer = [0; 1_024];
            while let Ok(length @ 1..) = stderr.read(&mut buffer) {
                let mut kept = kept.lock().unwrap_or_else(PoisonError::into_inner);
                kept.extend_from_slice(&buffer[..length]);
                let beyond = kept.len().saturating_sub(ERRORS_KEPT);
                kept.drain(..beyond);
            }
        });
        let listening = listener.and_then(|listener| {
            listen(move || {
                while let Ok(frame) = read_frame(&mut stdout) {
                    let _ = sender.send(Heard { place, number, frame: Some(frame) });
                }
                // Its last words are part of how it died.
                let _ = listener.join();
                let _ = sender.send(Heard { place, number, frame: None });
            })
        });
        if let Err(error) = listening {
            let _ = child.kill();
            let _ = child.wait();
            return Err(error);
        }
        // If it has died already, `next` reports that.
        let _ = write_frame(&mut stdin, Kind::Order, &self.greeting);
        Ok(Worker {
            number,
            child,
            stdin,
            heard: now(),
            waited: Duration::ZERO,
            busy: false,
            is_ready: false,
            errors,
        })
    }
}

/// The executable of this process. A build may have replaced the file at `program` since; Linux keeps the running one.
pub(crate) fn running(program: &Path) -> &Path {
    let own = Path::new("/proc/self/exe");
    let is_linux = cfg!(all(target_os = "linux", not(misrule_portable)));
    if is_linux && own.read_link().is_ok_and(|path| path != program) { own } else { program }
}

impl Worker {
    /// How long it has said nothing, without the time that it waited for a processor.
    fn silence(&self) -> Duration {
        self.heard.elapsed().saturating_sub(time_waited_by(self.child.id()).saturating_sub(self.waited))
    }

    fn is_heard(&mut self) {
        self.heard = now();
        self.waited = time_waited_by(self.child.id());
    }
}

impl Drop for Processes {
    fn drop(&mut self) {
        // An idle worker ends by itself once its input is closed.
        let closed: Vec<_> =
            self.workers.drain(..).flatten().map(|worker| (worker.child, worker.busy)).collect();
        let until = now() + ENDS_WITHIN;
        for (mut child, is_busy) in closed {
            while !is_busy && now() < until && matches!(child.try_wait(), Ok(None)) {
                pause(Duration::from_millis(1));
            }
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}
