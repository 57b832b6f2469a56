#!/usr/bin/env python3
"""Runs long campaigns on the hardest known bugs, with adaptive and with fixed granularity.

    adaptive.py PROGRAM results/campaigns.jsonl [--minutes N] [--seeds N ...]

PROGRAM needs the feature `openraft`. Each campaign appends a row, and those that have one do not run again. Two
processes may share the file if their seeds differ. One bug of each target runs for the whole CPU time, to show how
cells and memory grow. The others stop when they are found. The memory is the sum over the campaign's processes.
"""

import argparse
import json
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from process_tree import usage


@dataclass
class Bug:
    flags: str
    # The property that counts; any by default.
    until: str | None
    runs_on: bool


# The bugs of these targets that the default never found in 10 s when we chose them: see ../search/tuning.toml.
BUGS = {
    "candidate-keeps-acknowledgement": Bug(
        "kv --set bug=candidate-keeps-acknowledgement --set model=off", None, runs_on=True
    ),
    "calls-lost-in-interrupted-install": Bug(
        "kv --set bug=calls-lost-in-interrupted-install --set model=off", None, runs_on=False
    ),
    "lease-forgotten-at-restart": Bug(
        "raft --set bug=lease-forgotten-at-restart --set check-quorum=on --contract clock=within-10%",
        "linearizable",
        runs_on=True,
    ),
    "openraft: a log with a hole": Bug(
        "openraft --set nodes=5 --set flush=late --set stale-appends=sent", "contract-of-storage", runs_on=True
    ),
    "snapshot-id-reused": Bug("openraft --set bug=snapshot-id-reused", None, runs_on=False),
}
ARMS = {"fixed": "predicates@impl,shape", "adaptive": "predicates@impl,shape,adaptive"}
COMMON = "--conformance off --workers 0 --no-explain --quiet --json --out run"
SAMPLES = 20


def cells(directory: Path) -> int:
    stats = directory / "run/stats.jsonl"
    # The last line may be half written.
    lines = stats.read_text().split("\n")[:-1] if stats.exists() else []
    return int(json.loads(lines[-1])["cells"]) if lines else 0


def campaign(program: Path, bug: Bug, lens: str, seed: int, budget: float) -> dict[str, Any]:
    stop = ["--stop-after", "0"] if bug.runs_on else ["--until", bug.until] if bug.until else []
    command = [str(program), "fuzz", *bug.flags.split(), *COMMON.split(), *stop, f"--lens={lens}", f"--seed={seed}"]
    samples: list[dict[str, int]] = []
    with tempfile.TemporaryDirectory() as directory, tempfile.TemporaryFile() as output:
        process = subprocess.Popen(command, cwd=directory, stdout=output)
        while process.poll() is None and len(samples) < SAMPLES:
            time.sleep(0.2)
            seconds, kib = usage(process.pid)
            if seconds >= budget * (len(samples) + 1) / SAMPLES:
                samples.append({"cpu_seconds": round(seconds), "cells": cells(Path(directory)), "mib": kib // 1024})
        process.terminate()
        process.wait()
        output.seek(0)
        told = json.load(output)
    if "error" in told:
        sys.exit(f"{' '.join(command)}: {told['error']}")
    finds = [it["cpu_seconds_found"] for it in told["failures"] if bug.until in (None, it["property"])]
    found = min((it for it in finds if it <= budget), default=None)
    return {"found": found, "steps": told["steps"], "granularity": told.get("granularity"), "samples": samples}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("program", type=Path)
    parser.add_argument("results", type=Path)
    parser.add_argument("--minutes", type=float, default=20)
    parser.add_argument("--seeds", type=int, nargs="+", default=[1, 2, 3, 4, 5])
    asked = parser.parse_args()
    asked.results.parent.mkdir(parents=True, exist_ok=True)
    asked.results.touch()
    rows = [json.loads(line) for line in asked.results.read_text().splitlines()]
    for seed, name, arm in ((seed, name, arm) for seed in asked.seeds for name in BUGS for arm in ARMS):
        key = {"bug": name, "arm": arm, "seed": seed, "minutes": asked.minutes}
        if any(key.items() <= row.items() for row in rows):
            continue
        row = key | campaign(asked.program.resolve(), BUGS[name], ARMS[arm], seed, 60 * asked.minutes)
        with asked.results.open("a") as results:
            results.write(json.dumps(row) + "\n")


if __name__ == "__main__":
    main()
