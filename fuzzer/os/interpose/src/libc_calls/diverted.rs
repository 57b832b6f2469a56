//! The rest of libc's functions that reach the real machine. A node with a kernel is diverted from each.
//!
//! There are hundreds, with all kinds of arguments, and outside of nodes they must work as ever. So each is
//! two instructions that jump to one trampoline. That saves the registers, asks [`target`] where the call
//! goes, and jumps there with the caller's arguments and stack. The symbols are weak, so a program with a
//! `daemon` or a `login` of its own still links. If that is in a static library, the linker may prefer ours.
//!
//! The test `exports` checks these lists against the machine code of libc.

use super::{machine, refuse, set_error};
use crate::context::CONTEXT;
use crate::kernel;
use libc::{c_char, c_int, c_void};
use std::arch::global_asm;
use std::ffi::CStr;
use std::sync::atomic::{AtomicPtr, Ordering};

/// One function, as `divert!` lays it out.
#[repr(C)]
struct Entry {
    name: *const c_char,
    /// The function that a node calls instead.
    instead: *const c_void,
    /// Libc's own function. Null until it is looked up.
    real: AtomicPtr<c_void>,
}

/// Defines functions that send a node to the symbol behind `=>`.
macro_rules! divert {
    ($($($name:ident)+ => $instead:literal;)*) => {
        global_asm!(
            ".pushsection .data.misrule_diverted,\"aw\"",
            ".balign 8",
            ".globl misrule_diverted_start, misrule_diverted_end",
            ".hidden misrule_diverted_start, misrule_diverted_end",
            "misrule_diverted_start:",
            $($(
                concat!(
                    ".Ldiverted_", stringify!($name),
                    ": .quad .Lname_", stringify!($name), ", ", $instead, ", 0"
                ),
            )+)*
            "misrule_diverted_end:",
            $($(concat!(".Lname_", stringify!($name), ": .asciz \"", stringify!($name), "\""),)+)*
            ".popsection",
            $($(
                concat!(".weak ", stringify!($name)),
                concat!(".type ", stringify!($name), ", @function"),
                concat!(stringify!($name), ": lea .Ldiverted_", stringify!($name), "(%rip), %r11"),
                "jmp .Ltrampoline",
            )+)*
            // Arguments are in six integer registers, eight vector registers, and on the stack. `%rax` counts
            // the vector registers of a call with `...`. After seven pushes the stack is aligned.
            ".Ltrampoline:",
            ".irp register, rax, r9, r8, rcx, rdx, rsi, rdi", r"push %\register", ".endr",
            "sub $128, %rsp",
            ".irp at, 0, 1, 2, 3, 4, 5, 6, 7", r"movaps %xmm\at, 16 * \at(%rsp)", ".endr",
            "mov %r11, %rdi",
            "lea 128(%rsp), %rsi",
            "call {target}",
            "mov %rax, %r11",
            ".irp at, 0, 1, 2, 3, 4, 5, 6, 7", r"movaps 16 * \at(%rsp), %xmm\at", ".endr",
            "add $128, %rsp",
            ".irp register, rdi, rsi, rdx, rcx, r8, r9, rax", r"pop %\register", ".endr",
            "jmp *%r11",
            target = sym target,
            refused = sym refused,
            refused_with_null = sym refused_with_null,
            ignored = sym ignored,
            checked_recv = sym checked_recv,
            checked_recvfrom = sym checked_recvfrom,
            random = sym random,
            random_below = sym random_below,
            random_bytes = sym random_bytes,
            options(att_syntax),
        );
    };
}

