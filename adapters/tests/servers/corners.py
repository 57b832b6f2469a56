"""Makes calls that test suites of Linux have shown to be easy to get wrong. Linux and misrule must agree."""

import ctypes
import errno
import mmap
import os
import select
import signal
import socket
import struct
import sys
import threading
import time

libc = ctypes.CDLL(None, use_errno=True)
ROOM = ctypes.create_string_buffer(512)
NUMBERS = {
    "mmap": 9, "readv": 19, "select": 23, "bind": 49, "getsockname": 51, "getrusage": 98, "setpgid": 109,
    "getpriority": 140, "futex": 202, "sched_getaffinity": 204, "timer_create": 222, "timer_settime": 223,
    "timer_gettime": 224, "timer_delete": 226, "tgkill": 234, "ppoll": 271, "sync_file_range": 277,
    "timerfd_create": 283, "epoll_create1": 291, "getrandom": 318, "statx": 332,
}


def call(name, *words):
    result = libc.syscall(*(ctypes.c_long(it) if isinstance(it, int) else it for it in (NUMBERS[name], *words)))
    return errno.errorcode[ctypes.get_errno()] if result < 0 else result


def connected():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return socket.create_connection(listener.getsockname()), listener.accept()[0]


def invalid_arguments():
    file = os.open("file", os.O_RDWR | os.O_CREAT)
    with socket.socket() as own:
        polled = ctypes.create_string_buffer(struct.pack("ihh", own.fileno(), select.POLLIN, 0))
        for name, *words in [
            ("mmap", 0, 0, mmap.PROT_READ, mmap.MAP_SHARED, file, 0),
            ("readv", file, struct.pack("Qq", ctypes.addressof(ROOM), -1), 1),
            ("select", -1, 0, 0, 0, 0),
            ("bind", 999, struct.pack("H14x", socket.AF_INET), 16),
            ("getsockname", own.fileno(), ROOM, struct.pack("i", -1)),
            ("getrusage", -2, ROOM),
            ("setpgid", 0, -1),
            ("getpriority", 3, 0),
            ("futex", ctypes.addressof(ROOM) + 1, 1, 1),
            ("futex", ROOM, 4, 1, 1, ROOM, 77),
            ("sched_getaffinity", 0, 0, ROOM),
            ("timer_create", 99, 0, ROOM),
            ("timer_create", 1, -1, ROOM),
            ("timer_create", 1, struct.pack("qii48x", 0, 999, 0), ROOM),
            ("timer_gettime", 99, ROOM),
            ("tgkill", os.getpid(), -1, 0),
            ("ppoll", polled, 1, struct.pack("2q", 0, 10**9), 0, 8),
            ("sync_file_range", file, -1, 1, 0),
            ("timerfd_create", 2, 0),
            ("epoll_create1", 1),
            ("getrandom", ROOM, 1, 64),
            ("statx", file, b"", 0x1000, 1 << 31, ROOM),
        ]:
            yield name, call(name, *words)


def shared_futex():
    """Two children wait on one page, and a third at the same offset of another."""
    pages = [mmap.mmap(-1, 4096) for _ in range(2)]
    first, second = (ctypes.addressof(ctypes.c_int.from_buffer(page)) for page in pages)
    for address in first, first, second:
        if os.fork() == 0:
            call("futex", address, 0, 0, 0)
            os._exit(0)
    for address, most in (first, 1), (first, 9), (second, 9):
        # Natively, a child may not wait yet.
        while not (woken := call("futex", address, 1, most)):
            time.sleep(0.01)
        yield woken, os.wait()[1]


def stopped_waiter():
    """A stopped child does not take the wake-up of another."""
    page = mmap.mmap(-1, 4096)
    address = ctypes.addressof(ctypes.c_int.from_buffer(page))
    children = []
    for _ in range(2):
        children.append(os.fork())
        if children[-1] == 0:
            call("futex", address, 0, 0, 0)
            os._exit(0)
        time.sleep(0.2)
    os.kill(children[0], signal.SIGSTOP)
    time.sleep(0.2)
    page[0] = 1
    call("futex", address, 1, 1)
    yield os.waitpid(children[1], 0)[1]
    os.kill(children[0], signal.SIGKILL)
    yield os.wait()[1]


def executed():
    """`execve` ends a thread that waits in `accept`, and so frees the port."""
    sys.stdout.flush()
    if os.fork() == 0:
        listener = socket.create_server(("127.0.0.1", 0))
        threading.Thread(target=listener.accept).start()
        time.sleep(0.05)
        os.execv(sys.executable, [sys.executable, "-Sc", f"import _socket; _socket.socket().bind({listener.getsockname()})"])
    yield os.wait()[1]


def dates():
    before = time.time()
    libc.gettimeofday(ROOM, None)
    seconds, microseconds = struct.unpack_from("2q", ROOM)
    yield before - 1e-5 <= seconds + microseconds / 1e6 <= time.time() + 1e-5
    yield libc.time(ROOM) == struct.unpack_from("i", ROOM)[0], abs(libc.time(None) - seconds) <= 5


def cpu_timer():
    fired = []
    signal.signal(signal.SIGALRM, lambda *_: fired.append(True))
    timer = ctypes.c_int()
    call("timer_create", time.CLOCK_THREAD_CPUTIME_ID, 0, ctypes.byref(timer))
    call("timer_settime", timer.value, 0, struct.pack("4q", 0, 0, 0, 50_000_000), 0)
    time.sleep(0.1)
    yield fired, call("timer_delete", timer.value)


def files_of_process():
    with open(f"/proc/self/task/{threading.get_native_id()}/comm", "r+") as name:
        name.write("renamed")
    with open("/proc/self/comm") as name:
        yield name.read().strip()
    memory = os.memfd_create("own")
    os.write(memory, b"abc")
    yield os.read(os.open(f"/dev/fd/{memory}", os.O_RDONLY), 9)


def sockets():
    near, far = connected()
    near.send(b"ab")
    select.select([far], [], [])
    epoll = select.epoll()
    epoll.register(os.eventfd(1), select.EPOLLIN)
    epoll.register(far, select.EPOLLIN)
    yield len({epoll.poll(0, 1)[0] for _ in range(2)})
    yield libc.recv(far.fileno(), None, 2, socket.MSG_TRUNC)
    got = []
    reader = threading.Thread(target=lambda: got.append(os.read(far.fileno(), 1)))
    reader.start()
    # Natively, this waits until the thread is in `read`.
    for _ in range(200):
        time.sleep(0.01)
        with open(f"/proc/self/task/{reader.native_id}/stat") as stat:
            if stat.read().split()[2] == "S":
                break
    far.close()
    near.send(b"c")
    reader.join()
    yield got, near.recv(1)


for part in invalid_arguments, shared_futex, stopped_waiter, executed, dates, cpu_timer, files_of_process, sockets:
    for result in part():
        print(part.__name__, result, flush=True)
