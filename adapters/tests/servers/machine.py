"""Uses its own processes, clocks and sockets, and prints what happens. Linux and misrule must agree."""

import ctypes
import errno
import fcntl
import mmap
import os
import resource
import select
import signal
import socket
import struct
import time

libc = ctypes.CDLL(None)


def error_of(call, *arguments):
    try:
        call(*arguments)
    except OSError as error:
        return errno.errorcode[error.errno]
    return "ok"


def read(path):
    with open(path) as file:
        return file.read()


def spawn(run):
    child = os.fork()
    if child == 0:
        run()
        os._exit(0)
    return child


def await_state(child, letter):
    while read(f"/proc/{child}/stat").split()[2] != letter:
        time.sleep(0.01)


def connected():
    listener = socket.create_server(("127.0.0.1", 0))
    return socket.create_connection(listener.getsockname()), listener.accept()[0]


def processes():
    child = spawn(signal.pause)
    fields = read(f"/proc/{child}/stat").split()
    yield len(fields), list(map(int, fields[3:6])) == [os.getpid(), os.getpgrp(), os.getsid(0)]
    yield str(child) in os.listdir("/proc"), os.listdir(f"/proc/{child}/task") == [str(child)]
    yield os.readlink("/proc/self") == str(os.getpid()), os.readlink(f"/proc/{child}/cwd") == os.getcwd()
    for number, letter in ((signal.SIGSTOP, "T"), (signal.SIGCONT, "S"), (signal.SIGKILL, "Z")):
        os.kill(child, number)
        await_state(child, letter)
    yield error_of(os.kill, child, 0), os.wait()[1], os.path.exists(f"/proc/{child}")


def ancestors():
    for each in (1, os.getppid()):
        yield [os.getpgid(each), os.getsid(each)] == list(map(int, read(f"/proc/{each}/stat").split()[4:6]))


def death_with_parent():
    def child():
        libc.prctl(1, signal.SIGKILL)  # PR_SET_PDEATHSIG
        os.write(writer, b"x")
        signal.pause()

    reader, writer = os.pipe()
    spawn(lambda: (spawn(child), os.read(reader, 1)))
    os.close(writer)
    yield os.wait()[1], os.read(reader, 1)


def signals():
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1, signal.SIGPIPE])
    os.kill(os.getpid(), signal.SIGUSR1)
    info = signal.sigwaitinfo([signal.SIGUSR1])
    yield info.si_pid == os.getpid(), info.si_uid == os.getuid()
    one, _other = connected()
    one.shutdown(socket.SHUT_WR)
    for flags in (socket.MSG_NOSIGNAL, 0):
        yield error_of(one.send, b"x", flags), signal.sigpending()


def clocks():
    fired = []
    signal.signal(signal.SIGVTALRM, lambda *_: fired.append(1))
    signal.setitimer(signal.ITIMER_VIRTUAL, 0.02)
    time.sleep(0.05)
    yield len(fired)
    while not fired:
        signal.getitimer(signal.ITIMER_VIRTUAL)
    # Time must be seen to pass between two readings, at each place in a loop.
    begun = time.monotonic()
    for _ in range(4):
        while time.monotonic_ns() // 10**7 == time.monotonic_ns() // 10**7:
            pass
        time.monotonic()
    yield time.monotonic() - begun < 60
    yield libc.adjtimex(ctypes.create_string_buffer(208)) >= 0


def epolls():
    one, other = connected()
    reader, writer = os.pipe()
    inner = select.epoll()
    outer = select.epoll()
    copy = other.dup()
    for each in (other, copy, reader):
        inner.register(each, select.EPOLLRDNORM)
    outer.register(inner, select.EPOLLIN)
    yield outer.poll(0), error_of(inner.register, outer)
    for end in (one.fileno(), writer):
        os.write(end, b"x")
        yield len(outer.poll(1)), len(inner.poll(1))
    yield error_of(other.recv, 1, socket.MSG_ERRQUEUE), other.recv(1)


def ports():
    first = socket.create_server(("127.0.0.1", 0), reuse_port=True)
    address = first.getsockname()
    second = socket.create_server(address, reuse_port=True)
    clients = [socket.create_connection(address) for _ in range(40)]
    yield len(select.select([first, second], [], [])[0])
    yield clients[0].getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1)
    link = os.readlink(f"/proc/self/fd/{first.fileno()}")
    rows = [line.split() for line in read("/proc/net/tcp").splitlines()]
    yield {(row[1] == f"0100007F:{address[1]:04X}", row[3]) for row in rows if f"socket:[{row[9]}]" == link}
    yield socket.if_nametoindex("lo"), fcntl.ioctl(first, 0x8915, struct.pack("40s", b"lo"))  # SIOCGIFADDR


def unix_sockets():
    one, other, third = (socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) for _ in range(3))
    one.bind("one")
    other.bind("other")
    yield error_of(third.bind, "one")
    os.rename("one", "moved")
    yield error_of(third.bind, "one"), one.getsockname()
    other.sendto(b"a", "moved")
    other.sendmsg([b"b"], [], 0, "one")
    yield one.recvfrom(9), third.recvmsg(9)
    one.close()
    yield error_of(other.connect, "moved"), error_of(other.connect, "missing")


