"""A counter in seq-kv. The bug: an add reads the sum and writes the new one, without cas."""
import itertools
import json
import sys

me, numbers, then = None, itertools.count(1), {}


def send(dest, **body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)


def ask(done, **body):
    number = next(numbers)
    then[number] = done
    send("seq-kv", msg_id=number, **body)


def fresh_sum(done):
    # After a write of its own, seq-kv shows this node no older state.
    read = lambda _: ask(lambda reply: done(reply.get("value", 0)), type="read", key="sum")
    ask(read, type="write", key=me, value=next(numbers))


def serve(client, body):
    reply = lambda **more: send(client, type=body["type"] + "_ok", in_reply_to=body["msg_id"], **more)
    if body["type"] == "add":
        fresh_sum(lambda old: ask(lambda _: reply(), type="write", key="sum", value=old + body["delta"]))
    elif body["type"] == "read":
        fresh_sum(lambda value: reply(value=value))
    else:
        reply()


for line in sys.stdin:
    message = json.loads(line)
    me, body = message["dest"], message["body"]
    if "in_reply_to" in body:
        then.pop(body["in_reply_to"])(body)
    else:
        serve(message["src"], body)
