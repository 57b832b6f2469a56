#!/usr/bin/env python3
"""Tests the change between two releases of a crate, with a coverage corpus and `--against`.

    changes.py gates [CRATE...] > results/gates.csv
    changes.py finds CRATE OLD NEW [--seed N] >> results/finds.csv
    changes.py table < results/finds.csv

releases.py builds the programs. README.md has the method.
"""

import argparse
import csv
import itertools
import json
import math
import random
import shutil
import subprocess
import sys
import tempfile
from collections import defaultdict
from pathlib import Path
from typing import Any

from releases import RELEASES, program_of

# These avoid the most frequent bugs that all releases have.
SETUPS = {
    "omnipaxos": ["--set=trim=off", "--contract=fifo"],
    "redb": ["--contract=posix-min,block=512"],
    "raft": ["--set=pre-vote=on"],
    "raft/sync": ["--set=sync=must-sync"],
    "openraft": ["--vary=nodes=3/5/7"],
    "openraft/joint": ["--set=membership=joint"],
}
# A second setup of a crate has only the change that concerns it.
SERIES = {
    **RELEASES,
    "raft": ["0.3.0", "0.4.3"],
    "raft/sync": ["0.4.3", "0.7.0"],
    "openraft/joint": ["0.9.25", "0.9.26"],
}
NIGHT_SECONDS = 15
SECONDS = 15
# The rows have hundredths of a second.
RESOLUTION = 0.01
ARMS = ("rounds", "replay")

Summary = dict[str, Any]
# For each arm, its finds and its seconds.
Totals = dict[str, list[float]]


def program(crate: str, release: str) -> str:
    return str(program_of(crate.partition("/")[0], release))


def fuzz(crate: str, release: str, project: Path, *flags: str) -> Summary:
    target = crate.partition("/")[0]
    command = [program(crate, release), "fuzz", target, *SETUPS[crate], *flags, "--workers=1", "--json", "--quiet"]
    ran = subprocess.run([*command, "--no-explain"], cwd=project, capture_output=True, text=True, check=False)
    if ran.returncode not in (0, 1, 2):
        raise SystemExit(f"{command}: {ran.stderr}")
    summary: Summary = json.loads(ran.stdout)
    return summary


def night(crate: str, release: str, project: Path, seed: int) -> Path:
    """Makes a coverage corpus, as the nightly job of a project does."""
    corpus = project / release
    flags = (f"--time={NIGHT_SECONDS}s", f"--seed={seed}", "--stop-after=0", "--no-minimize", f"--corpus={corpus}")
    fuzz(crate, release, project, *flags)
    minimize = [program(crate, release), "corpus", "minimize", str(corpus), "--workers=1"]
    done = subprocess.run(minimize, cwd=project, capture_output=True, check=False)
    if done.returncode not in (0, 1, 2):
        done.check_returncode()
    return corpus


def gate(crate: str, old: str, new: str, corpus: Path, arm: str, seed: int) -> Summary:
    """A campaign adds to its corpus, so each gets a copy."""
    copy = corpus.with_name("copy")
    shutil.rmtree(copy, ignore_errors=True)
    shutil.copytree(corpus, copy)
    own = "--strategy=rounds" if arm == "rounds" else f"--corpus={copy}"
    flags = (f"--time={SECONDS}s", f"--seed={seed + 1000}", f"--against={program(crate, old)}")
    return fuzz(crate, new, corpus.parent, *flags, own)


def new_failures(told: Summary) -> list[str]:
    return [f"{failure['property']}: {failure['base']}" for failure in told["failures"] if not failure["known"]]


def write(*row: object) -> None:
    csv.writer(sys.stdout, lineterminator="\n").writerow(row)
    sys.stdout.flush()


def gates(crate: str, project: Path, seed: int) -> None:
    corpora = {release: night(crate, release, project, seed) for release in SERIES[crate]}
    for pair in itertools.pairwise(SERIES[crate]):
        for old, new in (pair, pair[::-1]):
            told = gate(crate, old, new, corpora[old], "replay", seed)
            diff = told["corpus"].get("diff", {"compared": 0, "changes": []})
            counts = (diff["compared"], sum(change["schedules"] for change in diff["changes"]), len(told["failures"]))
            write(crate, old, new, told["verdict"], *counts, "; ".join(new_failures(told)))


def finds(crate: str, old: str, new: str, project: Path, seed: int) -> None:
    corpus = night(crate, old, project, seed)
    for arm in ARMS:
        told = gate(crate, old, new, corpus, arm, seed)
        found = [failure["seconds_found"] for failure in told["failures"] if not failure["known"]]
        write(f"{crate} {old} to {new}", arm, seed, len(found[:1]), f"{min(found, default=SECONDS):.2f}", told["steps"])


def ratio(all_totals: list[Totals]) -> float:
    """The geometric mean of the ratios of finds per second. Half a find keeps each rate above 0."""
    rates = [{name: (found + 0.5) / seconds for name, (found, seconds) in it.items()} for it in all_totals]
    return math.exp(sum(math.log(rate["replay"] / rate["rounds"]) for rate in rates) / len(rates))


def table() -> None:
    by_change: dict[str, Totals] = defaultdict(lambda: {arm: [0, 0] for arm in ARMS})
    for row in csv.DictReader(sys.stdin):
        own = by_change[row["change"]][row["arm"]]
        own[0] += int(row["found"])
        own[1] += max(float(row["seconds"]), RESOLUTION)
    changes = list(by_change.values())
    draw = random.Random(1)
    print(f"{len(changes)} changes; finds:", *(f"{arm} {sum(it[arm][0] for it in changes)}" for arm in ARMS))
    resampled = sorted(ratio(draw.choices(changes, k=len(changes))) for _ in range(2000))
    print(f"replay against rounds: {ratio(changes):.2f} ({resampled[50]:.2f} to {resampled[1949]:.2f})")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("command", choices=("gates", "finds", "table"))
    parser.add_argument("words", nargs="*")
    parser.add_argument("--seed", type=int, default=1)
    asked = parser.parse_intermixed_args()
    with tempfile.TemporaryDirectory() as scratch:
        if asked.command == "gates":
            write("crate", "old", "new", "verdict", "compared", "differing", "failures", "new_failures")
            for crate in asked.words or SERIES:
                project = Path(scratch) / crate
                project.mkdir(parents=True)
                gates(crate, project, asked.seed)
        elif asked.command == "finds":
            crate, old, new = asked.words
            finds(crate, old, new, Path(scratch), asked.seed)
        else:
            table()


if __name__ == "__main__":
    main()
