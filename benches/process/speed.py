"""Compares two misrule binaries on the gossip nodes of this directory. Linux only; needs go and rustc.

    speed.py rate BEFORE AFTER --time 5 --seeds 5 > results/rate.csv
    speed.py find BEFORE AFTER

`rate` fuzzes the correct nodes for --time seconds: answered client operations per CPU second.
`find` fuzzes until the first failure: `found` is when misrule announces it, `reported` when misrule has ended with its report.
With `--bugs none`, `find` is the control: each failure is a false one.

The binaries take turns, with the same seeds. A campaign that still runs after --cap seconds is killed.
Rows go to standard output, and medians to standard error. A campaign without a find counts as infinitely long.

In results/, BEFORE is release b62cabf. rate-one-core.csv ran under `taskset`, with `--workers 1` on both sides. So did starts.csv,
where BEFORE is today's binary with `--set start=fresh`.
"""

import argparse
import contextlib
import csv
import json
import math
import os
import re
import shlex
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict, dataclass, fields
from pathlib import Path

HERE = Path(__file__).resolve().parent
LANGUAGES = ["go", "python", "rust"]
BUGS = ["send-once", "give-up"]
SEEDS = range(1, 21)
FOUND = re.compile(r"(\S+) fails after [\d,]+ steps?, saved as")


@dataclass
class Row:
    """A campaign. Times are seconds from its start."""

    side: str
    language: str
    bug: str
    seed: int
    verdict: str = "killed"
    property: str = ""
    found: float | None = None
    reported: float | None = None
    wall: float = 0
    cpu: float = 0
    executions: int | None = None
    operations: int | None = None
    rate: float | None = None


def build(language: str, directory: Path) -> list[str]:
    """The command that starts a node."""
    if language == "python":
        return [sys.executable, str(HERE / "gossip.py")]
    binary = str(directory / f"gossip-{language}")
    if language == "go":
        subprocess.run(["go", "build", "-o", binary, HERE / "gossip.go"], check=True)
    else:
        subprocess.run(["rustc", "-O", "--edition", "2021", "-o", binary, HERE / "gossip.rs"], check=True)
    return [binary]


def freeze(pid: int) -> list[int]:
    """Stops a process and all below it, and returns them. Workers and nodes may have process groups of their own."""
    tree = [pid]
    with contextlib.suppress(OSError):
        os.kill(pid, signal.SIGSTOP)
        for children in Path(f"/proc/{pid}/task").glob("*/children"):
            for child in children.read_text().split():
                tree += freeze(int(child))
    return tree


def kill(pid: int) -> float:
    """Kills a process and all below it. Returns the CPU seconds of those below, which waiting for the process will not count."""
    ticks = 0
    for member in reversed(freeze(pid)):
        with contextlib.suppress(OSError):
            if member != pid:
                ticks += sum(map(int, Path(f"/proc/{member}/stat").read_text().rpartition(")")[2].split()[11:15]))
            os.kill(member, signal.SIGKILL)
    return ticks / os.sysconf("SC_CLK_TCK")


def watch(row: Row, command: list[str], directory: Path, cap: float) -> None:
    """Runs a campaign, and notes its times."""
    start = time.monotonic()
    with (directory / "stdout").open("w") as stdout, (directory / "stderr").open("w") as stderr:
        process = subprocess.Popen(command, cwd=directory, stdin=subprocess.DEVNULL, stdout=stdout, stderr=stderr)
    while True:
        pid, status, usage = os.wait4(process.pid, os.WNOHANG)
        row.wall = round(time.monotonic() - start, 2)
        if row.found is None and (found := FOUND.search((directory / "stderr").read_text(errors="replace"))):
            row.property, row.found = found[1], row.wall
        if pid:
            break
        if row.wall >= cap:
            row.cpu = kill(process.pid)
            _, status, usage = os.wait4(process.pid, 0)
            break
        time.sleep(0.02)
    process.returncode = os.waitstatus_to_exitcode(status)
    row.cpu = round(row.cpu + usage.ru_utime + usage.ru_stime, 2)
    if pid:
        row.verdict = f"exit {process.returncode}"


