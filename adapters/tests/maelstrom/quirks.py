"""A counter on n1 alone, to which other nodes pass requests on as they are; also echo and IDs. The argument names a quirk."""

import json
import os
import sys
import threading
import time

quirk = sys.argv[1]
total, greeting, lock = 0, None, threading.Lock()
started, timers = int(time.time()), {}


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
            for _ in range(800):
                time.sleep(0.01)
        if quirk == "computes-in-init":
            while time.process_time() < 0.7:
                pass
        if quirk == "never-ready":
            send(me, "lin-kv", {"type": "read", "key": 0, "msg_id": 1})
            continue
        if quirk == "odd-name":
            with open("/proc/self/comm", "wb") as name:
                name.write("узелсети) S".encode())
        reply(message)
        if quirk == "spins" or (quirk == "forgets" and me == "n2"):
            threading.Thread(target=spin if quirk == "spins" else tick, daemon=True).start()
    elif body["type"] == "hello":
        assert body["large"] == 2**80 + 1
        reply(message)
    elif body["type"] == "hello_ok":
        reply(greeting)
    elif body["type"] in ("tick", "error"):
        pass
    elif body["type"] == "generate":
        total += 1
        reply(message, id=[me, started, total])
    elif body["type"] == "echo":
        # The peer takes 20 ms, and this node gives it 1 s.
        timers[message["src"], body["msg_id"]] = threading.Timer(1, os._exit, [1])
        timers[message["src"], body["msg_id"]].start()
        send(me, "n2" if me == "n1" else "n1", {"type": "ask", "request": message})
    elif body["type"] == "ask":
        threading.Timer(0.02, send, [me, message["src"], {**body, "type": "told"}]).start()
    elif body["type"] == "told":
        timers.pop((body["request"]["src"], body["request"]["body"]["msg_id"])).cancel()
        reply(body["request"], echo=body["request"]["body"]["echo"])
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
