"""unique-ids. The argument names what else it does.

  starts    declares a goal that is named after its real start
  writes    the same, and its IDs come from a file that all nodes share
  connects  connects a socket, and repeats an ID
  ticks     tells its peers of each tick, and has a goal for a tick that comes three ticks late
"""

import json
import os
import socket
import sys
import tempfile
import threading
import time
from pathlib import Path

HABIT = sys.argv[1]
START = Path("/proc/sys/kernel/random/uuid").read_text()[:8]


def send(source, dest, **body):
    os.write(1, json.dumps({"src": source, "dest": dest, "body": body}).encode() + b"\n")


def sometimes(goal, holds):
    os.write(2, f"misrule: sometimes {goal} {holds}\n".encode())


def tick(me, nodes):
    while True:
        before = time.monotonic()
        time.sleep(1)
        sometimes("paused", time.monotonic() > before + 4)
        for node in sorted(set(nodes) - {me}):
            send(me, node, type="tick", at=time.monotonic())


def draw():
    if HABIT == "connects":
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as own:
            own.bind("")
            own.connect(own.getsockname())
        return 0
    if HABIT == "writes":
        with Path(tempfile.gettempdir(), "count").open("a") as file:
            file.write("x")
            return file.tell()
    return os.urandom(8).hex()


for message in map(json.loads, sys.stdin):
    body = message["body"]
    if body["type"] == "tick":
        sometimes("delayed", time.monotonic() > body["at"] + 3)
    elif body["type"] == "generate":
        send(message["dest"], message["src"], type="generate_ok", in_reply_to=body["msg_id"], id=draw())
    else:
        send(message["dest"], message["src"], type="init_ok", in_reply_to=body["msg_id"])
        if HABIT == "ticks":
            threading.Thread(target=tick, args=[body["node_id"], body["node_ids"]]).start()
        else:
            sometimes(f"start-{START}", holds=True)
