"""A node for the workload echo that does something wrong at its first request: the argument says what."""

import json
import mmap
import os
import sys

# Sanitizers reserve terabytes at the start, which no node may be blamed for. 0x4000 is MAP_NORESERVE.
reserved = mmap.mmap(-1, 1 << 43, flags=mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS | 0x4000)
misdeed = sys.argv[1]
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    if body["type"] == "echo":
        if misdeed == "remembers":
            with open("file", "a") as file:
                file.write(".")
            body["echo"] = os.stat("file").st_size
        elif misdeed == "dies":
            raise KeyError("x")
        elif misdeed == "logs":
            print("got an echo", flush=True)
        elif misdeed == "is-silent":
            continue
        elif misdeed == "lies":
            message["dest"] = "n7"
    reply = {**body, "type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
