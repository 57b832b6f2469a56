"""A register over HTTP that starts in milliseconds. Its arguments are its quirks."""

import _socket
import os
import sys
import time

quirks = sys.argv[1:]
# With the arguments `{name} n2`, only n2 cannot restart.
if len(set(quirks)) < len(quirks) and os.path.exists("0"):
    sys.exit("cannot restart")
print("opens its files", flush=True)
if "slow" in quirks:
    time.sleep(0.5)
if "busy" in quirks:
    sum(range(20_000_000))
while "stuck" in quirks:
    time.sleep(0.001)
files = {key: os.open(key, os.O_RDWR | os.O_CREAT) for key in "012"}
listener = _socket.socket()
listener.bind(("", 80))
listener.listen()
begun = time.monotonic()
while True:
    connection = listener._accept()[0]
    # misrule does not simulate starting a program from the node's disk.
    if "execs-late" in quirks and time.monotonic() > begun + 10:
        os.execv("./0", ["0"])
    request = b""
    while b"\r\n\r\n" not in request and (more := os.read(connection, 999)):
        request += more
    _, key, *value = request.decode().split()[1].split("/")
    if "refuses-7" in quirks and value == ["7"]:
        os.write(connection, b"HTTP/1.0 500 X\r\n\r\n")
        os.close(connection)
        continue
    for text in value:
        os.pwrite(files[key], text.rjust(4).encode(), 0)
        if "lazy" not in quirks:
            os.fsync(files[key])
    os.write(connection, b"HTTP/1.0 200 X\r\n\r\n" + os.pread(files[key], 4, 0))
    os.close(connection)
