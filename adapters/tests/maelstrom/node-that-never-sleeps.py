# Echo with a main loop that polls for input without sleeping, as the Raft demo of Maelstrom in Python does.
import json
import select
import sys


def send(src, dest, body):
    print(json.dumps({"src": src, "dest": dest, "body": body}), flush=True)


while True:
    if not select.select([sys.stdin], [], [], 0)[0]:
        continue
    line = sys.stdin.readline()
    if not line:
        break
    m = json.loads(line)
    b = m["body"]
    send(
        m["dest"],
        m["src"],
        {"type": b["type"] + "_ok", "in_reply_to": b["msg_id"], **({"echo": b["echo"]} if "echo" in b else {})},
    )
