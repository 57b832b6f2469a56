"""Echoes through lin-kv. The bug: it reads without waiting for its write."""
import json
import sys


def send(source, to, **body):
    print(json.dumps({"src": source, "dest": to, "body": body}), flush=True)


asked = {}
for key, line in enumerate(sys.stdin, 1):
    message = json.loads(line)
    me, body = message["dest"], message["body"]
    if body["type"] == "init":
        send(me, message["src"], type="init_ok", in_reply_to=body["msg_id"])
    elif body["type"] == "echo":
        asked[2 * key + 1] = message
        send(me, "lin-kv", type="write", msg_id=2 * key, key=key, value=body["echo"])
        send(me, "lin-kv", type="read", msg_id=2 * key + 1, key=key)
    elif request := asked.get(body["in_reply_to"]):
        send(me, request["src"], type="echo_ok", in_reply_to=request["body"]["msg_id"], echo=body.get("value"))
