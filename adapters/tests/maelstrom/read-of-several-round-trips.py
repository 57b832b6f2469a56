# A correct counter without timers. Each node keeps its own sum; a read asks the other nodes, one after another.
import json
import sys


def send(src, dest, body):
    print(json.dumps({"src": src, "dest": dest, "body": body}), flush=True)


own, others = 0, []


def go_on(me, r):
    if r["left"]:
        send(me, r["left"].pop(), {"type": "ask", "read": r})
    else:
        send(me, r["client"], {"type": "read_ok", "in_reply_to": r["id"], "value": r["sum"]})


for line in sys.stdin:
    m = json.loads(line)
    b = m["body"]
    t = b["type"]
    me = m["dest"]
    if t == "init":
        others = [n for n in b["node_ids"] if n != me]
    if t == "add":
        own += b["delta"]
    if t in ("init", "add"):
        send(me, m["src"], {"type": t + "_ok", "in_reply_to": b["msg_id"]})
    if t == "read":
        go_on(me, {"client": m["src"], "id": b["msg_id"], "sum": own, "left": others[:]})
    if t == "ask":
        b["read"]["sum"] += own
        send(me, m["src"], {"type": "told", "read": b["read"]})
    if t == "told":
        go_on(me, b["read"])
