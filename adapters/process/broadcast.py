#!/usr/bin/env python3
"""Broadcast that survives partitions: a node repeats each message to a neighbor until that has acknowledged it.

With --bug, one neighbor's acknowledgement ends the repetition for all: whoever missed the message never gets it.
"""

import json
import sys
import threading
import time

RETRY_SECONDS = 0.05
BUG = "--bug" in sys.argv

lock = threading.Lock()
me = None
neighbors = []
messages = set()
unacknowledged = {}  # by message: the neighbors that have not acknowledged it


def send(dest, body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)


def reply(request, **body):
    body["in_reply_to"] = request["body"]["msg_id"]
    send(request["src"], body)


def learn(message, source):
    """Remembers a new message and tells the neighbors, but for the one it came from."""
    if message in messages:
        return
    messages.add(message)
    others = {neighbor for neighbor in neighbors if neighbor != source}
    if others:
        unacknowledged[message] = others
        gossip(message)


def gossip(message):
    for neighbor in sorted(unacknowledged[message]):
        send(neighbor, {"type": "gossip", "message": message})


def acknowledged(message, neighbor):
    waiting = unacknowledged.get(message, set())
    waiting.discard(neighbor)
    if not waiting or BUG:
        unacknowledged.pop(message, None)


def retry():
    while True:
        time.sleep(RETRY_SECONDS)
        with lock:
            for message in sorted(unacknowledged):
                gossip(message)


def handle(request):
    global me, neighbors
    body = request["body"]
    kind = body["type"]
    if kind == "init":
        me = body["node_id"]
        threading.Thread(target=retry, daemon=True).start()
        reply(request, type="init_ok")
    elif kind == "topology":
        neighbors = body["topology"][me]
        reply(request, type="topology_ok")
    elif kind == "broadcast":
        learn(body["message"], None)
        reply(request, type="broadcast_ok")
    elif kind == "read":
        reply(request, type="read_ok", messages=sorted(messages))
    elif kind == "gossip":
        send(request["src"], {"type": "gossip_ok", "message": body["message"]})
        learn(body["message"], request["src"])
    elif kind == "gossip_ok":
        acknowledged(body["message"], request["src"])


for line in sys.stdin:
    with lock:
        handle(json.loads(line))
