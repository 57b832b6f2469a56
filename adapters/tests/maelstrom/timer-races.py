"""Echoes, and exits if a request comes while its ticker is between two lines of its log."""
import json
import os
import sys
import threading
import time

is_ticking = False


def tick():
    global is_ticking
    while True:
        time.sleep(1)
        is_ticking = True
        os.write(2, b"tick\n")
        os.write(2, b"tock\n")
        is_ticking = False


threading.Thread(target=tick).start()
for line in sys.stdin:
    if is_ticking:
        os._exit(1)
    message = json.loads(line)
    body = dict(message["body"], type=message["body"]["type"] + "_ok", in_reply_to=message["body"]["msg_id"])
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": body}), flush=True)
