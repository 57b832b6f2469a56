"""A set on two servers, each of which copies what the other has added.

The file `bugs` beside it names the planted bugs that are on.
"""

import os
import select
import socket
import sys
import threading
import time

with open(os.path.join(os.path.dirname(sys.argv[0]), "bugs")) as names:
    BUGS = names.read().split(",")
RECORDS_PER_LOG = 3


def read(name: str) -> str:
    with open(name, "a+") as file:
        file.seek(0)
        return file.read()


def write(name: str, mode: str, text: str, sync: bool = True) -> None:
    with open(name, mode) as file:
        file.write(text)
        file.flush()
        if sync:
            os.fsync(file.fileno())


def replace(name: str, text: str) -> None:
    write("new", "w", text)
    os.rename("new", name)
    os.sync()


def records(name: str) -> list[str]:
    """Reads a file of lines, and cuts it after the last whole one."""
    whole = read(name).rpartition("\n")[0]
    os.truncate(name, len(whole) + bool(whole))
    return whole.split()


def add(element: str) -> None:
    write("log", "a", f"{element}\n")
    before = list(OWN)
    OWN.append(element)
    if len(OWN) % RECORDS_PER_LOG == 0:
        replace("snapshot", "".join(f"{each}\n" for each in (before if "snapshot-lacks-last" in BUGS else OWN)))
        write("log", "w", "")


def receive(connection: socket.socket, end: bytes) -> str:
    data = b""
    while not data.endswith(end):
        more = connection.recv(9999)
        if not more:
            return ""
        data += more
    return data.decode()


def serve(client: socket.socket) -> None:
    client.settimeout(3)
    if request := receive(client, b"\r\n\r\n"):
        operation, *arguments = request.split()[1].split("/")[1:]
        if operation == "add":
            add(arguments[0])
        body = f"[{','.join(sorted({*OWN, *COPIED}))}]" if operation == "all" else ""
        client.sendall(f"HTTP/1.0 200 OK\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())


def feed() -> None:
    """Answers each position that the peer sends with the elements after it, on the peer's newest connection."""
    listener = socket.create_server(("0.0.0.0", 8001))
    peers: list[socket.socket] = []
    while True:
        ready = select.select([listener, *peers], [], [])[0][0]
        if ready is listener:
            peers = [listener.accept()[0]]
            peers[0].settimeout(3)
            continue
        try:
            position = int(receive(ready, b"\n"))
            elements = OWN[position:]
            ready.sendall(f"{position + len(elements)} {' '.join(elements)}\n".encode())
        except (OSError, ValueError):
            peers = []


def follow(position: int) -> None:
    with socket.create_connection((sys.argv[1], 8001), timeout=3) as peer:
        while True:
            peer.sendall(f"{position}\n".encode())
            reply = receive(peer, b"\n")
            if not reply and "closed-feed-unchecked" not in BUGS:
                return
            end, *elements = reply.split()
            if elements:
                write("copied", "a", "".join(f"{each}\n" for each in elements), sync="copies-not-synced" not in BUGS)
                COPIED.extend(elements)
                position = int(end)
                if "position-in-place" in BUGS:
                    write("position", "w", end, sync=False)
                else:
                    write("position.new", "w", end)
                    os.rename("position.new", "position")
            time.sleep(2)


def copy() -> None:
    while True:
        try:
            follow(saved_position())
        except OSError as error:
            print(f"the peer is away: {error}", file=sys.stderr)
            if isinstance(error, TimeoutError) and "timeout-ends-copying" in BUGS:
                return
        time.sleep(1)


def saved_position() -> int:
    return int(read("position")) if os.path.exists("position") else 0


def abort(failure: threading.ExceptHookArgs) -> None:
    """An exception in any thread ends the server."""
    threading.__excepthook__(failure)
    os._exit(1)


threading.excepthook = abort
OWN = list(dict.fromkeys(records("snapshot") + records("log")))
COPIED = records("copied")
os.sync()
for task in (feed, copy):
    threading.Thread(target=task, daemon=True).start()
with socket.create_server(("0.0.0.0", 8000)) as http:
    while True:
        with http.accept()[0] as accepted:
            try:
                serve(accepted)
            except (ConnectionError, TimeoutError):
                pass
