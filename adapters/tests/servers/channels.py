"""Moves bytes through pipes, sockets, terminals and the objects of System V. Linux and misrule must agree."""

import ctypes
import fcntl
import os
import pty
import select
import signal
import socket
import struct
import termios
import threading
import time
import tty
from pathlib import Path

from outcomes import attempt, checked

libc = ctypes.CDLL(None, use_errno=True)
libc.shmat.restype = ctypes.c_long
ROOM = ctypes.create_string_buffer(512)
REMOVE, STATUS, GET_VALUE, NO_WAIT, UNDO = 0, 2, 12, 0o4000, 0x1000
GET_OWNER, UTF8 = 16, 0o40000


def connected():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return socket.create_connection(listener.getsockname()), listener.accept()[0]


def vector(buffer):
    return ctypes.create_string_buffer(struct.pack("QQ", ctypes.addressof(buffer), len(buffer)))


def waiting(function):
    """Starts a child, and waits until it blocks. Returns the child's ID, and a way to its result."""
    reader, writer = os.pipe()
    if (child := os.fork()) == 0:
        signal.signal(signal.SIGUSR1, lambda *_: None)
        os.write(writer, b"-")
        os.write(writer, repr(function()).encode())
        os._exit(0)
    os.close(writer)
    os.read(reader, 1)
    await_state(child, "S")
    return child, lambda: (os.waitpid(child, 0), os.read(reader, 99).decode())[1]


def await_state(process, wanted):
    while True:
        with open(f"/proc/{process}/stat") as status:
            if status.read().rsplit(")", 1)[1].split()[0] == wanted:
                return
        time.sleep(0.001)


def splices():
    (first_out, first_in), (second_out, second_in) = os.pipe(), os.pipe()
    near, far = connected()
    text = ctypes.create_string_buffer(b"abcdef", 6)
    yield libc.vmsplice(first_in, vector(text), 1, 0), libc.tee(first_out, second_in, 2, 0)
    yield os.splice(first_out, near.fileno(), 4), os.splice(far.fileno(), second_in, 9)
    yield os.read(second_out, 9)
    yield os.splice(first_out, second_in, 9), libc.vmsplice(second_out, vector(ROOM), 1, 0), ROOM.raw[:2]
    yield attempt(lambda: os.splice(first_out, second_in, 1, flags=os.SPLICE_F_NONBLOCK))
    yield attempt(os.splice, first_in, second_in, 1), attempt(os.splice, near.fileno(), far.fileno(), 1)
    # Nobody reads, so all of it must fit into the socket.
    one, _other = socket.socketpair()
    file = os.open("sent", os.O_RDWR | os.O_CREAT)
    os.write(file, bytes(40_000))
    os.write(first_in, bytes(30_000))
    yield os.sendfile(one.fileno(), file, 0, 40_000), os.splice(first_out, one.fileno(), 30_000)


def stuck_splices():
    near, far = connected()
    reader, writer = os.pipe2(os.O_NONBLOCK)
    threading.Timer(0.05, near.send, [b"a"]).start()
    yield os.splice(far.fileno(), writer, 9), os.read(reader, 9), attempt(os.splice, reader, near.fileno(), 9)
    reader, writer = os.pipe()
    far.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("2q", 0, 20_000))
    yield attempt(os.splice, far.fileno(), writer, 9)
    near.setblocking(False)
    threading.Timer(0.05, os.write, [writer, b"b"]).start()
    yield attempt(os.splice, near.fileno(), writer, 9), os.splice(reader, near.fileno(), 9)


def batches():
    receiver = socket.socket(type=socket.SOCK_DGRAM)
    receiver.bind(("127.0.0.1", 0))
    sender = socket.socket(type=socket.SOCK_DGRAM)
    sender.connect(receiver.getsockname())
    text = ctypes.create_string_buffer(b"abc", 3)
    part = vector(text)
    headers = ctypes.create_string_buffer(struct.pack("16xQQ32x", ctypes.addressof(part), 1) * 3)
    for one, other in (sender, receiver), socket.socketpair(type=socket.SOCK_DGRAM):
        yield libc.sendmmsg(one.fileno(), headers, 2, 0)
        time.sleep(0.05)
        yield libc.recvmmsg(other.fileno(), headers, 3, socket.MSG_DONTWAIT, None)


