"""lin-kv with an elected leader that copies its whole store to a majority for each request.

Heartbeats go out every second; a follower stands for election after 3, 4 or 5 s without one. The arguments are `none` or a bug, and how
long such a second is.
  stale-read  a leader answers reads alone, also after it has been deposed
  lost-write  a new leader keeps its own store, not the newest of its voters
"""
import json
import os
import select
import sys
import time

BUG, SECOND = sys.argv[1], float(sys.argv[2])
me, nodes, leader, due = None, [], None, None
term, stamp, store = 0, [0, 0], {}  # stamp: the term and the number of the store's last change
votes, waiting, settled = {}, {}, None  # settled: the last store that a majority has taken from this leader


def send(dest, src=None, **body):
    print(json.dumps({"src": src or me, "dest": dest, "body": body}), flush=True)


def to_others(**body):
    for node in nodes:
        if node != me:
            send(node, term=term, **body)


def rest():
    global due
    due = time.monotonic() + SECOND * (1 if leader == me else 3 + nodes.index(me))


def apply(state, body):
    key = str(body["key"])
    if body["type"] != "write" and key not in state:
        return {"type": "error", "code": 20}
    if body["type"] == "read":
        return {"type": "read_ok", "value": state[key]}
    if body["type"] == "cas" and state[key] != body["from"]:
        return {"type": "error", "code": 22}
    state[key] = body["value" if body["type"] == "write" else "to"]
    return {"type": body["type"] + "_ok"}


def request(client, body):
    global stamp
    if leader is None:
        send(client, type="error", code=11, in_reply_to=body["msg_id"])
    elif leader != me:
        send(leader, src=client, **body)
    elif BUG == "stale-read" and body["type"] == "read" and settled:
        send(client, in_reply_to=body["msg_id"], **apply(settled[1], body))
    else:
        stamp = [term, stamp[1] + 1]
        reply = dict(apply(store, body), in_reply_to=body["msg_id"])
        waiting[stamp[1]] = (client, reply, dict(store), {me})
        to_others(type="copy", stamp=stamp, store=store)


def peer(src, body):
    global term, leader, stamp, store, votes, waiting, settled
    is_new = body["term"] > term
    if is_new:
        term, leader, votes, waiting, settled = body["term"], None, {}, {}, None
        rest()
    if body["term"] < term:
        return
    if body["type"] == "elect" and is_new:
        send(src, type="vote", term=term, stamp=stamp, store=store)
    elif body["type"] == "vote" and votes:
        votes[src] = (body["stamp"], body["store"])
        if 2 * len(votes) > len(nodes):
            print("misrule: sometimes failover", stamp[0] > 0, file=sys.stderr, flush=True)
            if BUG != "lost-write":
                store = max(votes.values(), key=lambda vote: vote[0])[1]
            leader, stamp, votes = me, [term, 0], {}
            tick()
    elif body["type"] == "copy":
        leader, votes = src, {}
        rest()
        if body["stamp"] > stamp:
            stamp, store = body["stamp"], body["store"]
        send(src, type="copied", term=term, number=stamp[1])
    elif body["type"] == "copied":
        for number in [number for number in waiting if number <= body["number"]]:
            client, reply, state, holders = waiting[number]
            holders.add(src)
            if 2 * len(holders) > len(nodes):
                settled = (number, state)
                del waiting[number]
                send(client, **reply)


def tick():
    global term, leader, votes
    if leader == me:
        to_others(type="copy", stamp=stamp, store=store)
    else:
        term, leader, votes = term + 1, None, {me: (stamp, store)}
        to_others(type="elect")
    rest()


unread = b""
while True:
    if not select.select([0], [], [], due and max(0, due - time.monotonic()))[0]:
        tick()
        continue
    *lines, unread = (unread + (os.read(0, 65536) or sys.exit())).split(b"\n")
    for message in map(json.loads, lines):
        src, body = message["src"], message["body"]
        if body["type"] == "init":
            me, nodes = body["node_id"], body["node_ids"]
            print("misrule: sometimes failover false", file=sys.stderr, flush=True)
            send(src, type="init_ok", in_reply_to=body["msg_id"])
            rest()
        elif "term" in body:
            peer(src, body)
        else:
            request(src, body)
