"""Stops, traces and signals processes, and changes their settings. Linux and misrule must agree."""

import ctypes
import fcntl
import mmap
import os
import resource
import select
import signal
import struct
import threading
import time

from outcomes import attempt, checked

libc = ctypes.CDLL(None, use_errno=True)
ROOM = ctypes.create_string_buffer(512)


def start(function):
    if (child := os.fork()) == 0:
        os._exit(function() or 0)
    return child


def job_control():
    child = start(signal.pause)
    for sent, options in (signal.SIGSTOP, os.WUNTRACED), (signal.SIGCONT, os.WCONTINUED), (signal.SIGKILL, 0):
        os.kill(child, sent)
        yield os.waitpid(child, options)[1]


def tracing():
    def traced():
        libc.ptrace(0, 0, 0, 0)
        ROOM.value = b"child"
        os.kill(os.getpid(), signal.SIGUSR1)
        os.execv("/bin/true", ["true"])

    child = start(traced)
    yield os.waitpid(child, 0)[1], libc.ptrace(2, child, ROOM, 0).to_bytes(4, "little")
    for _ in range(2):
        yield libc.ptrace(7, child, 0, 0), os.waitpid(child, 0)[1]
    yield checked(libc.ptrace(7, child, 0, 0))


def adoption():
    def orphan():
        time.sleep(0.2)
        return int(os.getppid() == reaper)

    reaper = os.getpid()
    libc.prctl(36, 1)
    os.waitpid(start(lambda: start(orphan) * 0), 0)
    yield os.wait()[1]


def masks():
    def signal_and_write():
        time.sleep(0.1)
        os.kill(os.getppid(), signal.SIGUSR1)
        time.sleep(0.1)
        os.write(writer, b"a")

    signal.signal(signal.SIGUSR1, lambda *_: None)
    reader, writer = os.pipe()
    epoll = select.epoll()
    epoll.register(reader, select.EPOLLIN)
    only = struct.pack("Q120x", 1 << signal.SIGUSR1 - 1)
    start(signal_and_write)
    yield checked(libc.epoll_pwait(epoll.fileno(), ROOM, 1, -1, only)), os.wait()[1]
    start(signal_and_write)
    yield checked(libc.sigtimedwait(only, None, None)), os.wait()[1]


def senders():
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR2, signal.SIGRTMIN, signal.SIGALRM])
    signal.pidfd_send_signal(os.open("/proc/self", os.O_DIRECTORY), signal.SIGUSR2)
    yield signal.sigwaitinfo([signal.SIGUSR2]).si_pid == os.getpid()
    reader, _ = os.pipe()
    fcntl.fcntl(reader, 15, struct.pack("2i", 1, os.getpid()))
    yield fcntl.fcntl(reader, fcntl.F_GETOWN) == os.getpid()
    timer = ctypes.c_void_p()
    libc.timer_create(time.CLOCK_REALTIME, None, ctypes.byref(timer))
    libc.timer_settime(timer, 1, struct.pack("4q", 100, 0, int(time.time()) - 350, 0), None)
    yield signal.sigwait([signal.SIGALRM]), libc.timer_getoverrun(timer), libc.timer_delete(timer)
    resource.setrlimit(resource.RLIMIT_SIGPENDING, (0, 0))
    yield attempt(signal.pthread_kill, threading.get_ident(), signal.SIGRTMIN)


def futex_vector():
    def wake():
        while not libc.syscall(202, ctypes.byref(words, 4), 129, 1):
            time.sleep(0.01)

    words = (ctypes.c_int * 2)()
    entries = b"".join(struct.pack("3Q", 0, ctypes.addressof(words) + at, 130) for at in (0, 4))
    threading.Thread(target=wake).start()
    yield checked(libc.syscall(449, entries, 2, 0, None, 0))
    yield checked(libc.syscall(449, entries, 2, 0, bytes(16), 1))


def settings():
    last = max(os.sched_getaffinity(0))
    os.sched_setaffinity(0, [last])
    yield os.waitpid(start(lambda: int(os.sched_getaffinity(0) == {last} == {libc.sched_getcpu()})), 0)[1]
    with open("/proc/self/status") as status:
        yield f"Cpus_allowed_list:\t{last}\n" in status
    yield attempt(os.sched_setaffinity, 0, []), attempt(os.sched_getscheduler, 1 << 29)
    yield attempt(os.sched_setscheduler, 0, os.SCHED_OTHER, os.sched_param(1))
    yield attempt(os.setpgid, 0, 1 << 29)
    yield libc.personality(0x40000), libc.personality(-1), checked(libc.prctl(4, 2)), libc.unshare(0)
    yield checked(libc.nanosleep(8, None)), checked(libc.settimeofday(struct.pack("2q", -1, 0), None))
    yield checked(libc.nanosleep(struct.pack("2q", 0, -1), None)), libc.clock_nanosleep(1, 0, 8, None)
    pages = mmap.mmap(-1, 8192, mmap.MAP_PRIVATE)
    address = ctypes.byref(ctypes.c_char.from_buffer(pages))
    yield libc.mlock(address, 4097), libc.mincore(address, 8192, ROOM), ROOM.raw[:2]
    yield checked(libc.mlock(4096, 1))
    with open("/proc/self/status") as status:
        yield [line.split() for line in status if line.startswith("VmLck")]
    yield os.readlink("/proc/self/ns/uts")[:5]


def paths():
    def restricted(path, resolve):
        result = checked(libc.syscall(437, inner, path, struct.pack("3Q", 0, 0, resolve), 24))
        return result if isinstance(result, str) else "opened"

    os.makedirs("inner/sub")
    os.symlink("/sub", "inner/link")
    inner = os.open("inner", os.O_DIRECTORY)
    # Whether the root is on another mount depends on the machine.
    yield [restricted(b"link", resolve) for resolve in (2, 4, 8, 16)]
    for path in b"sub/../sub", b"../sub", b"/proc/self/exe":
        yield [restricted(path, resolve) for resolve in (1, 2, 4, 8, 16)]
    os.close(os.open("inner/file", os.O_CREAT))
    yield [restricted(path, 8) for path in (b"nosuch/../sub", b"file/../sub", b"file/.")]
    null = os.open("/dev/null", os.O_RDONLY)
    yield attempt(lambda: os.symlink("a", "b", dir_fd=null)), attempt(os.mkdir, "/usr/no/such/directory")
    yield attempt(lambda: os.link("a", "b", src_dir_fd=null)), attempt(lambda: os.stat("a", dir_fd=null))
    yield os.close(os.open("/etc/passwd", os.O_CREAT)), attempt(os.chroot, "/no/such/directory")
    yield attempt(lambda: os.chmod("a" * 4097, 0, dir_fd=null))
    handle = ctypes.create_string_buffer(136)
    yield checked(libc.name_to_handle_at(inner, b"sub", handle, ROOM, 0))


for part in job_control, tracing, adoption, masks, senders, futex_vector, settings, paths:
    for result in part():
        print(part.__name__, result, flush=True)
