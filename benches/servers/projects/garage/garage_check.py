"""Checks that no read returns a value that an acknowledged write had replaced before the read began.

A power loss may undo a recent write, so a write that began before one counts as not acknowledged from then on.
"""

import json
import math
import sys
from collections.abc import Iterator
from typing import Any, NamedTuple


class Call(NamedTuple):
    number: int
    key: int
    value: object
    began: float
    ended: float


history = [json.loads(line) for line in sys.stdin]
ends = {entry["call"]: at for at, entry in enumerate(history) if entry["type"] in ("ok", "fail")}
crashes = [at for at, entry in enumerate(history) if entry["type"] == "fault" and entry["f"] == "crash"]
writes: list[Call] = []
reads: list[Call] = []
for began, entry in enumerate(history):
    if entry["type"] != "invoke":
        continue
    number, args = entry["call"], entry["value"]
    end: dict[str, Any] = history[ends[number]] if number in ends else {"type": "info"}
    if entry["f"] in ("put", "delete") and end["type"] != "fail":
        writes.append(Call(number, args["key"], args.get("value"), began, ends.get(number, math.inf)))
    elif entry["f"] == "get" and end["type"] == "ok":
        reads.append(Call(number, args["key"], end["value"].get("value"), began, ends[number]))
    elif entry["f"] == "dump" and end["type"] == "ok":
        reads += [Call(number, key, value, began, ends[number]) for key, value in enumerate(end["value"]["value"])]


def safe(write: Call, until: float) -> bool:
    return not any(write.began < crash < until for crash in crashes)


def failures(read: Call) -> Iterator[tuple[str, str]]:
    earlier = [it for it in writes if it.key == read.key and it.began < read.ended]
    sources = [it for it in [Call(0, read.key, None, -1, -1), *earlier] if it.value == read.value]
    seen = f"call {read.number} read {read.value or 'nothing'} from key {read.key}"
    if not sources:
        yield "reads-are-written", f"{seen}, which nobody wrote"
    for write in earlier:
        follows = all(it.ended < write.began and (it.number == 0 or safe(it, write.ended)) for it in sources)
        if follows and write.ended < read.began and safe(write, read.ended):
            yield "read-after-write", f"{seen}, after call {write.number} had replaced that"


verdict = {"verdict": "pass"}
if found := next((failure for read in reads for failure in failures(read)), None):
    verdict = {"verdict": "fail", "property": found[0], "message": found[1]}
print(json.dumps(verdict))
