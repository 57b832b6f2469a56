"""A register in files, over HTTP: GET /KEY and PUT /KEY/VALUE. The argument says how it writes."""

import atexit
import contextlib
import mmap
import os
import signal
import socket
import sys
import time

how = sys.argv[1]
files = {}
for key in "012":
    files[key] = os.open(key, os.O_RDWR | os.O_CREAT)
    os.ftruncate(files[key], 4)
if how == "sleeps":
    time.sleep(3)
if how == "dawdles":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    atexit.register(time.sleep, 0.5)
listener = socket.create_server(("", 80))
print("state: listens", flush=True)
while True:
    # A client may have given up during a pause.
    with listener.accept()[0] as connection, contextlib.suppress(BrokenPipeError):
        request = connection.recv(999)
        while b"\r\n\r\n" not in request and (more := connection.recv(999)):
            request += more
        _, key, *value = request.decode().split()[1].split("/")
        for text in value:
            data = text.rjust(4).encode()
            if how == "maps":
                with mmap.mmap(files[key], 4) as memory:
                    memory[:] = data
                    memory.flush()
                continue
            if how == "empties":
                os.ftruncate(files[key], 0)
            os.pwrite(files[key], data, 0)
            if how not in ("lazy", "sleeps"):
                os.fsync(files[key])
            if key != "2":
                print("stored", text, flush=True)
            if text == "13":
                sys.exit("fatal: unlucky")
        body = os.pread(files[key], 4, 0).strip(b"\0")
        if how == "draws":
            body = b"%d" % int.from_bytes(os.urandom(6), "big")
            os.pwrite(files[key], body, 0)
            os.fsync(files[key])
        status = 404 if how == "misses" and not body else 200
        connection.sendall(b"HTTP/1.0 %d X\r\n\r\n" % status)
        if how == "dawdles":
            time.sleep(0.05)
        connection.sendall(body)
