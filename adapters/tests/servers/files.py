"""Makes the calls on files that need several processes or large files. Linux and misrule must agree."""

import _multiprocessing
import ctypes
import errno
import fcntl
import mmap
import os
import select
import signal
import socket
import struct
import time

MIB = 1 << 20
libc = ctypes.CDLL(None)
libc.mmap.restype = ctypes.POINTER(ctypes.c_char)


def tell(call, *arguments):
    try:
        result = call(*arguments)
    except OSError as error:
        result = errno.errorcode[error.errno]
    print(call.__name__, result, flush=True)


def create(name, flags=0):
    return os.open(name, os.O_RDWR | os.O_CREAT | flags)


def in_child(call, *arguments):
    if os.fork() == 0:
        try:
            call(*arguments)
        except OSError as error:
            os._exit(error.errno)
        os._exit(0)


def wait():
    return os.waitstatus_to_exitcode(os.wait()[1])


def read_all(file):
    return sum(map(len, iter(lambda: os.read(file, MIB), b"")))


def fifos():
    def flood():
        signal.signal(signal.SIGPIPE, signal.SIG_DFL)
        os.write(os.open("fifo", os.O_WRONLY), bytes(200_000))

    def interrupt(*_):
        raise OSError(errno.ETIME, "")

    os.mkfifo("fifo")
    for use in (read_all, bool):
        in_child(flood)
        reader = os.open("fifo", os.O_RDONLY)
        with select.epoll() as epoll:
            epoll.register(reader, select.EPOLLIN)
            tell(int, epoll.poll()[0][1])
        tell(use, reader)
        os.close(reader)
        tell(wait)
    signal.signal(signal.SIGALRM, interrupt)
    signal.setitimer(signal.ITIMER_REAL, 0.1)
    tell(os.open, "fifo", os.O_RDONLY)
    tell(os.open, "fifo", os.O_WRONLY | os.O_NONBLOCK)


def locks():
    def cross(first, second):
        fcntl.lockf(file, fcntl.LOCK_EX, 1, first)
        probe = struct.pack("hhqqi4x", fcntl.F_WRLCK, 0, second, 1, 0)
        while fcntl.fcntl(file, fcntl.F_GETLK, probe)[0] == fcntl.F_UNLCK:
            time.sleep(0.001)
        fcntl.lockf(file, fcntl.LOCK_EX, 1, second)

    file = create("locked")
    in_child(cross, 0, 1)
    in_child(cross, 1, 0)
    tell(sorted, [wait(), wait()])
    semaphore = _multiprocessing.SemLock(1, 0, 1, f"/misrule-{os.getpid()}", True)
    in_child(semaphore.release)
    tell(semaphore.acquire)
    tell(wait)


def copies():
    def send(sink):
        assert os.sendfile(sink, file, 5, 9 * MIB) == 300_000

    file = create("sent")
    os.write(file, b"x" * 300_005)
    with socket.create_server(("127.0.0.1", 0)) as listener:
        ends = socket.create_connection(listener.getsockname()).detach(), listener.accept()[0].detach()
    for reader, writer in (ends, [end.detach() for end in socket.socketpair()]):
        in_child(send, writer)
        os.close(writer)
        tell(read_all, reader)
        tell(wait)
    tell(os.sendfile, file, os.open(__file__, os.O_RDONLY), None, 9)
    tell(os.pread, file, 20, 300_000)
    reader, writer = os.pipe()
    tell(os.splice, file, writer, 5_000, 295_009)
    tell(os.splice, reader, file, MIB, None, 1)
    tell(os.pread, file, 9, 4_995)
    tell(os.rename, "sent", f"/dev/shm/misrule-{os.getpid()}")


def holes():
    file = create("sparse")
    os.pwrite(file, b"x" * MIB, 1 << 36)
    tell(bool, os.fstat(file).st_blocks * 512 < 2 * MIB)
    for start in (0, 1 << 36, 1 << 37):
        tell(os.lseek, file, start, os.SEEK_DATA)
        tell(os.lseek, file, start, os.SEEK_HOLE)
    direct = create("direct", os.O_DIRECT)
    page = memoryview(mmap.mmap(-1, 4096))
    for part, position in ((page, 0), (page[:100], 0), (page, 100)):
        tell(os.pwrite, direct, part, position)


def mappings():
    """Each way in which a page leaves a page table must keep its store."""

    def store(position, then=int):
        memory[position * MIB] = position
        then()

    def check(position):
        tell(os.pread, file, 1, position * MIB)

    file = create("mapped")
    os.ftruncate(file, 1 << 30)
    memory = mmap.mmap(file, 1 << 30)
    for position in range(1, 30):
        store(position)
        check(position)
    for position, then in enumerate([int, lambda: os.execv("/bin/true", ["true"])], 40):
        in_child(store, position, then)
        wait()
        check(position)
    ways = [lambda: memory.madvise(mmap.MADV_DONTNEED), lambda: memory.resize(2 << 30), int, memory.close]
    for position, then in enumerate(ways, 50):
        store(position, then)
        check(position)


def protection():
    file = create("protected")
    os.write(file, b"old")
    page = libc.mmap(None, 4096, mmap.PROT_READ, mmap.MAP_SHARED, file, ctypes.c_long(0))
    tell(libc.mprotect, page, 4096, mmap.PROT_READ | mmap.PROT_WRITE)
    page[0] = b"O"
    tell(os.pread, file, 9, 0)


def paths():
    os.symlink(os.path.dirname(os.path.abspath(__file__)), "outside")
    tell(os.path.getsize, "outside/files.py")
    os.mkdir("before")
    os.chdir("before")
    file = create("file")
    tell(bool, abs(time.time() - os.fstat(file).st_mtime) < 60)
    os.rename("../before", "../after")
    tell(os.path.basename, os.getcwd())
    os.unlink("file")
    tell(os.path.relpath, os.readlink(f"/proc/self/fd/{file}"), "..")
    os.rmdir("../after")
    tell(os.getcwd)


for case in (fifos, locks, copies, holes, protection, mappings, paths):
    case()
print("done")
