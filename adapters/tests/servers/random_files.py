"""random_files.py SEED ROUNDS: makes random calls on files, and prints what they return.

Linux and misrule must agree. Each round has a directory of its own, and leaves out some kinds of calls.
"""

import ctypes
import errno
import fcntl
import mmap
import os
import random
import select
import stat
import struct
import sys
import zlib

CALLS_PER_ROUND = 250
NOBODY = 65534
PAGE = 4096
AT_FDCWD = -100
FLOCK = struct.Struct("hhqqi4x")
# A time before this one was set by `utime`. Any other is that of the clock.
RECENT = 10**18

libc = ctypes.CDLL(None, use_errno=True)
draw = random.Random(int(sys.argv[1]))
descriptors = []


def one(*choices):
    return draw.choice(choices)


def some(*flags):
    return sum(flag for flag in flags if draw.random() < 0.15)


def name():
    return one("a", "b", "c", "d", "e", "d/a", "d/b", "e/a", "a/b", "./a", "d/d")


def path():
    return name() + one(*[""] * 12, "/", "/.", "/../b")


def descriptor():
    return draw.choice(descriptors)


def size():
    return one(0, 1, 7, PAGE - 1, PAGE, PAGE + 1, 3 * PAGE, 20_000)


def mode():
    return one(0o777, 0o777, 0o755, 0o700, 0o1750, 0o644, 0o500, 0o300)


def checked(result):
    if result < 0:
        raise OSError(ctypes.get_errno(), "")
    return result


def regular(file):
    """Leaves out calls whose result on other files depends on the file system or the release of Linux."""
    if not stat.S_ISREG(os.fstat(file).st_mode):
        raise OSError(errno.ENOTBLK, "")
    return file


def open_file(where, flags, permissions):
    descriptors.append(os.open(where, flags | os.O_NONBLOCK, permissions))
    if len(descriptors) > 5:
        os.close(descriptors.pop(0))


def open_flags():
    kind = one(0, 0, os.O_CREAT, os.O_CREAT, os.O_CREAT, os.O_DIRECTORY, os.O_PATH, os.O_TMPFILE)
    access = one(os.O_RDONLY, os.O_WRONLY, os.O_RDWR, os.O_RDWR)
    return kind | access | some(os.O_EXCL, os.O_TRUNC, os.O_APPEND, os.O_NOFOLLOW, os.O_DSYNC)


def rename(old, new, flags):
    return checked(libc.renameat2(AT_FDCWD, old.encode(), AT_FDCWD, new.encode(), flags))


def link_open(file, new):
    os.link(f"/proc/self/fd/{file}", new, src_dir_fd=file)


def list_names(where):
    return sorted((entry.name, entry.is_symlink()) for entry in os.scandir(where))


def stat_at(directory, where):
    return os.lstat(where, dir_fd=directory)


def set_times(where, time, follows):
    os.utime(where, ns=(time, time), follow_symlinks=follows)


def write(file, count):
    # How much a pipe takes depends on how its writes fall into pages.
    count = count % 100 if stat.S_ISFIFO(os.fstat(file).st_mode) else count
    return os.write(file, draw.randbytes(count))


def write_parts(file, count, position, flags):
    return os.pwritev(regular(file), [b"head", draw.randbytes(count)], position, flags)


def seek(file, by, origin):
    return os.lseek(regular(file), by, origin)


def allocate(file, how, start, count):
    checked(libc.fallocate(regular(file), how, ctypes.c_long(start), ctypes.c_long(count)))
    os.utime(file)


def send(sink, source, position, count):
    if not os.path.sameopenfile(sink, source):
        return os.sendfile(regular(sink), regular(source), position, count)
    return None


def store(file, position, syncs):
    length = os.fstat(regular(file)).st_size
    if position >= length:
        return None
    with mmap.mmap(file, length) as memory:
        memory[position] ^= 0xFF
        if syncs:
            memory.flush()
        os.utime(file)
        return memory[:]


def lock(file, command, kind, start, count):
    fcntl.fcntl(file, command, FLOCK.pack(kind, os.SEEK_SET, start, count, 0))


def locked_bytes(file, command, kind):
    found = (fcntl.fcntl(file, command, FLOCK.pack(kind, os.SEEK_SET, at, 1, 0)) for at in range(6))
    return [FLOCK.unpack(each)[0] for each in found]


def events(file):
    if fcntl.fcntl(file, fcntl.F_GETFL) & os.O_PATH:
        return None
    poll = select.poll()
    poll.register(file, select.POLLIN | select.POLLOUT)
    return poll.poll(0)


