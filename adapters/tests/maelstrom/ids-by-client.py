"""Makes IDs from a client's name and a count of its requests. That is right where each client asks only one node."""
import collections
import json
import sys

counts = collections.Counter()
for line in sys.stdin:
    message = json.loads(line)
    client, body = message["src"], message["body"]
    counts[client] += 1
    assert body["type"] == "init" or body["msg_id"] == counts[client]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], "id": [client, counts[client]]}
    print(json.dumps({"src": message["dest"], "dest": client, "body": reply}), flush=True)
