"""A counter on n1 alone, with a quirk that the argument names. Other nodes pass requests on as they are, as Maelstrom allows."""

import json
import os
import sys
import threading
import time

quirk = sys.argv[1]
total, greeting, lock = 0, None, threading.Lock()


def send(src, dest, body):
    with lock:
        os.write(1, json.dumps({"src": src, "dest": dest, "body": body}).encode() + b"\n")


def reply(message, **fields):
    body = message["body"]
    send(message["dest"], message["src"], {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], **fields})


def spin():
    while True:
        pass


def tick():
    while True:
        time.sleep(1)
        send("n2", "n1", {"type": "tick"})


for line in sys.stdin:
    message = json.loads(line)
    me, body = message["dest"], message["body"]
    if body["type"] == "init" and quirk == "asks-a-peer-in-init" and me == "n1":
        greeting = message
        send(me, "n2", {"type": "hello", "msg_id": 1, "large": 2**80 + 1})
    elif body["type"] == "init":
        if quirk == "sleeps-in-init":
            time.sleep(8)
        reply(message)
        if quirk == "spins" or (quirk == "forgets" and me == "n2"):
            threading.Thread(target=spin if quirk == "spins" else tick, daemon=True).start()
    elif body["type"] == "hello":
        assert body["large"] == 2**80 + 1
        reply(message)
    elif body["type"] == "hello_ok":
        reply(greeting)
    elif body["type"] == "tick":
        pass
    elif me != "n1" and quirk != "forgets":
        send(message["src"], "n1", body)
    elif body["type"] == "add":
        total += body["delta"]
        reply(message)
    elif quirk == "refuses-reads":
        send(me, message["src"], {"type": "error", "code": 20, "in_reply_to": body["msg_id"]})
    else:
        if quirk == "sleeps-in-read":
            time.sleep(3)
        reply(message, value=total)