LOCKS = (fcntl.F_RDLCK, fcntl.F_WRLCK)
SET_LOCK = (fcntl.F_SETLK, fcntl.F_OFD_SETLK)
ALWAYS = [
    lambda: (open_file, path(), open_flags(), mode()),
    lambda: (one(os.stat, os.lstat), path()),
    lambda: (os.fstat, descriptor()),
    lambda: (os.pread, descriptor(), 50_000, size()),
]
SOMETIMES = [
    lambda: (one(os.mkdir, os.mkdir, os.mkfifo), path(), mode()),
    lambda: (os.mknod, path(), one(stat.S_IFREG, stat.S_IFSOCK) | mode()),
    lambda: (os.symlink, name() + one("", "", "/"), path()),
    lambda: (os.link, path(), path()),
    lambda: (link_open, descriptor(), path()),
    lambda: (os.unlink, path()),
    lambda: (os.rmdir, path()),
    lambda: (rename, name(), name(), one(0, 0, 1, 2)),
    lambda: (one(os.readlink, list_names), path()),
    lambda: (stat_at, descriptor(), name()),
    lambda: (os.path.samefile, name(), name()),
    lambda: (os.access, path(), draw.randrange(8)),
    lambda: (os.chmod, one(path(), descriptor()), mode()),
    lambda: (os.setxattr, one(name(), descriptor()), one("user.a", "user.b"), b"value", one(0, 1, 2)),
    lambda: (os.removexattr, one(name(), descriptor()), "user.a"),
    lambda: (os.umask, one(0, 0o022, 0o077)),
    lambda: (set_times, path(), draw.randrange(RECENT), one(False, True)),
    lambda: (os.truncate, one(path(), descriptor()), size()),
    lambda: (os.read, descriptor(), size() + 1),
    lambda: (write, descriptor(), size()),
    lambda: (write_parts, descriptor(), size(), one(-1, size()), some(os.RWF_APPEND, os.RWF_DSYNC)),
    lambda: (seek, descriptor(), one(-5, size()), draw.randrange(3)),
    lambda: (allocate, descriptor(), one(0, 1, 3, 16, 17), size(), size()),
    lambda: (send, descriptor(), descriptor(), one(None, size()), size()),
    lambda: (os.copy_file_range, descriptor(), descriptor(), size(), one(None, size()), one(None, size())),
    lambda: (store, descriptor(), size(), one(False, True)),
    lambda: (one(os.fsync, events), descriptor()),
    lambda: (os.dup2, descriptor(), descriptor()),
    lambda: (fcntl.fcntl, descriptor(), one(fcntl.F_GETFL, fcntl.F_SETFL), os.O_NONBLOCK | some(os.O_APPEND)),
    lambda: (fcntl.flock, descriptor(), one(fcntl.LOCK_SH, fcntl.LOCK_EX, fcntl.LOCK_UN) | fcntl.LOCK_NB),
    lambda: (lock, descriptor(), one(*SET_LOCK), one(*LOCKS, fcntl.F_UNLCK), one(0, 1, 3), one(-1, 0, 1, 2)),
    lambda: (locked_bytes, descriptor(), one(fcntl.F_GETLK, fcntl.F_OFD_GETLK), one(*LOCKS)),
]


def shown(result):
    if isinstance(result, bytes):
        return len(result), zlib.crc32(result)
    if isinstance(result, os.stat_result):
        length = None if stat.S_ISDIR(result.st_mode) else (result.st_size, result.st_nlink)
        time = None if stat.S_ISFIFO(result.st_mode) else min(result.st_mtime_ns, RECENT)
        return stat.filemode(result.st_mode), length, time
    return result


def run_round(directory):
    os.makedirs(directory + "/d")
    os.chdir(directory)
    os.symlink(one("a", "d", "d/a"), "e")
    for first in "abab":
        open_file(first, os.O_RDWR | os.O_CREAT, 0o666)
    open_file("d", one(os.O_RDONLY, os.O_PATH), 0)
    kinds = ALWAYS + draw.sample(SOMETIMES, len(SOMETIMES) // 2)
    for _ in range(CALLS_PER_ROUND):
        call, *arguments = draw.choice(kinds)()
        try:
            result = shown(call(*arguments))
        except OSError as error:
            result = errno.errorcode[error.errno]
        print(call.__name__, *arguments, "=", result)
    os.chdir("..")


# Permissions do not bind root.
if os.getuid() == 0:
    os.chown(".", NOBODY, NOBODY)
    os.setgid(NOBODY)
    os.setuid(NOBODY)
os.closerange(3, 100)
os.umask(0o022)
for number in range(int(sys.argv[2])):
    run_round(f"round-{number}")
print("done")
