"""A counter for Maelstrom, whose nodes send each other numbered deltas until those are acknowledged.

The file `bugs` beside it names the planted bugs that are on.
"""

import json
import os
import sys
import threading
import time
from collections import Counter

with open(os.path.join(os.path.dirname(sys.argv[0]), "bugs")) as names:
    BUGS = names.read().split(",")


class Node:
    def __init__(self, name: str, nodes: list[str]) -> None:
        self.name = name
        self.peers = [node for node in nodes if node != name]
        self.total = 0
        self.number = 0
        self.seen: dict[str, set[int]] = {peer: set() for peer in self.peers}
        self.unacknowledged: dict[tuple[str, int], int] = {}
        self.retries: Counter[tuple[str, int]] = Counter()

    def send(self, to: str, **body: object) -> None:
        print(json.dumps({"src": self.name, "dest": to, "body": body}), flush=True)

    def add(self, delta: int) -> None:
        self.total += delta
        self.number += 1
        for peer in self.peers:
            self.unacknowledged[peer, self.number] = delta
            self.send(peer, type="delta", number=self.number, delta=delta)

    def merge(self, peer: str, number: int, delta: int) -> None:
        seen = self.seen[peer]
        if "remembers-only-last" in BUGS and number not in seen:
            known, self.seen[peer] = False, {number}
        else:
            known = number in seen
            seen.add(number)
        if not known:
            self.total += delta
        self.send(peer, type="ack", number=number)

    def acknowledged(self, peer: str, number: int) -> None:
        if "second-ack-crashes" in BUGS:
            del self.unacknowledged[peer, number]
        for each in range(1 if "ack-covers-earlier" in BUGS else number, number + 1):
            self.unacknowledged.pop((peer, each), None)

    def retry(self) -> None:
        for (peer, number), delta in list(self.unacknowledged.items()):
            self.retries[peer, number] += 1
            if "gives-up" in BUGS and self.retries[peer, number] > 1:
                continue
            self.send(peer, type="delta", number=number, delta=delta)
        if "retry-thread-dies" in BUGS and len(self.unacknowledged) > 1:
            print("backlog: " + len(self.unacknowledged), file=sys.stderr)  # type: ignore[operator]


def keep_retrying(node: Node) -> None:
    while True:
        time.sleep(0.5)
        with LOCK:
            node.retry()


LOCK = threading.Lock()
for line in sys.stdin:
    message = json.loads(line)
    source, request = message["src"], message["body"]
    with LOCK:
        match request["type"]:
            case "init":
                me = Node(request["node_id"], request["node_ids"])
                threading.Thread(target=keep_retrying, args=[me], daemon=True).start()
                me.send(source, type="init_ok", in_reply_to=request["msg_id"])
            case "add":
                me.add(request["delta"])
                me.send(source, type="add_ok", in_reply_to=request["msg_id"])
            case "read":
                me.send(source, type="read_ok", value=me.total, in_reply_to=request["msg_id"])
            case "delta":
                me.merge(source, request["number"], request["delta"])
            case "ack":
                me.acknowledged(source, request["number"])
