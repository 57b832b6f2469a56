#!/usr/bin/env python3
"""Measures whether a gate is green while a bug is open, and red once a second bug is added.

    gates.py run PROGRAM TARGET... [--seed N] > results.csv
    gates.py table < results.csv

README.md has the method.
"""

import argparse
import csv
import itertools
import json
import random
import shlex
import shutil
import subprocess
import sys
import tempfile
import tomllib
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
SERVER = "store"
SERVER_BUGS = ["no-sync", "cas-not-logged", "first-record-wins", "cas-keeps-cache"]
# For each target, the bug whose setup all its campaigns have, and the budget in which a bug must show by itself.
TARGETS = {
    "raft": ("raft-06", "--steps", 150_000),
    "omnipaxos": ("omnipaxos-01", "--steps", 300_000),
    "redb": ("redb-01", "--steps", 15_000),
    "raft-io-log": ("raft-io-01", "--steps", 150_000),
    "raftbare-log": ("raftbare-03", "--steps", 150_000),
    "openraft": ("openraft-03", "--steps", 40_000),
    SERVER: ("", "--executions", 20),
}
PAIRS = 10
# The night and each gate have this many times that budget.
LONGER = 3
COLUMNS = ("target", "open", "added", "gate", "exit_code", "failures", "new_properties", "shows_alone")

Summary = dict[str, Any]


@dataclass(frozen=True)
class Subject:
    """A target, with the program and the flags that fuzz it."""

    program: Path
    target: str
    setup: list[str]
    bugs: list[str]

    def build(self, folder: Path, bugs: list[str]) -> Path:
        """Makes a project with these bugs, and returns its program."""
        shutil.copytree(HERE / "server", folder, dirs_exist_ok=True)
        (folder / "bugs").write_text(",".join(bugs))
        program = folder / "program"
        program.write_text(f'#!/bin/sh\nUNDO={",".join(bugs)} exec {shlex.quote(str(self.program))} "$@"\n')
        program.chmod(0o755)
        return program

    def fuzz(self, folder: Path, bugs: list[str], seed: int, times: int, *flags: str) -> tuple[int, Summary]:
        _, unit, amount = TARGETS[self.target]
        budget = [unit, str(amount * times), "--seed", str(seed), "--workers", "1"]
        command = [str(self.build(folder, bugs)), "fuzz", self.target, *self.setup, *budget, *flags]
        ran = subprocess.run([*command, "--json", "--quiet"], cwd=folder, capture_output=True, text=True, check=False)
        if ran.returncode not in (0, 1, 2):
            raise SystemExit(f"{command}: {ran.stderr}")
        return ran.returncode, json.loads(ran.stdout)


def subject_of(program: Path, target: str) -> Subject:
    if target == SERVER:
        return Subject(program, target, [], SERVER_BUGS)
    bugs = tomllib.loads((HERE.parent / "search/test.toml").read_text())["bug"]
    like = next(bug for bug in bugs if bug["name"] == TARGETS[target][0])
    setup = [f"--set={name}={value}" for name, value in like["set"].items() if name != "undo"]
    names = [bug["name"] for bug in bugs if bug["target"] == target]
    return Subject(program, target, [*setup, f"--contract={like['contract']}"], names)


def draw_pairs(subject: Subject, scratch: Path, seed: int) -> list[tuple[str, ...]]:
    if subject.fuzz(scratch, [], seed, LONGER, "--no-minimize")[0] != 0:
        raise SystemExit(f"{subject.target} does not pass without a planted bug")
    found = [bug for bug in subject.bugs if subject.fuzz(scratch, [bug], seed, 1, "--no-minimize")[0] == 1]
    pairs: list[tuple[str, ...]] = list(itertools.permutations(found, 2))
    return sorted(random.Random(seed).sample(pairs, min(PAIRS, len(pairs))))


def measure(subject: Subject, scratch: Path, seed: int) -> Iterator[tuple[object, ...]]:
    for number, (known, added) in enumerate(draw_pairs(subject, scratch / "screen", seed), start=1):
        project, base = scratch / known, scratch / f"{known}-base"
        if not project.exists():
            subject.fuzz(project, [known], seed, LONGER, "--stop-after=0", "--out=night")
            keep = [str(project / "program"), "keep", "night", "--bug", "open"]
            subprocess.run(keep, cwd=project, capture_output=True, check=True)
        base_program = subject.build(base, [known])
        against = f"--against={base if subject.target == SERVER else base_program}"
        # A second bug that this campaign does not even reach by itself is too rare for any rule.
        alone = subject.fuzz(scratch / "alone", [added], seed + number, LONGER, "--no-minimize")[0] == 1
        for gate, bugs in itertools.product(("--allow-known", against), ([known], [known, added])):
            code, told = subject.fuzz(project, bugs, seed + number, LONGER, gate)
            new = " ".join(failure["property"] for failure in told["failures"] if not failure["known"])
            names = (subject.target, known, "".join(bugs[1:]), gate.split("=")[0])
            yield (*names, code, len(told["failures"]), new, int(alone) if bugs[1:] else "")


def run(program: Path, targets: list[str], seed: int) -> None:
    writer = csv.writer(sys.stdout, lineterminator="\n")
    writer.writerow(COLUMNS)
    for target in targets:
        with tempfile.TemporaryDirectory() as scratch:
            for row in measure(subject_of(program, target), Path(scratch), seed):
                writer.writerow(row)
                sys.stdout.flush()


def table() -> None:
    """A green gate that has met no failure says nothing about the rules, and is left out."""
    counts: dict[tuple[str, str, str], list[bool]] = defaultdict(list)
    for row in csv.DictReader(sys.stdin):
        wanted, code = ("red", "1") if row["added"] else ("green", "0")
        for target in (row["target"], "all") if row["added"] or row["failures"] != "0" else ():
            counts[row["gate"], wanted, target].append(row["exit_code"] == code)
    for (gate, wanted, target), rights in sorted(counts.items()):
        print(f"{gate}: {wanted} in {sum(rights)} of {len(rights)} on {target}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("command", choices=("run", "table"))
    parser.add_argument("program", type=Path, nargs="?")
    parser.add_argument("targets", nargs="*")
    parser.add_argument("--seed", type=int, default=1)
    arguments = parser.parse_intermixed_args()
    if arguments.command == "table":
        table()
    else:
        run(arguments.program.resolve(), arguments.targets, arguments.seed)


if __name__ == "__main__":
    main()
