#!/usr/bin/env python3
"""Runs a target for 15 CPU minutes with varied settings, and prints a row for each failure.

    soak.py TARGET PROGRAM DIRECTORY [--minutes N] [--arm NAME | --nodes N...] > results/TARGET.csv
    soak.py SERVER PROGRAM DIRECTORY [--minutes N] --project PROJECT [--set SETTING] > ROWS.csv

PROGRAM is a release build of misrule, or of a project in adapters/examples. Half of the time varies
everything. A known bug can hide a false failure of the same fingerprint, so the other half avoids the known bugs,
where settings can. The time includes minimizing. Fill in the column `cause` from the reports in DIRECTORY.
The same command continues after a campaign was stopped with SIGTERM.
"""

import argparse
import csv
import ctypes
import json
import math
import os
import subprocess
import sys
import tomllib
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

SEED = 20261228
INTERRUPTED = 130
PR_SET_CHILD_SUBREAPER = 36
MUTATED = tomllib.loads((Path(__file__).resolve().parent.parent / "mutants/crates.toml").read_text())
AVOIDING = {name: crate["arms"]["varied"] for name, crate in MUTATED.items()}
# A summary, and its CPU seconds.
Campaign = tuple[Any, float]


def adopt_orphans() -> None:
    """The child that holds a worker's snapshots dies with it, and its CPU time goes to whoever waits for it."""
    if ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, ctypes.c_ulong(1), 0, 0, 0) != 0:
        sys.exit("cannot count the CPU time of orphans")


def cpu_seconds() -> float:
    """Of all processes that this script has started, once they have ended."""
    with suppress(ChildProcessError):
        while True:
            os.wait()
    times = os.times()
    return times.children_user + times.children_system


def campaign(program: Path, flags: list[str], directory: Path, budget: float) -> Campaign:
    """`--time` is wall time, so this resumes until the CPU time is spent. Returns the summary and that time."""
    clock = directory.with_suffix(".cpu")
    began = cpu_seconds() - (float(clock.read_text()) if clock.exists() else 0)
    while True:
        start = [*flags, "--seed", str(SEED), "--stop-after", "0", "--out", str(directory)]
        wall = 0.0
        if clock.exists():
            start = ["--resume", str(directory)]
            # The limit is a total over all runs. A summary has only the seconds of its own.
            wall = json.loads((directory / "stats.jsonl").read_text().splitlines()[-1])["seconds"]
        limit = f"{math.ceil(wall + budget - (cpu_seconds() - began)) + 5}s"
        command = [str(program), "fuzz", *start, "--time", limit, "--workers", "1", "--quiet", "--json"]
        done = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
        spent = cpu_seconds() - began
        clock.write_text(str(spent))
        if done.returncode == INTERRUPTED:
            sys.exit(f"stopped after {spent:.0f} CPU seconds")
        if done.returncode not in (0, 1, 2):
            sys.exit(f"exit code {done.returncode}: {done.stdout}")
        if spent >= budget:
            return json.loads(done.stdout), spent


def server_campaigns(program: Path, flags: list[str], directory: Path, budget: float) -> Iterator[Campaign]:
    """Resuming would repeat minutes of a server's executions, so this takes new seeds until the time is spent."""
    seed = SEED
    while budget > 0:
        kept = directory / f"{seed}.json"
        if not kept.exists():
            began = cpu_seconds()
            own = [f"--seed={seed}", f"--out={kept.with_suffix('')}", f"--time={math.ceil(budget) + 30}s"]
            command = [str(program), "fuzz", *flags, *own, "--stop-after=0", "--workers=1", "--quiet", "--json"]
            done = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
            if done.returncode not in (0, 1, 2, INTERRUPTED):
                sys.exit(f"exit code {done.returncode}: {done.stdout}")
            kept.write_text(json.dumps([json.loads(done.stdout), cpu_seconds() - began]))
            if done.returncode == INTERRUPTED:
                sys.exit("stopped")
        summary, spent = json.loads(kept.read_text())
        yield summary, spent
        budget -= spent
        seed += 1


def needed(settings: list[str] | None) -> str:
    """A failure has no list if minimizing ended before it tried the usual values."""
    return "unknown" if settings is None else " ".join(settings)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("target")
    parser.add_argument("program", type=lambda text: Path(text).resolve())
    parser.add_argument("directory", type=lambda text: Path(text).resolve())
    parser.add_argument("--minutes", type=float, default=15)
    which = parser.add_mutually_exclusive_group()
    which.add_argument("--arm", choices=["avoiding", "all"], help="run only this half")
    which.add_argument("--nodes", type=int, nargs="+", help="divide the time among these sizes, and vary nothing")
    which.add_argument("--project", type=Path, help="run this project's campaign, and vary nothing")
    parser.add_argument("--set", action="append", default=[], help="a setting for all arms")
    asked = parser.parse_args()
    adopt_orphans()
    asked.directory.mkdir(parents=True, exist_ok=True)
    arms = {"avoiding": AVOIDING[asked.target]} if asked.target in AVOIDING else {}
    arms["all"] = "--vary all"
    if asked.nodes:
        arms = {f"{nodes}-nodes": f"--set nodes={nodes}" for nodes in asked.nodes}
    if asked.project:
        arms = {"safe": ""}
    os.chdir(asked.project or asked.directory)
    out = csv.writer(sys.stdout, lineterminator="\n")
    counted = ["seed", "executions", "served", "inconclusive"] if asked.project else []
    out.writerow(["arm", "cpu_seconds", "steps", *counted, "failure", "count", "settings", "cause"])
    for arm, flags in arms.items():
        if asked.arm not in (None, arm):
            continue
        directory = asked.directory / f"{asked.target}-{arm}"
        budget = 60 * asked.minutes / len(arms)
        arguments = [asked.target, *flags.split(), *(f"--set={it}" for it in asked.set)]
        job = (asked.program, arguments, directory, budget)
        for summary, spent in server_campaigns(*job) if asked.project else [campaign(*job)]:
            effort = [round(spent), summary["steps"]]
            if counted:
                served = sum(it["succeeded"] for it in summary["requests"])
                effort += [summary["seed"], summary["executions"], served, summary["recovery"]["inconclusive"]]
            rows = [
                [Path(it["path"]).parent.name, it["count"], needed(it["settings_needed"])]
                for it in summary["failures"]
            ]
            out.writerows([arm, *effort, *row, ""] for row in rows or [["", 0, ""]])
            sys.stdout.flush()


if __name__ == "__main__":
    main()
