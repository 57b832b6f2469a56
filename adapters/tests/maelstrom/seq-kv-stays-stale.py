# Counter: each node writes its own sum under its own key in seq-kv, and reads the keys of the others every 50 ms.
import json
import os
import select
import time


def send(src, dest, body):
    print(json.dumps({"src": src, "dest": dest, "body": body}), flush=True)


me, nodes, sums, asked, n, writing, acks, rest, due = None, [], {}, {}, 0, None, [], b"", 0


def rpc(why, **body):
    global n
    n += 1
    asked[n] = why
    send(me, "seq-kv", {"msg_id": n, **body})


def ok(m, **out):
    send(me, m["src"], {"type": m["body"]["type"] + "_ok", "in_reply_to": m["body"]["msg_id"], **out})


while True:
    if select.select([0], [], [], 0.05)[0]:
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
                ok(m)
            elif t == "add":
                sums[me] = sums.get(me, 0) + b["delta"]
                acks.append(m)
            elif t == "read":
                ok(m, value=sum(sums.values()))
            else:
                why = asked.pop(b["in_reply_to"])
                if t == "read_ok":
                    sums[why] = max(sums.get(why, 0), b["value"])
                if t == "write_ok":
                    for a in writing:
                        ok(a)
                    writing = None
    if acks and writing is None:
        writing, acks = acks, []
        rpc("write", type="write", key=me, value=sums[me])
    if time.time() > due:
        due = time.time() + 0.05
        for o in nodes:
            if o != me and o not in asked.values():
                rpc(o, type="read", key=o)
