//! System calls as values without pointers. Flags, options and error numbers are Linux's.
//!
//! `misrule-interpose` decodes a tokio node's calls to libc into these types, and `misrule-syscalls` decodes
//! a traced server's system calls. `misrule-kernel` answers both.

// All crates that need Unix depend on this one, so this is the only error that a user sees.
#[cfg(not(unix))]
compile_error!("misrule needs Linux or macOS. On Windows, build and run it in WSL 2.");

use std::ffi::CString;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

/// A file descriptor.
pub type Fd = i32;

/// Descriptors from here on are simulated. Linux gives out none this high.
pub const FIRST_FD: Fd = 1 << 30;

/// Why a call has no result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Error {
    /// It fails with this `errno`.
    Code(i32),
    /// It is not simulated. The text completes "misrule does not simulate".
    Unsupported(&'static str),
    /// The real system must handle the call, with this path in place of the caller's if one is given.
    Real(Option<CString>),
}

/// A call. Its result is what the system call returns, and whatever it writes to a `&mut`.
#[expect(missing_docs, reason = "fields are the arguments of the system call")]
pub enum Call<'a> {
    /// A call on a descriptor of any kind.
    Descriptor(Fd, OnDescriptor<'a>),
    /// A call on a socket.
    Socket(Fd, OnSocket<'a>),
    /// A call on a path.
    Path(Place<'a>, OnPath<'a>),
    /// A call about threads.
    Thread(OnThread),
    /// `socket`.
    NewSocket { domain: i32, kind: i32, protocol: i32 },
    /// `eventfd`.
    NewCounter { count: u32, flags: i32 },
    /// `epoll_create1`.
    NewEpoll,
    /// `epoll_ctl`.
    Watch { epoll: Fd, operation: i32, fd: Fd, event: Event },
    /// `epoll_wait`.
    Events { epoll: Fd, out: &'a mut Vec<Event>, room: usize, timeout: Option<Duration> },
    /// `poll`.
    Poll { files: &'a mut [Polled], timeout: Option<Duration> },
    /// `getaddrinfo`.
    Addresses { name: &'a str, out: &'a mut Vec<IpAddr> },
    /// `gethostname`.
    HostName(&'a mut String),
    /// `msync`, of these addresses.
    SyncMappings(std::ops::Range<usize>),
}

/// A call on a descriptor of any kind.
#[expect(missing_docs, reason = "fields are the arguments of the system call")]
pub enum OnDescriptor<'a> {
    /// `read`, `pread`.
    Read { out: &'a mut [u8], at: Option<u64> },
    /// `write`, `pwrite`.
    Write { bytes: &'a [u8], at: Option<u64> },
    /// `close`.
    Close,
    /// `fcntl`.
    Control { command: i32, value: i32 },
    /// `ioctl(FIONBIO)`.
    SetNonblocking(bool),
    /// `lseek`.
    Seek { by: i64, from: i32 },
    /// `fsync`, `fdatasync`.
    Sync { with_metadata: bool },
    /// `ftruncate`.
    SetLen(u64),
    /// `futimens`.
    SetTimes([NewTime; 2]),
    /// `fallocate`.
    Extend(u64),
    /// `mmap`. It returns a real descriptor to map instead.
    Map { is_writable: bool },
    /// `flock`.
    Lock(i32),
    /// `fstat`.
    Status(&'a mut Status),
    /// `getdents`, for all entries.
    List(&'a mut Vec<(Vec<u8>, Status)>),
}

/// A call on a socket.
#[expect(missing_docs, reason = "fields are the arguments of the system call")]
pub enum OnSocket<'a> {
    /// `bind`.
    Bind(SocketAddr),
    /// `listen`.
    Listen,
    /// `accept4`.
    Accept { peer: &'a mut Option<SocketAddr>, flags: i32 },
    /// `connect`.
    Connect(SocketAddr),
    /// `getsockname`.
    Local(&'a mut Option<SocketAddr>),
    /// `getpeername`.
    Peer(&'a mut Option<SocketAddr>),
    /// `setsockopt`.
    Set { level: i32, name: i32, value: &'a [u8] },
    /// `getsockopt`.
    Get { level: i32, name: i32, value: &'a mut Vec<u8> },
    /// `shutdown`.
    Shutdown(i32),
    /// `sendto`.
    Send { bytes: &'a [u8], to: Option<SocketAddr>, flags: i32 },
    /// `recvfrom`.
    Receive { out: &'a mut [u8], from: &'a mut Option<SocketAddr>, flags: i32 },
    /// `sendmsg`, with the bytes of its control messages.
    SendMessage { bytes: &'a [u8], to: Option<SocketAddr>, flags: i32, control: &'a [u8] },
    /// The control messages of the `recvmsg` that follows, in at most `room` bytes. It waits as that call
    /// would, and returns 1 if some did not fit.
    NextControl { out: &'a mut Vec<u8>, room: usize, flags: i32 },
}

/// A path, relative to an open directory or else to the working directory.
#[derive(Clone, Copy, Debug)]
pub struct Place<'a> {
    /// The directory.
    pub at: Option<Fd>,
    /// The path.
    pub path: &'a [u8],
}

/// A call on a path.
#[expect(missing_docs, reason = "fields are the arguments of the system call")]
pub enum OnPath<'a> {
    /// `open`, with its flags.
    Open(i32),
    /// `stat`.
    Status(&'a mut Status),
    /// `lstat`.
    LinkStatus(&'a mut Status),
    /// `readlink`.
    ReadLink(&'a mut Vec<u8>),
    /// `linkat`.
    Link { to: Place<'a>, follows: bool },
    /// `symlink`, with this target.
    Symlink(&'a [u8]),
    /// `realpath`.
    Absolute(&'a mut Vec<u8>),
    /// `mkdir`.
    MakeDirectory,
    /// `unlink`, `rmdir`.
    Remove { is_directory: bool },
    /// `renameat2`.
    Rename { to: Place<'a>, replaces: bool },
    /// `utimensat`, with the times of the last access and of the last change.
    SetTimes { times: [NewTime; 2], follows: bool },
    /// `chmod` and the like, whose values are not kept.
    Touch,
}

/// What `utimensat` does with one time of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NewTime {
    /// `UTIME_OMIT`.
    Same,
    /// `UTIME_NOW`.
    Now,
    /// Nanoseconds since 1970.
    At(i64),
}

/// A call about threads. A wait returns 0, or fails with `ETIMEDOUT`.
#[expect(missing_docs, reason = "fields are the arguments of the system call")]
#[derive(Clone, Copy)]
pub enum OnThread {
    /// `pthread_join`, for the thread with that `pthread_t`.
    Join(usize),
    /// `sched_yield`.
    Yield,
    /// `nanosleep`.
    Sleep(Duration),
    /// `FUTEX_WAIT`, for the word at that address.
    Wait { word: usize, timeout: Option<Duration> },
    /// `FUTEX_WAKE`.
    Wake { word: usize, count: usize },
}

/// An `epoll_event`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Event {
    /// `EPOLLIN` and the like.
    pub events: u32,
    /// The caller's user data.
    pub data: u64,
}

/// A `pollfd`.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Polled {
    /// Ignored if negative.
    pub fd: Fd,
    /// The events that the caller waits for: `events`.
    pub wanted: i16,
    /// The events that have occurred: `revents`.
    pub found: i16,
}

/// The result of `stat`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Status {
    /// The type and the permissions.
    pub mode: u32,
    /// The size in bytes.
    pub len: u64,
    /// The minor number of the device.
    pub device: u32,
    /// The inode number.
    pub inode: u64,
    /// The number of hard links.
    pub links: u32,
    /// The bytes that the file takes on its device. Only the files of servers have this.
    pub allocated: u64,
    /// `btime`, in nanoseconds since 1970.
    pub created: i64,
    /// `atime`.
    pub accessed: i64,
    /// `mtime`.
    pub modified: i64,
    /// `ctime`.
    pub changed: i64,
}
