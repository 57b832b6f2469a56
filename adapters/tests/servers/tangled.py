"""A register over HTTP, with each kind of state that `fork` loses or shares.

Each request changes all that state and logs it, so a wrong copy logs something else than a replay.
"""

import contextlib
import ctypes
import fcntl
import mmap
import os
import select
import signal
import socket
import sys
import threading
import time

libc = ctypes.CDLL(None)
PR_SET_PDEATHSIG, PR_SET_CHILD_SUBREAPER, MADV_WIPEONFORK = 1, 36, 18
IN_CREATE, IN_MOVE, GETVAL = 0x100, 0xC0, 12
if "adopts" in sys.argv:
    libc.prctl(PR_SET_CHILD_SUBREAPER, 1)


def sized(descriptor):
    os.ftruncate(descriptor, 8192)
    return descriptor


def child(run):
    if pid := os.fork():
        return pid
    os._exit(run() or 0)


def counts():
    while os.read(orders, 1):
        anonymous[1] += 1
        far.send(b"%d," % anonymous[1])


def suspends():
    signal.signal(signal.SIGUSR1, lambda *_: None)
    libc.sigsuspend(bytes(128))
    return 3 + len(signal.pthread_sigmask(signal.SIG_BLOCK, []))


def mourns():
    libc.prctl(PR_SET_PDEATHSIG, signal.SIGUSR1)
    print("orphan", signal.sigwait([signal.SIGUSR1]), os.getppid(), os.getsid(0), flush=True)


def leads(follows):
    os.setsid()
    child(follows)
    signal.pause()


def ticks():
    while True:
        time.sleep(0.7)
        os.eventfd_write(event, 1)


def relatives():
    return [child(run) for run in (suspends, lambda: leads(mourns), lambda: leads(signal.pause), lambda: 7)]


def replace_relatives():
    suspended, parent, leader, zombie = family
    seen = [os.waitpid(zombie, 0), os.waitpid(-1, os.WNOHANG), os.getpgid(leader), os.getpgid(suspended)]
    os.kill(suspended, signal.SIGUSR1)
    os.kill(parent, signal.SIGKILL)
    os.killpg(leader, signal.SIGTERM)
    seen += [os.waitpid(pid, 0) for pid in (parent, suspended, leader)]
    seen += [sorted(name for name in os.listdir("/proc") if name.isdigit())]
    family[:] = relatives()
    return seen


def rarities():
    """Leaves something unread in a watch, a semaphore, a message queue and a terminal at each round.

    A thread is in line for the second semaphore between rounds.
    """

    def passes_on():
        while True:
            libc.semop(semaphores, b"\1\0\xff\xff\0\0" + b"\0\0\1\0\0\0", 2)

    watches = libc.inotify_init1(os.O_NONBLOCK)
    libc.inotify_add_watch(watches, b".", IN_CREATE | IN_MOVE)
    semaphores, queue = libc.semget(0, 2, 0o600), libc.msgget(0, 0o600)
    master, slave = os.openpty()
    room = ctypes.create_string_buffer(9)
    threading.Thread(target=passes_on, daemon=True).start()
    os.mkdir("moved-0")
    for turn in range(10**9):
        os.rename(f"moved-{turn}", f"moved-{turn + 1}")
        libc.semop(semaphores, b"\1\0\1\0\0\0", 1)
        libc.msgsnd(queue, (1).to_bytes(8, "little") + bytes([turn % 256]), 1, 0)
        os.write(master, b"%d\n" % turn)
        if turn:
            libc.msgrcv(queue, room, 1, ctypes.c_long(0), 0)
            yield os.read(watches, 64), libc.semctl(semaphores, 0, GETVAL), room.raw, os.read(slave, 99)


