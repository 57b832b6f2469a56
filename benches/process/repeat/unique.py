"""A node for unique-ids that shows its chance: see ../repeat.py."""

import json
import os
import random
import sys
import threading
import time
import uuid

LOCK = threading.Lock()


def send(src: str, dest: str, **body: object) -> None:
    chance = f"{uuid.uuid4()} {os.getpid()} {threading.get_native_id()} {time.time_ns()} {id(body)}"
    with LOCK:
        print(json.dumps({"src": src, "dest": dest, "body": {**body, "id": chance}}), flush=True)


def answer(src: str, dest: str, kind: str, number: int) -> None:
    time.sleep(random.uniform(0, 0.004))
    send(dest, src, type=f"{kind}_ok", in_reply_to=number)


def tick(me: str) -> None:
    while True:
        time.sleep(random.uniform(0.15, 0.3))
        send(me, f"n{random.randint(1, 3)}", type="tick")


for line in sys.stdin:
    message = json.loads(line)
    request = message["body"]
    if request["type"] == "init":
        threading.Thread(target=tick, args=(message["dest"],)).start()
    if "msg_id" in request:
        threading.Thread(target=answer, args=(message["src"], message["dest"], request["type"], request["msg_id"])).start()
