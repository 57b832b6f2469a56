"""The API, the worker and the database of a job queue. The file `bugs` beside it names the planted bugs that are on."""

import fcntl
import os
import select
import signal
import socket
import sys
import threading
import time

with open(os.path.join(os.path.dirname(sys.argv[0]), "bugs")) as names:
    BUGS = names.read().split(",")
LEASE_SECONDS = 5
PID_FILE = "/tmp/worker.pid"


class Tables:
    """The jobs that wait, each with the end of its lease, and those that are done."""

    def __init__(self) -> None:
        self.waiting: dict[str, float] = {}
        self.done: set[str] = set()
        self.log = os.open("log", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
        with open("log") as log:
            for line in log:
                self.apply(*line.split())

    def apply(self, command: str, job: str) -> None:
        if command == "insert":
            self.waiting[job] = 0
        else:
            self.waiting.pop(job, None)
        if command == "finish":
            self.done.add(job)

    def answer(self, command: str, job: str = "") -> str:
        if command == "list":
            return f"[{','.join(sorted(self.done))}]"
        if command == "lease":
            job = next((job for job, end in self.waiting.items() if end < time.monotonic()), "")
            if job:
                self.waiting[job] = time.monotonic() + LEASE_SECONDS
            return job
        os.write(self.log, f"{command} {job}\n".encode())
        os.fsync(self.log)
        self.apply(command, job)
        return "ok"


def db() -> None:
    tables, listener = Tables(), socket.create_server(("0.0.0.0", 5000))
    unread: dict[socket.socket, bytes] = {}
    while True:
        for client in select.select([listener, *unread], [], [])[0]:
            if client is listener:
                unread[listener.accept()[0]] = b""
                continue
            try:
                *lines, unread[client] = (unread[client] + receive(client)).split(b"\n")
                for line in lines:
                    client.sendall(f"{tables.answer(*line.decode().split())}\n".encode())
            except OSError:
                del unread[client]
                client.close()


def receive(connection: socket.socket, end: bytes = b"") -> bytes:
    data = b""
    while not data or not data.endswith(end):
        more = connection.recv(9999)
        if not more:
            raise ConnectionResetError("the connection is closed")
        data += more
    return data


class Database:
    """A connection that opens on demand."""

    def __init__(self, reconnects: bool = True) -> None:
        self.connection: socket.socket | None = None
        self.reconnects = reconnects

    def ask(self, query: str) -> str:
        self.connection = self.connection or socket.create_connection(("db", 5000), timeout=3)
        try:
            self.connection.sendall(f"{query}\n".encode())
            return receive(self.connection, b"\n").decode().strip()
        except OSError:
            self.connection.close()
            if self.reconnects:
                self.connection = None
            raise


def api() -> None:
    database, listener = Database("never-reconnects" not in BUGS), socket.create_server(("0.0.0.0", 8000))
    batch: list[str] = []
    while True:
        try:
            if not select.select([listener], [], [], 0.5 if batch else None)[0]:
                while batch:
                    database.ask(f"insert {batch[0]}")
                    del batch[0]
                continue
            with listener.accept()[0] as client:
                client.settimeout(3)
                method, path = receive(client, b"\r\n\r\n").decode().split()[:2]
                body = database.ask("list") if method == "GET" else ""
                if method == "POST" and "batch-in-memory" in BUGS:
                    batch.append(path.split("/")[-1])
                elif method == "POST":
                    database.ask(f"insert {path.split('/')[-1]}")
                client.sendall(f"HTTP/1.0 200 OK\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        except OSError as error:
            print(f"request failed: {error}", file=sys.stderr)


def consume() -> None:
    database = Database()
    transient = (ConnectionRefusedError, TimeoutError) if "consumer-dies" in BUGS else (OSError,)
    while True:
        try:
            if job := database.ask("lease"):
                if "delete-before-work" in BUGS:
                    database.ask(f"delete {job}")
                time.sleep(0.5)
                database.ask(f"finish {job}")
                continue
        except transient as error:
            print(f"will retry: {error}", file=sys.stderr)
        time.sleep(2)


def worker() -> None:
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    lock = os.open(PID_FILE, os.O_WRONLY | os.O_CREAT | (os.O_EXCL if "stale-pid-file" in BUGS else 0))
    fcntl.flock(lock, fcntl.LOCK_EX)
    threading.Thread(target=consume, daemon=True).start()
    signal.sigwait([signal.SIGTERM])
    os.unlink(PID_FILE)


{"api": api, "db": db, "worker": worker}[sys.argv[1]]()
