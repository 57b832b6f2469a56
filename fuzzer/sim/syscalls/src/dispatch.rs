//! Which calls are simulated, which are real, and which are refused.

use crate::call::{Call, DONE, Error, Result, count, fail};
use crate::layout::NOBODY;
use crate::state::SimulatedSyscalls;
use crate::synthetic;
use libc::c_int;
use misrule_tracer::{Memory, Outcome, StoppedThread, SyscallHandler};
use misrule_world::DiskHandle;
use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::{fs, io};
use syscalls::Sysno as S;

/// The signals of a program's own faults.
const FAULTS: [c_int; 5] = [libc::SIGSEGV, libc::SIGBUS, libc::SIGABRT, libc::SIGILL, libc::SIGFPE];

impl SimulatedSyscalls {
    /// Fails a call that Linux has, and keeps its name in case the program needs it.
    pub(crate) fn fail_as_unavailable<T>(&mut self, call: String, code: c_int) -> Result<T> {
        self.unavailable.insert(call);
        fail(code)
    }

    #[rustfmt::skip]
    fn answer(&mut self, call: &mut Call<'_>) -> Result {
        match call.name {
            S::socket => self.new_socket(call),
            S::bind | S::listen | S::accept | S::accept4 | S::connect | S::getsockname | S::getpeername
            | S::setsockopt | S::getsockopt | S::shutdown | S::sendto | S::sendmsg | S::sendmmsg | S::recvfrom
            | S::recvmsg | S::recvmmsg => self.on_socket(call),
            S::read | S::readv | S::pread64 | S::preadv | S::write | S::writev | S::pwrite64
            | S::pwritev => self.transfer(call),
            S::epoll_create | S::epoll_create1 | S::epoll_ctl | S::epoll_wait | S::epoll_pwait
            | S::epoll_pwait2 => self.epoll(call),
            S::poll | S::ppoll => self.poll(call),
            S::select | S::pselect6 => self.select(call),
            S::close | S::close_range | S::dup | S::dup2 | S::dup3 | S::fcntl
            | S::ioctl => self.on_descriptor(call),
            S::lseek | S::fsync | S::fdatasync | S::ftruncate | S::fallocate | S::flock | S::fstat
            | S::fstatfs | S::getdents64 | S::fchmod | S::fchown | S::fadvise64 | S::readahead
            | S::sync_file_range => self.on_file(call),
            S::mmap => self.map(call),
            S::msync => self.sync_mapping(call),
            S::sync | S::syncfs => self.sync_all(call),
            S::open | S::creat | S::stat | S::lstat | S::access | S::readlink | S::statfs | S::mkdir
            | S::rmdir | S::unlink | S::rename | S::truncate | S::chdir | S::chmod | S::chown | S::lchown
            | S::utime | S::utimes | S::execve => self.on_path(call, 0),
            S::openat | S::newfstatat | S::statx | S::faccessat | S::faccessat2 | S::readlinkat | S::mkdirat
            | S::unlinkat | S::renameat | S::renameat2 | S::fchmodat | S::fchownat | S::utimensat
            | S::futimesat | S::execveat | S::fchdir => self.on_path(call, 1),
            S::shmget => self.find_segment(call),
            S::shmat | S::shmdt | S::shmctl => self.on_segment(call),
            S::getrlimit | S::setrlimit | S::prlimit64 => synthetic::limit(call),
            S::getcwd => self.getcwd(call),
            S::uname => self.uname(call),
            S::getuid | S::geteuid | S::getgid | S::getegid => Ok(count(NOBODY as usize)),
            S::getresuid | S::getresgid => {
                call.arguments[..3].iter().try_for_each(|at| call.write(*at, &NOBODY.to_le_bytes())).and(DONE)
            }
            // They only tune the process.
            S::getgroups | S::setgroups | S::setuid | S::setgid | S::setreuid | S::setregid | S::setresuid
            | S::setresgid | S::mlock | S::mlock2 | S::munlock | S::mlockall | S::munlockall | S::mbind
            | S::set_mempolicy | S::ioprio_set | S::setpriority | S::sched_setscheduler => DONE,
            // Programs expect that a kernel or a file system lacks these.
            S::copy_file_range | S::openat2 | S::fchmodat2 | S::perf_event_open | S::io_setup
            | S::inotify_init
            | S::inotify_init1 => self.fail_as_unavailable(call.name.to_string(), libc::ENOSYS),
            S::getxattr | S::lgetxattr | S::fgetxattr | S::listxattr | S::llistxattr | S::flistxattr
            | S::setxattr | S::lsetxattr
            | S::fsetxattr => self.fail_as_unavailable(call.name.to_string(), libc::EOPNOTSUPP),
            S::link | S::linkat | S::symlink | S::symlinkat => Err(Error::Unsupported("links")),
            _ if call.tracee.is_known() => Ok(Outcome::Unhandled),
            _ => Err(Error::Unsupported("this call")),
        }
    }
}

impl SyscallHandler for SimulatedSyscalls {
    fn swap_locals(&mut self) {
        self.machine.swap_locals();
    }

    fn call(&mut self, tracee: &mut dyn StoppedThread) -> io::Result<Outcome> {
        let syscall = tracee.syscall();
        let Some(name) = S::new(syscall.number as usize) else {
            return Ok(Outcome::Return((-libc::ENOSYS).into()));
        };
        // A disk unwinds at the end of a step's budget.
        let answer = catch_unwind(AssertUnwindSafe(|| self.answer(&mut Call { name, syscall, tracee })));
        let unwound = |payload: Box<dyn Any + Send>| {
            let is_panic = payload.is::<String>() || payload.is::<&str>();
            Err(Error::Unsupported(if is_panic {
                "it with these arguments: it has panicked, so please report that"
            } else {
                "over 100,000 file calls or 64 MiB of writes without a pause"
            }))
        };
        Ok(match answer.unwrap_or_else(unwound) {
            Err(Error::Lost(error)) => return Err(error),
            _ if !self.outlives_disk && DiskHandle::default().has_crashed() => Outcome::Halt,
            Ok(outcome) => outcome,
            Err(Error::Code(libc::EAGAIN)) => Outcome::NoProgress((-libc::EAGAIN).into()),
            Err(Error::Code(code)) => Outcome::Return((-code).into()),
            Err(Error::Unsupported(what)) => {
                let program = fs::read_to_string(syscall.memory.entry("comm")).unwrap_or_default();
                let [first, second, third, ..] = syscall.arguments;
                self.machine.refuse(format!(
                    "`{}` called {name}({first:#x}, {second:#x}, {third:#x}, ...), \
                     and misrule does not simulate {what}",
                    program.trim()
                ));
                Outcome::Halt
            }
        })
    }

    fn changes(&self) -> u64 {
        self.machine.with(|state| state.changes())
    }

    fn forked(&mut self, parent: u32, child: u32) {
        let parent = self.process(parent).clone();
        self.process(child).directory = parent.directory;
        for (number, fd) in parent.descriptors {
            self.copy(child, number, fd);
        }
    }

    fn loaded(&mut self, process: u32, memory: Memory) {
        self.first.get_or_insert(process);
        self.forget(process, |number| fs::read_link(memory.entry(format_args!("fd/{number}"))).is_err());
    }

    fn ended(&mut self, process: u32, status: c_int) {
        self.end(process);
        if self.first.is_none_or(|first| first == process) {
            self.status = Some(status);
        }
        if libc::WIFSIGNALED(status) && FAULTS.contains(&libc::WTERMSIG(status)) {
            self.crashed.get_or_insert(status);
        }
    }
}
