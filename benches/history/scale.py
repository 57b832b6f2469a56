#!/usr/bin/env python3
"""Measures `misrule history` on generated histories: seconds and peak memory, as CSV.

    benches/history/scale.py target/release/misrule --sizes 10000 100000 1000000

Clients work concurrently on a correct object, so every verdict should be `pass`.
Some operations end with an unknown outcome; half of those took effect.

The histories are EDN, with 5 clients and 1% unknown outcomes. results/scale.csv has the wall time of one run
each, two at a time.
"""

import argparse
import csv
import json
import os
import random
import subprocess
import sys
import tempfile
import time
from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Protocol


@dataclass
class Call:
    """What a client asks."""

    f: str
    value: Any = None
    key: int | None = None


class Refused(Exception):
    """The operation did not happen."""


class Object(Protocol):
    """Draws calls, and answers them."""

    def draw(self, rng: random.Random, fresh: int) -> Call: ...

    def apply(self, call: Call) -> Any: ...


class Register:
    """Reads and writes of fresh values."""

    def __init__(self) -> None:
        self.value: Any = None

    def draw(self, rng: random.Random, fresh: int) -> Call:
        return Call("read") if rng.random() < 0.5 else Call("write", fresh)

    def apply(self, call: Call) -> Any:
        if call.f == "read":
            return self.value
        if call.f == "cas" and self.value != call.value[0]:
            raise Refused
        self.value = call.value[1] if call.f == "cas" else call.value
        return call.value


class CasRegister(Register):
    """Five values, as in Jepsen's tests."""

    def draw(self, rng: random.Random, fresh: int) -> Call:
        old, new = rng.randrange(5), rng.randrange(5)
        return rng.choice([Call("read"), Call("write", new), Call("cas", [old, new])])


class KeyValue:
    """Ten keys with texts."""

    def __init__(self) -> None:
        self.texts = [""] * 10

    def draw(self, rng: random.Random, fresh: int) -> Call:
        f = rng.choice(["get", "get", "put", "append"])
        return Call(f, None if f == "get" else f"{fresh};", rng.randrange(len(self.texts)))

    def apply(self, call: Call) -> Any:
        key = call.key or 0
        if call.f == "get":
            return self.texts[key]
        self.texts[key] = (self.texts[key] if call.f == "append" else "") + call.value
        return call.value


class Queue:
    """Grows by about a tenth of the operations."""

    def __init__(self) -> None:
        self.values: deque[int] = deque()

    def draw(self, rng: random.Random, fresh: int) -> Call:
        return Call("dequeue") if rng.random() < 0.45 else Call("enqueue", fresh)

    def apply(self, call: Call) -> Any:
        if call.f == "dequeue":
            return self.values.popleft() if self.values else None
        self.values.append(call.value)
        return call.value


class Log:
    """Reads of recent positions. Reads of the whole log are rare, so that the file grows linearly."""

    def __init__(self) -> None:
        self.entries: list[int] = []

    def draw(self, rng: random.Random, fresh: int) -> Call:
        if fresh.bit_count() == 1:
            return Call("read")
        if rng.random() < 0.5:
            return Call("read", max(0, len(self.entries) + rng.randrange(-5, 2)))
        return Call("append", fresh)

    def apply(self, call: Call) -> Any:
        if call.f == "append":
            self.entries.append(call.value)
            return call.value
        if call.value is None:
            return list(self.entries)
        return self.entries[call.value] if call.value < len(self.entries) else None


class Mutex:
    """One lock."""

    def __init__(self) -> None:
        self.is_held = False

    def draw(self, rng: random.Random, fresh: int) -> Call:
        return Call(rng.choice(["acquire", "release"]))

    def apply(self, call: Call) -> Any:
        if self.is_held == (call.f == "acquire"):
            raise Refused
        self.is_held = not self.is_held
        return None


class Database:
    """Transactions on four keys. With `rotates`, keys are retired as in Elle, so that lists stay short."""

    def __init__(self, write: str, rotates: bool) -> None:
        self.write, self.rotates = write, rotates
        self.values: dict[int, Any] = {}

    def draw(self, rng: random.Random, fresh: int) -> Call:
        first = fresh // 20 if self.rotates else 0
        parts = []
        for part in range(rng.randint(1, 4)):
            key = first + rng.randrange(4)
            parts.append(["r", key, None] if rng.random() < 0.5 else [self.write, key, 4 * fresh + part])
        return Call("txn", parts)

    def apply(self, call: Call) -> Any:
        done = []
        for f, key, value in call.value:
            if f != "r":
                self.values[key] = [*self.values.get(key, []), value] if f == "append" else value
            done.append([f, key, self.values.get(key) if f == "r" else value])
        return done


class Bank:
    """Eight accounts, which are never overdrawn."""

    def __init__(self) -> None:
        self.balances = [10] * 8

    def draw(self, rng: random.Random, fresh: int) -> Call:
        transfer = [rng.randrange(8), rng.randrange(8), rng.randint(1, 5)]
        return Call("read") if rng.random() < 0.5 else Call("transfer", transfer)

    def apply(self, call: Call) -> Any:
        if call.f == "read":
            return list(self.balances)
        source, target, amount = call.value
        if self.balances[source] < amount:
            raise Refused
        self.balances[source] -= amount
        self.balances[target] += amount
        return call.value