divert! {
    // Aliases of functions that the kernel simulates. The `_chk` variants take the size of their buffer last.
    __open __open64 => "open";
    __openat_2 __openat64_2 => "openat";
    __read __read_chk => "read";
    __pread64 __pread_chk __pread64_chk => "pread";
    __write => "write";
    __pwrite64 => "pwrite";
    __poll __poll_chk => "poll";
    __connect => "connect";
    __send => "send";
    __getcwd_chk => "getcwd";
    __readlink_chk => "readlink";
    __readlinkat_chk => "readlinkat";
    __realpath_chk => "realpath";
    __gethostname_chk => "gethostname";
    __nanosleep thrd_sleep => "nanosleep";
    __sigaction => "sigaction";
    __fork _Fork vfork __vfork => "fork";
    __recv_chk => "{checked_recv}";
    __recvfrom_chk => "{checked_recvfrom}";

    arc4random => "{random}";
    arc4random_uniform => "{random_below}";
    arc4random_buf => "{random_bytes}";

    // These tune or watch the process, which is misrule's. No signal reaches a node, and nobody reads its
    // system log.
    signal bsd_signal ssignal sysv_signal __sysv_signal sigset sigignore siginterrupt alarm ualarm setitimer
    setrlimit setrlimit64 ulimit vlimit umask nice setpriority readahead sched_setaffinity sched_setparam
    sched_setscheduler __sched_setscheduler pthread_setaffinity_np pthread_setschedparam pthread_setschedprio
    profil sprofil moncontrol monstartup __monstartup _mcleanup openlog syslog vsyslog __syslog_chk
    __vsyslog_chk fmtmsg => "{ignored}";

    // A node is the only process on its disk, so it gets every lock.
    lockf lockf64 => "{ignored}";

    // Files.
    eventfd_read eventfd_write mknod mknodat mkfifoat __xmknod __xmknodat __xstat __xstat64 __lxstat
    __lxstat64 __statfs __pipe mkstemps mkstemps64 mkostemps mkostemps64 futimesat sync syncfs tee vmsplice
    fstatfs fstatfs64 fstatvfs fstatvfs64 pathconf fpathconf name_to_handle_at open_by_handle_at getxattr
    lgetxattr fgetxattr listxattr llistxattr flistxattr removexattr lremovexattr fremovexattr getdents64
    getdirentries getdirentries64 scandir scandir64 scandirat scandirat64 ftw ftw64 nftw nftw64 glob glob64
    fts_close fts64_close preadv2 preadv64v2 pwritev2 pwritev64v2 dup2 __dup2 dup3 close_range closefrom
    aio_read aio_read64 aio_write aio_write64 aio_fsync aio_fsync64 aio_cancel aio_cancel64 aio_suspend
    aio_suspend64 lio_listio lio_listio64 inotify_add_watch inotify_rm_watch fanotify_init fanotify_mark
    // Waiting.
    select __select pselect ppoll __ppoll_chk epoll_pwait2 pause sigsuspend __sigsuspend sigpause __sigpause
    __xpg_sigpause sigwait sigwaitinfo sigtimedwait signalfd timer_create timer_delete timer_settime
    timer_gettime timer_getoverrun timerfd_settime timerfd_gettime
    // The network.
    bindresvport rresvport rresvport_af rcmd rcmd_af rexec rexec_af ruserpass ruserok ruserok_af iruserok
    iruserok_af __ivaliduser gethostbyaddr_r gethostbyname2_r getaddrinfo_a gai_suspend getnetbyaddr_r
    getnetbyname_r getipv4sourcefilter setipv4sourcefilter getsourcefilter setsourcefilter res_query
    res_querydomain res_search res_send res_mkquery res_nquery res_nquerydomain res_nsearch res_nsend
    res_nmkquery __res_randomid gethostid getdomainname __getdomainname_chk
    // Other processes.
    _IO_proc_close execl execle execlp execv execve execveat execvp execvpe fexecve clone __clone daemon
    forkpty wordexp thrd_create wait __wait wait3 wait4 waitid waitpid __waitpid kill killpg sigqueue
    pthread_sigqueue ptrace pidfd_open pidfd_getfd pidfd_send_signal process_madvise process_mrelease
    process_vm_readv process_vm_writev shm_open shm_unlink shmget shmat shmdt shmctl sem_unlink semget semctl
    semop semtimedop msgget msgctl msgsnd msgrcv mq_open __mq_open_2 mq_unlink mq_send mq_timedsend mq_receive
    mq_timedreceive mq_getattr mq_setattr mq_notify
    // The identity of the process, terminals, and logins.
    setuid seteuid setreuid setresuid setfsuid setgid setegid setregid setresgid setfsgid setgroups initgroups
    capset setsid setpgid __setpgid setpgrp chroot unshare setns personality modify_ldt ioperm iopl getpt
    posix_openpt openpty login_tty vhangup login logout logwtmp updwtmp updwtmpx lckpwdf
    // The machine itself.
    times ftime getdate_r adjtime adjtimex __adjtimex clock_adjtime ntp_adjtime ntp_gettime ntp_gettimex
    clock_settime settimeofday sethostname setdomainname sethostid acct klogctl quotactl reboot swapon swapoff
    init_module delete_module mount umount umount2 pivot_root mount_setattr move_mount open_tree fsopen
    fsconfig fsmount fspick => "{refused}";

    fdopen tmpfile tmpfile64 tmpnam tmpnam_r tempnam mktemp _IO_fopen _IO_popen setmntent __setmntent sem_open
    canonicalize_file_name get_current_dir_name getwd __getwd_chk fts_open fts64_open fts_read fts64_read
    fts_children fts64_children if_nameindex if_indextoname if_nametoindex getnetbyaddr getnetbyname
    _IO_file_fopen _IO_file_open _IO_proc_open strfry pututline pututxline getpass
    getdate => "{refused_with_null}";
}

