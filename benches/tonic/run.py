#!/usr/bin/env python3
"""Runs one tonic service under misrule, turmoil and madsim.

    run.py prepare              copy the service into the packages of turmoil and madsim, and patch it
    run.py measure TOOL PROGRAM print a row of JSON for each campaign
    run.py table                print the table for rows.jsonl

From this directory:

    export CARGO_PROFILE_RELEASE_OPT_LEVEL=2
    ./run.py prepare && cargo build --release
    misrule new ../../../register --kind tonic && patch -d ../../../register -p1 < bugs.patch
    cargo build --release --manifest-path ../../../register/Cargo.toml
    ./run.py measure misrule ../../../register/target/release/register > rows.jsonl
    for tool in turmoil madsim; do ./run.py measure $tool target/release/under-$tool >> rows.jsonl; done
    ./run.py table

The tools do different work. misrule, with its defaults, runs tonic, HTTP/2, tokio's I/O driver and its blocking
pool. turmoil runs tonic and HTTP/2. madsim replaces tonic and tokio, and encodes no messages. Its files lose
nothing in a crash, so its harness has a disk that we wrote.

The rate of requests comes from five campaigns with faults and no bug. A request takes misrule about 25 steps.
Before guidance begins, Linux takes about a third of its time, mainly to start and switch threads.

Bugs, seeds and the time limit were committed before the first run. The other tools explain nothing, so misrule
runs with `--no-explain`.
"""

import json
import math
import os
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from dataclasses import asdict, dataclass
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from process_tree import usage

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
FAILURES = "run/failures/*/found.schedule"


@dataclass
class Row:
    """One campaign. Times are user and system time, from the start of the process."""

    tool: str
    bug: str
    seed: int
    found: bool
    cpu_seconds: float
    # Unknown if the campaign was killed.
    answered: int | None


@dataclass
class Arm:
    """A tool with its options. Rows have its name as their tool."""

    name: str
    tool: str
    program: Path
    flags: list[str]
    cap: float


def prepare() -> None:
    """Makes the sources of both packages."""
    for tool in TOOLS[1:]:
        package = HERE / tool
        for part in ["proto", "src"]:
            shutil.rmtree(package / part, ignore_errors=True)
            shutil.copytree(EXAMPLE / part, package / part, ignore=shutil.ignore_patterns("bin", "main.rs"))
        shutil.copy(EXAMPLE / "build.rs", package)
        for patch in ["bugs", tool]:
            subprocess.run(["patch", "-sp1", "--fuzz=0", "-i", HERE / f"{patch}.patch"], cwd=package, check=True)


def watch(pid: int, cap: float) -> float:
    """Waits for a campaign, and kills it at the cap. Returns the CPU seconds that it last saw."""
    seconds = 0.0
    while not os.waitid(os.P_PID, pid, os.WEXITED | os.WNOHANG | os.WNOWAIT):
        seconds = usage(pid).cpu_seconds
        if seconds >= cap:
            os.kill(pid, signal.SIGKILL)
            break
        time.sleep(0.02)
    return seconds


def campaign(arm: Arm, bug: str, seed: int) -> Row:
    """Runs one campaign in an empty directory, so that misrule has no corpus."""
    size, cap = (SOUND_SIZE[arm.tool], math.inf) if bug == "none" else (10**9, arm.cap)
    arguments = f"{seed} {size}"
    if arm.tool == "misrule":
        arguments = f"fuzz --json --quiet --workers 0 --no-explain --out run --seed {seed} --steps {size}"
    with tempfile.TemporaryDirectory() as directory, tempfile.TemporaryFile("w+") as file:
        environment = {**os.environ, "BUG": bug}
        command = [str(arm.program), *arguments.split(), *arm.flags]
        child = subprocess.Popen(command, cwd=directory, env=environment, stdout=file)
        seen = watch(child.pid, cap)
        _, status, used = os.wait4(child.pid, 0)
        failures = [path.parent.name for path in Path(directory).glob(FAILURES)]
        file.seek(0)
        output = file.read()
    code = os.waitstatus_to_exitcode(status)
    # A process that is killed has not waited for its children, so its own count lacks them.
    seconds = round(max(seen, used.ru_utime + used.ru_stime), 4)
    found = code == 1 or bool(failures)
    as_expected = code == 0 if bug == "none" else found or seconds >= cap
    if not as_expected or any("linearizable" not in name for name in failures):
        sys.exit(f"{arm.name}, bug {bug}, seed {seed}: exit code {code}, failures {failures}")
    result = json.loads(output) if code >= 0 else {}
    return Row(arm.name, bug, seed, found and seconds <= cap, seconds, result.get("calls", result).get("answered"))


def measure(arm: Arm) -> None:
    """Runs all campaigns of an arm."""
    for bug in ["none", *BUGS]:
        for seed in SOUND_SEEDS if bug == "none" else SEEDS:
            print(json.dumps(asdict(campaign(arm, bug, seed))), flush=True)


def cell(rows: list[Row], cap: float) -> str:
    """The median time to the bug, and how many campaigns found it."""
    median = statistics.median(row.cpu_seconds if row.found else math.inf for row in rows)
    shown = f"{median:.2g}" if median <= cap else f"> {cap}"
    return f"{shown} ({sum(row.found for row in rows)}/{len(rows)})"


def table(file: str, cap: float) -> None:
    """Prints a line for each tool."""
    rows = [Row(**json.loads(line)) for line in (HERE / file).read_text().splitlines()]
    print(f"| tool | requests per CPU second | {' | '.join(f'`{bug}`' for bug in BUGS)} |")
    print("|" + " --- |" * (2 + len(BUGS)))
    for tool in dict.fromkeys(row.tool for row in rows):
        sound, *buggy = ([row for row in rows if (row.tool, row.bug) == (tool, bug)] for bug in ["none", *BUGS])
        rate = sum(row.answered or 0 for row in sound) / sum(row.cpu_seconds for row in sound)
        print(f"| {tool} | {rate:,.0f} | {' | '.join(cell(own, cap) for own in buggy)} |")


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["prepare"]:
            prepare()
        case ["measure", name, path] if name in TOOLS:
            measure(Arm(name, name, Path(path).resolve(), [], CAP))
        case ["table"]:
            table("rows.jsonl", CAP)
        case _:
            sys.exit(__doc__)