def urgent_data():
    near, far = connected()
    near.send(b"abc", socket.MSG_OOB)
    libc.sendto(near.fileno(), b"de", 2, 0, b"no known family.", 16)
    time.sleep(0.05)
    yield bool(select.select([], [], [far], 0)[2]), far.recv(9), libc.sockatmark(far.fileno())
    yield far.recv(9, socket.MSG_OOB), attempt(far.recv, 9, socket.MSG_OOB), far.recv(9)


def multicast():
    group, loopback = socket.inet_aton("239.7.7.7"), socket.inet_aton("127.0.0.1")
    member, sender = (socket.socket(type=socket.SOCK_DGRAM) for _ in range(2))
    member.bind(("239.7.7.7", 0))
    sender.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, loopback)
    for hops in 0, 256:
        yield attempt(sender.setsockopt, socket.IPPROTO_IP, socket.IP_MULTICAST_TTL, hops)
    for change in [socket.IP_ADD_MEMBERSHIP] * 2 + [socket.IP_DROP_MEMBERSHIP] * 2:
        yield attempt(member.setsockopt, socket.IPPROTO_IP, change, group + loopback)
        sender.sendto(b"all", member.getsockname())
        time.sleep(0.02)
        yield attempt(member.recv, 9, socket.MSG_DONTWAIT)


def keepalive_ranges():
    own = socket.socket()
    for option in socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL, socket.TCP_KEEPCNT:
        for value in 1, -1, 0, 127, 128, 32767, 32768:
            yield attempt(own.setsockopt, socket.IPPROTO_TCP, option, value)
        yield own.getsockopt(socket.IPPROTO_TCP, option)


def queued_errors():
    with socket.socket(type=socket.SOCK_DGRAM) as closed:
        closed.bind(("127.0.0.1", 0))
        address = closed.getsockname()
    sender = socket.socket(type=socket.SOCK_DGRAM)
    sender.setsockopt(socket.IPPROTO_IP, 11, 1)
    sender.sendto(b"", address)
    select.select([sender], [], [])
    _, messages, flags, peer = sender.recvmsg(9, 99, socket.MSG_ERRQUEUE)
    yield messages, flags, peer == address, attempt(sender.recv, 9, socket.MSG_DONTWAIT)
    sender.sendto(b"", address)
    select.select([sender], [], [])
    sender.setsockopt(socket.IPPROTO_IP, 11, 0)
    yield sender.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR), select.select([sender], [], [], 0)[0]


def credentials():
    one, other = socket.socketpair()
    other.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
    identity = struct.pack("3i", os.getpid(), os.getuid(), os.getgid())
    own = [(socket.SOL_SOCKET, socket.SCM_CREDENTIALS, identity)]
    yield one.sendmsg([b"a"], own), other.recvmsg(9, 99)[1] == own
    listener = socket.create_server("stream", family=socket.AF_UNIX)
    yield attempt(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM).connect, "stream")
    yield attempt(listener.bind, "second"), os.path.exists("second")
    listener.close()
    yield attempt(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM).connect, "stream")


def terminals():
    def typed(keys):
        os.write(master, keys)
        time.sleep(0.05)
        return os.read(slave, 99)

    master, slave = os.openpty()
    yield os.isatty(slave), os.ttyname(slave).startswith("/dev/pts/"), termios.tcgetattr(slave)
    yield typed(b"ab\x7fc\rd\x04"), os.read(slave, 99), os.read(master, 99)
    fcntl.ioctl(master, termios.TIOCSWINSZ, struct.pack("4H", 24, 80, 0, 0))
    tty.setraw(slave)
    yield os.get_terminal_size(slave), typed(b"\r\x03"), select.select([master], [], [], 0)[0]
    os.close(slave)
    yield attempt(os.read, master, 99)
    child, master = pty.fork()
    if child == 0:
        signal.signal(signal.SIGINT, signal.SIG_DFL)
        os.write(os.open("/dev/tty", os.O_WRONLY), b"ready")
        signal.pause()
    yield os.read(master, 99), os.write(master, b"\x03"), os.wait()[1]


