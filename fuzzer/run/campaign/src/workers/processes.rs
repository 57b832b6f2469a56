//! How workers are spawned, watched and reaped. Orders and answers are bytes here.

use super::frame::{Kind, read_frame, write_frame};
use super::protocol::ARGUMENT;
use crate::watch::log;
use crossbeam_channel::{Receiver, Select, unbounded};
use misrule_host::clock::{Stopwatch, pause, time_waited_by};
use std::io::{self, Read};
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

/// How many of the last bytes of a worker's standard error are kept.
const ERRORS_KEPT: usize = 4_096;
/// How long idle workers get to end before they are killed.
const ENDS_WITHIN: Duration = Duration::from_millis(500);

/// What happened to a worker.
#[derive(Debug)]
pub(super) enum Event {
    /// The worker reports progress on its job.
    Progress(Vec<u8>),
    /// It has finished its job.
    Done(Vec<u8>),
    /// Its process has ended before the job did. The next job starts a new one.
    Died(Death),
}

/// How a worker died.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Death {
    /// The signal, exit code or timeout.
    pub(super) how: ExitCause,
    /// The end of its standard error.
    pub(super) errors: String,
    /// Whether it had begun to take orders.
    pub(super) was_ready: bool,
}

/// How a process ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ExitCause {
    /// By a signal: 6 for an abort, 9 if somebody killed it, 11 for an invalid access.
    Signal(i32),
    /// It exited by itself with this code.
    Exit(i32),
    /// It exceeded its hang timeout, and was killed.
    Silent,
}

/// The worker processes, by slot.
pub(super) struct Processes {
    program: PathBuf,
    /// The first frame to each new process.
    config: Vec<u8>,
    /// The hang timeout of each worker.
    pub(super) silence_max: Vec<Duration>,
    workers: Vec<Option<Worker>>,
}

struct Worker {
    child: Child,
    stdin: ChildStdin,
    /// Its output. The channel closes once the process has ended.
    frames: Receiver<Frame>,
    last_frame: Stopwatch,
    /// The worker's total wait for a processor at the time of `last_frame`.
    waited: Duration,
    busy: bool,
    is_ready: bool,
    errors: Arc<Mutex<Vec<u8>>>,
}

type Frame = (Kind, Vec<u8>);

impl Processes {
    /// Makes `workers` slots for processes of `program`. Each process starts with its first job.
    pub(super) fn new(program: PathBuf, config: Vec<u8>, workers: usize, silence_max: Duration) -> Self {
        let silence_max = vec![silence_max; workers];
        let workers = (0..workers).map(|_| None).collect();
        Self { program, config, silence_max, workers }
    }

    /// Gives a worker its next job.
    pub(super) fn start(&mut self, slot: usize, job: &[u8]) -> io::Result<()> {
        if self.workers[slot].is_none() {
            self.workers[slot] = Some(self.spawn(slot)?);
        }
        if let Some(worker) = &mut self.workers[slot] {
            worker.busy = true;
            worker.reset_silence();
            // If the worker has died in the meantime, `next` reports that.
            let _ = write_frame(&mut worker.stdin, Kind::Order, job);
        }
        Ok(())
    }

    /// Asks a worker to end its job early. Its partial result arrives as [`Event::Done`].
    pub(super) fn stop(&mut self, slot: usize) {
        if let Some(worker) = self.workers[slot].as_mut().filter(|worker| worker.busy) {
            let _ = write_frame(&mut worker.stdin, Kind::Stop, &[]);
        }
    }

    /// The next event, or `None` if there is none for this long.
    pub(super) fn next(&mut self, wait: Duration) -> Option<(usize, Event)> {
        let since = Stopwatch::start();
        while let Some((slot, frame)) = self.receive(wait.saturating_sub(since.elapsed())) {
            if let Some(event) = self.take(slot, frame) {
                return Some(event);
            }
        }
        // Only now is it certain that no frame of a silent worker waits to be read.
        let slot = (0..self.workers.len()).find(|slot| self.is_silent(*slot))?;
        Some((slot, Event::Died(self.reap(slot, true))))
    }

    /// Waits for a frame of any worker, or for the end of its output. Without workers it waits all the same.
    fn receive(&self, wait: Duration) -> Option<(usize, Option<Frame>)> {
        let slots = self.workers.iter().enumerate();
        let running: Vec<_> =
            slots.filter_map(|(slot, worker)| Some((slot, &worker.as_ref()?.frames))).collect();
        let mut select = Select::new();
        for (_, frames) in &running {
            select.recv(frames);
        }
        let ready = select.select_timeout(wait).ok()?;
        let (slot, frames) = running[ready.index()];
        Some((slot, ready.recv(frames).ok()))
    }

    /// Whether a worker hangs. One that waits for a processor does not.
    fn is_silent(&self, slot: usize) -> bool {
        let max = self.silence_max[slot];
        self.workers[slot]
            .as_ref()
            .is_some_and(|worker| worker.busy && worker.last_frame.elapsed() > max && worker.silence() > max)
    }

    /// How long a worker has been silent. Zero until it is ready for orders.
    pub(super) fn silence(&self, slot: usize) -> Duration {
        self.workers[slot].as_ref().filter(|worker| worker.is_ready).map_or_default(Worker::silence)
    }

