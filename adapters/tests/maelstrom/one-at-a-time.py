"""g-set for two nodes. An add takes a hundred round trips, and a node ends if it gets a request meanwhile."""

import json
import sys

elements = set()
adding = None


def send(message, **body):
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": body}), flush=True)


def reply(message, **body):
    send(message, type=message["body"]["type"] + "_ok", in_reply_to=message["body"]["msg_id"], **body)


for message in map(json.loads, sys.stdin):
    body = message["body"]
    if body["type"] == "hop":
        elements.add(body["element"])
        if body["left"]:
            send(message, type="hop", element=body["element"], left=body["left"] - 1)
        else:
            reply(adding)
            adding = None
    elif adding:
        sys.exit("two requests at once")
    elif body["type"] == "add":
        adding = message
        send(message | {"src": "n2" if message["dest"] == "n1" else "n1"}, type="hop", element=body["element"], left=199)
    else:
        reply(message, value=sorted(elements))
