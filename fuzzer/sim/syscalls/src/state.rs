//! The state of one program on a node: its processes, and their simulated descriptors.

use crate::call::{Call, Result, fail};
use crate::file_state::{FileState, Inherited};
use crate::locked_memory::Locked;
use crate::node::NodeState;
use crate::node::ipc::Table;
use crate::node::ipc::segments::Segment;
use crate::site::{DATA, Site};
use libc::c_int;
use misrule_abi::{self as abi, Fd, OnDescriptor, Status};
use misrule_kernel::Machine;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use syscalls::Sysno;

/// How long a write to a file or a sync takes. Servers rely on two commits never getting the same time stamp
/// in microseconds. A longer time would put the clock of a busy node ahead of its peers' clocks.
pub(crate) const WRITE_TIME: Duration = Duration::from_micros(1);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Socket,
    Netlink,
    File,
    /// A synthetic directory. Its descriptor in the kernel only gives it a number.
    Synthetic,
    /// The file [`OUTBOX`](crate::OUTBOX). Its descriptor in the kernel only gives it a number, too.
    Outbox,
    /// An instance of inotify.
    Watcher,
    /// An end of a pseudoterminal.
    Terminal,
    /// Its stand-in is a real epoll instance, which watches the real descriptors.
    Epoll,
}

/// A directory that is being read.
#[derive(Clone, Default)]
pub(crate) struct Listing {
    pub(crate) entries: Vec<(Vec<u8>, Status)>,
    pub(crate) position: usize,
    /// The path of a synthetic directory.
    pub(crate) path: PathBuf,
}

/// A `struct f_owner_ex`.
#[derive(Clone, Copy, Default)]
pub(crate) struct Owner {
    pub(crate) kind: u32,
    pub(crate) id: u32,
}

/// An open file description, which the duplicates of a descriptor share.
#[derive(Clone)]
pub(crate) struct Open {
    pub(crate) owner: Owner,
    pub(crate) kind: Kind,
    copies: u32,
    /// Whether the program sees it as blocking. In the simulated kernel, all its sockets are nonblocking.
    pub(crate) blocks: bool,
    pub(crate) listing: Listing,
    /// The tracer's count of changes when a real epoll instance last had no event.
    pub(crate) quiet_at: Option<u64>,
    /// Whether the real events of an epoll instance left no room for the simulated ones in the last call.
    pub(crate) was_crowded: bool,
}

#[derive(Clone, Default)]
pub(crate) struct Process {
    pub(crate) directory: PathBuf,
    pub(crate) inherited: Inherited,
    /// The kernel's descriptor for each stand-in.
    pub(crate) descriptors: BTreeMap<c_int, Fd>,
    /// The ID of the segment of shared memory at each address.
    pub(crate) attachments: BTreeMap<u64, c_int>,
    pub(crate) locked: Locked,
}

/// The socket on which a thread waits.
#[derive(Clone)]
pub(crate) struct Blocked {
    pub(crate) process: u32,
    /// The descriptor that the call names, which may be closed by now.
    pub(crate) number: c_int,
    pub(crate) fd: Fd,
}

