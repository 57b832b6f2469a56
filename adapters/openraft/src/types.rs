//! The types that openraft is generic in, and the runtime: everything async goes to the node's executor.

use crate::command::Command;
use crate::moment::Moment;
use misrule_executor::{
    Elapsed, JoinError, JoinHandle, OneshotReceiver, OneshotSender, RecvError, Sleep, Timeout,
};
use openraft::async_runtime::AsyncOneshotSendExt;
use openraft::{AsyncRuntime, EmptyNode, OptionalSend};
use rand::RngCore;
use std::fmt;
use std::io::Cursor;
use std::time::Duration;

pub(crate) use crate::numbers::{node, number};

openraft::declare_raft_types!(
    /// The types of this adapter.
    pub(crate) Types:
        D = Command,
        R = (),
        NodeId = u64,
        Node = EmptyNode,
        SnapshotData = Cursor<Vec<u8>>,
        AsyncRuntime = Runtime,
);

pub(crate) type Raft = openraft::Raft<Types>;
pub(crate) type LeaderId = openraft::CommittedLeaderId<u64>;
pub(crate) type LogId = openraft::LogId<u64>;
pub(crate) type Vote = openraft::Vote<u64>;
pub(crate) type Entry = openraft::Entry<Types>;
pub(crate) type StorageError = openraft::StorageError<u64>;
pub(crate) type StoredMembership = openraft::StoredMembership<u64, EmptyNode>;
pub(crate) type Membership = openraft::Membership<u64, EmptyNode>;
pub(crate) type SnapshotMeta = openraft::SnapshotMeta<u64, EmptyNode>;
pub(crate) type LogFlushed = openraft::storage::LogFlushed<Types>;

/// Tells the library how a flush went.
pub(crate) fn completed(callback: LogFlushed, result: std::io::Result<()>) {
    callback.log_io_completed(result);
}

/// The runtime: tasks, timers and channels are those of the executor that runs.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Runtime;

impl openraft::Instant for Moment {
    fn now() -> Self {
        Self(misrule_executor::Instant::now())
    }
}

/// Random numbers of the executor.
#[derive(Debug)]
pub(crate) struct Numbers;

impl RngCore for Numbers {
    fn next_u32(&mut self) -> u32 {
        (self.next_u64() >> 32) as u32
    }

    fn next_u64(&mut self) -> u64 {
        misrule_executor::random()
    }

    fn fill_bytes(&mut self, bytes: &mut [u8]) {
        for chunk in bytes.chunks_mut(8) {
            let number = self.next_u64().to_le_bytes();
            chunk.copy_from_slice(&number[..chunk.len()]);
        }
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), rand::Error> {
        self.fill_bytes(bytes);
        Ok(())
    }
}

/// The sending half of a oneshot channel.
pub(crate) struct Sender<T>(OneshotSender<T>);

impl<T> fmt::Debug for Sender<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Sender")
    }
}

impl<T> AsyncOneshotSendExt<T> for Sender<T> {
    fn send(self, value: T) -> Result<(), T> {
        self.0.send(value)
    }
}

impl AsyncRuntime for Runtime {
    type JoinError = JoinError;
    type JoinHandle<T: OptionalSend + 'static> = JoinHandle<T>;
    type Sleep = Sleep;
    type Instant = Moment;
    type TimeoutError = Elapsed;
    type Timeout<R, T: Future<Output = R> + OptionalSend> = Timeout<T>;
    type ThreadLocalRng = Numbers;
    type OneshotSender<T: OptionalSend> = Sender<T>;
    type OneshotReceiverError = RecvError;
    type OneshotReceiver<T: OptionalSend> = OneshotReceiver<T>;

    fn spawn<T>(future: T) -> JoinHandle<T::Output>
    where
        T: Future + OptionalSend + 'static,
        T::Output: OptionalSend + 'static,
    {
        misrule_executor::spawn(future)
    }

    fn sleep(duration: Duration) -> Sleep {
        misrule_executor::sleep(duration)
    }

    fn sleep_until(deadline: Moment) -> Sleep {
        misrule_executor::sleep_until(deadline.0)
    }

    fn timeout<R, F: Future<Output = R> + OptionalSend>(duration: Duration, future: F) -> Timeout<F> {
        misrule_executor::timeout(duration, future)
    }

    fn timeout_at<R, F: Future<Output = R> + OptionalSend>(deadline: Moment, future: F) -> Timeout<F> {
        misrule_executor::timeout_at(deadline.0, future)
    }

    /// Never: a panic unwinds out of the step, and is a failure.
    fn is_panic(_: &JoinError) -> bool {
        false
    }

    fn thread_rng() -> Numbers {
        Numbers
    }

    fn oneshot<T: OptionalSend>() -> (Sender<T>, OneshotReceiver<T>) {
        let (sender, receiver) = misrule_executor::oneshot();
        (Sender(sender), receiver)
    }
}
