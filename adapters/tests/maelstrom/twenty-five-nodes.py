# A correct broadcast: floods along the topology, and repeats each message every second until it is acknowledged.
import json
import os
import select
import time


def send(dest, body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)


me, near, seen, owed, rest = None, [], set(), {}, b""
while True:
    if select.select([0], [], [], max(0, min(owed.values()) - time.time()) if owed else None)[0]:
        data = os.read(0, 65536)
        if not data:
            break
        *lines, rest = (rest + data).split(b"\n")
        for m in map(json.loads, lines):
            b = m["body"]
            t = b["type"]
            me = m["dest"]
            if t == "topology":
                near = b["topology"][me]
            if t in ("broadcast", "pass") and b["message"] not in seen:
                seen.add(b["message"])
                owed.update({(n, b["message"]): 0 for n in near if n != m["src"]})
            if t == "pass":
                send(m["src"], {"type": "got", "message": b["message"]})
            elif t == "got":
                owed.pop((m["src"], b["message"]), None)
            else:
                send(
                    m["src"],
                    {
                        "type": t + "_ok",
                        "in_reply_to": b["msg_id"],
                        **({"messages": sorted(seen)} if t == "read" else {}),
                    },
                )
    for (n, x), due in list(owed.items()):
        if due <= time.time():
            owed[n, x] = time.time() + 1
            send(n, {"type": "pass", "message": x})
