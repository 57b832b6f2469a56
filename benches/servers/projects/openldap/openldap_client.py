"""A lin-kv client for LDAP. The value of key K is the description of the entry ou=K."""

import json
import socket
import sys
import threading
from typing import Any

Message = dict[str, Any]

# Tags and result codes of RFC 4511.
BOOLEAN, INTEGER, STRING, ENUMERATED, SEQUENCE, SET, PRESENT = 0x01, 0x02, 0x04, 0x0A, 0x30, 0x31, 0x87
SEARCH, ENTRY, MODIFY, ADD = 0x63, 0x64, 0x66, 0x68
ADD_VALUE, DELETE_VALUE, REPLACE_VALUE = 0, 1, 2
SUCCESS, NO_SUCH_VALUE, NO_SUCH_ENTRY, ENTRY_EXISTS = 0, 16, 32, 68

ERRORS = {NO_SUCH_ENTRY: 20, NO_SUCH_VALUE: 22, ENTRY_EXISTS: 11}
OUTPUT = threading.Lock()


def encode(tag: int, *parts: bytes) -> bytes:
    body = b"".join(parts)
    assert len(body) < 128, "only BER's short lengths are supported"
    return bytes([tag, len(body)]) + body


def decode(element: bytes) -> list[bytes]:
    """Returns the children of a BER element, each with its tag and length."""
    children, rest = [], element[2:]
    while rest:
        children.append(rest[: 2 + rest[1]])
        rest = rest[2 + rest[1] :]
    return children


def string(value: object) -> bytes:
    return encode(STRING, str(value).encode())


def attribute(name: str, value: object) -> bytes:
    return encode(SEQUENCE, string(name), encode(SET, string(value)))


def change(kind: int, value: int) -> bytes:
    return encode(SEQUENCE, encode(ENUMERATED, bytes([kind])), attribute("description", value))


def call(operation: int, *fields: bytes) -> tuple[int, int | None]:
    """Returns the result code, and the value if a search finds one."""
    with socket.create_connection(("127.0.0.1", 3890), timeout=2) as server, server.makefile("rb") as stream:
        server.sendall(encode(SEQUENCE, encode(INTEGER, b"\1"), encode(operation, *fields)))
        head = stream.read(2)
        body = stream.read(head[1])
    if len(body) != head[1] or head[1] >= 128:
        raise ValueError("the reply is truncated or too long")
    reply = decode(head + body)[1]
    if reply[0] != ENTRY:
        return decode(reply)[0][2], None
    _, attributes = decode(reply)
    _, values = decode(decode(attributes)[0])
    return SUCCESS, int(decode(values)[0][2:])


def ask(request: Message) -> Message:
    entry = string(f"ou={request['key']}")
    if request["type"] == "read":
        # The search covers only this entry, follows no aliases, and has no limits.
        options = [encode(tag, b"\0") for tag in (ENUMERATED, ENUMERATED, INTEGER, INTEGER, BOOLEAN)]
        wanted = encode(SEQUENCE, string("description"))
        code, value = call(SEARCH, entry, *options, encode(PRESENT, b"objectClass"), wanted)
        if code == SUCCESS:
            return {"type": "read_ok", "value": value}
    elif request["type"] == "cas":
        changes = change(DELETE_VALUE, request["from"]), change(ADD_VALUE, request["to"])
        code, _ = call(MODIFY, entry, encode(SEQUENCE, *changes))
    else:
        code, _ = call(MODIFY, entry, encode(SEQUENCE, change(REPLACE_VALUE, request["value"])))
        if code == NO_SUCH_ENTRY:
            kind = attribute("objectClass", "organizationalUnit")
            code, _ = call(ADD, entry, encode(SEQUENCE, kind, attribute("description", request["value"])))
    if code == SUCCESS:
        return {"type": request["type"] + "_ok"}
    if code in ERRORS:
        return {"type": "error", "code": ERRORS[code]}
    return {"type": "error", "text": f"LDAP result {code}"}


def serve(request: Message) -> None:
    try:
        reply = ask(request)
    except (OSError, IndexError, ValueError) as error:
        reply = {"type": "error", "text": repr(error)}
    with OUTPUT:
        print(json.dumps(reply | {"in_reply_to": request["msg_id"]}), flush=True)


for line in sys.stdin:
    threading.Thread(target=serve, args=(json.loads(line),)).start()
