#!/usr/bin/env python3
"""Measures how short `misrule minimize` makes the schedules of planted bugs.

usage: lengths.py find MISRULE DIR SEED [PATTERN]      run one campaign per bug, and keep what it finds in DIR
       lengths.py minimize MISRULE DIR SIDE [PATTERN]  minimize those schedules, and print a CSV row for each
       lengths.py summary CSV...                       compare each side with the shortest known schedules

PATTERN is a regular expression for the names of schedules. SIDE names the build in the rows.

Each schedule comes from one campaign of 6 s: for the bugs of benches/ladder.toml, with the settings of the
schedules in adapters/tests, under `clock=within-10%`, or on tokio-kv. Some campaigns find nothing, and the
bugs of older releases are not run. tuned.txt lists the bugs that the minimizer was tuned on.

results/after.csv has the figures of docs/evidence/benchmarks.md. It comes from a release build. The other files come from
other minimizers and builds, and supply short schedules for `summary results/*.csv`.

A ratio divides a minimized length by the shortest known one for that bug and property, with any settings.
Contracts with a clock or `fifo` count separately. The shortest known length is not the optimum: most bugs have
only one schedule here. Means are geometric.

The snapshot bugs of kv need the most work. Some are found with `snapshot-every` at 20 or 500, and their shortest
schedules need 1 or 2, which is below the default: kv promises to survive that.
"""

import csv
import json
import os
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import tomllib
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
FIND_FOR = "6s"
MINIMIZE_FOR = "20s"
USAGE_ERROR = 64
COLUMNS = "side,schedule,bug,property,found,minimized,executions,minimal,cpu_seconds"


@dataclass(frozen=True)
class Schedule:
    """The header of a failing schedule, and its length."""

    target: str
    settings: dict[str, str]
    contract: str
    property: str
    steps: int

    @staticmethod
    def read(path: Path) -> "Schedule":
        head, _, body = path.read_text().partition("\nexpect fail ")
        lines = [line.split(" ", 1) for line in head.splitlines() if " " in line]
        words = dict(lines)
        settings = dict(rest.split("=", 1) for word, rest in lines if word == "set")
        choices = [line for line in body.splitlines()[1:] if line and not line.startswith(("#", "trace "))]
        return Schedule(words["target"].split()[0], settings, words["contract"], body.split()[0], len(choices))

    def bug(self) -> str:
        """The planted bug. A clock or ordered links may force a longer schedule, so they count as another bug."""
        marks = [mark for mark in ("fifo", "clock") if mark in self.contract]
        return "/".join([self.target, self.settings.get("bug", "none"), *marks])


def committed() -> Iterator[tuple[str, Schedule]]:
    """The committed schedules of planted bugs."""
    tests = ROOT / "adapters/tests"
    named = [(path.stem, path) for path in sorted(tests.glob("planted/*.schedule"))]
    named += [(path.parent.name, path) for path in sorted(tests.glob("checkers/*/fails.schedule"))]
    for name, path in named:
        schedule = Schedule.read(path)
        if "bug" in schedule.settings:
            yield name, schedule


def campaigns() -> dict[str, list[str]]:
    """The arguments of each campaign: the ladder's, those of committed schedules, and some with a clock or tokio."""

    def flags(target: str, settings: dict[str, str], contract: str | None, until: list[str]) -> list[str]:
        words = [target, *(f"--set={name}={value}" for name, value in settings.items())]
        return words + [f"--contract={contract}"] * bool(contract) + [f"--until={name}" for name in until]

    found: dict[str, list[str]] = {}
    for bug in tomllib.loads((ROOT / "benches/ladder.toml").read_text())["bug"]:
        settings, until = bug.get("set", {}), bug.get("until", [])
        if "program" not in bug:
            name = re.sub(r"\W+", "-", bug.get("name", settings.get("bug")).removeprefix(bug["target"] + " "))
            words = flags(bug["target"], settings, bug.get("contract"), [until] if isinstance(until, str) else until)
            found[f"ladder.{bug['target']}.{name}"] = words + [f"--conformance={bug.get('conformance', 'sampled')}"]
    for name, it in committed():
        found[f"tests.{it.target}.{name}"] = flags(it.target, it.settings, it.contract, [it.property])
    for bug in ["acknowledges-early", "forgets-sync", "trusts-read"]:
        found[f"tokio.tokio-kv.{bug}"] = flags("tokio-kv", {"bug": bug}, None, [])
    clocked = {
        "small-raft": ["vote-ignores-log", "no-truncation", "stale-read", "commit-beyond-match"],
        "kv": ["stale-read", "ack-before-sync", "vote-not-durable"],
        "raft": ["tail-kept", "read-unconfirmed", "reject-lost"],
    }
    for target, bugs in clocked.items():
        for bug in bugs:
            found[f"clock.{target}.{bug}"] = flags(target, {"bug": bug}, "clock=within-10%", [])
    found["clock.omnipaxos.reordered-accept-sync"] = flags("omnipaxos", {"trim": "off"}, "clock=within-10%", [])
    return found


