//! A worker's own process: its pipes to the supervisor, and its limits.

use super::frame::{Kind, read_frame, write_frame};
use super::protocol::{Progress, REPORT_EVERY};
use misrule_host::{heartbeat, startup};
use misrule_search::codec::encode;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use std::fs::File;
use std::io;
use std::process::exit;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

/// Limits the memory of this process, in bytes, since the code under test runs in it.
#[cfg(all(target_os = "linux", not(misrule_portable)))]
pub(super) fn limit_memory(bytes: u64) -> io::Result<()> {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
    // An inherited hard limit may be lower, and cannot be raised.
    let bytes = getrlimit(Resource::As).maximum.map_or(bytes, |maximum| maximum.min(bytes));
    Ok(setrlimit(Resource::As, Rlimit { current: Some(bytes), maximum: Some(bytes) })?)
}

/// Only Linux has a limit that fits: macOS reserves more address space at startup than a worker may use.
#[cfg(any(not(target_os = "linux"), misrule_portable))]
#[expect(clippy::unnecessary_wraps, reason = "as on Linux")]
pub(super) fn limit_memory(_bytes: u64) -> io::Result<()> {
    Ok(())
}

/// Ends this process with its parent, even if the target hangs.
#[cfg(all(target_os = "linux", not(misrule_portable)))]
fn die_with_parent() -> io::Result<()> {
    Ok(rustix::process::set_parent_process_death_signal(Some(rustix::process::Signal::KILL))?)
}

/// Ends this process with its parent, even if the target hangs.
#[cfg(any(not(target_os = "linux"), misrule_portable))]
fn die_with_parent() -> io::Result<()> {
    use std::os::unix::process::parent_id;
    let parent = parent_id();
    let watch = move || {
        while parent_id() == parent {
            misrule_host::clock::pause(std::time::Duration::from_millis(200));
        }
        exit(0)
    };
    std::thread::Builder::new().spawn(watch).map(drop)
}

/// The pipes to the supervisor. A write without a supervisor ends the process.
pub(super) struct Pipes {
    input: File,
    output: File,
}

impl Pipes {
    /// Takes over standard input and output. Standard output becomes standard error, since the code under
    /// test may print.
    pub(super) fn open() -> io::Result<Self> {
        die_with_parent()?;
        let input = File::from(rustix::io::dup(rustix::stdio::stdin())?);
        let output = File::from(rustix::io::dup(rustix::stdio::stdout())?);
        rustix::stdio::dup2_stdout(rustix::stdio::stderr())?;
        let _ = HEARTBEAT_PIPES.set(Self { input: input.try_clone()?, output: output.try_clone()? });
        heartbeat::connect(beat, REPORT_EVERY);
        startup::watch(send_note);
        Ok(Self { input, output })
    }

    /// Tells the supervisor that the worker has started, and takes orders from now on.
    pub(super) fn say_ready(&mut self) {
        IS_READY.store(true, Ordering::Relaxed);
        self.write(Kind::Ready, &[]);
    }

    /// Waits for the next order; `None` if the supervisor has no more. A stop that comes too late for the
    /// last one is dropped.
    pub(super) fn order(&mut self) -> Option<Vec<u8>> {
        loop {
            if let (Kind::Order, bytes) = read_frame(&mut self.input).ok()? {
                heartbeat::begin_order();
                return Some(bytes);
            }
        }
    }

    pub(super) fn write(&mut self, kind: Kind, content: &[u8]) {
        if write_frame(&mut self.output, kind, content).is_err() {
            exit(0);
        }
    }
}

/// A copy of the pipes, for heartbeats in the middle of an execution.
static HEARTBEAT_PIPES: OnceLock<Pipes> = OnceLock::new();

/// Until then, the first order may wait in the pipe while the worker runs the target to check its options.
static IS_READY: AtomicBool = AtomicBool::new(false);

/// Sends a note on a slow startup, from the middle of an execution like a heartbeat.
fn send_note(note: &str) {
    let Some(Pipes { output, .. }) = HEARTBEAT_PIPES.get() else { return };
    let _ = write_frame(&mut &*output, Kind::Progress, &encode(&Progress::Starting(note.to_owned())));
}

/// Sends a heartbeat. Returns whether a request to stop has arrived.
///
/// The worker's own thread waits for the execution, so no other frame is being written or read.
fn beat() -> bool {
    let Some(Pipes { input, output }) = HEARTBEAT_PIPES.get() else { return false };
    // The next report notices a supervisor that is gone.
    let _ = write_frame(&mut &*output, Kind::Progress, &encode(&Progress::Alive));
    if !IS_READY.load(Ordering::Relaxed) {
        return false;
    }
    // Nothing but a stop arrives while an order runs.
    let now = Timespec { tv_sec: 0, tv_nsec: 0 };
    let has_frame = poll(&mut [PollFd::new(input, PollFlags::IN)], Some(&now)) == Ok(1);
    has_frame && read_frame(&mut &*input).map_or(true, |(kind, _)| kind == Kind::Stop)
}