def line_editing():
    def typed(keys, inputs=0, local=0, end=b"\0"):
        master, slave = os.openpty()
        settings = termios.tcgetattr(slave)
        settings[0] ^= inputs
        settings[3] ^= local
        settings[6][termios.VEOL] = end
        termios.tcsetattr(slave, termios.TCSANOW, settings)
        os.write(master, keys)
        line = os.read(slave, 99)
        time.sleep(0.05)
        return line, os.read(master, 99)

    yield typed(b"ab c_d. \x17x\x16\x04\x16\x03\x7fy\n"), typed(b"ab\x12c\x15d\n")
    yield typed(b"a\x17\x16\n", local=termios.IEXTEN), typed(b"ab\x03c\n", local=termios.NOFLSH)
    yield typed(b"secret\n", local=termios.ECHO | termios.ECHONL), typed("aé\x7f\n".encode(), inputs=UTF8)
    yield typed(b"a\rb\n", inputs=termios.IGNCR), typed(b"a\nb;", inputs=termios.INLCR, end=b";")
    master, slave = os.openpty()
    os.write(master, b"\x04")
    select.select([slave], [], [])
    tty.setraw(slave, termios.TCSANOW)
    reader = os.open(os.ttyname(slave), os.O_RDONLY | os.O_NOCTTY)
    yield os.read(slave, 9), attempt(os.write, reader, b"a"), fcntl.fcntl(reader, fcntl.F_GETFL) & os.O_ACCMODE
    yield attempt(fcntl.ioctl, slave, termios.TIOCNOTTY)
    os.write(master, b"old")
    select.select([slave], [], [])
    os.close(master)
    yield os.isatty(slave), os.read(slave, 9)


def terminal_signals():
    def session(lead, act=lambda master: None):
        leader, master = pty.fork()
        if leader == 0:
            signal.signal(signal.SIGINT, signal.SIG_DFL)
            os.write(1, b"-")
            os._exit(lead())
        os.read(master, 1)
        time.sleep(0.05)
        act(master)
        return os.waitpid(leader, 0)[1]

    def read():
        return len(os.read(0, 9))

    def resize():
        got = []
        signal.signal(signal.SIGWINCH, lambda *_: got.append(1))
        fcntl.ioctl(0, termios.TIOCSWINSZ, struct.pack("4H", 5, 5, 0, 0))
        os.getppid()
        return len(got)

    def detach():
        if os.fork() == 0:
            fcntl.ioctl(0, termios.TIOCNOTTY)
            os._exit(attempt(os.open, "/dev/tty", os.O_RDWR) == "ENXIO")
        return os.wait()[1] >> 8

    yield session(read, lambda master: os.write(master, b"\x03yes\n")), session(resize), session(detach)


def closed_while_read():
    master, slave = os.openpty()
    got = []
    reader = threading.Thread(target=lambda: got.append(attempt(os.read, master, 9)))
    reader.start()
    time.sleep(0.2)
    os.close(master)
    time.sleep(0.05)
    yield attempt(os.write, slave, b"a"), reader.join(), got


def owners():
    with socket.socket() as peer, open("owned", "w") as file:
        for own in peer, file:
            yield fcntl.fcntl(own, fcntl.F_GETOWN), attempt(fcntl.fcntl, own, fcntl.F_SETOWN, 1 << 23)
            yield fcntl.fcntl(own, fcntl.F_SETOWN, os.getpid()), fcntl.fcntl(own, fcntl.F_GETOWN) - os.getpid()
            yield fcntl.fcntl(own, GET_OWNER, bytes(8)) == struct.pack("ii", 1, os.getpid())


