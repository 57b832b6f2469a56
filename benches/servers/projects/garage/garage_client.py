"""Sends each request to this node's S3 port. An object repeats its value, so a damaged one shows."""

import hashlib
import hmac
import json
import os
import socket
import sys
import threading
import time
from typing import Any

Json = dict[str, Any]

NO_EFFECT = 11
KEYS = 2
KEY_ID = "GK" + "0" * 24
SECRET = "0" * 64
LINES = {"small": 1, "large": 500}


def signed_head(method: str, path: str, body: bytes) -> bytes:
    now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
    digest = hashlib.sha256(body).hexdigest()
    headers = [f"host:{socket.gethostname()}", f"x-amz-content-sha256:{digest}", f"x-amz-date:{now}"]
    names = "host;x-amz-content-sha256;x-amz-date"
    scope = f"{now[:8]}/garage/s3/aws4_request"
    request = hashlib.sha256("\n".join([method, path, "", *headers, "", names, digest]).encode()).hexdigest()
    key = f"AWS4{SECRET}".encode()
    for part in [*scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{request}"]:
        key = hmac.digest(key, part.encode(), "sha256")
    proof = f"authorization:AWS4-HMAC-SHA256 Credential={KEY_ID}/{scope},SignedHeaders={names},Signature={key.hex()}"
    lines = [f"{method} {path} HTTP/1.0", *headers, proof, f"content-length:{len(body)}", "", ""]
    return "\r\n".join(lines).encode()


def ask(method: str, key: int, body: bytes = b"") -> bytes | None:
    with socket.create_connection(("127.0.0.1", 3900), timeout=2) as server:
        server.sendall(signed_head(method, f"/test/{key}", body) + body)
        reply = b"".join(iter(lambda: server.recv(65536), b""))
    head, _, content = reply.partition(b"\r\n\r\n")
    if b"<Code>NoSuchKey<" in content:
        return None
    if not head.startswith(b"HTTP/1.0 20"):
        raise ConnectionError(content.decode(errors="replace") or "no reply")
    if method == "GET" and f"content-length: {len(content)}".encode() not in head.split(b"\r\n"):
        raise ConnectionError("the object is cut short")
    return content


def get(key: int) -> int | str | None:
    content = ask("GET", key)
    if content is None:
        return None
    first = content[:8]
    whole = first.isdigit() and content in [first * count for count in LINES.values()]
    return int(first) if whole else "garbage"


def perform(request: Json) -> Json:
    match request["type"]:
        case "dump":
            return {"value": [get(key) for key in range(KEYS)]}
        case "get":
            return {"value": get(request["key"])}
        case "put":
            ask("PUT", request["key"], b"%08d" % request["value"] * LINES[request["size"]])
        case "delete":
            ask("DELETE", request["key"])
    return {}


def answer(request: Json) -> None:
    try:
        reply = {"type": request["type"] + "_ok", **perform(request)}
    except ConnectionRefusedError as error:
        reply = {"type": "error", "code": NO_EFFECT, "text": str(error)}
    except OSError as error:
        reply = {"type": "error", "text": str(error)}
    with output:
        os.write(1, json.dumps({**reply, "in_reply_to": request["msg_id"]}).encode() + b"\n")


output = threading.Lock()
for line in sys.stdin:
    threading.Thread(target=answer, args=[json.loads(line)]).start()