def measure(row: Row, node: list[str], out: Path, options: argparse.Namespace) -> Row:
    directory = out / f"{options.mode}-{row.side}-{row.language}-{row.bug}-{row.seed}"
    directory.mkdir()
    command = [os.path.abspath(getattr(options, row.side)), "fuzz", "broadcast", "--json", "--no-minimize", "--out", "run"]
    command += ["--set", f"node={shlex.join([*node, row.bug, str(options.interval)])}", "--set", f"nodes={options.nodes}"]
    command += ["--seed", str(row.seed), *shlex.split(getattr(options, f"{row.side}_args"))]
    if options.mode == "rate":
        command += ["--time", f"{options.time}s", "--stop-after", "0"]
    watch(row, command, directory, options.cap)
    try:
        summary = json.loads((directory / "stdout").read_text())
        # Calls that fail were never sent.
        operations = summary["calls"]["answered"] - summary["calls"]["failed"]
        row.verdict, row.executions, row.operations = summary["verdict"], summary["executions"], operations
    except (ValueError, KeyError):
        return row
    row.rate = round(operations / row.cpu, 2)
    if summary["failures"]:
        row.property, row.reported = summary["failures"][0]["property"], row.wall
        row.found = row.found or row.wall
    return row


def summarize(rows: list[Row], mode: str) -> None:
    for case in sorted({(row.language, row.bug, row.side) for row in rows}):
        group = [row for row in rows if (row.language, row.bug, row.side) == case]
        if mode == "rate":
            rates = [row.rate for row in group if row.rate is not None]
            result = f"{statistics.median(rates or [math.nan]):.1f} operations per CPU second in the {len(rates)} that ended"
        else:
            found = statistics.median(row.found or math.inf for row in group)
            reported = statistics.median(row.reported or math.inf for row in group)
            result = f"found after {found:.1f} s, reported after {reported:.1f} s"
        failed = sum(row.found is not None for row in group)
        print(f"{' '.join(case)}: {failed} of {len(group)} campaigns failed; {result}", file=sys.stderr)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("mode", choices=["rate", "find"])
    for side in ("before", "after"):
        parser.add_argument(side, help="a misrule binary")
        parser.add_argument(f"--{side}-args", default="", metavar="ARGS", help=f"more flags: --{side}-args='--workers 1'")
    parser.add_argument("--languages", nargs="+", choices=LANGUAGES, default=LANGUAGES)
    parser.add_argument("--bugs", nargs="+", choices=["none", *BUGS], default=BUGS, help="for `find` [default: both bugs]")
    parser.add_argument("--seeds", type=int, help="use the first N seeds [default: 3 for `rate`, all 20 for `find`]")
    parser.add_argument("--sides", nargs="+", choices=["before", "after"], default=["before", "after"])
    parser.add_argument("--nodes", type=int, default=5, help="[default: 5]")
    parser.add_argument("--interval", type=int, default=500, help="milliseconds between gossip rounds [default: 500]")
    parser.add_argument("--time", type=int, default=30, help="seconds of a campaign of `rate` [default: 30]")
    parser.add_argument("--cap", type=float, help="[default: 300 for `rate`, 60 for `find`]")
    parser.add_argument("--jobs", type=int, default=1, help="campaigns side by side; compare `cpu` with `wall` [default: 1]")
    parser.add_argument("--out", type=Path, help="keep the campaigns in this new directory")
    options = parser.parse_args()
    rate = options.mode == "rate"
    options.cap = options.cap or (300 if rate else 60)
    rows = [
        Row(side, language, bug, seed)
        for seed in SEEDS[: options.seeds or (3 if rate else None)]
        for language in options.languages
        for bug in (["none"] if rate else options.bugs)
        for side in (("before", "after") if seed % 2 else ("after", "before"))
        if side in options.sides
    ]
    with tempfile.TemporaryDirectory() as scratch:
        out = (options.out or Path(scratch) / "out").resolve()
        out.mkdir(parents=True)
        nodes = {language: build(language, out) for language in options.languages}
        table = csv.DictWriter(sys.stdout, [field.name for field in fields(Row)], lineterminator="\n")
        table.writeheader()
        with ThreadPoolExecutor(options.jobs) as pool:
            for row in pool.map(lambda row: measure(row, nodes[row.language], out, options), rows):
                table.writerow(asdict(row))
                sys.stdout.flush()
    summarize(rows, options.mode)


if __name__ == "__main__":
    main()
