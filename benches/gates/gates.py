#!/usr/bin/env python3
"""Measures whether misrule tells a second bug from an open one, and whether it notices that a fixed bug is back.

    gates.py run PROGRAM TARGET... [--seed N] [--pairs N] [--more N] [--jobs JOB,JOB] [--out DIR] > results.csv
    gates.py guards PROGRAM TARGET... [--seed N] [--out DIR] > guards.csv
    gates.py table < results.csv
    gates.py table < guards.csv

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
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
JOBS = ("allow-known", "against", "stop-after")
BOTH = "--stop-after=0"
# `guards` searches for each bug for at most this many times the budget.
GUARD_TIMES = 3
COLUMNS = {
    "run": ("target", "open", "added", "gate", "exit_code", "failures", "new_properties", "shows_alone", "owners"),
    "guards": ("target", "bug", "property", "fixed_exit_code", "sound_exit_code", "back_exit_code", "back_outcomes"),
}

Summary = dict[str, Any]
Row = tuple[object, ...]


@dataclass(frozen=True)
class Target:
    """Either a published crate, which has `like`, or a project beside this script, which has `folder` and `bugs`."""

    unit: str
    # A bug must show by itself within this budget.
    budget: int
    # The night and each job have this many times that budget.
    longer: int = 3
    pairs: int = 10
    # The bug of the search benchmark whose setup all campaigns have.
    like: str = ""
    folder: str = ""
    bugs: str = ""


TARGETS = {
    "raft": Target("--steps", 150_000, like="raft-06"),
    "omnipaxos": Target("--steps", 300_000, like="omnipaxos-01"),
    "redb": Target("--steps", 15_000, like="redb-01"),
    "raft-io-log": Target("--steps", 150_000, like="raft-io-01"),
    "raftbare-log": Target("--steps", 150_000, like="raftbare-03"),
    "openraft": Target("--steps", 40_000, like="openraft-03"),
    "store": Target(
        "--executions",
        20,
        folder="server",
        bugs="no-sync cas-not-logged first-record-wins cas-keeps-cache",
    ),
    "jobs": Target(
        "--executions",
        30,
        longer=1,
        pairs=7,
        folder="jobs",
        bugs="batch-in-memory delete-before-work consumer-dies stale-pid-file never-reconnects",
    ),
    "mirror": Target(
        "--executions",
        30,
        longer=1,
        pairs=3,
        folder="mirror",
        bugs="snapshot-lacks-last copies-not-synced timeout-ends-copying position-in-place closed-feed-unchecked",
    ),
    "counter": Target(
        "--executions",
        30,
        longer=1,
        pairs=12,
        folder="counter",
        bugs="ack-covers-earlier gives-up retry-thread-dies remembers-only-last second-ack-crashes",
    ),
}


@dataclass(frozen=True)
class Subject:
    """A target, with the program and the flags that fuzz it."""

    program: Path
    name: str
    target: Target
    setup: list[str]
    bugs: list[str]

    def build(self, folder: Path, bugs: list[str]) -> Path:
        """Gives the project in this folder exactly these bugs, and returns its program."""
        folder.mkdir(parents=True, exist_ok=True)
        if self.target.folder:
            shutil.copytree(HERE / self.target.folder, folder, dirs_exist_ok=True)
            (folder / "bugs").write_text(",".join(bugs))
        program = folder / "program"
        program.write_text(f'#!/bin/sh\nUNDO={",".join(bugs)} exec {shlex.quote(str(self.program))} "$@"\n')
        program.chmod(0o755)
        return program

    def call(self, folder: Path, bugs: list[str], *words: str) -> tuple[int, Summary]:
        """Runs a command on the code with these bugs, and adds it to the folder's log."""
        command = [str(self.build(folder, bugs)), *words, "--json"]
        ran = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
        (folder / "runs").mkdir(exist_ok=True)
        with (folder / "runs/commands.log").open("a") as log:
            log.write(f"$ {shlex.join(words)}  # bugs={','.join(bugs)} exit={ran.returncode}\n{ran.stderr}{ran.stdout}")
        # The destructors of a broken database may abort before the replay has printed its verdict.
        if words[0] == "replay" and ran.returncode < 0:
            return ran.returncode, {"fingerprint": None, "property": None}
        if ran.returncode not in (0, 1, 2, 3):
            raise SystemExit(f"{command} with {bugs}: {ran.stderr}{ran.stdout}")
        return ran.returncode, json.loads(ran.stdout)

    def fuzz(self, folder: Path, bugs: list[str], seed: int, *flags: str, times: int = 0) -> tuple[int, Summary]:
        """Runs a campaign of so many times the budget, or else of the night's length."""
        budget = f"{self.target.unit}={self.target.budget * (times or self.target.longer)}"
        options = (*self.setup, budget, f"--seed={seed}", "--workers=1", "--quiet", *flags)
        return self.call(folder, bugs, "fuzz", self.name, *options)

    def finds(self, folder: Path, bugs: list[str], seed: int, times: int = 0) -> bool:
        return self.fuzz(folder, bugs, seed, "--no-explain", times=times)[0] == 1

    def open_bug(self, folder: Path, bug: str, seed: int, *flags: str, times: int = 0) -> list[Summary]:
        """Keeps all failures of a campaign as the bug `open`, and returns them."""
        _, told = self.fuzz(folder, [bug], seed, "--out=runs/night", *flags, times=times)
        failures: list[Summary] = told["failures"]
        if failures and self.call(folder, [bug], "keep", "runs/night", "--bug=open")[0] != 0:
            raise SystemExit(f"keep has failed in {folder}")
        return failures

    def owner(self, folder: Path, bugs: list[str], failure: Summary) -> str:
        """Names the bug with which alone the schedule fails: `a|b` if each will do, and `-` if neither."""
        replays = {bug: self.call(folder, [bug], "replay", failure["path"], "--no-trace")[1] for bug in bugs}
        for likeness in ("fingerprint", "property"):
            if owners := [bug for bug in bugs if replays[bug][likeness] == failure[likeness]]:
                return "|".join(owners)
        return "-"


