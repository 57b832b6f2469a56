"""Finds per CPU second, for the rows that `misrule report` cannot compare.

    rates.py servers ARM    the strategies of benches/servers against ARM
    rates.py pairs results/settings.csv    each bug with varied settings against the same with its setting given

The ratio of two arms is the Mantel-Haenszel estimate with one stratum per bug, as in docs/reference/experiments.md.
Unlike there, its 95% interval is bootstrapped only over the campaigns of each bug.
"""

import csv
import random
import sys
from collections import defaultdict
from pathlib import Path

# Whether a campaign found its bug, and its seconds.
Campaign = tuple[bool, float]
# By arm and bug.
Cells = dict[str, dict[str, list[Campaign]]]


def totals(campaigns: list[Campaign]) -> tuple[int, float]:
    return sum(found for found, _ in campaigns), sum(seconds for _, seconds in campaigns)


def ratio(strata: list[tuple[list[Campaign], list[Campaign]]]) -> float:
    above = below = 0.0
    for first, second in strata:
        (finds, time), (other_finds, other_time) = totals(first), totals(second)
        above += finds * other_time / (time + other_time)
        below += other_finds * time / (time + other_time)
    return above / below if below else float("inf")


def servers() -> Cells:
    rows = Path(__file__).resolve().parents[1] / "servers/results/strategies.csv"
    cells: Cells = defaultdict(lambda: defaultdict(list))
    for row in csv.DictReader(rows.read_text().splitlines()):
        cells[row["strategy"]][row["case"]].append((row["found"] == "True", float(row["seconds"])))
    return cells


def compare(cells: Cells, against: str) -> None:
    if against not in cells:
        sys.exit(f"`{against}` is none of: {', '.join(cells)}")
    rng = random.Random(1)
    for arm, own in cells.items():
        finds, time = totals([campaign for campaigns in own.values() for campaign in campaigns])
        found = sum(totals(campaigns)[0] > 0 for campaigns in own.values())
        print(f"{arm}: {finds} finds in {time:.0f} s, {found} of {len(own)} bugs")
        if arm != against:
            strata = [(own[bug], cells[against][bug]) for bug in own if bug in cells[against]]
            drawn = ([(rng.choices(a, k=len(a)), rng.choices(b, k=len(b))) for a, b in strata] for _ in range(2_000))
            samples = sorted(map(ratio, drawn))
            print(f"  {ratio(strata):.2f} [{samples[50]:.2f}, {samples[1950]:.2f}] times the rate of {against}")


def pairs(rows: Path) -> None:
    bugs: dict[str, dict[str, list[Campaign]]] = defaultdict(lambda: defaultdict(list))
    for row in csv.DictReader(rows.read_text().splitlines()):
        bug, _, side = row["bug"].rpartition(", ")
        if row["end"] == "lost":
            sys.exit(f"{rows}: campaign {row['campaign']} of `{row['bug']}` is lost, and has no CPU time; run it again")
        bugs[bug][side].append((row["end"] == "found", float(row["seconds"])))
    for bug, sides in bugs.items():
        words = ["{}: {} finds in {:.1f} s".format(side, *totals(campaigns)) for side, campaigns in sides.items()]
        print(f"{bug}: {'; '.join(words)}; {ratio([(sides['given'], sides['varied'])]):.1f} times the CPU time per find")


def main() -> None:
    match sys.argv[1:]:
        case ["pairs", rows]:
            pairs(Path(rows))
        case ["servers", against]:
            compare(servers(), against)
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main()