    /// Whether [`next`](Self::next) has a frame of this worker to read, or the end of its output.
    pub(super) fn has_events(&self, slot: usize) -> bool {
        self.workers[slot].as_ref().is_some_and(|worker| {
            let mut select = Select::new();
            select.recv(&worker.frames);
            select.try_ready().is_ok()
        })
    }

    /// Handles a frame of a worker, or the end of its output.
    fn take(&mut self, slot: usize, frame: Option<Frame>) -> Option<(usize, Event)> {
        let worker = self.workers[slot].as_mut()?;
        worker.reset_silence();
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
                let death = self.reap(slot, false);
                // The death of an idle worker is not reported: the next job starts a new one.
                return was_busy.then_some((slot, Event::Died(death)));
            }
        };
        Some((slot, event))
    }

    /// Ends a process, if it has not ended itself, and says how it died.
    pub(super) fn reap(&mut self, slot: usize, silent: bool) -> Death {
        let Some(mut worker) = self.workers[slot].take() else {
            return Death { how: ExitCause::Silent, errors: String::new(), was_ready: false };
        };
        if silent {
            let _ = worker.child.kill();
        }
        let status = worker.child.wait();
        let how = match status {
            _ if silent => ExitCause::Silent,
            Ok(status) => status
                .signal()
                .map_or_else(|| ExitCause::Exit(status.code().unwrap_or(-1)), ExitCause::Signal),
            Err(_) => ExitCause::Exit(-1),
        };
        log::write(|| tracing::info!(worker = slot, ?how, "a worker has ended"));
        let errors = worker.errors.lock().unwrap_or_else(PoisonError::into_inner);
        Death { how, errors: String::from_utf8_lossy(&errors).trim().to_owned(), was_ready: worker.is_ready }
    }

    fn spawn(&self, slot: usize) -> io::Result<Worker> {
        let mut command = Command::new(running(&self.program));
        misrule_host::project::share_scripts(&mut command);
        let mut child = command
            // The worker's messages name the program as the user has called it.
            .arg0(std::env::args_os().next().unwrap_or_else(|| self.program.clone().into()))
            .arg(ARGUMENT)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            // Reports quote the end of standard error, where a backtrace would hide the message.
            .env("RUST_BACKTRACE", "0")
            // Ctrl-C is for the supervisor, which asks its workers to end.
            .process_group(0)
            .spawn()?;
        let missing = || io::Error::other("a stream of the new process is missing");
        let mut stdin = child.stdin.take().ok_or_else(missing)?;
        let mut stdout = child.stdout.take().ok_or_else(missing)?;
        let mut stderr = child.stderr.take().ok_or_else(missing)?;
        log::write(|| tracing::info!(worker = slot, process = child.id(), "started a worker"));
        let (sender, frames) = unbounded();
        let errors = Arc::default();
        let kept: Arc<Mutex<Vec<u8>>> = Arc::clone(&errors);
        let listener = thread::Builder::new().spawn(move || {
            let mut buffer = [0; 1_024];
            while let Ok(length @ 1..) = stderr.read(&mut buffer) {
                let mut kept = kept.lock().unwrap_or_else(PoisonError::into_inner);
                kept.extend_from_slice(&buffer[..length]);
                let beyond = kept.len().saturating_sub(ERRORS_KEPT);
                kept.drain(..beyond);
            }
        });
        let listening = listener.and_then(|listener| {
            thread::Builder::new().spawn(move || {
                while read_frame(&mut stdout).is_ok_and(|frame| sender.send(frame).is_ok()) {}
                // Read standard error to its end first, because it explains the worker's death.
                let _ = listener.join();
                drop(sender);
            })
        });
        if let Err(error) = listening {
            let _ = child.kill();
            let _ = child.wait();
            return Err(error);
        }
        // If it has died already, `next` reports that.
        let _ = write_frame(&mut stdin, Kind::Order, &self.config);
        Ok(Worker {
            child,
            stdin,
            frames,
            last_frame: Stopwatch::start(),
            waited: Duration::ZERO,
            busy: false,
            is_ready: false,
            errors,
        })
    }
}

/// The executable of this process. A build may have replaced the file at `program` since; Linux keeps the
/// running one.
pub(crate) fn running(program: &Path) -> &Path {
    let own = Path::new("/proc/self/exe");
    let is_linux = cfg!(all(target_os = "linux", not(misrule_portable)));
    if is_linux && own.read_link().is_ok_and(|path| path != program) { own } else { program }
}

impl Worker {
    /// The time since the last frame, without the time that the worker waited for a processor.
    fn silence(&self) -> Duration {
        self.last_frame.elapsed().saturating_sub(time_waited_by(self.child.id()).saturating_sub(self.waited))
    }

    fn reset_silence(&mut self) {
        self.last_frame = Stopwatch::start();
        self.waited = time_waited_by(self.child.id());
    }
}

impl Drop for Processes {
    fn drop(&mut self) {
        // An idle worker ends by itself once its input is closed.
        let closed: Vec<_> =
            self.workers.drain(..).flatten().map(|worker| (worker.child, worker.busy)).collect();
        let since = Stopwatch::start();
        for (mut child, is_busy) in closed {
            while !is_busy && since.elapsed() < ENDS_WITHIN && matches!(child.try_wait(), Ok(None)) {
                pause(Duration::from_millis(1));
            }
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}
