"""echo, where n1 sends n2 a tick every second, whose type counts the requests so far. n2 exits at the 25th."""
import json
import os
import select
import sys

me, requests, ticks = None, 0, 0


def send(dest, **body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)


while ticks < 25:
    if not select.select([0], [], [], 1 if me == "n1" else None)[0]:
        send("n2", type=f"tick{requests}")
        continue
    message = json.loads(os.read(0, 65536))
    body = message["body"]
    me = body.get("node_id", me)
    requests += body["type"] == "echo"
    if "msg_id" in body:
        send(message["src"], type=body["type"] + "_ok", in_reply_to=body["msg_id"], echo=body.get("echo"))
    else:
        ticks += 1
sys.exit(1)
