"""Finds per CPU second, which `misrule report` lacks.

    rates.py save DIR > results/NAME.csv    the rows of an experiment's directory, without their coverage curves
    rates.py results/NAME.csv ARM [odd|even|TARGET]    each arm against ARM, on all bugs of NAME.toml, every second one, or a target's
    rates.py blind ARM    the same on the sixteen bugs of blind.toml and held-out.toml that nothing is tuned on
    rates.py costs ARM    the arms of costs.toml beside those of blind.toml, on the bugs of both
    rates.py servers ARM    the strategies of benches/servers against ARM
    rates.py pairs results/settings.csv    each bug with varied settings against the same with its setting given

A rate is the finds of an arm over the CPU time of its campaigns. The ratio of two arms is the Mantel-Haenszel estimate with one stratum
per bug, so that neither easy nor unfound bugs decide it. Its 95% interval is bootstrapped over the campaigns of each bug.

To run an experiment, from the root of the repository.

    cargo build --release --features misrule-adapters/openraft
    target/release/misrule experiment benches/experiments/NAME.toml --out runs/NAME
    python3 benches/experiments/rates.py save runs/NAME > benches/experiments/results/NAME.csv
    python3 benches/experiments/rates.py benches/experiments/results/NAME.csv rounds

"Times later" comes from `misrule report`, where a campaign that finds nothing counts as its budget.
results/ has one row per campaign, but only a summary for verdicts.toml.

hard.toml has 15 bugs that are modeled on other systems, and four real ones. The bug of redb 4.1.0 needs the build of
adapters/redb/history/4.1.0, at the path that the file names. For hard.toml and unseen.toml, results/ has only the arm of the default.
In views.toml, the target's own checkers are on.
"""

import csv
import json
import random
import sys
import tomllib
from collections import defaultdict
from pathlib import Path

COLUMNS = [
    *("registration", "bug", "arm", "campaign", "seed", "end"),
    *("seconds", "cpu_seconds", "executions", "steps", "property", "steps_execution", "build"),
]

# Whether a campaign found its bug, and its seconds.
Campaign = tuple[bool, float]
# By arm and bug.
Cells = dict[str, dict[str, list[Campaign]]]

# An even bug of held-out.toml whose code we had read before the search was final.
NOT_BLIND = "lease-outlives-transfer"


def save(directory: Path) -> None:
    rows = [json.loads(line) for line in (directory / "results.jsonl").read_text().splitlines()]
    out = csv.DictWriter(sys.stdout, COLUMNS, extrasaction="ignore", lineterminator="\n")
    out.writeheader()
    out.writerows(sorted(rows, key=lambda row: (row["bug"], row["arm"], row["campaign"])))


def totals(campaigns: list[Campaign]) -> tuple[int, float]:
    return sum(found for found, _ in campaigns), sum(seconds for _, seconds in campaigns)


def ratio(strata: list[tuple[list[Campaign], list[Campaign]]]) -> float:
    above = below = 0.0
    for first, second in strata:
        (finds, time), (other_finds, other_time) = totals(first), totals(second)
        above += finds * other_time / (time + other_time)
        below += other_finds * time / (time + other_time)
    return above / below if below else float("inf")


def read(rows: Path, part: str) -> Cells:
    plan = tomllib.loads((rows.parent.parent / rows.with_suffix(".toml").name).read_text())
    bugs = [bug.get("name") or bug["set"]["bug"] for bug in plan["bug"]]
    parts = {"all": bugs, "odd": bugs[::2], "even": bugs[1::2]}
    for name, bug in zip(bugs, plan["bug"], strict=True):
        parts.setdefault(bug["target"], []).append(name)
    if part not in parts:
        sys.exit(f"`{part}` is none of: {', '.join(parts)}")
    cells: Cells = defaultdict(lambda: defaultdict(list))
    for row in csv.DictReader(rows.read_text().splitlines()):
        if row["end"] != "lost" and row["bug"] in parts[part]:
            cells[row["arm"]][row["bug"]].append((row["end"] == "found", float(row["seconds"])))
    return cells


def blind() -> Cells:
    results = Path(__file__).parent / "results"
    cells = read(results / "blind.csv", "all")
    for arm, bugs in read(results / "held-out.csv", "even").items():
        cells[arm].update({bug: campaigns for bug, campaigns in bugs.items() if bug != NOT_BLIND})
    return cells


def costs() -> Cells:
    results = Path(__file__).parent / "results"
    cells = read(results / "costs.csv", "all")
    shared = set(cells["shape"])
    for arm, bugs in read(results / "blind.csv", "all").items():
        cells[arm] = {bug: campaigns for bug, campaigns in bugs.items() if bug in shared}
    return cells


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
        if row["end"] != "lost":
            bugs[bug][side].append((row["end"] == "found", float(row["seconds"])))
    for bug, sides in bugs.items():
        words = ["{}: {} finds in {:.1f} s".format(side, *totals(campaigns)) for side, campaigns in sides.items()]
        print(f"{bug}: {'; '.join(words)}; {ratio([(sides['given'], sides['varied'])]):.1f} times the CPU time per find")


def main() -> None:
    match sys.argv[1:]:
        case ["save", directory]:
            save(Path(directory))
        case ["pairs", rows]:
            pairs(Path(rows))
        case ["blind", against]:
            compare(blind(), against)
        case ["costs", against]:
            compare(costs(), against)
        case ["servers", against]:
            compare(servers(), against)
        case [rows, against]:
            compare(read(Path(rows), "all"), against)
        case [rows, against, part]:
            compare(read(Path(rows), part), against)
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main()
