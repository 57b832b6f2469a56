"""Moves bytes through pipes, sockets, terminals and the objects of System V. Linux and misrule must agree."""

import ctypes
import errno
import fcntl
import os
import pty
import select
import signal
import socket
import struct
import termios
import time
import tty

libc = ctypes.CDLL(None, use_errno=True)
libc.shmat.restype = ctypes.c_long
ROOM = ctypes.create_string_buffer(512)
REMOVE, STATUS, GET_VALUE, NO_WAIT, UNDO = 0, 2, 12, 0o4000, 0x1000


def checked(result):
    return errno.errorcode[ctypes.get_errno()] if result < 0 else result


def attempt(function, *arguments):
    try:
        return function(*arguments)
    except OSError as error:
        return errno.errorcode[error.errno]


def connected():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return socket.create_connection(listener.getsockname()), listener.accept()[0]


def vector(buffer):
    return ctypes.create_string_buffer(struct.pack("QQ", ctypes.addressof(buffer), len(buffer)))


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


def credentials():
    one, other = socket.socketpair()
    other.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
    identity = struct.pack("3i", os.getpid(), os.getuid(), os.getgid())
    own = [(socket.SOL_SOCKET, socket.SCM_CREDENTIALS, identity)]
    yield one.sendmsg([b"a"], own), other.recvmsg(9, 99)[1] == own
    listener = socket.create_server("stream", family=socket.AF_UNIX)
    yield attempt(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM).connect, "stream")
    yield attempt(listener.bind, "second"), os.path.exists("second")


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


def queues():
    own = libc.msgget(0, 0o600)
    for kind in 3, 1, 2:
        libc.msgsnd(own, struct.pack("q2s", kind, b"ab"), 2, 0)
    for room, kind in (1, 0), (9, -2), (9, 2), (9, 2), (9, 0):
        yield checked(libc.msgrcv(own, ROOM, room, ctypes.c_long(kind), NO_WAIT)), ROOM.raw[:1]
    yield libc.msgctl(own, REMOVE, None)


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
    splices, batches, urgent_data, multicast, queued_errors, credentials, terminals,
    semaphores, queues, segments,
):
    for result in part():
        print(part.__name__, result, flush=True)
