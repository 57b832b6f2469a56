# One-node log that trusts polls to begin at most at the end of the log, like log[offset:] in Go or Rust.
import json
import sys


def send(src, dest, body):
    print(json.dumps({"src": src, "dest": dest, "body": body}), flush=True)


logs, done = {}, {}
for line in sys.stdin:
    m = json.loads(line)
    b = m["body"]
    t = b["type"]
    out = {}
    if t == "send":
        log = logs.setdefault(b["key"], [])
        log.append(b["msg"])
        out = {"offset": len(log) - 1}
    if t == "poll":
        assert all(o <= len(logs.get(k, [])) for k, o in b["offsets"].items()), b
        out = {"msgs": {k: list(enumerate(logs.get(k, [])))[o:] for k, o in b["offsets"].items()}}
    if t == "commit_offsets":
        done.update(b["offsets"])
    if t == "list_committed_offsets":
        out = {"offsets": {k: done[k] for k in b["keys"] if k in done}}
    send(m["dest"], m["src"], {"type": t + "_ok", "in_reply_to": b["msg_id"], **out})
