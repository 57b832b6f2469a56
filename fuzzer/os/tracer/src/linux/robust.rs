//! Robust mutexes of glibc. Linux marks one as abandoned when the thread with the ID in it ends, but it does
//! not know the virtual IDs. So a thread that waits for such a mutex checks whether its owner still lives.

use super::sys::Tid;
use super::thread::Id;
use super::tracer::Tracer;

const WAITERS: u32 = 1 << 31;
const OWNER_DIED: u32 = 1 << 30;
/// The offsets of `__owner` and `__kind` in a `pthread_mutex_t`, and the flag of a robust one in the latter.
const OWNER: u64 = 8;
const KIND: u64 = 16;
const ROBUST: u32 = 16;

/// The owner of the robust mutex whose futex lies at this address and has this value, if it is one.
pub(super) fn owner(tid: Tid, address: u64, value: u32) -> Option<Id> {
    let word = |offset| tid.read(address + offset).ok().map(u32::from_le_bytes);
    let owner = value.checked_sub(WAITERS).filter(|owner| (1..OWNER_DIED).contains(owner))?;
    (word(OWNER)? == owner && word(KIND)? & ROBUST != 0).then_some(owner)
}

impl Tracer {
    /// Marks the mutex if its owner has ended, and returns whether it did.
    pub(super) fn release_if_abandoned(&mut self, tid: Tid, address: u64, owner: Id) -> bool {
        let members = self.server().namespace.members();
        let lives = members.iter().any(|process| process.threads.iter().any(|(id, _)| *id == owner));
        !lives && tid.write(address, &(WAITERS | OWNER_DIED).to_le_bytes()).is_ok()
    }
}
