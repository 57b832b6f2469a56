//! The caller's side: when the threads of a traced program wake.

#![expect(clippy::cast_sign_loss, reason = "registers hold C's integers of either sign")]

mod alarms;
mod calls;
mod clock;
mod filter;
mod install;
mod sys;
mod tracer;

pub use clock::Clock;

use crate::POLL_INTERVAL;
use std::io::{self, Write};
use std::os::unix::process::ExitStatusExt;
use std::process::{Child, ExitStatus};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, mpsc};
use std::thread::{self, JoinHandle};
use std::time::Duration;
use sys::{Tid, next_stop};
use tracer::{Sleep, State, Thread};

/// A sleep of at most this length is a nap: a part of what the thread is doing. Go takes seven while it panics.
const NAP_MAX: Duration = Duration::from_millis(2);
/// A thread that takes this many naps in one step polls. Go's monitor thread does.
const NAPS_MAX: u8 = 16;
/// A deadline further off than this is a program's way to say "never".
const SLEEP_MAX: Duration = Duration::from_hours(1);
/// Up to this many threads that are due wake one by one, so that they do not race.
const WAKES_IN_TURN: usize = 4;

/// A program on a simulated clock, with all processes that it starts. They are killed when this is dropped.
///
/// Call [`wake`](Self::wake) and [`end_naps`](Self::end_naps) only while all its threads sleep.
#[derive(Debug)]
pub struct Traced {
    state: Arc<Mutex<State>>,
    tracer: Option<JoinHandle<()>>,
}

impl Traced {
    /// Lets a child of [`command`](crate::command) start its program. From now on, do not wait for the child.
    ///
    /// # Errors
    /// The child cannot be traced. It is killed then.
    pub fn attach(child: &mut Child, clock: &Clock) -> io::Result<Self> {
        let root = Tid(child.id().cast_signed());
        let state = Arc::new(Mutex::new(State::new(root, clock.clone())));
        let (shared, (tell, told)) = (Arc::clone(&state), mpsc::channel());
        let trace = move || {
            let _ = tell.send(root.seize());
            while let Ok((tid, stop)) = next_stop(None) {
                let _ = lock(&shared).handle(tid, stop);
            }
        };
        let tracer = thread::Builder::new().name("tracer".to_owned()).spawn(trace);
        let tracer = tracer.and_then(|tracer| told.recv().map_err(io::Error::other)?.map(|()| tracer));
        let tracer = tracer.inspect_err(|_| drop((child.kill(), child.wait())))?;
        let traced = Self { state, tracer: Some(tracer) };
        child.stdin.as_mut().ok_or(io::ErrorKind::BrokenPipe)?.write_all(b"\n")?;
        Ok(traced)
    }

    /// When its next timer expires. That may be in the past.
    pub fn due(&self) -> Option<Duration> {
        let state = lock(&self.state);
        let never = state.clock.now() + SLEEP_MAX;
        let sleeps = state.threads.values().filter_map(due);
        sleeps.chain(state.alarms.due()).min().filter(|due| *due < never)
    }

    /// Fires the earliest timer that has expired, and returns whether there was one.
    pub fn wake(&self) -> bool {
        let mut state = lock(&self.state);
        let now = state.clock.now();
        if let Some(timer) = state.alarms.take_expired(now) {
            drop(state);
            if let Err(error) = alarms::ring(timer) {
                let mut state = lock(&self.state);
                state.alarms.remove(timer);
                state.note(&error.into());
            }
            return true;
        }
        let expired =
            state.threads.iter_mut().filter(|(_, thread)| due(thread).is_some_and(|due| due <= now));
        let mut expired: Vec<_> = expired.collect();
        expired.sort_by_key(|(_, thread)| due(thread));
        let count = if expired.len() > WAKES_IN_TURN { expired.len() } else { expired.len().min(1) };
        expired.into_iter().take(count).for_each(|(tid, thread)| end_sleep(*tid, thread));
        count > 0
    }

