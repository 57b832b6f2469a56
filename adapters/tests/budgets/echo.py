"""An echo node that misbehaves at its third request: `echo.py MARKS PLOT`.

Its processes tell each other and the test what they did by files in the directory MARKS.
"""

import json
import os
import sys
import time

marks, plot = sys.argv[1:]


def is_first(mark: str) -> bool:
    """Leaves a mark, and says whether it is new."""
    try:
        os.mkdir(os.path.join(marks, mark))
    except FileExistsError:
        return False
    return True


def sleep() -> None:
    """Keeps the execution from starting: `init` gets no answer."""
    open(os.path.join(marks, "sleeps"), "w").close()
    end = time.monotonic() + 3600
    while time.monotonic() < end:
        time.sleep(0.05)


def lies() -> bool:
    if plot == "crashes":
        sys.exit(f"panic: THE REASON <b>\x1b[2J {os.getpid()}\n\tin handler\n\tin main loop")
    return is_first("lied") or (plot == "lies-twice-then-sleeps" and is_first("lied-again"))


def is_tired() -> bool:
    last = "lied-again" if plot == "lies-twice-then-sleeps" else "lied"
    return plot == "sleeps" or (plot.endswith("then-sleeps") and os.path.exists(os.path.join(marks, last)))


for count, line in enumerate(sys.stdin):
    message = json.loads(line)
    body = message["body"]
    if count == 0 and is_tired():
        sleep()
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], "echo": body.get("echo")}
    if count == 3 and lies():
        print("about to lie", file=sys.stderr, flush=True)
        reply["echo"] = "something else"
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
