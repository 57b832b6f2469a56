#!/usr/bin/env python3
"""Finds the steps of failing schedules that the search rarely takes by itself.

    cliffs.py measure PROGRAM SCHEDULE... > results/NAME.csv
    cliffs.py list results/NAME.csv

`measure` cuts each schedule before its last step, then before the one before, and so on. From each cut, the
search runs branches with all its mutators, and we count those that break the schedule's property. It stops at a
cut from which none does. A *cliff* is a step that multiplies this chance by ten or more: a move is missing there.
`list` prints each schedule's cliffs. The method sees only the last ones; once those are gone, measure again.
It overstates a cliff at a step with a crash point, since the mutator `aim` needs that step's cell.

results/known.csv is of the schedules in adapters/tests/planted and docs/trophies.
Do not run it on the even bugs of ../experiments/held-out.toml: nothing may be tuned on those.
"""

import argparse
import csv
import json
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import groupby, pairwise
from pathlib import Path

# A cut gets more branches until ten have failed.
BRANCHES = (200, 3_000)
ENOUGH = 10
CLIFF = 10
HEADER = ("misrule", "target", "set", "contract", "seed")
RECORDED = ("expect", "trace", "#")


@dataclass
class Schedule:
    header: list[str]
    steps: list[str]
    broken: str

    @classmethod
    def read(cls, path: Path) -> "Schedule":
        lines = [line.partition(" #")[0].strip() for line in path.read_text().splitlines()]
        steps = [line for line in lines if line and not line.startswith(HEADER + RECORDED)]
        broken = next(line.split()[2] for line in lines if line.startswith("expect fail"))
        return cls([line for line in lines if line.startswith(HEADER)], steps, broken)

    def flags(self) -> Iterator[str]:
        for word, value, *_ in (line.split() for line in self.header):
            if word == "target":
                yield value
            elif word in ("set", "contract"):
                yield f"--{word}={value}"


def failures(program: Path, schedule: Schedule, cut: int, branches: int) -> int:
    with tempfile.TemporaryDirectory() as directory:
        corpus = Path(directory) / "seeds"
        corpus.mkdir()
        (corpus / "cut.schedule").write_text("\n".join([*schedule.header, "", *schedule.steps[:cut], ""]))
        search = f"--strategy frontier-without-cells --lens shape --corpus seeds --executions {branches} --seed 1"
        quiet = "--conformance off --stop-after 0 --workers 0 --no-explain --quiet --json"
        command = [str(program), "fuzz", *schedule.flags(), *search.split(), *quiet.split()]
        told = json.loads(subprocess.run(command, cwd=directory, capture_output=True, check=False).stdout)
    if "error" in told:
        sys.exit(f"{' '.join(command)}: {told['error']}")
    counts = {it["fingerprint"]: it["count"] for it in told["failures"] if it["property"] == schedule.broken}
    return sum(counts.values())


def measure(program: Path, paths: list[Path]) -> None:
    out = csv.writer(sys.stdout, lineterminator="\n")
    out.writerow(["schedule", "step", "choice", "branches", "failures"])
    for path in paths:
        schedule = Schedule.read(path)
        if failures(program, schedule, len(schedule.steps), 1) == 0:
            print(f"{path}: a campaign cannot take these steps, or only a model or a recovery fails", file=sys.stderr)
            continue
        for cut in range(len(schedule.steps) - 1, 0, -1):
            for branches in BRANCHES:
                failed = failures(program, schedule, cut, branches)
                if failed >= ENOUGH:
                    break
            out.writerow([path.stem, cut + 1, schedule.steps[cut], branches, failed])
            sys.stdout.flush()
            if failed == 0:
                break


def chance(row: dict[str, str]) -> float:
    """Before the row's step. No failure counts as half of one."""
    return max(int(row["failures"]), 0.5) / int(row["branches"])


def listing(path: Path) -> None:
    for name, group in groupby(csv.DictReader(path.read_text().splitlines()), lambda row: row["schedule"]):
        rows = list(group)
        left = len(rows) - (rows[-1]["failures"] == "0")
        print(f"{name}: branches get through the last {left} of {rows[0]['step']} steps")
        for after, row in pairwise([{"failures": "1", "branches": "1"}, *rows]):
            if chance(after) >= CLIFF * chance(row):
                print(f"  {row['step']:>3} {row['choice']}: {chance(row):.2g} before, {chance(after):.2g} after")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("command", choices=["measure", "list"])
    parser.add_argument("paths", type=Path, nargs="+")
    asked = parser.parse_args()
    if asked.command == "measure":
        measure(asked.paths[0].resolve(), asked.paths[1:])
    else:
        listing(asked.paths[0])


if __name__ == "__main__":
    main()
