#!/usr/bin/env python3
"""An echo node for two nodes, n0 and n1. It tells the other one of each request, and refuses every second one.

It behaves differently once the file in its second argument exists, which n1 creates at its first start.
n0 then replies with another value. With `ends` as its first argument, n1 ends at that first start.
"""

import json
import sys
from pathlib import Path

mode, mark = sys.argv[1], Path(sys.argv[2])
is_first = not mark.exists()


def send(src: str, dest: str, **body: object) -> None:
    print(json.dumps({"src": src, "dest": dest, "body": body}), flush=True)


requests = 0
for line in sys.stdin:
    message = json.loads(line)
    me, sender, body = message["dest"], message["src"], message["body"]
    if body["type"] == "init":
        if me == "n1" and is_first:
            mark.touch()
            if mode == "ends":
                sys.exit(3)
        send(me, sender, type="init_ok", in_reply_to=body["msg_id"])
    elif body["type"] == "echo":
        print(f"{me} is asked", file=sys.stderr, flush=True)
        send(me, "n1" if me == "n0" else "n0", type="asked")
        requests += 1
        if requests % 2 == 0:
            send(me, sender, type="error", code=11, in_reply_to=body["msg_id"])
        else:
            is_wrong = me == "n0" and not is_first
            send(me, sender, type="echo_ok", echo="other" if is_wrong else body["echo"], in_reply_to=body["msg_id"])
