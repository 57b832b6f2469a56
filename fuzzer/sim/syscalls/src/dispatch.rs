//! The table of all calls that a server's program can make.

use crate::arguments::{Function, InCwd, Registers, Vectors};
use crate::call::{Call, DONE, Error, Result};
use crate::polls::Timeout::{Milliseconds, Timespec, Timeval};
use crate::state::{Kind, SimulatedSyscalls, WRITE_TIME};
use crate::validity;
use libc::{AT_REMOVEDIR, AT_SYMLINK_NOFOLLOW, O_CREAT, O_TRUNC, O_WRONLY, c_int};
use misrule_tracer::Outcome;
use syscalls::Sysno;

/// A row `name` sends that call to the method of the same name, and `one | other => method` names the method.
/// [`Function`] gives the method its arguments. A row `name(a, b) => method(b, 0)` makes the call a special
/// case of a more general one.
macro_rules! dispatch {
    (@apply $it:ident $call:ident $name:ident) => { Self::$name.apply($it, $call) };
    (@apply $it:ident $call:ident $name:ident => $method:ident) => { Self::$method.apply($it, $call) };
    (@apply $it:ident $call:ident $name:ident $taken:tt => $method:ident($($given:expr),*)) => {{
        dispatch!(@take $call $taken);
        $it.$method($call, $($given),*)
    }};
    (@take $call:ident ($($taken:pat),*)) => {
        let _registers = &mut Registers::of($call);
        $(let $taken = _registers.take()?;)*
    };
    ($($name:ident $(| $other:ident)* $(($($taken:tt)*))? $(=> $method:ident $(($($given:tt)*))?)?,)*) => {
        impl SimulatedSyscalls {
            fn dispatch(&mut self, call: &mut Call<'_>) -> Result {
                match call.name {
                    $(Sysno::$name $(| Sysno::$other)* => {
                        dispatch!(@apply self call $name $(($($taken)*))? $(=> $method $(($($given)*))?)?)
                    })*
                    _ if call.tracee.is_known() => Ok(Outcome::Unhandled),
                    _ => Err(Error::Unsupported("this call")),
                }
            }
        }
    };
}

dispatch! {
    // Descriptors.
    close, close_range, dup, dup2 | dup3 => dup2, fcntl, ioctl,

    // Reads and writes.
    read(number, buffer) => read_into(number, buffer, None),
    readv(number, Vectors(buffer)) => read_into(number, buffer, None),
    pread64(number, buffer, position) => read_into(number, buffer, Some(position)),
    preadv(number, Vectors(buffer), position) => read_into(number, buffer, Some(position)),
    write(number, buffer) => write_from(number, buffer, None),
    writev(number, Vectors(buffer)) => write_from(number, buffer, None),
    pwrite64(number, buffer, position) => write_from(number, buffer, Some(position)),
    pwritev(number, Vectors(buffer), position) => write_from(number, buffer, Some(position)),
    preadv2 | pwritev2 => transfer_with_flags,
    sendfile, copy_file_range, splice, tee, vmsplice,
    io_setup, io_destroy, io_submit, io_cancel, io_getevents,

    // Open files.
    lseek, sync, syncfs, ftruncate, fallocate, flock, getdents64,
    fsync(number) => sync_file(number, true),
    fdatasync(number) => sync_file(number, false),
    fadvise64 | readahead | sync_file_range => advise,

    // Mappings. Only a process that has mapped a file of the node stops for the second row.
    mmap, msync,
    mprotect | pkey_mprotect => mprotect, munmap, mremap, madvise,

    // Paths.
    openat, openat2, truncate, mkdirat, mknodat, linkat, symlinkat, unlinkat, renameat2,
    chdir, fchdir, chroot, getcwd, execveat,
    open(InCwd(path), flags, mode) => openat(path, flags, mode),
    creat(InCwd(path), mode) => openat(path, O_CREAT | O_WRONLY | O_TRUNC, mode),
    mkdir(InCwd(path), mode) => mkdirat(path, mode),
    mknod(InCwd(path), mode) => mknodat(path, mode),
    link(InCwd(from), InCwd(to)) => linkat(from, to, 0),
    symlink(target, InCwd(path)) => symlinkat(target, path),
    rmdir(InCwd(path)) => unlinkat(path, AT_REMOVEDIR),
    unlink(InCwd(path)) => unlinkat(path, 0),
    rename(InCwd(from), InCwd(to)) => renameat2(from, to, 0),
    renameat(from, to) => renameat2(from, to, 0),
    execve(InCwd(path)) => execveat(path, 0, 0, 0),

    // The attributes of files.
    fstat, newfstatat, statx, statfs, fstatfs, readlinkat, faccessat2, umask, fchmod, fchmodat2,
    fchown, fchownat, utime, futimesat, utimensat, name_to_handle_at, cachestat,
    stat(InCwd(path), out) => newfstatat(path, out, 0),
    lstat(InCwd(path), out) => newfstatat(path, out, AT_SYMLINK_NOFOLLOW),
    readlink(InCwd(path), out, room) => readlinkat(path, out, room),
    access(InCwd(path), wanted) => faccessat2(path, wanted, 0),
    faccessat(path, wanted) => faccessat2(path, wanted, 0),
    chmod(InCwd(path), mode) => fchmodat2(path, mode, 0),
    fchmodat(path, mode) => fchmodat2(path, mode, 0),
    chown(InCwd(path), user, group) => fchownat(path, user, group, 0),
    lchown(InCwd(path), user, group) => fchownat(path, user, group, AT_SYMLINK_NOFOLLOW),
    utimes(InCwd(path), times) => futimesat(path, times),

    // Extended attributes.
    listxattr | llistxattr | flistxattr => listxattr,
    getxattr | lgetxattr | fgetxattr => getxattr,
    setxattr | lsetxattr | fsetxattr => setxattr,
    removexattr | lremovexattr | fremovexattr => removexattr,

    // Watches.
    inotify_init1, inotify_add_watch, inotify_rm_watch,
    inotify_init() => inotify_init1(0),

    // Sockets.
    socket, bind, listen, accept4, connect, shutdown, getsockname, getpeername, setsockopt, getsockopt,
    sendto, sendmsg, sendmmsg, recvfrom, recvmsg, recvmmsg,
    accept(number, peer) => accept4(number, peer, 0),

    // Polls.
    epoll_create, epoll_create1, epoll_ctl, pselect6,
    epoll_wait(number, out, room, time) => events(number, out, room, Milliseconds(time), 0),
    epoll_pwait(number, out, room, time, mask) => events(number, out, room, Milliseconds(time), mask),
    epoll_pwait2(number, out, room, time, mask) => events(number, out, room, Timespec(time), mask),
    poll(list, length, time) => poll_list(list, length, Milliseconds(time), 0),
    ppoll(list, length, time, mask) => poll_list(list, length, Timespec(time), mask),
    select(bound, sets, time) => poll_sets(bound, sets, Timeval(time), 0),

    // System V.
    shmget, shmat, shmdt, shmctl, semget, semtimedop, semctl, msgget, msgsnd, msgrcv, msgctl,
    semop(id, list, length) => semtimedop(id, list, length, 0),

    // The machine and the process.
    clone => clone_apart,
    uname, getgroups, getpriority, setpriority,
    getuid | geteuid | getgid | getegid => getuid,
    getresuid | getresgid => getresuid,
    setuid | setgid | setreuid | setregid | setresuid | setresgid => change_user,
    mlock | mlock2 | munlock => lock_memory,
    mlockall, munlockall, pidfd_send_signal,
    setgroups | mbind | set_mempolicy | ioprio_set => tune,
    personality, unshare,
    sched_setscheduler | futex_waitv | ptrace => leave_to_tracer,

    // Programs expect that a kernel lacks these.
    perf_event_open | io_uring_setup | fanotify_init | memfd_secret => lack_in_kernel,

    // Programs expect that a container forbids these.
    userfaultfd | bpf | setns | open_by_handle_at => forbid,
    mount | umount2 | fsopen | fspick | open_tree => forbid,
}

