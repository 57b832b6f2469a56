"""Prints the figures in docs/evidence/benchmarks.md that `misrule report` lacks: summarize.py verdicts FOLDER

FOLDER is the `--out` of the experiment with that name. Needs Python 3.11.
"""

import json
import random
import sys
import tomllib
from collections import defaultdict
from pathlib import Path
from statistics import fmean, geometric_mean


def mean(rows):
    return fmean(row["seconds"] for row in rows)


def print_ratio(label, ratios):
    """The geometric mean, with a 95 % interval that is bootstrapped over bugs."""
    rng = random.Random(1)
    samples = sorted(geometric_mean(rng.choices(ratios, k=len(ratios))) for _ in range(10_000))
    print(f"{label} ({len(ratios)} bugs): {geometric_mean(ratios):.1f} [{samples[250]:.1f}, {samples[9750]:.1f}]")


def verdicts(bugs, cells):
    early = [bug for bug in bugs if not bug.endswith(" late")]
    print_ratio("late / early", [mean(cells[f"{bug} late", "mixed"]) / mean(cells[bug, "mixed"]) for bug in early])


def main():
    summaries = {"verdicts": verdicts}
    if len(sys.argv) != 3 or sys.argv[1] not in summaries:
        sys.exit(__doc__)
    name, folder = sys.argv[1:]
    plan = tomllib.loads(Path(__file__).with_name(f"{name}.toml").read_text())
    cells = defaultdict(list)
    for row in map(json.loads, Path(folder, "results.jsonl").read_text().splitlines()):
        if row["end"] != "lost":
            cells[row["bug"], row["arm"]].append(row)
    summaries[name]([bug.get("name") or bug["set"]["bug"] for bug in plan["bug"]], cells)


main()
