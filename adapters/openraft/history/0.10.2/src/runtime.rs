//! The runtime: tasks, timers and random numbers are those of the node's executor. tokio's channels and locks
//! need none.

use crate::moment::Moment;
use misrule_executor::{Elapsed, Instant, JoinError, JoinHandle, Sleep, Timeout};
use openraft::{AsyncRuntime, OptionalSend, TokioRuntime};
use std::cell::Cell;
use std::convert::Infallible;
use std::time::Duration;

thread_local! {
    /// How often the running node has read its clock. Each reading is a nanosecond later than the last: the
    /// library confirms a read only by a heartbeat that it sent later.
    pub(crate) static READINGS: Cell<u64> = const { Cell::new(0) };
}

/// The uptime of a machine when its node starts. The library subtracts from the time.
const UPTIME: Duration = Duration::from_hours(1);

/// The executor's time at a deadline of the library.
fn instant(deadline: Moment) -> Instant {
    deadline.0 - UPTIME
}

impl openraft::Instant for Moment {
    fn now() -> Self {
        let readings = READINGS.replace(READINGS.get() + 1);
        Self(Instant::now() + UPTIME + Duration::from_nanos(readings))
    }

    fn checked_add(&self, duration: Duration) -> Option<Self> {
        self.0.since_start().checked_add(duration).map(|_| *self + duration)
    }

    fn checked_sub(&self, duration: Duration) -> Option<Self> {
        self.0.since_start().checked_sub(duration).map(|_| *self - duration)
    }
}

#[derive(Debug)]
pub(crate) struct Numbers;

impl rand::TryRng for Numbers {
    type Error = Infallible;

    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        Ok((misrule_executor::random() >> 32) as u32)
    }

    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        Ok(misrule_executor::random())
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), Infallible> {
        bytes.fill_with(|| misrule_executor::random() as u8);
        Ok(())
    }
}

#[derive(Debug)]
pub(crate) struct Runtime;

impl AsyncRuntime for Runtime {
    type JoinError = JoinError;
    type JoinHandle<T: OptionalSend + 'static> = JoinHandle<T>;
    type Sleep = Sleep;
    type Instant = Moment;
    type TimeoutError = Elapsed;
    type Timeout<R, T: Future<Output = R> + OptionalSend> = Timeout<T>;
    type ThreadLocalRng = Numbers;
    type Mpsc = <TokioRuntime as AsyncRuntime>::Mpsc;
    type Watch = crate::watch::InOrder;
    type Oneshot = <TokioRuntime as AsyncRuntime>::Oneshot;
    type Mutex<T: OptionalSend + 'static> = <TokioRuntime as AsyncRuntime>::Mutex<T>;

    fn new(_: usize) -> Self {
        Self
    }

    fn block_on<F: Future<Output = T>, T>(&mut self, _: F) -> T {
        unreachable!("only the library's test suites block");
    }

    fn spawn<T: Future<Output: OptionalSend> + OptionalSend + 'static>(future: T) -> JoinHandle<T::Output> {
        misrule_executor::spawn(future)
    }

    /// Never: a panic unwinds out of the step, and is a failure.
    fn is_panic(_: &JoinError) -> bool {
        false
    }

    fn thread_rng() -> Numbers {
        Numbers
    }

    fn sleep(duration: Duration) -> Sleep {
        misrule_executor::sleep(duration)
    }

    fn timeout<R, F: Future<Output = R> + OptionalSend>(duration: Duration, future: F) -> Timeout<F> {
        misrule_executor::timeout(duration, future)
    }

    fn sleep_until(deadline: Moment) -> Sleep {
        misrule_executor::sleep_until(instant(deadline))
    }

    fn timeout_at<R, F: Future<Output = R> + OptionalSend>(deadline: Moment, future: F) -> Timeout<F> {
        misrule_executor::timeout_at(instant(deadline), future)
    }
}
