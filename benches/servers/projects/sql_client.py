"""Runs list-append transactions, each on a connection of its own: sql_client.py DRIVER ISOLATION."""

import importlib
import json
import os
import sys
import threading
from contextlib import closing
from typing import Any

NO_EFFECT = 11
DRIVER = importlib.import_module(sys.argv[1])
ISOLATION = sys.argv[2].replace("-", " ")
OPTIONS, ON_CONFLICT = {
    "psycopg2": ({"database": "postgres", "gssencmode": "disable"}, "on conflict (k) do update set"),
    "pymysql": ({"database": "t"}, "on duplicate key update"),
}[sys.argv[1]]
APPEND = f"insert into lists values (%s, %s) {ON_CONFLICT} v = concat(lists.v, ' ', %s)"


def perform(cursor: Any, function: str, key: int, value: int | None) -> list[object]:
    if function == "append":
        cursor.execute(APPEND, [key, value, value])
        return [function, key, value]
    cursor.execute("select v from lists where k = %s", [key])
    row = cursor.fetchone()
    return [function, key, list(map(int, row[0].split())) if row else []]


def answer(request: dict[str, Any]) -> None:
    reply = {"in_reply_to": request["msg_id"], "type": "error", "code": NO_EFFECT}
    try:
        with closing(DRIVER.connect(host="127.0.0.1", user="test", connect_timeout=2, **OPTIONS)) as database:
            cursor = database.cursor()
            cursor.execute(f"set transaction isolation level {ISOLATION}")
            done = [perform(cursor, *operation) for operation in request["txn"]]
            # A commit that fails may still have taken effect.
            del reply["code"]
            database.commit()
            reply |= {"type": "txn_ok", "txn": done}
    except (DRIVER.Error, OSError) as error:
        reply["text"] = str(error)
    os.write(1, json.dumps(reply).encode() + b"\n")


for line in sys.stdin:
    threading.Thread(target=answer, args=[json.loads(line)]).start()
