"""Echoes, and elects a leader: whoever's random timeout ends first. The bug: two that end close together both lead."""
import json
import os
import random
import select
import sys
import time

me, nodes, leader, due, unread = None, [], None, None, b""


def send(dest, **body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)


while True:
    if not select.select([0], [], [], due and max(0, due - time.monotonic()))[0]:
        leader, due = me, None
        for node in nodes:
            if node != me:
                send(node, type="claim")
        continue
    *lines, unread = (unread + (os.read(0, 65536) or sys.exit())).split(b"\n")
    for message in map(json.loads, lines):
        src, body = message["src"], message["body"]
        if body["type"] == "init":
            me, nodes = body["node_id"], body["node_ids"]
            due = time.monotonic() + random.uniform(1, 2)
            send(src, type="init_ok", in_reply_to=body["msg_id"])
        elif body["type"] == "claim":
            print("misrule: always one-leader", leader != me, file=sys.stderr, flush=True)
            leader, due = src, None
        else:
            send(src, type="echo_ok", in_reply_to=body["msg_id"], echo=body["echo"])
