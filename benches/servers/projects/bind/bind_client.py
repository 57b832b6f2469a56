"""A g-set client for DNS with dynamic updates. Each element is an A record of the name set.test."""

import json
import socket
import struct
import sys
import threading
from typing import Any

Message = dict[str, Any]

ZONE = b"\4test\0"
NAME = b"\3set" + ZONE
QUERY, UPDATE = 0, 5
A, SOA, IN = 1, 6, 1
NOERROR, NXDOMAIN = 0, 3
HEADER = struct.Struct("!6H")
OUTPUT = threading.Lock()


def call(opcode: int, question: bytes, *updates: bytes) -> tuple[int, list[int]]:
    """Returns the response code and the answers. Uses TCP, so that long answers are complete."""
    message = HEADER.pack(1, opcode << 11, 1, 0, len(updates), 0) + question + b"".join(updates)
    with socket.create_connection((sys.argv[1], 5300), timeout=2) as server, server.makefile("rb") as stream:
        server.sendall(struct.pack("!H", len(message)) + message)
        (length,) = struct.unpack("!H", stream.read(2))
        reply = stream.read(length)
    _, flags, _, count, _, _ = HEADER.unpack_from(reply)
    # An A record with a compressed name has 12 bytes before its address.
    return flags & 15, list(struct.unpack_from("!" + "12xI" * count, reply, HEADER.size + len(question)))


def ask(request: Message) -> Message:
    if request["type"] == "add":
        record = NAME + struct.pack("!HHIHI", A, IN, 60, 4, request["element"])
        code, _ = call(UPDATE, ZONE + struct.pack("!HH", SOA, IN), record)
        if code == NOERROR:
            return {"type": "add_ok"}
    else:
        code, elements = call(QUERY, NAME + struct.pack("!HH", A, IN))
        if code in (NOERROR, NXDOMAIN):
            return {"type": "read_ok", "value": elements}
    return {"type": "error", "text": f"response code {code}"}


def serve(request: Message) -> None:
    try:
        reply = ask(request)
    except (OSError, struct.error) as error:
        reply = {"type": "error", "text": repr(error)}
    with OUTPUT:
        print(json.dumps(reply | {"in_reply_to": request["msg_id"]}), flush=True)


for line in sys.stdin:
    threading.Thread(target=serve, args=(json.loads(line),)).start()
