# A log that refuses every send, and answers the rest with nothing.
import json
import sys


def send(src, dest, body):
    print(json.dumps({"src": src, "dest": dest, "body": body}), flush=True)


for line in sys.stdin:
    m = json.loads(line)
    b = m["body"]
    t = b["type"]
    out = {"type": t + "_ok", **{"poll": {"msgs": {}}, "list_committed_offsets": {"offsets": {}}}.get(t, {})}
    if t == "send":
        out = {"type": "error", "code": 13, "text": "broken"}
    send(m["dest"], m["src"], {"in_reply_to": b["msg_id"], **out})
