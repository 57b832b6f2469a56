"""unique-ids, from a source of chance that misrule does not seed."""

import json
import sys

for line in sys.stdin:
    message = json.loads(line)
    with open("/proc/sys/kernel/random/uuid") as file:
        body = {"type": message["body"]["type"] + "_ok", "in_reply_to": message["body"]["msg_id"], "id": file.read()}
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": body}), flush=True)