    /// Ends the short sleeps that threads have begun since the last step, and lets their time pass. If there are none, the step
    /// is over, and the result is false. While the program `has_input` to read, threads that poll are woken too.
    pub fn end_naps(&self, has_input: bool) -> bool {
        let mut state = lock(&self.state);
        let State { clock, threads, .. } = &mut *state;
        let mut has_woken = false;
        for (tid, thread) in &mut *threads {
            let Some(sleep) = thread.sleep.filter(is_nap) else { continue };
            thread.is_poller |= thread.naps == NAPS_MAX;
            if thread.naps < NAPS_MAX && (has_input || sleep.is_new && !thread.is_poller) {
                thread.naps += 1;
                clock.advance_to(sleep.deadline);
                end_sleep(*tid, thread);
                has_woken = true;
            }
        }
        for thread in threads.values_mut().filter(|_| !has_woken) {
            thread.naps = 0;
            thread.yields = 0;
            thread.sleep.iter_mut().for_each(|sleep| sleep.is_new = false);
        }
        has_woken
    }

    /// Puts a thread to sleep that computes without end, for [`POLL_INTERVAL`] or until [`unpark`](Self::unpark).
    pub fn park(&self, thread: u32) {
        let tid = Tid(thread.cast_signed());
        if let Some(thread) = lock(&self.state).threads.get_mut(&tid).filter(|thread| thread.sleep.is_none())
        {
            thread.is_to_park = true;
            tid.signal(libc::SIGSTOP);
        }
    }

    /// Lets all parked threads go on.
    pub fn unpark(&self) {
        for (tid, thread) in &mut lock(&self.state).threads {
            if thread.sleep.is_some_and(|sleep| sleep.wait.is_none() && !sleep.is_over) {
                end_sleep(*tid, thread);
            }
        }
    }

    /// Whether the program may wake in real time: it has connected a socket, or uses timers that are not simulated.
    pub fn needs_real_time(&self) -> bool {
        lock(&self.state).needs_real_time()
    }

    /// The [shortage](crate::is_shortage) that has cost the program its clock or a timer, if there was one.
    pub fn shortage(&self) -> Option<io::Error> {
        lock(&self.state).shortage.map(io::Error::from_raw_os_error)
    }

    /// Whether this thread is traced. One that has ended is, until the tracer has passed that on to its parent.
    pub fn has(&self, thread: u32) -> bool {
        lock(&self.state).threads.contains_key(&Tid(thread.cast_signed()))
    }

    /// The threads of all its processes.
    pub fn threads(&self) -> Vec<u32> {
        lock(&self.state).threads.keys().map(|tid| tid.0.cast_unsigned()).collect()
    }

    /// How many threads have ended.
    pub fn ends(&self) -> u64 {
        lock(&self.state).ends
    }

    /// How the first process has ended, if it has.
    pub fn status(&self) -> Option<ExitStatus> {
        lock(&self.state).status.map(ExitStatus::from_raw)
    }

    /// Kills all its processes, and waits until they are gone.
    pub fn kill(&mut self) {
        let mut state = lock(&self.state);
        state.is_killed = true;
        state.threads.keys().for_each(|tid| tid.signal(libc::SIGKILL));
        drop(state);
        self.join();
        lock(&self.state).threads.clear();
    }

    /// Waits until all its processes have ended.
    pub(crate) fn join(&mut self) {
        let _ = self.tracer.take().map(JoinHandle::join);
    }
}

impl Drop for Traced {
    fn drop(&mut self) {
        self.kill();
    }
}

fn lock(state: &Mutex<State>) -> MutexGuard<'_, State> {
    state.lock().unwrap_or_else(PoisonError::into_inner)
}

fn is_nap(sleep: &Sleep) -> bool {
    sleep.deadline <= sleep.begun + NAP_MAX
}

/// When a sleeping thread wakes. Oversleeping is always allowed, and waking a poller every few microseconds would be slow.
fn due(thread: &Thread) -> Option<Duration> {
    let sleep = thread.sleep.filter(|sleep| !sleep.is_over)?;
    Some(if thread.is_poller { sleep.deadline.max(sleep.begun + POLL_INTERVAL) } else { sleep.deadline })
}

fn end_sleep(tid: Tid, thread: &mut Thread) {
    thread.sleep.iter_mut().for_each(|sleep| sleep.is_over = true);
    tid.signal(libc::SIGSTOP);
}
