# A correct counter that sends its state every 5 seconds, as in Maelstrom's tutorial.
import json
import os
import select
import time


def send(src, dest, body):
    print(json.dumps({"src": src, "dest": dest, "body": body}), flush=True)


me, nodes, counts, due, rest = None, [], {}, time.time() + 5, b""
while True:
    if select.select([0], [], [], max(0, due - time.time()))[0]:
        data = os.read(0, 65536)
        if not data:
            break
        *lines, rest = (rest + data).split(b"\n")
        for m in map(json.loads, lines):
            b = m["body"]
            t = b["type"]
            me = m["dest"]
            if t == "init":
                nodes = b["node_ids"]
            if t == "add":
                counts[me] = counts.get(me, 0) + b["delta"]
            if t == "state":
                for n, c in b["counts"].items():
                    counts[n] = max(c, counts.get(n, 0))
            else:
                send(
                    me,
                    m["src"],
                    {
                        "type": t + "_ok",
                        "in_reply_to": b["msg_id"],
                        **({"value": sum(counts.values())} if t == "read" else {}),
                    },
                )
    if time.time() >= due:
        due = time.time() + 5
        for n in nodes:
            if n != me:
                send(me, n, {"type": "state", "counts": counts})
