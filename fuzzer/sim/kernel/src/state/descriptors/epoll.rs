//! `epoll` and `poll`.

use super::{Descriptors, Object};
use crate::state::{Errno, Result, State, fail};
use libc::{EEXIST, EINVAL, ENOENT, EPERM};
use misrule_abi::{Event, FIRST_FD, Fd, Polled};
use std::collections::{BTreeMap, VecDeque};

// `poll` has the same values.
const IN: u32 = libc::EPOLLIN.cast_unsigned();
const OUT: u32 = libc::EPOLLOUT.cast_unsigned();
const URGENT: u32 = libc::EPOLLPRI.cast_unsigned();
const ERROR: u32 = libc::EPOLLERR.cast_unsigned();
const HUNG_UP: u32 = libc::EPOLLHUP.cast_unsigned();
const ENDED: u32 = libc::EPOLLRDHUP.cast_unsigned();
const EDGE: u32 = libc::EPOLLET.cast_unsigned();
const ONCE: u32 = libc::EPOLLONESHOT.cast_unsigned();
const NORMAL_IN: u32 = libc::EPOLLRDNORM.cast_unsigned();
const NORMAL_OUT: u32 = libc::EPOLLWRNORM.cast_unsigned();

/// One object may be watched through each of its descriptors.
type Key = (Object, Fd);

#[derive(Clone, Default)]
pub(super) struct Epoll {
    watched: BTreeMap<Key, Event>,
    /// The entries that have changed since they were last reported, oldest first.
    changed: VecDeque<Key>,
    /// Whether another epoll has ever watched it.
    is_nested: bool,
}

impl Epoll {
    pub(super) fn forget(&mut self, object: Object) {
        self.watched.extract_if((object, 0)..=(object, Fd::MAX), |_, _| true).for_each(drop);
        self.changed.retain(|key| key.0 != object);
    }

    /// Returns whether it watches the object.
    fn touch(&mut self, object: Object) -> bool {
        let mut watches = false;
        for (key, _) in self.watched.range((object, 0)..=(object, Fd::MAX)) {
            watches = true;
            if !self.changed.contains(key) {
                self.changed.push_back(*key);
            }
        }
        watches
    }
}

impl Descriptors {
    /// Notifies the epolls that watch an object.
    pub(crate) fn changed(&mut self, object: Object) {
        self.changes += 1;
        let mut inner = Vec::new();
        for (first, epoll) in &mut self.epolls {
            if epoll.touch(object) && epoll.is_nested {
                inner.push(*first);
            }
        }
        for first in inner {
            self.changed(Object::Epoll(first));
        }
    }

    /// The first descriptor of an epoll.
    pub(crate) fn epoll(&self, fd: Fd) -> Result<Fd> {
        if let Object::Epoll(first) = self.object(fd)? { Ok(first) } else { fail(EINVAL) }
    }
}

impl State {
    /// `epoll_ctl`.
    pub(crate) fn control_epoll(&mut self, epoll: Fd, operation: i32, fd: Fd, event: Event) -> Result<()> {
        self.control_epoll_as(epoll, operation, fd, fd, event)
    }

    /// `epoll_ctl` of a process that knows `fd` by this number. The caller must refuse a cycle of epolls.
    ///
    /// # Errors
    /// Those of the system call.
    pub fn control_epoll_as(
        &mut self,
        epoll: Fd,
        operation: i32,
        fd: Fd,
        number: Fd,
        mut event: Event,
    ) -> Result<()> {
        let first = self.descriptors.epoll(epoll)?;
        // A real descriptor, such as the one on which tokio receives signals, is never ready.
        if fd < FIRST_FD {
            return Ok(());
        }
        let key = (self.descriptors.object(fd)?, number);
        if let Object::Epoll(inner) = key.0 {
            self.descriptors.epolls.entry(inner).and_modify(|inner| inner.is_nested = true);
        }
        let is_fifo = matches!(key.0, Object::File(id) if self.fifo_events(id).is_some());
        let epoll = self.descriptors.epolls.get_mut(&first).ok_or(Errno(EINVAL))?;
        match (operation, epoll.watched.contains_key(&key)) {
            _ if matches!(key.0, Object::File(_) | Object::Random) && !is_fifo => return fail(EPERM),
            (libc::EPOLL_CTL_ADD, true) => return fail(EEXIST),
            (libc::EPOLL_CTL_MOD | libc::EPOLL_CTL_DEL, false) => return fail(ENOENT),
            (libc::EPOLL_CTL_DEL, true) => {
                epoll.watched.remove(&key);
                epoll.changed.retain(|known| *known != key);
            }
            (libc::EPOLL_CTL_ADD | libc::EPOLL_CTL_MOD, _) => {
                event.events |= ERROR | HUNG_UP;
                epoll.watched.insert(key, event);
                epoll.touch(key.0);
                self.descriptors.changed(Object::Epoll(first));
            }
            _ => return fail(EINVAL),
        }
        Ok(())
    }

