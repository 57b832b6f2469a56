"""Measures the CPU time in which misrule finds the bugs of bugs.toml. Linux only; README.md has the method.

    bugs.py MISRULE RELEASES tuning --out DIR --minimize --fixed 60
    bugs.py MISRULE RELEASES aside --out DIR --seeds 1 5 --strategies mixed rounds mallory

A bug is named by itself, by its server, or by its half. RELEASES has a directory for each release, with its
programs in bin/, and a virtual environment `venv` with nats-py and psycopg2. DIR keeps the campaigns, and
rows are appended to DIR/bugs.csv. A measurement that already has a row there is skipped.
"""

import argparse
import csv
import itertools
import json
import re
import resource
import shutil
import subprocess
import sys
import tomllib
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent), str(HERE.parents[1])]
from process_tree import usage
from servers import ROOT, Row, Runner

Json = dict[str, Any]

LIST = tomllib.loads((HERE / "bugs.toml").read_text())
BUGS: dict[str, Json] = LIST["bugs"]
KEY = ["bug", "release", "strategy", "seed", "budget"]
COLUMNS = [
    *["bug", "half", "release", "strategy", "seed", "budget", "found", "cpu_seconds", "executions", "others"],
    *["campaign", "message", "schedule", "steps", "replayed", "fixed_replay", "fixed_found", "fixed_others"],
]
# A sample walks through all processes of all snapshots, which is costly.
POLL = 1.0
# The exit codes of a pass, a failure, an inconclusive campaign and an interrupted one.
USUAL_ENDS = (0, 1, 2, 130)
REPLAYS = 3
# A campaign that starts again adds this to its seed.
SEED_STRIDE = 1_000_000


@dataclass
class Search:
    """What one campaign has done in its share of the budget."""

    cpu_seconds: float = 0.0
    executions: int = 0
    failure: Json | None = None
    others: set[str] = field(default_factory=set)


class Project(Runner):
    """A copy of the project of a bug's server."""

    def __init__(self, bug: Json, release: str, directory: Path, options: argparse.Namespace) -> None:
        self.bug = bug
        self.venv = (options.releases / "venv/bin").resolve(strict=True)
        super().__init__(options.misrule, directory, options.releases / release)
        server = LIST["servers"][bug["server"]]
        self.campaigns: dict[str, list[str]] = server["campaigns"]
        # A failure of an earlier run must not be replayed or count as known.
        left_out = shutil.ignore_patterns("corpus", "runs", "__pycache__")
        shutil.copytree(ROOT / server["project"], directory, ignore=left_out)

    def select(self, release: Path) -> None:
        super().select(release)
        self.environment["PATH"] = f"{self.venv}:{self.environment['PATH']}"

    def shows_bug(self, failure: Json) -> bool:
        has_property = failure["property"] in self.bug["properties"]
        return has_property and re.search(self.bug["pattern"], failure["message"], re.DOTALL) is not None

    def is_bug(self, failure: Json) -> bool:
        """A failure of a campaign counts only if it stays without the steps that another bug needs."""
        if not self.shows_bug(failure) or "without" not in self.bug:
            return self.shows_bug(failure)
        lines = (self.directory / failure["path"]).read_text().splitlines(keepends=True)
        kept = (line for line in lines if not re.match(self.bug["without"], line))
        (self.directory / "without.schedule").write_text("".join(kept))
        replay = self.run("replay", "without.schedule")
        return replay["property"] is not None and self.shows_bug(replay)

    def fuzz(self, arguments: list[str], budget: float) -> tuple[Json, float]:
        """Runs a campaign until it ends or has used the budget. Returns its summary and its CPU seconds."""
        until = [f"--until={name}" for name in self.bug["properties"]]
        before = cpu_of_children()
        with self.start(["fuzz", *arguments, *until, "--workers=1", "--no-explain", "--quiet"]) as campaign:
            spent = 0.0
            try:
                while spent < budget and not has_ended(campaign):
                    spent = max(spent, usage(campaign.pid).cpu_seconds)
            finally:
                campaign.terminate()
            output, errors = campaign.communicate()
        if campaign.returncode not in USUAL_ENDS:
            sys.exit(f"{self.directory}: exit code {campaign.returncode}\n{errors}{output:.2000}")
        return json.loads(output), max(spent, cpu_of_children() - before)

    def search(self, campaign: str, strategy: str, seed: int, budget: float) -> Search:
        search = Search()
        # misrule keeps one failure of a property, so another bug with that property would hide this one.
        # The campaign then starts again, and the time of all attempts counts.
        for attempt in itertools.count():
            flags = [f"--strategy={strategy}", f"--seed={seed + attempt * SEED_STRIDE}"]
            arguments = [*self.campaigns[campaign], *flags, f"--out=runs/{campaign}-{attempt}"]
            summary, spent = self.fuzz(arguments, budget - search.cpu_seconds)
            search.cpu_seconds += spent
            search.executions += summary["executions"]
            failures = summary["failures"]
            search.failure = next(filter(self.is_bug, failures), None)
            search.others |= {failure["property"] for failure in failures if failure is not search.failure}
            if search.failure or search.cpu_seconds >= budget:
                break
            if not failures:
                sys.exit(f"{self.directory}: the campaign has ended early: {summary['problems']}")
        return search

    def find(self, strategy: str, seed: int, budget: float) -> Row:
        """Reports the campaigns as if they had run side by side, although they run one after another."""
        count = len(self.campaigns)
        share = budget / count
        row: Row = {"found": False, "cpu_seconds": budget}
        searches = []
        # A campaign whose failures cannot count need not run, but it still takes its share.
        for campaign in [self.bug["campaign"]] if "campaign" in self.bug else self.campaigns:
            search = self.search(campaign, strategy, seed, share)
            searches.append(search)
            if search.failure:
                # A later campaign matters only if it finds the bug sooner.
                share = min(share, search.cpu_seconds)
                row |= {"found": True, "cpu_seconds": round(share * count, 1), "campaign": campaign}
                row["message"] = " ".join(search.failure["message"].split())[:200]
                row["schedule"] = search.failure["path"]
        row["executions"] = sum(search.executions for search in searches)
        row["others"] = " ".join(sorted({name for search in searches for name in search.others}))
        return row

    def minimize(self, schedule: str, seconds: int) -> Row:
        self.run("minimize", schedule, "--out=minimized.schedule", f"--time={seconds}s")
        if not (self.directory / "minimized.schedule").exists():
            return {"replayed": 0}
        replays = [self.run("replay", "minimized.schedule") for _ in range(REPLAYS)]
        replayed = sum(replay["property"] is not None and self.shows_bug(replay) for replay in replays)
        return {"schedule": "minimized.schedule", "steps": replays[0]["steps"], "replayed": replayed}


