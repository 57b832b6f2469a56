"""Echoes, and remembers its replies in case a request comes again. The bug: it knows requests by msg_id, not by client too."""
import json
import sys

replies = {}
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if body["type"] == "echo":
        reply = replies.setdefault(body["msg_id"], dict(reply, echo=body["echo"]))
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