/// Handles the system calls of one program on a node, and of the processes that the program starts.
#[derive(Clone)]
pub struct SimulatedSyscalls {
    pub(crate) machine: Arc<Machine>,
    pub(crate) processes: BTreeMap<u32, Process>,
    pub(crate) open: BTreeMap<Fd, Open>,
    /// The descriptors that were sent over a Unix socket, and not yet received.
    pub(crate) in_flight: Vec<Fd>,
    pub(crate) files: FileState,
    /// For each thread that waits in a transfer: the address of its buffer, and the bytes that are done.
    pub(crate) progress: BTreeMap<u32, (u64, usize)>,
    /// For each thread that waits in a poll: the tracer's count of changes when it last asked Linux.
    pub(crate) polled_at: BTreeMap<u32, u64>,
    /// By the IDs of the threads.
    pub(crate) blocked: BTreeMap<u32, Blocked>,
    pub(crate) node: NodeState,
    pub(crate) segments: Table<Segment>,
    /// Whether the program keeps running after a crash point. A client does: it stands for a program on
    /// another machine, which still receives the replies sent before the crash.
    pub outlives_disk: bool,
    /// How many calls have stopped for it since its owner last took this count.
    pub calls: u64,
    /// What settings add to its machine.
    pub site: Site,
    /// What it has written to [`OUTBOX`](crate::OUTBOX), until misrule takes that.
    pub outbox: Vec<u8>,
    /// Whether it has opened that file, until misrule takes note.
    pub has_opened_outbox: bool,
    /// The last real path that it has tried to write.
    pub refused: Option<PathBuf>,
    /// The last paths among the node's own files at which it has found nothing, the latest first.
    pub missed: VecDeque<PathBuf>,
    /// No sync finishes before this time.
    pub stalled_until: Duration,
    /// The `wait` status of the first of its processes that died of a fault or of `abort`.
    pub crashed: Option<c_int>,
    /// How its first process has ended.
    pub status: Option<c_int>,
    /// The calls that failed as unavailable, although Linux has them. Most programs do without them.
    pub unavailable: BTreeSet<String>,
    pub(crate) first: Option<u32>,
}

impl fmt::Debug for SimulatedSyscalls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SimulatedSyscalls").finish_non_exhaustive()
    }
}

impl SimulatedSyscalls {
    /// A program that has yet to start.
    pub fn new(machine: Arc<Machine>, node: NodeState) -> Self {
        Self {
            machine,
            processes: BTreeMap::new(),
            open: BTreeMap::new(),
            in_flight: Vec::new(),
            files: FileState::default(),
            progress: BTreeMap::new(),
            polled_at: BTreeMap::new(),
            blocked: BTreeMap::new(),
            node,
            segments: Table::default(),
            outlives_disk: false,
            calls: 0,
            site: Site::default(),
            outbox: Vec::new(),
            has_opened_outbox: false,
            refused: None,
            missed: VecDeque::new(),
            stalled_until: Duration::ZERO,
            crashed: None,
            status: None,
            unavailable: BTreeSet::new(),
            first: None,
        }
    }

    /// Closes its descriptors, as Linux does for a process that is killed.
    pub fn close_all(&mut self) {
        // All die at once, so none may take what the end of another gives back.
        self.processes.keys().for_each(|process| self.leave_ipc(*process));
        while let Some(process) = self.processes.keys().next().copied() {
            self.end(process);
        }
        self.release_in_flight();
    }

    /// Fails a call that Linux has, and keeps its name in case the program needs it.
    pub(crate) fn fail_as_unavailable<T>(&mut self, call: String, code: c_int) -> Result<T> {
        self.unavailable.insert(call);
        fail(code)
    }

    /// Gives a new process the working directory and the descriptors of its parent.
    pub(crate) fn inherit(&mut self, parent: u32, child: u32) {
        self.inherit_mappings(parent, child);
        let parent = self.process(parent).clone();
        self.process(child).directory = parent.directory;
        self.process(child).inherited = parent.inherited;
        self.process(child).attachments = parent.attachments;
        for (number, fd) in parent.descriptors {
            self.copy(child, number, fd);
        }
    }

    /// Releases the descriptors on which threads of a process wait, because those threads have ended.
    pub(crate) fn let_descriptors_go(&mut self, process: u32) {
        for (_, blocked) in self.blocked.extract_if(.., |_, it| it.process == process).collect::<Vec<_>>() {
            self.release(process, blocked.fd);
        }
    }

    pub(crate) fn end(&mut self, process: u32) {
        self.leave_files(process);
        self.forget(process, |_| true);
        self.let_descriptors_go(process);
        self.detach_segments(process);
        self.leave_ipc(process);
        self.undo_semaphores(process);
        self.leave_terminal(process);
        self.processes.remove(&process);
        self.files.contexts.retain(|(owner, _), _| *owner != process);
    }