    /// Whether the entry of an epoll with this user data is for another epoll.
    pub fn watches_epoll(&self, epoll: Fd, data: u64) -> bool {
        let Ok(first) = self.descriptors.epoll(epoll) else { return false };
        let epolls = (Object::Epoll(0), 0)..=(Object::Epoll(Fd::MAX), Fd::MAX);
        self.descriptors.epolls[&first].watched.range(epolls).any(|(_, event)| event.data == data)
    }

    /// `epoll_wait`, without the wait.
    pub(crate) fn take_events(&mut self, first: Fd, out: &mut Vec<Event>, room: usize) {
        let Some(mut epoll) = self.descriptors.epolls.get_mut(&first).map(std::mem::take) else { return };
        let mut again = Vec::new();
        while out.len() < room
            && let Some(key) = epoll.changed.remove(self.disorder.position(epoll.changed.len()))
            && let Some(watched) = epoll.watched.get_mut(&key)
        {
            let events = self.events_of(key.0) & watched.events;
            if events == 0 {
                continue;
            }
            out.push(Event { events, data: watched.data });
            match watched.events & (ONCE | EDGE) {
                0 => again.push(key),
                EDGE => {}
                _ => watched.events = 0,
            }
        }
        epoll.changed.extend(again);
        self.descriptors.epolls.insert(first, epoll);
    }

    fn has_ready(&self, first: Fd) -> bool {
        let Some(epoll) = self.descriptors.epolls.get(&first) else { return false };
        epoll.changed.iter().any(|key| self.events_of(key.0) & epoll.watched[key].events != 0)
    }

    pub(crate) fn runtime_has_events(&self) -> bool {
        self.descriptors.of_runtime.is_some_and(|first| self.has_ready(first))
    }

    fn events_of(&self, object: Object) -> u32 {
        let when = |holds: bool, flag: u32| if holds { flag } else { 0 };
        let events = match object {
            Object::Socket(id) => {
                let it = self.readiness(id);
                let both = when(it.is_readable, IN) | when(it.is_writable, OUT) | when(it.has_urgent, URGENT);
                both | when(it.has_ended, ENDED) | when(it.has_hung_up, HUNG_UP) | when(it.has_error, ERROR)
            }
            Object::Counter(first) => when(self.descriptors.counters.get(&first) > Some(&0), IN) | OUT,
            Object::Epoll(first) => when(self.has_ready(first), IN),
            Object::File(id) => self.fifo_events(id).unwrap_or(IN | OUT),
            Object::Watcher(first) => when(self.files.watchers[&first].has_events(), IN),
            Object::Device(first) => self.descriptors.devices[&first].cast_unsigned().into(),
            Object::Random => IN | OUT,
        };
        events | when(events & IN != 0, NORMAL_IN) | when(events & OUT != 0, NORMAL_OUT)
    }

    /// What `poll` finds for one descriptor.
    pub(crate) fn polled(&self, file: Polled) -> i16 {
        match self.descriptors.object(file.fd) {
            Ok(object) => {
                (self.events_of(object) as u16).cast_signed() & (file.wanted | libc::POLLERR | libc::POLLHUP)
            }
            Err(_) if file.fd < FIRST_FD => 0,
            Err(_) => libc::POLLNVAL,
        }
    }
}
