#!/usr/bin/env python3
"""Prints Markdown tables of finds and of cells over time, from the rows of adaptive.py: medians.py results/campaigns.jsonl"""

import json
import sys
from collections import defaultdict
from pathlib import Path
from statistics import median
from typing import Any

from adaptive import ARMS, BUGS

Rows = list[dict[str, Any]]
# Places in a campaign's 20 samples: in 20 minutes, after 1, 2, 5, 10 and 20.
SHOWN = (0, 1, 4, 9, 19)


def line(*cells: str) -> None:
    print("|", " | ".join(cells), "|")


def finds(rows: Rows) -> str:
    times = sorted(row["found"] for row in rows if row["found"] is not None)
    seconds = ", ".join(f"{time:,.0f}" for time in times)
    return f"{len(times)} of {len(rows)}" + (f": {seconds}" if times else "")


def growth(rows: Rows) -> list[str]:
    """Medians over the campaigns, but the largest memory."""
    cells = [median(row["samples"][at]["cells"] for row in rows) for at in SHOWN]
    mib = max(sample["mib"] for row in rows for sample in row["samples"])
    millions = median(row["steps"] for row in rows) / 1e6
    return [f"{number:,.0f}" for number in (*cells, mib, millions)]


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    groups: dict[tuple[str, str], Rows] = defaultdict(list)
    for row in map(json.loads, Path(sys.argv[1]).read_text().splitlines()):
        groups[row["bug"], row["arm"]].append(row)
    for name, bug in BUGS.items():
        line(f"`{bug.flags.split()[0]}`", name, *(finds(groups[name, arm]) for arm in ARMS))
    print()
    for name, bug in BUGS.items():
        for arm in ARMS:
            if bug.runs_on and groups[name, arm]:
                line(f"`{bug.flags.split()[0]}`", arm, *growth(groups[name, arm]))


if __name__ == "__main__":
    main()