def subject_of(program: Path, name: str) -> Subject:
    target = TARGETS[name]
    if target.folder:
        return Subject(program, name, target, [], target.bugs.split())
    bugs = tomllib.loads((HERE.parent / "search/test.toml").read_text())["bug"]
    like = next(bug for bug in bugs if bug["name"] == target.like)
    setup = [f"--set={key}={value}" for key, value in like["set"].items() if key != "undo"]
    names = [bug["name"] for bug in bugs if bug["target"] == name]
    return Subject(program, name, target, [*setup, f"--contract={like['contract']}"], names)


def draw_pairs(subject: Subject, scratch: Path, seed: int, more: int) -> list[tuple[int, tuple[str, ...]]]:
    """Numbers the target's pairs, or instead so many more that this draw has left out."""
    if subject.fuzz(scratch, [], seed, "--no-explain")[0] != 0:
        raise SystemExit(f"{subject.name} does not pass without a planted bug")
    found = [bug for bug in subject.bugs if subject.finds(scratch, [bug], seed, times=1)]
    print(f"{subject.name}: {len(found)} of {len(subject.bugs)} bugs show: {' '.join(found)}", file=sys.stderr)
    pairs: list[tuple[str, ...]] = list(itertools.permutations(found, 2))
    dice = random.Random(seed)
    drawn = sorted(dice.sample(pairs, min(subject.target.pairs, len(pairs))))
    if not more:
        return list(enumerate(drawn, start=1))
    rest = [pair for pair in pairs if pair not in drawn]
    return list(enumerate(sorted(dice.sample(rest, min(more, len(rest)))), start=len(drawn) + 1))


def job(subject: Subject, project: Path, bugs: list[str], seed: int, flag: str) -> Row:
    """Runs one campaign. The first of the bugs is the open one."""
    code, told = subject.fuzz(project, bugs, seed, flag)
    new = [failure for failure in told["failures"] if not failure["known"]]
    owners = [subject.owner(project, bugs, failure) for failure in new] if bugs[1:] else []
    # A second bug that this campaign does not even reach by itself is too rare for any rule.
    missed = bugs[1:] and bugs[1] not in owners
    alone = int(subject.finds(project.with_name("alone"), bugs[1:], seed)) if missed else ""
    names = (subject.name, bugs[0], "".join(bugs[1:]), flag if flag == BOTH else flag.split("=")[0])
    properties = " ".join(failure["property"] for failure in new)
    return (*names, code, len(told["failures"]), properties, alone, " ".join(owners))


