"""A node for the workload echo with a goal and an invariant. With an argument, it misspells a line."""

import json
import sys


def sometimes(name: str, condition: bool) -> None:
    print("misrule: sometimes", name, condition, file=sys.stderr, flush=True)


def always(name: str, condition: bool) -> None:
    print("misrule: always", name, condition, file=sys.stderr, flush=True)


sometimes("second echo", False)
sometimes("impossible", False)
echoes = 0
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    echoes += body["type"] == "echo"
    sometimes("second echo", echoes == 2)
    always("few-echoes", echoes < 3)
    if echoes and sys.argv[1:]:
        print("misrule: sometimes echo", file=sys.stderr, flush=True)
    reply = {**body, "type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
