"""Validates etcd's example trace and corrupted copies against its own trace specification, as TLC does.

    traces.py tlc DIRECTORY CLASSPATH      adds TLC's missing rows to results/traces.csv
    traces.py misrule DIRECTORY MISRULE    fills in misrule's columns, and exits with 1 if a verdict or a line differs

DIRECTORY is tla/ of github.com/etcd-io/raft, at cdfbeed. CLASSPATH has TLC and the community modules.

There are two copies for each of ten corruptions. Each has it in one receipt of a message, and ends 20 lines later. That line is
drawn from the first 400, since TLC needs ever longer for a line.
TLC needs two CPU hours for the whole trace. Another row checks only that the trace is accepted,
without the invariants and the refinement. The long trace repeats the last round of heartbeats until it has ten times the lines.
Times include the start of the process.
"""

import csv
import json
import random
import re
import sys
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from measured import (
    TIME_IS_UP,
    TLC_FAILURES,
    Job,
    Ran,
    counts_of_tlc,
    run_misrule,
    run_tlc,
)

ROWS = Path(__file__).resolve().parent / "results/traces.csv"
FIELDS = ["verdict", "line", "states", "cpu_seconds", "peak_mib"]
COLUMNS = ["trace", "lines", *(f"{tool}_{field}" for tool in ("tlc", "misrule") for field in FIELDS)]
CPU_SECONDS = 7200
START = "the first 400 lines"
WHOLE = "whole"
ACCEPTED = "whole, only accepted"
LONG = "ten times as long"
# The lines before these only set up the nodes.
CORRUPTED = range(60, 400)
# The field that a corruption raises by one, or negates.
CHANGED = ["state.term", "state.commit", "log", "msg.term", "msg.index", "msg.entries", "msg.reject"]

Event = dict[str, Any]
Row = dict[str, str]


def changed(event: Event, path: str) -> Event:
    name, _, rest = path.partition(".")
    value = event[name]
    return event | {name: changed(value, rest) if rest else not value if isinstance(value, bool) else value + 1}


def corrupted(events: list[Event], how: str, at: int) -> list[Event]:
    own, following = events[at : at + 2]
    moved = {"dropped": [following], "doubled": [own, own, following], "swapped": [following, own]}
    return events[:at] + (moved[how] if how in moved else [changed(own, how), following]) + events[at + 2 : at + 21]


def heartbeats(events: list[Event]) -> list[Event]:
    """The last round between the leader and the node that has last answered it."""

    def last(name: str, node: str, kind: str = "", other: str = "") -> Event:
        of_node = (event for event in reversed(events) if (event["name"], event["nid"]) == (name, node))
        return next(it for it in of_node if not kind or it["msg"]["type"] == kind and other in (it["msg"]["from"], it["msg"]["to"]))

    answer = next(event for event in reversed(events) if event["name"] == "SendAppendEntriesResponse")
    follower, leader = answer["msg"]["from"], answer["msg"]["to"]
    return [
        last("SendAppendEntriesRequest", leader, "MsgHeartbeat", follower),
        last("Ready", leader),
        last("ReceiveAppendEntriesRequest", follower, "MsgHeartbeat", leader),
        last("SendAppendEntriesResponse", follower, "MsgHeartbeatResp", leader),
        last("Ready", follower),
        last("ReceiveAppendEntriesResponse", leader, "MsgHeartbeatResp", follower),
    ]


def traces(directory: Path) -> Iterator[tuple[str, list[Event]]]:
    events = [json.loads(line)["event"] for line in (directory / "example.ndjson").read_text().splitlines()]
    rng = random.Random(1)
    for how in [*CHANGED, "dropped", "doubled", "swapped"]:
        # The specification skips the lines of most responses that are sent, and reads nothing of `Ready`.
        for at in sorted(rng.sample([at for at in CORRUPTED if events[at]["name"].startswith("Receive")], 2)):
            yield f"{how} at {at + 1}", corrupted(events, how, at)
    yield START, events[:400]
    yield ACCEPTED, events
    yield WHOLE, events
    yield LONG, (events + heartbeats(events) * 2 * len(events))[: 10 * len(events)]


def validated(directory: Path, name: str, events: list[Event], tool: Callable[[Job], Ran]) -> Ran:
    with tempfile.TemporaryDirectory() as scratch:
        trace = Path(scratch, "trace.ndjson")
        trace.write_text("".join(json.dumps({"tag": "trace", "event": event}) + "\n" for event in events))
        module = directory / "Traceetcdraft.tla"
        config = Path(scratch, "Trace.cfg")
        text = module.with_suffix(".cfg").read_text()
        config.write_text(re.sub(r"(?ms)^PROPERTIES\s+etcdSpec|^INVARIANTS.*", "", text) if name == ACCEPTED else text)
        return tool(Job(module, config, CPU_SECONDS, variables={"JSON": str(trace)}))


def row_of(tool: str, ran: Ran) -> Row:
    if tool == "tlc":
        verdict = "fail" if ran.code in TLC_FAILURES else ""
        lines = re.findall(r"^/\\ l = (\d+)$", ran.out, re.MULTILINE)
        states = counts_of_tlc(ran)[0]
    else:
        verdict = "fail" if ran.code == 1 else ""
        result = json.loads(ran.out or '{"states": 0, "properties": []}')
        lines = [str(it["line"]) for it in result["properties"] if it.get("line")]
        states = result["states"]
    verdict = verdict or ("pass" if ran.code == 0 else "timeout" if ran.code == TIME_IS_UP else "error")
    values = [verdict, "".join(lines[-1:]), str(states), f"{ran.cpu_seconds:.2f}", str(ran.peak_mib)]
    return {f"{tool}_{field}": value for field, value in zip(FIELDS, values, strict=True)}


def record(directory: Path, tool: str, run: Callable[[Job], Ran]) -> list[Row]:
    rows = {row["trace"]: row for row in csv.DictReader(ROWS.read_text().splitlines())} if ROWS.exists() else {}
    for name, events in traces(directory):
        row = rows.setdefault(name, {"trace": name, "lines": str(len(events))})
        if tool == "misrule" or name not in (WHOLE, LONG) and not row.get("tlc_verdict"):
            row |= row_of(tool, validated(directory, name, events, run))
            with ROWS.open("w") as file:
                out = csv.DictWriter(file, COLUMNS, lineterminator="\n")
                out.writeheader()
                out.writerows(rows.values())
    return list(rows.values())


def compare(rows: list[Row]) -> int:
    compared = [row for row in rows if row.get("tlc_verdict") in ("pass", "fail")]
    wrong = [row["trace"] for row in compared if any(row[f"tlc_{it}"] != row[f"misrule_{it}"] for it in ("verdict", "line"))]
    wrong += [row["trace"] for row in rows if row["trace"] in (START, ACCEPTED, WHOLE, LONG) and row["misrule_verdict"] != "pass"]
    refused = sum(row["tlc_verdict"] == "fail" for row in compared)
    print(f"{len(rows)} traces; TLC decides {len(compared)} and refuses {refused}; {len(wrong)} are wrong", *wrong, sep="\n")
    return int(bool(wrong) or not compared)


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["tlc", etcd, classpath]:
            record(Path(etcd).resolve(), "tlc", lambda job: run_tlc(classpath, job))
        case ["misrule", etcd, program]:
            sys.exit(compare(record(Path(etcd).resolve(), "misrule", lambda job: run_misrule(Path(program), job))))
        case _:
            sys.exit(__doc__)
