# Broadcast over a star. The hub is n0, the first node of every Maelstrom run with --node-count.
import json
import sys


def send(src, dest, body):
    print(json.dumps({"src": src, "dest": dest, "body": body}), flush=True)


seen, nodes = set(), []
for line in sys.stdin:
    m = json.loads(line)
    b = m["body"]
    me = m["dest"]
    out = {}
    if b["type"] == "init":
        nodes = b["node_ids"]
    if b["type"] in ("broadcast", "pass") and b["message"] not in seen:
        seen.add(b["message"])
        for n in nodes if me == "n0" else ["n0"]:
            if n != me:
                send(me, n, {"type": "pass", "message": b["message"]})
    if b["type"] == "read":
        out = {"messages": sorted(seen)}
    if "msg_id" in b:
        send(me, m["src"], {"type": b["type"] + "_ok", "in_reply_to": b["msg_id"], **out})