def cpu_of_children() -> float:
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


def has_ended(process: subprocess.Popen[str]) -> bool:
    """Waits a moment, and reads the process's output meanwhile."""
    try:
        process.communicate(timeout=POLL)
    except subprocess.TimeoutExpired:
        return False
    return True


def measure(name: str, strategy: str, seed: int, options: argparse.Namespace) -> Row:
    bug = BUGS[name]
    directory = options.out / name / f"{strategy}-{seed}-{options.budget}"
    # A measurement without a row was interrupted.
    shutil.rmtree(directory, ignore_errors=True)
    project = Project(bug, bug["release"], directory / "release", options)
    row = project.find(strategy, seed, options.budget)
    if row["found"] and options.minimize:
        row |= project.minimize(str(row["schedule"]), options.minimize)
    if row["found"] and options.fixed is not None:
        project.select(options.releases / bug["fixed"])
        replay = project.run("replay", str(row["schedule"]))
        row["fixed_replay"] = replay.get("property") or replay["verdict"]
    if row["found"]:
        row["schedule"] = (project.directory / str(row["schedule"])).relative_to(options.out)
    if options.fixed:
        fixed = Project(bug, bug["fixed"], directory / "fixed", options).find(strategy, seed, options.fixed)
        row |= {"fixed_found": fixed["found"], "fixed_others": fixed["others"]}
    return row


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    for name in ("misrule", "releases"):
        parser.add_argument(name, type=lambda text: Path(text).resolve(strict=True))
    names = [*BUGS, *LIST["servers"], "tuning", "aside"]
    parser.add_argument("bugs", nargs="+", choices=names, metavar="bug")
    parser.add_argument("--out", type=lambda text: Path(text).resolve(), required=True, metavar="DIR")
    parser.add_argument("--strategies", nargs="+", default=["mixed"], choices=["mixed", "rounds", "mallory"])
    parser.add_argument("--seeds", type=int, nargs=2, default=[1, 1], metavar=("FIRST", "LAST"))
    parser.add_argument("--budget", type=int, default=600, help="CPU seconds for a bug, strategy and seed")
    minimize = "minimize each find for at most this long, and replay it three times"
    parser.add_argument("--minimize", type=int, nargs="?", const=120, metavar="SECONDS", help=minimize)
    fixed = "replay each find on the fixed release, and search there for so many CPU seconds"
    parser.add_argument("--fixed", type=int, nargs="?", const=0, metavar="SECONDS", help=fixed)
    return parser.parse_args()


def main() -> None:
    options = arguments()
    names = [name for name, bug in BUGS.items() if {name, bug["server"], bug["half"]} & {*options.bugs}]
    seeds = range(options.seeds[0], options.seeds[1] + 1)
    options.out.mkdir(parents=True, exist_ok=True)
    with (options.out / "bugs.csv").open("a+", newline="") as file:
        file.seek(0)
        done = {tuple(row[column] for column in KEY) for row in csv.DictReader(file)}
        writer = csv.DictWriter(file, COLUMNS, lineterminator="\n")
        if not file.tell():
            writer.writeheader()
        # Seeds vary last, so that an interrupted run still covers all bugs and strategies evenly.
        for seed, name, strategy in itertools.product(seeds, names, options.strategies):
            row: Row = {"bug": name, "half": BUGS[name]["half"], "release": BUGS[name]["release"]}
            row |= {"strategy": strategy, "seed": seed, "budget": options.budget}
            if tuple(str(row[column]) for column in KEY) in done:
                continue
            row |= measure(name, strategy, seed, options)
            writer.writerow(row)
            file.flush()
            print(" ".join(f"{column}={value}" for column, value in row.items()), flush=True)


if __name__ == "__main__":
    main()
