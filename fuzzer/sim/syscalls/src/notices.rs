//! Leases and `F_NOTIFY`, by which a process asks for a signal when another uses a file or a directory.

use crate::call::{Call, DONE, Result, count, fail};
use crate::file_state::OpenFile;
use crate::node::notices::Lease;
use crate::state::SimulatedSyscalls;
use libc::{EAGAIN, EINVAL, F_RDLCK, F_UNLCK, F_WRLCK, IN_MOVED_FROM, IN_MOVED_TO, c_int};
use misrule_abi::{Fd, OnDescriptor};
use misrule_kernel::State;
use misrule_kernel::files::{FileType, Location, Watched};
use misrule_tracer::{OnSignal, Outcome};
use std::time::Duration;

pub(crate) const F_SETSIG: c_int = 10;
pub(crate) const F_GETSIG: c_int = 11;
const DN_MULTISHOT: c_int = 1 << 31;
const DN_RENAME: c_int = 0x10;
/// The other events of `F_NOTIFY`, each with those of inotify that it stands for.
const EVENTS: [(c_int, u32); 5] = [
    (0x1, libc::IN_ACCESS),
    (0x2, libc::IN_MODIFY),
    (0x4, libc::IN_CREATE | IN_MOVED_TO),
    (0x8, libc::IN_DELETE | IN_MOVED_FROM),
    (0x20, libc::IN_ATTRIB),
];
/// The default of `fs.lease-break-time`.
const BREAK_TIME: Duration = Duration::from_secs(45);

/// Whether these bytes of `inotify_event`s have an event that `F_NOTIFY` has asked for.
fn has_wanted(mut events: &[u8], wanted: c_int) -> bool {
    let mut all = 0;
    while let [_, mask, _, length, ..] = events.as_chunks().0 {
        all |= u32::from_le_bytes(*mask);
        events = &events[size_of::<libc::inotify_event>() + u32::from_le_bytes(*length) as usize..];
    }
    // The events are those of one call, so both halves belong to one rename.
    wanted & DN_RENAME != 0 && all & libc::IN_MOVE == libc::IN_MOVE
        || EVENTS.iter().any(|(event, mask)| wanted & event != 0 && all & mask != 0)
}

impl SimulatedSyscalls {
    /// The commands of `fcntl` that concern a notice.
    pub(crate) fn control_notice(
        &self,
        call: &Call<'_>,
        file: OpenFile,
        command: c_int,
        value: c_int,
    ) -> Result {
        let mut notice = self.node.shared().notices.get(&file.id).copied().unwrap_or_default();
        match command {
            F_GETSIG => return Ok(count(notice.signal as usize)),
            libc::F_GETLEASE => {
                let kind = notice.lease.map_or(F_UNLCK, |it| it.demand.map_or(it.kind, |(kind, _)| kind));
                return Ok(count(kind as usize));
            }
            F_SETSIG if (0..=64).contains(&value) => notice.signal = value,
            libc::F_SETLEASE => notice.lease = self.new_lease(file, notice.lease, value)?,
            libc::F_NOTIFY => notice.watcher = self.new_watcher(file, notice.watcher, value)?,
            _ => return fail(EINVAL),
        }
        if command != F_SETSIG {
            notice.process = call.process;
            notice.number = call.arguments[0] as c_int;
        }
        self.node.set_notice(file.id, notice);
        self.machine.with(State::notify_all);
        DONE
    }

    fn new_lease(&self, file: OpenFile, old: Option<Lease>, kind: c_int) -> Result<Option<Lease>> {
        let openings: Vec<_> = self.machine.with(|state| state.openings(file.inode).collect());
        let demand = old.and_then(|lease| lease.demand).filter(|(demanded, _)| *demanded != kind);
        let is_refused = match kind {
            _ if file.file_type != FileType::Regular => return fail(EINVAL),
            F_UNLCK => return old.map_or(fail(EAGAIN), |_| Ok(None)),
            F_RDLCK => openings.iter().any(|(_, mode)| mode.writes),
            F_WRLCK => openings.iter().any(|(id, mode)| *id != file.id && (mode.reads || mode.writes)),
            _ => return fail(EINVAL),
        };
        if is_refused || demand.is_some() {
            return fail(EAGAIN);
        }
        Ok(Some(Lease { inode: file.inode, kind, demand: None }))
    }

    fn new_watcher(
        &self,
        file: OpenFile,
        old: Option<(Fd, c_int)>,
        wanted: c_int,
    ) -> Result<Option<(Fd, c_int)>> {
        if wanted & !DN_MULTISHOT == 0 {
            self.close_watcher(old);
            return Ok(None);
        }
        if file.file_type != FileType::Directory {
            return fail(libc::ENOTDIR);
        }
        let (fd, earlier) = old.unwrap_or_else(|| (self.machine.with(State::new_watcher) as Fd, 0));
        self.on_files(|state| state.add_watch(fd, Watched::Own(file.inode), libc::IN_ALL_EVENTS))?;
        Ok(Some((fd, earlier | wanted)))
    }

    fn close_watcher(&self, watcher: Option<(Fd, c_int)>) {
        if let Some((fd, _)) = watcher {
            self.on(fd, OnDescriptor::Close).expect("only its notice has it");
        }
    }

    /// The last descriptor of an open file is closed.
    pub(crate) fn drop_notice(&self, file: OpenFile) {
        if !self.node.may_have_notices() {
            return;
        }
        let Some(notice) = self.node.shared().notices.remove(&file.id) else { return };
        self.close_watcher(notice.watcher);
        self.machine.with(State::notify_all);
    }

    /// Signals the processes in whose directories the call has done something.
    pub(crate) fn send_notices(&self, call: &mut Call<'_>) -> Result<()> {
        if !self.node.may_have_notices() {
            return Ok(());
        }
        for notice in self.node.shared().notices.values_mut() {
            let Some((fd, wanted)) = notice.watcher else { continue };
            let events = self.on_files(|state| state.read_events(fd, usize::MAX)).unwrap_or_default();
            if has_wanted(&events, wanted) {
                self.close_watcher(notice.watcher.take_if(|_| wanted & DN_MULTISHOT == 0));
                notice.send(call)?;
            }
        }
        Ok(())
    }

    /// Asks for the leases back that keep the caller from opening a file. Returns how it waits for them.
    pub(crate) fn break_leases(
        &self,
        call: &mut Call<'_>,
        at: &Location,
        writes: bool,
    ) -> Result<Option<Outcome>> {
        if !self.node.may_have_notices() {
            return Ok(None);
        }
        let mut last = None;
        for notice in self.node.shared().notices.values_mut() {
            let Some(lease) = notice.lease.filter(|lease| writes || lease.kind == F_WRLCK) else { continue };
            if self.machine.with(|state| state.existing(at)) != Ok(lease.inode) {
                continue;
            }
            let kind = if writes { F_UNLCK } else { lease.demand.map_or(F_RDLCK, |(kind, _)| kind) };
            let until = lease.demand.map_or(call.now + BREAK_TIME, |(_, until)| until);
            if until <= call.now {
                notice.lease = (kind == F_RDLCK).then_some(Lease { kind, demand: None, ..lease });
                continue;
            }
            if lease.demand != Some((kind, until)) {
                notice.lease = Some(Lease { demand: Some((kind, until)), ..lease });
                notice.send(call)?;
            }
            last = last.max(Some(until));
        }
        Ok(last.map(|until| Outcome::Wait(Some(until), OnSignal::MayRestart)))
    }
}