impl SimulatedSyscalls {
    pub(crate) fn answer(&mut self, call: &mut Call<'_>) -> Result {
        if call.since.is_none() {
            self.abandon_wait(call.thread);
            self.let_descriptor_go(call.thread);
        }
        validity::check(call)?;
        self.watch_new_process(call)?;
        let outcome = self.dispatch(call);
        self.hold_descriptor(call, &outcome);
        self.send_notices(call)?;
        let outcome = outcome?;
        if matches!(outcome, Outcome::Return(0..)) {
            self.trim_page_table(call)?;
            if self.writes_or_syncs(call) {
                call.tracee.spend(WRITE_TIME);
            }
        }
        Ok(outcome)
    }

    fn writes_or_syncs(&self, call: &Call<'_>) -> bool {
        match call.name {
            Sysno::fsync | Sysno::fdatasync | Sysno::sync | Sysno::syncfs | Sysno::msync => true,
            Sysno::write | Sysno::writev | Sysno::pwrite64 | Sysno::pwritev | Sysno::pwritev2 => {
                matches!(self.find(call, call.arguments[0] as c_int), Some((_, Kind::File)))
            }
            _ => false,
        }
    }

    /// A call that only tunes the process succeeds without effect.
    fn tune(&mut self, _: &mut Call<'_>) -> Result {
        DONE
    }

    /// Only a call with `CLONE_UNTRACED` stops, or one that makes a namespace.
    fn clone_apart(&mut self, _: &mut Call<'_>, flags: c_int) -> Result {
        if flags & libc::CLONE_UNTRACED == 0 {
            return self.fail_as_unavailable("namespaces".to_owned(), libc::EPERM);
        }
        Err(Error::Unsupported(
            "`CLONE_UNTRACED`; if a sanitizer needs it, set `LSAN_OPTIONS=detect_leaks=0`",
        ))
    }

    fn lack_in_kernel(&mut self, call: &mut Call<'_>) -> Result {
        self.fail_as_unavailable(call.name.to_string(), libc::ENOSYS)
    }

    fn forbid(&mut self, call: &mut Call<'_>) -> Result {
        self.fail_as_unavailable(call.name.to_string(), libc::EPERM)
    }

    fn leave_to_tracer(&mut self, _: &mut Call<'_>) -> Result {
        Ok(Outcome::Unhandled)
    }
}
