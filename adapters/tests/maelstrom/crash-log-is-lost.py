# Echo that crashes now and then, and prints the reason first and the stack after it, as Go, Ruby, Java and Node do.
import json
import random
import sys


def send(src, dest, body):
    print(json.dumps({"src": src, "dest": dest, "body": body}), flush=True)


for line in sys.stdin:
    m = json.loads(line)
    b = m["body"]
    if b["type"] == "echo" and random.random() < 0.002:
        sys.exit("panic: THE REASON\n  in handler\n  in main loop")
    send(
        m["dest"],
        m["src"],
        {"type": b["type"] + "_ok", "in_reply_to": b["msg_id"], **({"echo": b["echo"]} if "echo" in b else {})},
    )
