#!/usr/bin/env python3
"""Measures the CPU time in which misrule and Shuttle find ten races.

    races.py run [--seeds N] > results.csv
    races.py table < results.csv

README.md has the method.
"""

import argparse
import csv
import json
import resource
import statistics
import subprocess
import sys
import tempfile
from collections import defaultdict
from pathlib import Path

BUILD = Path(__file__).resolve().parents[2] / "target/services/release"
# The exit code of a Rust program that has panicked.
PANICKED = 101
COLUMNS = ("race", "seed", "found", "minimal", "replays", "find_ms", "all_ms", "shuttle_ms")


def timed(directory: str, *command: object) -> tuple[int, str, int]:
    """The exit code, the output, and the CPU milliseconds of a command and its children."""

    def used() -> float:
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return usage.ru_utime + usage.ru_stime

    # Printing a backtrace would take longer than Shuttle's search.
    words = ["env", "RUST_BACKTRACE=0", *map(str, command)]
    before = used()
    ran = subprocess.run(words, cwd=directory, capture_output=True, text=True, check=False)
    return ran.returncode, ran.stdout, round(1000 * (used() - before))


def measure(race: str, seed: int, scratch: str) -> tuple[object, ...]:
    fuzz = (BUILD / "races", "fuzz", race, "--seed", seed, "--time", "60s", "--workers", 1, "--json", "--quiet")
    find_ms = timed(scratch, *fuzz, "--no-minimize", "--no-explain")[2]
    code, output, all_ms = timed(scratch, *fuzz, "--out", "run")
    failure = (json.loads(output)["failures"] or [{}])[0]
    saved = list(Path(scratch).glob("run/failures/*/minimized.schedule"))
    replays = bool(saved) and timed(scratch, BUILD / "races", "replay", saved[0])[0] == 1
    of_shuttle, _, shuttle_ms = timed(scratch, BUILD / "races-shuttle", race, seed)
    if of_shuttle != PANICKED:
        raise SystemExit(f"Shuttle does not find {race}")
    return race, seed, code == 1, failure.get("minimal"), replays, find_ms, all_ms, shuttle_ms


def run(seeds: int) -> None:
    writer = csv.writer(sys.stdout, lineterminator="\n")
    writer.writerow(COLUMNS)
    for target in json.loads(timed(".", BUILD / "races", "list", "--json")[1])["targets"]:
        for seed in range(1, seeds + 1):
            with tempfile.TemporaryDirectory() as scratch:
                writer.writerow(measure(target["target"], seed, scratch))
                sys.stdout.flush()


def table() -> None:
    """Exits with 1 unless each campaign has found, minimized and replayed its race."""
    by_race: dict[str, list[dict[str, str]]] = defaultdict(list)
    for row in csv.DictReader(sys.stdin):
        by_race[row["race"]].append(row)
    misses = 0
    for race, rows in by_race.items():
        whole = sum(row["found"] == row["minimal"] == row["replays"] == "True" for row in rows)
        misses += len(rows) - whole
        medians = (f"{name} {statistics.median(int(row[name]) for row in rows):.0f}" for name in COLUMNS[-3:])
        print(f"{race}: {whole} of {len(rows)};", ", ".join(medians))
    sys.exit(misses > 0 or not by_race)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("command", choices=("run", "table"))
    parser.add_argument("--seeds", type=int, default=5)
    arguments = parser.parse_args()
    if arguments.command == "run":
        run(arguments.seeds)
    else:
        table()


if __name__ == "__main__":
    main()
