#!/usr/bin/env python3
"""Runs three nights on a target as the workflow of `misrule new` does, and keeps each night's failures.

    nights.py PROGRAM TARGET PROJECT [--minutes N] >> results.csv

PROJECT is a new directory, which stays so that its bugs can be read. README.md has the method.
"""

import argparse
import csv
import json
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from process_tree import Usage, usage

NIGHTS = 3
QUARTERS = 4


def fuzz(command: list[str], project: Path, out: Path) -> list[Usage]:
    """Runs a campaign, and samples it once a second."""
    samples = []
    with out.open("w") as summary, subprocess.Popen(command, cwd=project, stdout=summary) as campaign:
        while campaign.poll() is None:
            samples.append(usage(campaign.pid))
            time.sleep(1)
    if campaign.returncode not in (0, 1, 2):
        raise SystemExit(f"{command}: exit code {campaign.returncode}")
    return samples


def peaks(samples: list[Usage]) -> list[int]:
    """The most resident MiB in each quarter of the night."""
    size = -(-len(samples) // QUARTERS)
    parts = (samples[at : at + size] for at in range(0, len(samples), size))
    return [max(sample.resident_kib for sample in part) >> 10 for part in parts]


def night(program: str, target: str, project: Path, number: int, minutes: float) -> tuple[object, ...]:
    flags = "--vary all --stop-after 0 --corpus coverage-corpus --allow-known --keep-runs 7 --workers 1 --json --quiet"
    command = [program, "fuzz", target, f"--time={minutes * 60:.0f}s", f"--seed={number}", *flags.split()]
    out = project / f"night-{number}.json"
    samples = fuzz(command, project, out)
    told = json.loads(out.read_text())
    subprocess.run([program, "keep", told["run"]], cwd=project, stdout=sys.stderr, check=True)
    if number < NIGHTS:
        minimize = [program, "corpus", "minimize", "coverage-corpus", "--workers", "1"]
        ended = subprocess.run(minimize, cwd=project, stdout=sys.stderr, check=False)
        if ended.returncode not in (0, 1, 2):  # A schedule may fail for a known bug.
            ended.check_returncode()
    new = sum(not failure["known"] for failure in told["failures"])
    bugs = len(list(project.glob("corpus/*/*.bug.toml")))
    seconds = (max(sample.cpu_seconds for sample in samples), told["seconds"], told["seconds_minimizing"])
    counts = (told["steps"], len(told["failures"]), new, bugs)
    return (target, number, *map(round, seconds), *counts, *peaks(samples))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("program", type=Path)
    parser.add_argument("target")
    parser.add_argument("project", type=Path)
    parser.add_argument("--minutes", type=float, default=20)
    asked = parser.parse_args()
    asked.project.mkdir(parents=True)
    for number in range(1, NIGHTS + 1):
        row = night(str(asked.program.resolve()), asked.target, asked.project, number, asked.minutes)
        csv.writer(sys.stdout, lineterminator="\n").writerow(row)
        sys.stdout.flush()


if __name__ == "__main__":
    main()
