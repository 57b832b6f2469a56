#!/usr/bin/env python3
"""Counts the failing executions of campaigns on a server with a known bug, in a fixed CPU time.

    rates.py run CASE BUILD MISRULE CAMPAIGN [FLAG...] >> results/rates.csv   in the project's directory
    rates.py table < results/rates.csv

`run` prints a row for each of three seeds. `table` compares the last build of each case with the first.
"""

import csv
import math
import sys
import tempfile
from collections import defaultdict
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from process_tree import fuzz

CPU_SECONDS = 45
SEEDS = (1, 2, 3)


def run(case: str, build: str, misrule: str, *arguments: str) -> None:
    for seed in SEEDS:
        flags = f"--seed={seed} --workers=1 --stop-after=0 --no-minimize --no-explain --quiet --json"
        with tempfile.TemporaryDirectory() as scratch:
            told, used = fuzz([misrule, "fuzz", *arguments, *flags.split()], Path(scratch, "run"), CPU_SECONDS)
        failing = sum(failure["count"] for failure in told["failures"])
        print(case, build, seed, round(used, 1), told["executions"], failing, sep=",", flush=True)


def table() -> None:
    cases: dict[str, dict[str, list[dict[str, str]]]] = defaultdict(lambda: defaultdict(list))
    for row in csv.DictReader(sys.stdin):
        cases[row["case"]][row["build"]].append(row)
    for case, builds in cases.items():
        old, *_, new = (
            {column: sum(float(row[column]) for row in rows) for column in ("cpu_seconds", "executions", "failing")}
            for rows in builds.values()
        )
        speed, rate = (new[it] / old[it] * old["cpu_seconds"] / new["cpu_seconds"] for it in ("executions", "failing"))
        # It takes both counts for Poisson's, although the branches of one execution fail together.
        spread = math.exp(1.96 * math.sqrt(1 / old["failing"] + 1 / new["failing"]))
        print(
            f"{case}: {old['failing']:.0f} and {new['failing']:.0f} failing; "
            f"rate {rate:.2f} ({rate / spread:.2f}-{rate * spread:.2f}); executions {speed:.2f}"
        )


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["run", case, build, misrule, *arguments] if arguments:
            run(case, build, misrule, *arguments)
        case ["table"]:
            table()
        case _:
            sys.exit(__doc__)