def measure_pairs(subject: Subject, scratch: Path, seed: int, more: int, jobs: list[str]) -> Iterator[Row]:
    for number, (known, added) in draw_pairs(subject, scratch / "screen", seed, more):
        project, base = scratch / known, scratch / f"{known}-base"
        base_program = subject.build(base, [known])
        against = f"--against={base if subject.target.folder else base_program}"
        flags = {"allow-known": "--allow-known", "against": against}
        gates = [flag for name, flag in flags.items() if name in jobs]
        if gates and not project.exists():
            subject.open_bug(project, known, seed, BOTH)
        for gate, bugs in itertools.product(gates, ([known], [known, added])):
            yield job(subject, project, bugs, seed + number, gate)
        if "stop-after" in jobs:
            yield job(subject, scratch / f"{known}+{added}", [known, added], seed + number, BOTH)


def measure_guards(subject: Subject, scratch: Path, seed: int) -> Iterator[Row]:
    """A bug that the campaign does not find gets a row without results."""
    for bug in subject.bugs:
        project = scratch / bug
        failures = subject.open_bug(project, bug, seed, times=GUARD_TIMES)
        if not failures:
            yield (subject.name, bug, "", "", "", "", "")
            continue
        fixed, _ = subject.call(project, [], "regress", "--workers=1", "--fixed=open")
        sound, _ = subject.call(project, [], "regress", "--workers=1")
        back, told = subject.call(project, [bug], "regress", "--workers=1")
        outcomes = " ".join(schedule["outcome"] for schedule in told["results"])
        yield (subject.name, bug, failures[0]["property"], fixed, sound, back, outcomes)


def measure(asked: argparse.Namespace, out: Path) -> None:
    writer = csv.writer(sys.stdout, lineterminator="\n")
    writer.writerow(COLUMNS[asked.command])
    for name in asked.targets:
        subject, scratch = subject_of(asked.program.resolve(), name), out / name
        if asked.pairs:
            subject = replace(subject, target=replace(subject.target, pairs=asked.pairs))
        if scratch.exists():
            raise SystemExit(f"{scratch} exists already")
        if asked.command == "guards":
            rows = measure_guards(subject, scratch, asked.seed)
        else:
            rows = measure_pairs(subject, scratch, asked.seed, asked.more, asked.jobs.split(","))
        for row in rows:
            writer.writerow(row)
            sys.stdout.flush()


def verdicts(row: dict[str, str]) -> Iterator[tuple[str, bool]]:
    """Yields each claim that a row tests, and whether it holds."""
    if "bug" in row:
        yield "guards: found", bool(row["property"])
        if row["property"]:
            yield "guards: green after the fix", row["fixed_exit_code"] == row["sound_exit_code"] == "0"
            yield "guards: red with the bug back", row["back_exit_code"] == "1"
    elif row["gate"] == BOTH:
        yield f"{BOTH}: both reported", {row["open"], row["added"]} <= set(row["owners"].split())
    elif row["added"]:
        yield f"{row['gate']}: red", row["exit_code"] == "1"
    # A green gate that has met no failure says nothing about the rules.
    elif row["failures"] != "0":
        yield f"{row['gate']}: green", row["exit_code"] == "0"


def table() -> None:
    counts: dict[tuple[str, str], list[bool]] = defaultdict(list)
    for row in csv.DictReader(sys.stdin):
        for (claim, holds), target in itertools.product(verdicts(row), (row["target"], "all")):
            counts[claim, target].append(holds)
    for (claim, target), rights in sorted(counts.items()):
        print(f"{claim} in {sum(rights)} of {len(rights)} on {target}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("command", choices=("run", "guards", "table"))
    parser.add_argument("program", type=Path, nargs="?")
    parser.add_argument("targets", nargs="*", help=", ".join(TARGETS))
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--pairs", type=int, default=0, help="draw so many pairs, in place of each target's own number")
    parser.add_argument("--more", type=int, default=0, help="run so many of the pairs that the seed does not draw")
    parser.add_argument("--jobs", default=",".join(JOBS), help="the jobs of each pair (default: %(default)s)")
    parser.add_argument("--out", type=Path, help="keep the projects here, each with its commands in runs/commands.log")
    asked = parser.parse_intermixed_args()
    if asked.command == "table":
        table()
        return
    if not asked.targets:
        parser.error("name a program and at least one target")
    if unknown := (set(asked.targets) - set(TARGETS)) | (set(asked.jobs.split(",")) - set(JOBS)):
        parser.error(f"no such target or job: {', '.join(sorted(unknown))}")
    with tempfile.TemporaryDirectory() as scratch:
        measure(asked, (asked.out or Path(scratch)).resolve())


if __name__ == "__main__":
    main()