def passed_descriptors():
    def worker():
        for flags in (socket.MSG_PEEK, 0):
            [(_, _, data)] = far.recvmsg(1, 99, flags)[1]
            for number in struct.unpack("3i", data):
                os.write(number, b"received")

    near, far = socket.socketpair()
    spawn(worker)
    time.sleep(0.01)
    one, other = connected()
    counter = os.eventfd(0)
    with other, open("passed", "w") as file:
        socket.send_fds(near, [b"x"], [other.fileno(), counter, file.fileno()])
    yield os.wait()[1], one.makefile().read(), os.eventfd_read(counter), read("passed")


def whole_transfers():
    def receiver():
        count = len(socket.recv_fds(far, 1, 9)[1])
        count += len(far.recvmsg(10**6, 0, socket.MSG_WAITALL)[0])
        count += len(far.recvfrom(10**6, socket.MSG_WAITALL)[0])
        far.send(b"%d" % count)

    near, far = socket.socketpair()
    spawn(receiver)
    with socket.socket() as passed:
        yield socket.send_fds(near, [b"x", bytes(2 * 10**6)], [passed.fileno()]), near.recv(9), os.wait()[1]


def priority():
    yield os.nice(40), os.waitpid(spawn(lambda: os._exit(os.nice(0))), 0)[1]


def options():
    one = socket.socket()
    yield one.getsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG)
    one.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1220)
    yield one.getsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG)


def datagram_disconnect():
    with socket.socket(type=socket.SOCK_DGRAM) as one:
        one.connect(("127.0.0.1", 9))
        yield libc.connect(one.fileno(), bytes(16), 16), error_of(one.getpeername), one.getsockname()[0]


def far_deadline():
    child = spawn(lambda: time.sleep(1e9))
    time.sleep(0.02)
    yield os.waitpid(child, os.WNOHANG), os.kill(child, signal.SIGKILL), os.wait()[1]


def timers_outlive():
    def daemon():
        timer = libc.timerfd_create(time.CLOCK_MONOTONIC, 0)
        libc.timerfd_settime(timer, 0, struct.pack("4q", 0, 0, 0, 50_000_000), None)
        spawn(lambda: os.write(writer, os.read(timer, 8)))

    def replaced():
        signal.signal(signal.SIGALRM, signal.SIG_DFL)
        signal.setitimer(signal.ITIMER_REAL, 0.05)
        os.execvp("sleep", ["sleep", "2"])

    reader, writer = os.pipe()
    yield os.waitpid(spawn(daemon), 0)[1], os.read(reader, 8), os.waitpid(spawn(replaced), 0)[1]


def robust_mutex():
    def hold():
        libc.pthread_mutex_lock(mutex)
        os.write(writer, b"x")
        time.sleep(0.05)

    memory = mmap.mmap(-1, 4096)
    mutex = (ctypes.c_char * 64).from_buffer(memory)
    kind = ctypes.create_string_buffer(8)
    libc.pthread_mutexattr_setpshared(kind, 1)
    libc.pthread_mutexattr_setrobust(kind, 1)
    libc.pthread_mutex_init(mutex, kind)
    reader, writer = os.pipe()
    child = spawn(hold)
    yield os.read(reader, 1), libc.pthread_mutex_lock(mutex), os.waitpid(child, 0)[1], libc.pthread_mutex_unlock(mutex)


def asynchronous_io():
    def call(*words):
        return libc.syscall(*(ctypes.c_long(it) if isinstance(it, int) else it for it in words))

    context = ctypes.c_ulong()
    done = os.eventfd(0)
    file = os.open("aio", os.O_RDWR | os.O_CREAT)
    data = ctypes.create_string_buffer(b"abcd")
    event = ctypes.create_string_buffer(32)
    yield call(206, 0, ctypes.byref(context)), call(206, 8, ctypes.byref(context))
    # A write, a sync, and a read past the end.
    for opcode, start, length, offset in (1, ctypes.addressof(data), 4, 0), (2, 0, 0, 0), (0, ctypes.addressof(data), 4, 2):
        block = struct.pack("QIIHhIQQqQII", 7, 0, 0, opcode, 0, file, start, length, offset, 0, 1, done)
        request = ctypes.create_string_buffer(block)
        yield call(209, context.value, 1, ctypes.byref(ctypes.c_void_p(ctypes.addressof(request)))), os.eventfd_read(done)
        yield call(208, context.value, 1, 1, event, 0), struct.unpack("4q", event)[::2], data.value
    yield call(208, context.value, 1, 1, event, struct.pack("2q", 0, 1_000_000)), call(207, context.value)


def limits():
    resource.setrlimit(resource.RLIMIT_NOFILE, (3, 99))
    yield resource.getrlimit(resource.RLIMIT_NOFILE), error_of(socket.socket)


for part in (
    processes, ancestors, death_with_parent, signals, clocks, epolls, ports, unix_sockets, passed_descriptors,
    whole_transfers, priority, options, datagram_disconnect, far_deadline, timers_outlive, robust_mutex,
    asynchronous_io, limits,
):
    for result in part():
        print(part.__name__, result, flush=True)
