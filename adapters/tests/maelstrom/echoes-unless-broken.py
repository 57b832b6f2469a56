"""A sound echo node with a goal for each value. It refuses every request if BROKEN is set."""

import json
import os
import sys

for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    reply = {"type": body["type"] + "_ok", "echo": body.get("echo")}
    if body["type"] == "echo" and "BROKEN" in os.environ:
        reply = {"type": "error", "code": 11}
        for number in range(10):
            print(f"misrule: sometimes refuses-{number} true", file=sys.stderr, flush=True)
    elif body["type"] == "echo":
        value = body["echo"].split()[-1]
        print(f"misrule: sometimes echoes-{value} true", file=sys.stderr, flush=True)
    reply["in_reply_to"] = body["msg_id"]
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
