# Echo that writes a key to lin-kv before it answers init, as many counters do to create their key.
import json
import sys


def send(src, dest, body):
    print(json.dumps({"src": src, "dest": dest, "body": body}), flush=True)


for line in sys.stdin:
    m = json.loads(line)
    b = m["body"]
    me = m["dest"]
    if b["type"] == "init":
        init = m
        send(me, "lin-kv", {"type": "write", "msg_id": 1, "key": me, "value": 0})
    elif b["type"] == "write_ok":
        send(me, init["src"], {"type": "init_ok", "in_reply_to": init["body"]["msg_id"]})
    else:
        send(me, m["src"], {"type": "echo_ok", "in_reply_to": b["msg_id"], "echo": b["echo"]})