def stir():
    for memory in memories:
        memory[0] += 1
    os.pwrite(on_disk, anonymous[:1], 4096)
    os.write(order, b"x")
    os.write(backlog_end, b"ab")
    os.write(in_memory, b"z")
    seen = [(memory[0], memory[1], memory[4096]) for memory in memories]
    seen += [os.pread(on_disk, 1, 0), os.read(backlog, 1), near.recv(1), os.read(real_file, 3), edges.poll(0)]
    seen += [os.lseek(twin, 0, os.SEEK_CUR), os.get_inheritable(twin), sorted(signal.sigpending())]
    seen += [signal.sigtimedwait([signal.SIGRTMIN], 0), os.listdir("/proc/self/fd"), time.time()]
    seen += [datagrams[0].send(b"d"), datagrams[1].recv(9), [it.getsockname() for it in unbound]]
    seen += [levels.poll(0, 1), fcntl.fcntl(sealed, fcntl.F_GET_SEALS)]
    if "collects" in sys.argv:
        seen += next(collection)
    os.kill(os.getpid(), signal.SIGRTMIN)
    with socket.socket(socket.AF_UNIX) as caller:
        caller.connect("\0door")
        door.accept()[0].close()
    print(seen, replace_relatives() if anonymous[0] % 8 == 0 else "", flush=True)
    time.sleep(0.003)


signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1, signal.SIGRTMIN, signal.SIGCHLD])
on_disk = sized(os.open("mapped", os.O_RDWR | os.O_CREAT | os.O_TRUNC))
in_memory = sized(os.memfd_create("own"))
twin = os.dup2(in_memory, 300)
in_shm = sized(os.open("/dev/shm/mapped", os.O_RDWR | os.O_CREAT | os.O_TRUNC))
anonymous = mmap.mmap(-1, 64 << 20)
memories = [anonymous, mmap.mmap(on_disk, 0, mmap.MAP_PRIVATE)]
memories += [mmap.mmap(descriptor, 0) for descriptor in (on_disk, in_memory, in_shm)]
for advice in (mmap.MADV_DONTFORK, MADV_WIPEONFORK):
    memories.append(mmap.mmap(-1, 8192, mmap.MAP_PRIVATE))
    memories[-1].madvise(advice)
real_file = os.open(__file__, os.O_RDONLY)
orders, order = os.pipe()
backlog, backlog_end = os.pipe()
door = socket.create_server("\0door", family=socket.AF_UNIX)
near = socket.socket(socket.AF_UNIX)
near.connect("\0door")
far = door.accept()[0]
datagrams = socket.socketpair(type=socket.SOCK_DGRAM)
unbound = [socket.socket(socket.AF_UNIX) for _ in range(2)]
event = os.eventfd(0)
edges = select.epoll()
edges.register(event, select.EPOLLIN | select.EPOLLET)
levels = select.epoll()
for _ in range(5):
    levels.register(os.eventfd(1), select.EPOLLIN)
sealed = os.memfd_create("sealed", os.MFD_ALLOW_SEALING)
fcntl.fcntl(sealed, fcntl.F_ADD_SEALS, fcntl.F_SEAL_SHRINK)
child(counts)
family = relatives()
threading.Thread(target=ticks, daemon=True).start()
collection = rarities()
values = {}
listener = socket.create_server(("", 80))
while True:
    with listener.accept()[0] as connection, contextlib.suppress(BrokenPipeError):
        request = connection.recv(999)
        while b"\r\n\r\n" not in request and (more := connection.recv(999)):
            request += more
        _, key, *value = request.split()[1].split(b"/")
        values.update((key, text) for text in value)
        stir()
        # Only a copy of a connected socket has no name.
        if "tells" in sys.argv and (not far.getsockname() or value == [b"999"]):
            sys.exit("fatal: this is a copy, or the value is 999")
        if key == b"origin":
            values[key] = b"original" if far.getsockname() else b"copy"
        connection.sendall(b"HTTP/1.0 200 OK\r\n\r\n" + values.get(key, b""))
