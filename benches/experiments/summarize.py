"""Prints the figures in docs/benchmarks.md that `misrule report` lacks: summarize.py strategies|verdicts|hard FOLDER

FOLDER is the `--out` of the experiment with that name. Needs Python 3.11.
"""

import json
import math
import random
import sys
import tomllib
from collections import defaultdict
from pathlib import Path
from statistics import fmean, geometric_mean

TUNED_BUGS = 17


def mean(rows):
    return fmean(row["seconds"] for row in rows)


def finds(rows):
    return sum(row["end"] == "found" for row in rows)


def print_ratio(label, ratios):
    """The geometric mean, with a 95 % interval that is bootstrapped over bugs."""
    rng = random.Random(1)
    samples = sorted(geometric_mean(rng.choices(ratios, k=len(ratios))) for _ in range(10_000))
    print(f"{label} ({len(ratios)} bugs): {geometric_mean(ratios):.1f} [{samples[250]:.1f}, {samples[9750]:.1f}]")


def strategies(bugs, cells):
    slow = [bug for bug in bugs if mean(cells[bug, "old random"]) > 0.1]
    for label, part in ("tuned", bugs[:TUNED_BUGS]), ("untuned", bugs[TUNED_BUGS:]), ("over 0.1 s", slow):
        print_ratio(label, [mean(cells[bug, "old random"]) / mean(cells[bug, "mixed"]) for bug in part])


def verdicts(bugs, cells):
    early = [bug for bug in bugs if not bug.endswith(" late")]
    print_ratio("late / early", [mean(cells[f"{bug} late", "mixed"]) / mean(cells[bug, "mixed"]) for bug in early])


def hard(bugs, cells):
    """The Mantel-Haenszel test, without continuity correction."""
    excess = variance = 0
    for bug in bugs:
        guided, plain = cells[bug, "frontier"], cells[bug, "rounds"]
        total, found = len(guided + plain), finds(guided + plain)
        excess += finds(guided) - found * len(guided) / total
        variance += len(guided) * len(plain) * found * (total - found) / (total**2 * (total - 1))
    for arm in "rounds", "frontier":
        print(f"{arm}: {sum(finds(cells[bug, arm]) for bug in bugs)} finds")
    print(f"p = {math.erfc(abs(excess) / math.sqrt(2 * variance)):.2g}")


def main():
    summaries = {"strategies": strategies, "verdicts": verdicts, "hard": hard}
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
