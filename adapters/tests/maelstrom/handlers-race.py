"""unique-ids, with a thread for each request. The bug: a handler logs between reading the counter and raising it."""

import json
import os
import sys
import threading

count = 0


def handle(message):
    global count
    own = count
    os.write(2, b"drawing an ID\n")
    count = own + 1
    body = {"type": message["body"]["type"] + "_ok", "in_reply_to": message["body"]["msg_id"], "id": own}
    os.write(1, json.dumps({"src": message["dest"], "dest": message["src"], "body": body}).encode() + b"\n")
    threading.Event().wait(1)


for line in sys.stdin:
    threading.Thread(target=handle, args=[json.loads(line)]).start()
