"""An echo node that shows its count to a specification, in the way that its argument names."""

import json
import sys
import threading
import time

HOW = sys.argv[1]
lock = threading.Lock()
count = 0


def tell(**fields: object) -> None:
    print("misrule:", json.dumps(fields), file=sys.stderr, flush=True)


def send(src: str, dest: str, **body: object) -> None:
    print(json.dumps({"src": src, "dest": dest, "body": body}), flush=True)


def tick(me: str) -> None:
    """Writes to both streams in turn, so that a step which ends in between shows."""
    global count
    with lock:
        count += 1
        tell(event="Tick", args=[int(me[1:])])
        send(me, me, type="tick", count=count)
        sum(range(2_000))
        tell(view={"count": count})


def keep_ticking(me: str) -> None:
    while True:
        time.sleep(0.001)
        tick(me)


for line in sys.stdin:
    message = json.loads(line)
    body, me = message["body"], message["dest"]
    with lock:
        if body["type"] != "tick":
            send(me, message["src"], type=body["type"] + "_ok", in_reply_to=body["msg_id"], echo=body.get("echo"))
        tell(view={"count": count})
    if body["type"] == "init" and HOW == "timer":
        threading.Thread(target=keep_ticking, args=[me], daemon=True).start()
    elif body["type"] == "echo" and HOW == "repr":
        print("misrule:", {"event": "Tick"}, file=sys.stderr, flush=True)
