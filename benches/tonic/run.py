#!/usr/bin/env python3
"""Runs one tonic service under misrule, turmoil and madsim. docs/benchmarks.md has the method and the results.

    run.py prepare              copy the service into the packages of turmoil and madsim, and patch it
    run.py measure TOOL PROGRAM print a row of JSON for each campaign
    run.py table                print the table for rows.jsonl
"""

import json
import math
import os
import resource
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
from dataclasses import asdict, dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
EXAMPLE = HERE.parents[1] / "adapters/examples/tonic-register"
TOOLS = ["misrule", "turmoil", "madsim"]
BUGS = ["skips-write-back", "skips-directory-sync", "retries-whole-put"]
SEEDS = range(1, 21)
# CPU seconds for a campaign with a bug.
CAP = 5
# Campaigns without a bug measure the rate. They have a fixed size: steps for misrule, simulations for the others.
SOUND_SEEDS = range(1, 6)
SOUND_SIZE = {"misrule": 30_000, "turmoil": 50, "madsim": 200}


@dataclass
class Row:
    """One campaign. The time is that of the whole process, user and system."""

    tool: str
    bug: str
    seed: int
    found: bool
    cpu_seconds: float
    # Unknown if the campaign reached the cap.
    answered: int | None


def prepare() -> None:
    """Makes the sources of both packages."""
    for tool in TOOLS[1:]:
        package = HERE / tool
        for part in ["proto", "src"]:
            shutil.rmtree(package / part, ignore_errors=True)
            shutil.copytree(EXAMPLE / part, package / part, ignore=shutil.ignore_patterns("bin", "main.rs"))
        shutil.copy(EXAMPLE / "build.rs", package)
        for patch in ["bugs", tool]:
            subprocess.run(["patch", "-sp1", "-i", HERE / f"{patch}.patch"], cwd=package, check=True)


def campaign(tool: str, program: Path, bug: str, seed: int) -> Row:
    """Runs a campaign in an empty directory, so that misrule has no corpus."""
    size, cap = (SOUND_SIZE[tool], 60) if bug == "none" else (10**9, CAP)
    arguments = f"{seed} {size}"
    if tool == "misrule":
        arguments = f"fuzz --json --quiet --workers 0 --no-minimize --seed {seed} --steps {size}"
    with (
        tempfile.TemporaryDirectory() as directory,
        subprocess.Popen(
            [program, *arguments.split()], cwd=directory, env={**os.environ, "BUG": bug}, stdout=subprocess.PIPE
        ) as child,
    ):
        resource.prlimit(child.pid, resource.RLIMIT_CPU, (cap, cap))
        assert child.stdout
        output = child.stdout.read()
        _, status, usage = os.wait4(child.pid, 0)
    code, seconds = os.waitstatus_to_exitcode(status), round(usage.ru_utime + usage.ru_stime, 4)
    if code == -signal.SIGKILL and bug != "none" and seconds > cap - 0.5:
        return Row(tool, bug, seed, found=False, cpu_seconds=seconds, answered=None)
    if code != (0 if bug == "none" else 1):
        sys.exit(f"{tool}, bug {bug}, seed {seed}: unexpected exit code {code}")
    result = json.loads(output)
    if any(failure["property"] != "linearizable" for failure in result.get("failures", [])):
        sys.exit(f"{tool}, bug {bug}, seed {seed}: another property failed")
    answered = result["clients"]["answered"] if tool == "misrule" else result["answered"]
    return Row(tool, bug, seed, found=code == 1, cpu_seconds=seconds, answered=answered)


def measure(tool: str, program: Path) -> None:
    """Runs all campaigns of a tool."""
    for bug in ["none", *BUGS]:
        for seed in SOUND_SEEDS if bug == "none" else SEEDS:
            print(json.dumps(asdict(campaign(tool, program, bug, seed))), flush=True)


def cell(rows: list[Row]) -> str:
    """The median time to the bug, and how many campaigns found it."""
    median = statistics.median(row.cpu_seconds if row.found else math.inf for row in rows)
    time = f"{median:.2g}" if median <= CAP else f"> {CAP}"
    return f"{time} ({sum(row.found for row in rows)}/{len(rows)})"


def table() -> None:
    """Prints a line for each tool."""
    rows = [Row(**json.loads(line)) for line in (HERE / "rows.jsonl").read_text().splitlines()]
    print(f"| tool | requests per CPU second | {' | '.join(f'`{bug}`' for bug in BUGS)} |")
    print("|" + " --- |" * (2 + len(BUGS)))
    for tool in dict.fromkeys(row.tool for row in rows):
        sound, *buggy = ([row for row in rows if (row.tool, row.bug) == (tool, bug)] for bug in ["none", *BUGS])
        rate = sum(row.answered or 0 for row in sound) / sum(row.cpu_seconds for row in sound)
        print(f"| {tool} | {rate:,.0f} | {' | '.join(map(cell, buggy))} |")


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["prepare"]:
            prepare()
        case ["measure", name, path] if name in TOOLS:
            measure(name, Path(path).resolve())
        case ["table"]:
            table()
        case _:
            sys.exit(__doc__)