def find(misrule: str, folder: Path, seed: str, pattern: str) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    for name, words in campaigns().items():
        out = folder / f"{name}.{seed}.schedule"
        if out.exists() or not re.search(pattern, name):
            continue
        with tempfile.TemporaryDirectory() as run:
            limits = f"--seed {seed} --time {FIND_FOR} --workers 0 --no-minimize --quiet --out run".split()
            until = [word.removeprefix("--until=") for word in words if word.startswith("--until=")]
            # `--until` does not know the properties of a model by name.
            for given in (words, [word for word in words if not word.startswith("--until=")]):
                ended = subprocess.run([misrule, "fuzz", *given, *limits], cwd=run, capture_output=True, check=False)
                if ended.returncode != USAGE_ERROR:
                    break
            paths = sorted(Path(run).glob("run/failures/*/found.schedule"))
            wanted = [path for path in paths if not until or Schedule.read(path).property in until]
            if wanted:
                shutil.copy(wanted[0], out)
            print(name, "found" if wanted else "not found", flush=True)


def minimize(misrule: str, folder: Path, side: str, pattern: str) -> None:
    print(COLUMNS)
    (folder / side).mkdir(exist_ok=True)
    for path in sorted(folder.glob("*.schedule")):
        if not re.search(pattern, path.stem):
            continue
        out, found = folder / side / path.name, Schedule.read(path)
        out.unlink(missing_ok=True)
        before = os.times()
        command = [misrule, "minimize", str(path), "--out", str(out), "--time", MINIMIZE_FOR, "--json", "--quiet"]
        told = json.loads(subprocess.run(command, capture_output=True, check=True).stdout)
        after = os.times()
        seconds = after.children_user + after.children_system - before.children_user - before.children_system
        counts = [told[key] for key in ("steps_before", "steps_minimized", "executions", "minimal")]
        print(side, path.stem, found.bug(), found.property, *counts, f"{abs(seconds):.2f}", sep=",", flush=True)


def summary(paths: list[str]) -> None:
    rows = [row for path in paths for row in csv.DictReader(Path(path).read_text().splitlines())]
    lengths = [((row["bug"], row["property"]), int(row["minimized"])) for row in rows]
    lengths += [((it.bug(), it.property), it.steps) for _, it in committed()]
    shortest = dict(sorted(lengths, reverse=True))
    print("schedules side count mean worst above-2 steps cpu-seconds median-cpu")
    tuned = Path(__file__).with_name("tuned.txt").read_text().split()
    groups: dict[str, list[dict[str, str]]] = {}
    for row in rows:
        use = "tuned" if "/".join(row["bug"].split("/")[:2]) in tuned else "not-tuned"
        for group in ("all", use, row["schedule"].split(".")[0]):
            groups.setdefault(group, []).append(row)
    for group, members in groups.items():
        for side in dict.fromkeys(row["side"] for row in rows):
            own = [row for row in members if row["side"] == side]
            ratios = [int(row["minimized"]) / shortest[row["bug"], row["property"]] for row in own]
            seconds = [float(row["cpu_seconds"]) for row in own]
            if own:
                print(
                    f"{group} {side} {len(own)} {statistics.geometric_mean(ratios):.3f} {max(ratios):.2f}",
                    sum(ratio > 2 for ratio in ratios),
                    f"{statistics.geometric_mean(int(row['minimized']) for row in own):.1f}",
                    f"{sum(seconds):.0f} {statistics.median(seconds):.2f}",
                )


def main() -> None:
    match sys.argv[1:]:
        case ["find" | "minimize" as command, misrule, folder, word, *pattern] if len(pattern) < 2:
            run = find if command == "find" else minimize
            run(str(Path(misrule).resolve()), Path(folder), word, "".join(pattern))
        case ["summary", *paths] if paths:
            summary(paths)
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main()