def listings():
    made = {"msg": libc.msgget(0, 0o600), "sem": libc.semget(0, 3, 0o600), "shm": libc.shmget(0, 9, 0o600)}
    for kind, number in made.items():
        with open(f"/proc/sysvipc/{kind}") as listing:
            heading, *rows = (line.split() for line in listing)
        yield heading, [(len(row), row[2:4]) for row in rows if row[1] == str(number)]
    yield libc.msgctl(made["msg"], REMOVE, None), libc.semctl(made["sem"], 0, REMOVE)
    yield libc.shmctl(made["shm"], REMOVE, None)


def splice_at_end():
    near, far = connected()
    near.setblocking(False)
    while attempt(near.send, bytes(65536)) != "EAGAIN":
        pass
    reader, writer = os.pipe()
    os.close(writer)
    yield attempt(os.splice, reader, near.fileno(), 9), far.close()
    near, far = connected()
    reader, writer = os.pipe()
    mover = threading.Thread(target=os.splice, args=(reader, near.fileno(), 9))
    mover.start()
    time.sleep(0.2)
    yield near.close(), os.write(writer, b"ab"), far.recv(9), mover.join()


def terminal_files():
    master, slave = os.openpty()
    name = os.ttyname(slave)
    yield os.chmod(name, 0o620), os.chown(name, os.getuid(), -1), os.access(name, os.W_OK)
    yield os.access(name, os.X_OK), os.access("/dev/ptmx", os.W_OK), attempt(os.chmod, "/dev/pts/99999", 0)
    os.close(master)


def minimums():
    def configure(least, tenths, local=0):
        settings = termios.tcgetattr(slave)
        settings[3] = local
        settings[6][termios.VMIN], settings[6][termios.VTIME] = least, tenths
        termios.tcsetattr(slave, termios.TCSANOW, settings)

    master, slave = os.openpty()
    configure(4, 0)
    os.write(master, b"abc")
    yield select.select([slave], [], [], 0.02)[0], os.read(slave, 1)
    threading.Timer(0.05, os.write, [master, b"de"]).start()
    yield os.read(slave, 9)
    configure(4, 1)
    os.write(master, b"f")
    yield os.read(slave, 9)
    # Nobody reads the echo.
    configure(1, 0, termios.ECHO)
    for _ in range(100):
        left = os.write(master, b"a" * 1000)
        while left:
            left -= len(os.read(slave, left))
    yield struct.unpack("i", fcntl.ioctl(master, termios.FIONREAD, bytes(4)))[0] < 70_000


def hang_ups():
    def session(closes_master):
        reader, writer = os.pipe()
        leader, master = pty.fork()
        if leader == 0:
            signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGHUP])
            if os.fork() == 0:
                os.write(writer, b"hung up" if signal.sigtimedwait([signal.SIGHUP], 1) else b"left alone")
                os._exit(0)
            os.write(1, b"-")
            if closes_master:
                signal.sigwait([signal.SIGHUP])
            os._exit(0)
        os.read(master, 1)
        if closes_master:
            os.close(master)
        return os.waitpid(leader, 0)[1], os.read(reader, 99)

    yield session(False), session(True)


def semaphores():
    def change(by, flags=0):
        return checked(libc.semop(own, struct.pack("Hhh", 1, by, flags), 1))

    own = libc.semget(0, 2, 0o600)
    yield change(-1, NO_WAIT), checked(libc.semtimedop(own, struct.pack("Hhh", 0, -1, 0), 1, bytes(16)))
    if os.fork() == 0:
        time.sleep(0.05)
        change(3, UNDO)
        time.sleep(0.2)
        os._exit(0)
    yield change(-1), libc.semctl(own, 1, GET_VALUE), change(0), os.wait()[1]
    yield checked(libc.semctl(own, 2, GET_VALUE)), libc.semctl(own, 0, REMOVE), change(1)


