//! The table of all calls that a server's program can make.

use crate::arguments::Function;
use crate::call::{Call, DONE, Error, Result};
use crate::state::{Kind, SimulatedSyscalls, WRITE_TIME};
use crate::validity;
use libc::c_int;
use misrule_tracer::Outcome;
use syscalls::Sysno;

/// A row `name` sends that call to the method of the same name, and `one | other => method` names the method.
/// [`Function`] gives the method its arguments.
macro_rules! dispatch {
    (@method $method:ident $($call:ident)?) => { Self::$method };
    ($($name:ident $(| $other:ident)* $(=> $method:ident)?,)*) => {

        impl SimulatedSyscalls {
            fn dispatch(&mut self, call: &mut Call<'_>) -> Result {
                match call.name {
                    $(Sysno::$name $(| Sysno::$other)* => {
                        dispatch!(@method $($method)? $name).apply(self, call)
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
    read, readv, pread64, preadv, preadv2, write, writev, pwrite64, pwritev, pwritev2,
    sendfile, copy_file_range, splice, tee, vmsplice,
    io_setup, io_destroy, io_submit, io_cancel, io_getevents,

    // Open files.
    lseek, fsync, fdatasync, sync, syncfs, ftruncate, fallocate, flock, getdents64,
    fadvise64 | readahead | sync_file_range => advise,

    // Mappings. Only a process that has mapped a file of the node stops for the second row.
    mmap, msync,
    mprotect | pkey_mprotect => mprotect, munmap, mremap, madvise,

    // Paths.
    open, creat, openat, openat2, truncate, mkdir, mkdirat, mknod, mknodat, link, linkat, symlink, symlinkat,
    rmdir, unlink, unlinkat, rename, renameat, renameat2, chdir, fchdir, chroot, getcwd, execve, execveat,

    // The attributes of files.
    stat, lstat, fstat, newfstatat, statx, statfs, fstatfs, readlink, readlinkat,
    access, faccessat, faccessat2, umask, chmod, fchmod, fchmodat, fchmodat2,
    chown, lchown, fchown, fchownat, utime, utimes, futimesat, utimensat,
    listxattr, llistxattr, flistxattr, getxattr, lgetxattr, fgetxattr,
    setxattr, lsetxattr, fsetxattr, removexattr, lremovexattr, fremovexattr,
    name_to_handle_at, cachestat,

    // Watches.
    inotify_init, inotify_init1, inotify_add_watch, inotify_rm_watch,

    // Sockets.
    socket, bind, listen, accept, accept4, connect, shutdown,
    getsockname, getpeername, setsockopt, getsockopt,
    sendto, sendmsg, sendmmsg, recvfrom, recvmsg, recvmmsg,

    // Polls.
    epoll_create, epoll_create1, epoll_ctl, epoll_wait, epoll_pwait, epoll_pwait2,
    poll, ppoll, select, pselect6,

    // System V.
    shmget, shmat, shmdt, shmctl, semget, semop, semtimedop, semctl, msgget, msgsnd, msgrcv, msgctl,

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