    pub(crate) fn kernel(&self, call: abi::Call<'_>) -> Result<usize> {
        Ok(self.machine.answer(call)?)
    }

    pub(crate) fn on(&self, fd: Fd, call: OnDescriptor<'_>) -> Result<usize> {
        self.kernel(abi::Call::Descriptor(fd, call))
    }

    pub(crate) fn status_of(&self, fd: Fd) -> Result<Status> {
        let mut status = Status::default();
        self.on(fd, OnDescriptor::Status(&mut status)).map(|_| status)
    }

    pub(crate) fn process(&mut self, id: u32) -> &mut Process {
        self.processes.entry(id).or_insert_with(|| Process {
            directory: self.site.overlays.project().unwrap_or(DATA.as_ref()).into(),
            ..Process::default()
        })
    }

    pub(crate) fn opened(&mut self, fd: Fd) -> &mut Open {
        self.open.get_mut(&fd).expect("a process has it open")
    }

    /// The simulated descriptor behind one of the caller's. `None` for a real descriptor.
    pub(crate) fn find(&self, call: &Call<'_>, number: c_int) -> Option<(Fd, Kind)> {
        let fd = match self.blocked.get(&call.thread) {
            Some(blocked) if blocked.number == number => blocked.fd,
            _ => *self.processes.get(&call.process)?.descriptors.get(&number)?,
        };
        Some((fd, self.open[&fd].kind))
    }

    /// Gives the caller a stand-in for a new descriptor of the kernel. The flags of sockets and files have
    /// the same values.
    pub(crate) fn add(&mut self, call: &mut Call<'_>, fd: usize, kind: Kind, flags: c_int) -> Result<usize> {
        let fd = fd as Fd;
        let closes = (flags & libc::O_CLOEXEC) as u64;
        let made = match kind {
            Kind::Epoll => call.real(Sysno::epoll_create1, &[closes]),
            _ => call.real(Sysno::eventfd2, &[0, closes]),
        };
        // The caller gets the first error.
        let number = made.inspect_err(|_| _ = self.on(fd, OnDescriptor::Close))?;
        let blocks = flags & libc::O_NONBLOCK == 0;
        self.open.insert(
            fd,
            Open {
                owner: Owner::default(),
                kind,
                copies: 0,
                blocks,
                listing: Listing::default(),
                quiet_at: None,
                was_crowded: false,
            },
        );
        self.copy(call.process, number as c_int, fd);
        Ok(number)
    }

    pub(crate) fn copy(&mut self, process: u32, number: c_int, fd: Fd) {
        self.retain(fd);
        if let Some(replaced) = self.process(process).descriptors.insert(number, fd) {
            self.release(process, replaced);
        }
    }

    /// Releases the simulated descriptors whose stand-ins Linux has closed.
    pub(crate) fn forget(&mut self, process: u32, is_closed: impl Fn(c_int) -> bool) {
        let all = &mut self.process(process).descriptors;
        for (_, fd) in all.extract_if(.., |number, _| is_closed(*number)).collect::<Vec<_>>() {
            self.release(process, fd);
        }
    }

    pub(crate) fn retain(&mut self, fd: Fd) {
        self.opened(fd).copies += 1;
    }

    pub(crate) fn release(&mut self, process: u32, fd: Fd) {
        let file = self.open_file(fd);
        let open = self.opened(fd);
        open.copies -= 1;
        if open.copies == 0 {
            if self.open.remove(&fd).is_some_and(|open| open.kind == Kind::Terminal) {
                self.close_terminal(fd);
            }
            file.inspect(|file| self.drop_notice(*file));
            // As on Linux, the descriptor is gone whatever the result, and only a sync reports a lost write.
            _ = self.on(fd, OnDescriptor::Close);
        }
        if let Some(file) = file {
            self.release_locks(process, file);
        }
    }
}