class Counter:
    """Only grows."""

    def __init__(self) -> None:
        self.count = 0

    def draw(self, rng: random.Random, fresh: int) -> Call:
        return Call("read") if rng.random() < 0.5 else Call("add", rng.randrange(5))

    def apply(self, call: Call) -> Any:
        if call.f == "read":
            return self.count
        self.count += call.value
        return call.value


class Set:
    """Reads are rare, so that the file grows linearly."""

    def __init__(self) -> None:
        self.elements: list[int] = []

    def draw(self, rng: random.Random, fresh: int) -> Call:
        return Call("read") if fresh.bit_count() == 1 else Call("add", fresh)

    def apply(self, call: Call) -> Any:
        if call.f == "read":
            return list(self.elements)
        self.elements.append(call.value)
        return call.value


OBJECTS: dict[str, Callable[[], Object]] = {
    "register": Register,
    "cas-register": CasRegister,
    "kv": KeyValue,
    "queue": Queue,
    "log": Log,
    "mutex": Mutex,
    "multi-register": lambda: Database("w", rotates=False),
    "list-append": lambda: Database("append", rotates=True),
    "rw-register": lambda: Database("w", rotates=True),
    "bank": Bank,
    "counter": Counter,
    "set-full": Set,
}


def events(target: Object, size: int, options: argparse.Namespace) -> Iterator[dict[str, Any]]:
    """Each operation takes effect at one moment between its two events."""
    rng = random.Random(options.seed)
    processes = list(range(options.clients))
    asked: dict[int, Call] = {}
    done: dict[int, tuple[str, Any]] = {}
    begun = 0
    while begun < size or asked:
        client = rng.randrange(options.clients)
        process = processes[client]
        if client not in asked:
            if begun == size:
                continue
            begun += 1
            call = asked[client] = target.draw(rng, begun)
            kind, value = "invoke", call.value
        elif client not in done:
            call = asked[client]
            is_unknown = rng.random() < options.unknown
            try:
                if not is_unknown or rng.random() < 0.5:
                    done[client] = ("ok", target.apply(call))
            except Refused:
                done[client] = ("fail", call.value)
            if is_unknown:
                done[client] = ("info", call.value)
            continue
        else:
            call, (kind, value) = asked.pop(client), done.pop(client)
            if kind == "info":
                processes[client] += options.clients
        key = {} if call.key is None else {"key": call.key}
        yield {"type": kind, "process": process, "f": call.f, **key, "value": value}


def edn(event: dict[str, Any]) -> str:
    """The event as Jepsen writes it. Commas are white space in EDN."""
    fields = (
        f":{name} :{value}" if name in ("type", "f") else f":{name} {json.dumps(value).replace('null', 'nil')}"
        for name, value in event.items()
    )
    return "{" + ", ".join(fields) + "}"


def measure(command: list[str]) -> tuple[str, float, int]:
    """The last line of output, the seconds, and the peak memory in MB."""
    with tempfile.TemporaryFile("w+") as output:
        start = time.monotonic()
        child = subprocess.Popen(command, stdout=output)
        _, status, usage = os.wait4(child.pid, 0)
        seconds = time.monotonic() - start
        child.returncode = os.waitstatus_to_exitcode(status)
        output.seek(0)
        lines = output.read().splitlines() or [""]
    return lines[-1], seconds, usage.ru_maxrss * (1 if sys.platform == "darwin" else 1024) // 10**6


def generate(path: Path, spec: str, size: int, options: argparse.Namespace) -> None:
    """Writes the history in a child, since a command's peak memory includes that of the process that started it."""
    if child := os.fork():
        if os.waitpid(child, 0)[1] != 0:
            sys.exit(f"cannot generate {path}")
        return
    spell: Callable[[dict[str, Any]], str] = edn if options.format == "edn" else json.dumps
    with path.open("w") as file:
        for index, event in enumerate(events(OBJECTS[spec](), size, options)):
            print(spell(event if options.format == "misrule" else {"index": index, **event}), file=file)
    os._exit(0)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("misrule", help="the binary")
    parser.add_argument("--specs", nargs="+", choices=OBJECTS, default=list(OBJECTS))
    parser.add_argument("--sizes", nargs="+", type=int, default=[10**4, 10**5, 10**6], help="operations")
    parser.add_argument("--clients", type=int, default=5)
    parser.add_argument("--unknown", type=float, default=0.01, help="share of unknown outcomes")
    parser.add_argument("--format", choices=["edn", "json", "misrule"], default="edn")
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    rows = csv.writer(sys.stdout, lineterminator="\n")
    rows.writerow(["spec", "operations", "file_mb", "verdict", "steps", "seconds", "peak_mb"])
    verdicts = set()
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "history")
        for spec in options.specs:
            for size in options.sizes:
                generate(path, spec, size, options)
                total = ["--total", str(sum(Bank().balances))] if spec == "bank" else []
                line, seconds, peak = measure([options.misrule, "history", str(path), "--spec", spec, *total])
                fields = dict(word.split("=", 1) for word in line.split() if "=" in word)
                verdict, megabytes = fields.get("verdict", "error"), f"{path.stat().st_size / 10**6:.1f}"
                rows.writerow([spec, size, megabytes, verdict, fields.get("steps"), f"{seconds:.2f}", peak])
                sys.stdout.flush()
                verdicts.add(verdict)
    return 0 if verdicts == {"pass"} else 1


if __name__ == "__main__":
    sys.exit(main())
