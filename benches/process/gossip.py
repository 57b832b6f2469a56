"""A broadcast node that gossips on a timer. gossip.go and gossip.rs do the same.

    gossip.py [BUG [MILLISECONDS]]

Every 500 ms it sends each neighbor the messages that the neighbor has not acknowledged.
BUG is `none`, `send-once` (never repeats a message) or `give-up` (stops after the third attempt). Both bugs need lost messages.
"""

import json
import math
import sys
import threading
import time
from typing import Any

ATTEMPTS = {"none": math.inf, "send-once": 1, "give-up": 3}


class Node:
    def __init__(self, attempts: float) -> None:
        self.attempts = attempts
        self.name = ""
        self.messages: set[int] = set()
        # By neighbor and message: how often it was sent.
        self.unacknowledged: dict[str, dict[int, int]] = {}

    def send(self, dest: str, **body: object) -> None:
        print(json.dumps({"src": self.name, "dest": dest, "body": body}), flush=True)

    def learn(self, message: int, source: str) -> None:
        if message not in self.messages:
            self.messages.add(message)
            for neighbor, waiting in self.unacknowledged.items():
                if neighbor != source:
                    waiting[message] = 0

    def gossip(self) -> None:
        for neighbor, waiting in sorted(self.unacknowledged.items()):
            messages = sorted(waiting)
            for message in messages:
                waiting[message] += 1
                if waiting[message] == self.attempts:
                    del waiting[message]
            if messages:
                self.send(neighbor, type="gossip", messages=messages)

    def handle(self, source: str, body: dict[str, Any]) -> None:
        kind = body["type"]
        reply = {}
        if kind == "init":
            self.name = body["node_id"]
        elif kind == "topology":
            self.unacknowledged = {neighbor: dict.fromkeys(self.messages, 0) for neighbor in body["topology"][self.name]}
        elif kind == "broadcast":
            self.learn(body["message"], source)
        elif kind == "read":
            reply["messages"] = sorted(self.messages)
        elif kind == "gossip":
            for message in body["messages"]:
                self.learn(message, source)
            self.send(source, type="gossip_ok", messages=body["messages"])
            return
        elif kind == "gossip_ok":
            for message in body["messages"]:
                self.unacknowledged[source].pop(message, None)
            return
        self.send(source, type=f"{kind}_ok", in_reply_to=body["msg_id"], **reply)


def main(bug: str = "none", milliseconds: str = "500") -> None:
    node, lock, seconds = Node(ATTEMPTS[bug]), threading.Lock(), int(milliseconds) / 1000

    def tick() -> None:
        while True:
            time.sleep(seconds)
            with lock:
                node.gossip()

    threading.Thread(target=tick, daemon=True).start()
    for line in sys.stdin:
        message = json.loads(line)
        with lock:
            node.handle(message["src"], message["body"])


if __name__ == "__main__":
    main(*sys.argv[1:])