unsafe extern "C" {
    static misrule_diverted_start: [u64; 0];
    static misrule_diverted_end: [u64; 0];
}

/// Looks up all of libc's functions. A signal handler or the child of `vfork` may be the first to call one,
/// and `dlsym` is not safe there.
pub(super) fn install() {
    let start = (&raw const misrule_diverted_start).addr();
    let end = (&raw const misrule_diverted_end).addr();
    let first = std::ptr::with_exposed_provenance::<Entry>(start);
    // SAFETY: `divert!` has put nothing but entries between the two labels.
    let entries = unsafe { std::slice::from_raw_parts(first, (end - start) / size_of::<Entry>()) };
    for entry in entries {
        entry.real();
    }
}

impl Entry {
    fn real(&self) -> *const c_void {
        let mut real = self.real.load(Ordering::Relaxed);
        if real.is_null() {
            // SAFETY: the name ends with a null byte.
            let found = look_up(unsafe { CStr::from_ptr(self.name) });
            // Code that asks whether an older libc has the function now finds ours.
            real = if found.is_null() { missing as *mut c_void } else { found };
            self.real.store(real, Ordering::Relaxed);
        }
        real
    }
}

/// Libc's current version of a function. Before glibc 2.36, `dlsym` finds the oldest, which may take other
/// arguments.
fn look_up(name: &CStr) -> *mut c_void {
    let version = match name.to_bytes() {
        b"sched_setaffinity" | b"pthread_setaffinity_np" => Some(c"GLIBC_2.3.4"),
        b"nftw" | b"nftw64" | [b't', b'i', b'm', b'e', b'r', b'_', ..] => Some(c"GLIBC_2.3.3"),
        b"lio_listio" | b"lio_listio64" => Some(c"GLIBC_2.4"),
        b"glob" | b"glob64" => Some(c"GLIBC_2.27"),
        _ => None,
    };
    // SAFETY: both texts end with a null byte.
    let found =
        version.map(|version| unsafe { libc::dlvsym(libc::RTLD_NEXT, name.as_ptr(), version.as_ptr()) });
    // SAFETY: the name ends with a null byte.
    found
        .filter(|found| !found.is_null())
        .unwrap_or_else(|| unsafe { libc::dlsym(libc::RTLD_NEXT, name.as_ptr()) })
}

/// The function that the trampoline jumps to. If that refuses the call, it gets the call's name as its first
/// argument.
extern "C" fn target(entry: &Entry, first_argument: &mut *const c_char) -> *const c_void {
    if !kernel::is_present() {
        return entry.real();
    }
    if [refused as *const c_void, refused_with_null as *const c_void].contains(&entry.instead) {
        *first_argument = entry.name;
    }
    entry.instead
}

extern "C" fn refused(name: *const c_char) -> isize {
    // SAFETY: `target` has put the name of an entry here.
    refuse(&unsafe { CStr::from_ptr(name) }.to_string_lossy(), "this function");
    set_error(libc::EPERM);
    -1
}

extern "C" fn refused_with_null(name: *const c_char) -> isize {
    refused(name);
    0
}

extern "C" fn ignored() -> isize {
    0
}

extern "C" fn missing() -> isize {
    set_error(libc::ENOSYS);
    -1
}

/// # Safety
/// As for `recv`.
unsafe extern "C" fn checked_recv(
    fd: c_int,
    buffer: *mut c_void,
    length: usize,
    room: usize,
    flags: c_int,
) -> isize {
    // SAFETY: as the caller says.
    unsafe { libc::recv(fd, buffer, length.min(room), flags) }
}

/// # Safety
/// As for `recvfrom`.
unsafe extern "C" fn checked_recvfrom(
    fd: c_int,
    buffer: *mut c_void,
    length: usize,
    room: usize,
    flags: c_int,
    from: *mut libc::sockaddr,
    from_length: *mut libc::socklen_t,
) -> isize {
    // SAFETY: as the caller says.
    unsafe { libc::recvfrom(fd, buffer, length.min(room), flags, from, from_length) }
}

extern "C" fn random() -> u32 {
    let mut number = 0_u32;
    // SAFETY: the number has this size.
    unsafe { random_bytes((&raw mut number).cast(), size_of::<u32>()) };
    number
}

extern "C" fn random_below(bound: u32) -> u32 {
    ((u64::from(random()) * u64::from(bound)) >> 32) as u32
}

/// # Safety
/// There must be room for this many bytes.
unsafe extern "C" fn random_bytes(buffer: *mut c_void, length: usize) {
    // SAFETY: as the caller says.
    CONTEXT.with(|here| unsafe { machine::fill(here, "arc4random", buffer, length) });
}