def semaphore_waiters():
    def change(by):
        return checked(libc.semop(own, struct.pack("Hhh", 0, by, 0), 1))

    def take():
        return change(-1)

    own = libc.semget(0, 1, 0o600)
    change(1)
    _, result = waiting(lambda: change(0))
    yield change(-1), change(1), result(), take()
    (_, first), (second, last) = waiting(take), waiting(take)
    yield change(1), libc.semctl(own, 0, GET_VALUE), first(), os.kill(second, signal.SIGUSR1), last()
    # A signal is too late for a call that is complete.
    child, result = waiting(take)
    yield change(1), os.kill(child, signal.SIGUSR1), result()
    child, result = waiting(take)
    yield os.kill(child, signal.SIGKILL), result(), change(1), take()
    brief = struct.pack("2q", 0, 10_000_000)
    yield checked(libc.semtimedop(own, struct.pack("Hhh", 0, -1, 0), 1, brief)), change(1), take()
    (child, stopped), (_, result) = waiting(take), waiting(take)
    os.kill(child, signal.SIGSTOP)
    await_state(child, "T")
    yield change(1), result(), os.kill(child, signal.SIGKILL), stopped()
    (_, first), (_, last) = waiting(take), waiting(take)
    yield change(1), libc.semctl(own, 0, REMOVE), first(), last()


def busy_waiter():
    """misrule pauses a thread at its 20,000th call, which here is a retry of the call that waits."""
    own = libc.semget(0, 1, 0o600)
    reader, writer = os.pipe()
    if (child := os.fork()) == 0:
        signal.signal(signal.SIGUSR1, lambda *_: None)
        time.sleep(0.05)
        for _ in range(19_950):
            libc.semctl(own, 0, GET_VALUE)
        os.write(writer, b"-")
        limit = struct.pack("qq", 2, 0)
        os._exit(checked(libc.semtimedop(own, struct.pack("Hhh", 0, -1, 0), 1, limit)) == "EINTR")
    os.read(reader, 1)
    while Path(f"/proc/{child}/stat").read_text().split()[2] != "S":
        os.sched_yield()
    for _ in range(300):
        os.write(writer, b"-")
        os.sched_yield()
    os.kill(child, signal.SIGUSR1)
    yield os.waitpid(child, 0)[1], libc.semctl(own, 0, REMOVE)


def queues():
    own = libc.msgget(0, 0o600)
    for kind in 3, 1, 2:
        libc.msgsnd(own, struct.pack("q2s", kind, b"ab"), 2, 0)
    for room, kind in (1, 0), (9, -2), (9, 2), (9, 2), (9, 0):
        yield checked(libc.msgrcv(own, ROOM, room, ctypes.c_long(kind), NO_WAIT)), ROOM.raw[:1]
    yield libc.msgctl(own, REMOVE, None)


def queue_waiters():
    def receive(room):
        return checked(libc.msgrcv(own, ROOM, room, ctypes.c_long(0), 0)), ROOM.raw[8:10]

    own = libc.msgget(0, 0o600)
    results = [waiting(lambda room=room: receive(room))[1] for room in (1, 9, 9)]
    yield libc.msgsnd(own, struct.pack("q2s", 1, b"cd"), 2, 0), libc.msgctl(own, REMOVE, None)
    yield [result() for result in results]


def segments():
    def attachments():
        return checked(libc.shmctl(own, STATUS, ROOM)) or struct.unpack_from("Q", ROOM, 88)

    own = libc.shmget(0, 100, 0o600)
    address = ctypes.c_long(libc.shmat(own, None, 0))
    if (child := os.fork()) == 0:
        signal.pause()
    yield attachments(), libc.shmctl(own, REMOVE, None), libc.shmdt(address), checked(libc.shmdt(address))
    yield attachments(), os.kill(child, signal.SIGKILL), os.wait()[1], attachments()


for part in (
    splices, stuck_splices, batches, urgent_data, multicast, queued_errors, credentials, terminals,
    terminal_files, minimums, hang_ups, semaphores, semaphore_waiters, queues, queue_waiters, segments,
    line_editing, terminal_signals, closed_while_read, owners, listings, splice_at_end, busy_waiter,
    keepalive_ranges,
):
    for result in part():
        print(part.__name__, result, flush=True)
