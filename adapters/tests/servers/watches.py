"""Watches files with inotify, leases and `F_NOTIFY`. Linux and misrule must agree."""

import ctypes
import fcntl
import os
import select
import signal
import struct
import termios
import time

from outcomes import attempt, checked

libc = ctypes.CDLL(None, use_errno=True)
ALL, CREATE, MODIFY, ONLY_DIRECTORY, MASK_CREATE, MASK_ADD = 0xFFF, 0x100, 0x2, 1 << 24, 1 << 28, 1 << 29
ONCE = 1 << 31


def watch(watcher, path, mask=ALL):
    number = libc.inotify_add_watch(watcher, path.encode(), ctypes.c_uint(mask))
    return checked(number)


def events(watcher):
    """Cookies are numbered in their order."""
    data = os.read(watcher, 4096) if select.select([watcher], [], [], 0)[0] else b""
    cookies = {0: 0}
    found = []
    while data:
        number, mask, cookie, size = struct.unpack_from("iIII", data)
        name = data[16 : 16 + size].rstrip(b"\0").decode()
        found.append((number, hex(mask), cookies.setdefault(cookie, len(cookies)), name))
        data = data[16 + size :]
    return found


def changes():
    watcher = libc.inotify_init1(os.O_NONBLOCK)
    os.mkdir("tree")
    yield watch(watcher, "tree")
    file = os.open("tree/a", os.O_RDWR | os.O_CREAT)
    yield watch(watcher, "tree/a")
    for change in [
        lambda: (os.write(file, b"ab"), os.pread(file, 1, 0)),
        lambda: os.chmod("tree/a", 0o600),
        lambda: os.utime("tree/a", (1, 2)),
        lambda: os.rename("tree/a", "tree/b"),
        lambda: os.ftruncate(file, 1),
        lambda: os.link("tree/b", "tree/c"),
        lambda: os.unlink("tree/c"),
        lambda: os.close(file),
        lambda: (os.symlink("x", "tree/d"), os.rename("tree/d", "tree/b")),
        lambda: (os.mkdir("tree/e"), os.rmdir("tree/e")),
        lambda: (os.unlink("tree/b"), os.rmdir("tree")),
    ]:
        change()
        yield events(watcher)


def flags():
    watcher = libc.inotify_init1(os.O_NONBLOCK)
    file = os.open("plain", os.O_WRONLY | os.O_CREAT)
    yield watch(watcher, "missing"), watch(watcher, "plain", 0), watch(watcher, "plain", ALL | ONLY_DIRECTORY)
    yield watch(watcher, "plain", CREATE), watch(watcher, "plain", MODIFY | MASK_CREATE), watch(file, "plain")
    yield watch(watcher, "plain", MODIFY | MASK_ADD), attempt(os.read, watcher, 99)
    yield watch(watcher, "/usr/share")
    os.write(file, b"a")
    os.write(file, b"b")
    yield fcntl.ioctl(watcher, termios.FIONREAD, bytes(4)), attempt(os.read, watcher, 8), events(watcher)
    yield libc.inotify_rm_watch(watcher, 2), libc.inotify_rm_watch(watcher, 2), events(watcher)
    watch(watcher, "plain", MODIFY | ONCE)
    os.write(file, b"c")
    yield events(watcher)
    watch(watcher, "plain", 0x400)
    os.unlink("plain")
    yield events(watcher)
    os.close(file)
    yield events(watcher)


def waiting():
    watcher = libc.inotify_init()
    watch(watcher, ".", CREATE)
    epoll = select.epoll()
    epoll.register(watcher, select.EPOLLIN | select.EPOLLET)
    if os.fork() == 0:
        for name in "one", "two":
            time.sleep(0.2)
            os.mkdir(name)
        os._exit(0)
    yield [mask for _, mask in epoll.poll()], os.read(watcher, 32)[16:19], os.read(watcher, 32)[16:19]
    os.wait()


def leases():
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGIO])
    writer = os.open("leased", os.O_WRONLY | os.O_CREAT, 0o600)
    file = os.open("leased", os.O_RDONLY)
    yield attempt(fcntl.fcntl, file, fcntl.F_SETLEASE, fcntl.F_RDLCK)
    os.close(writer)
    yield fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_RDLCK), fcntl.fcntl(file, fcntl.F_GETLEASE)
    if os.fork() == 0:
        os.open("leased", os.O_WRONLY)
        os._exit(0)
    yield signal.sigwait([signal.SIGIO]), fcntl.fcntl(file, fcntl.F_GETLEASE), os.waitpid(-1, os.WNOHANG)
    yield fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_UNLCK), os.wait()[1]


def notices():
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
    os.mkdir("noticed")
    directory = os.open("noticed", os.O_RDONLY)
    fcntl.fcntl(directory, fcntl.F_SETSIG, signal.SIGUSR1)
    fcntl.fcntl(directory, fcntl.F_NOTIFY, fcntl.DN_CREATE)
    for name in "noticed/first", "noticed/second":
        os.mkdir(name)
        info = signal.sigtimedwait([signal.SIGUSR1], 0)
        yield info and (info.si_code, info.si_band, info.si_status == directory)


for part in changes, flags, waiting, leases, notices:
    for result in part():
        print(part.__name__, result, flush=True)
