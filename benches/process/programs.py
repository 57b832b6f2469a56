"""Runs other people's programs for Maelstrom, and replays each failure ten times. Linux only.

    programs.py MISRULE programs.csv DIRECTORY --time-limit 20 > results/programs.csv
    programs.py MISRULE bugs.csv DIRECTORY --time-limit 60 > results/bugs.csv
    programs.py MISRULE blind.csv DIRECTORY --time-limit 60 > results/blind.csv

The list names each program's repository and its flags for Maelstrom. Build the programs yourself: DIRECTORY has an executable for each name.
Each runs once as `misrule maelstrom test`, with one worker and otherwise at default settings. In results/, the controls had
`--time-limit 10`, and the rows of bugs.csv tell nothing of today's minimizer. Unset PYTHONUNBUFFERED, which makes a system call of each piece of a message.

`found` is the time until misrule announces a failure, and `cpu` that of the whole command, with minimizing. `replayed` counts the replays that fail
with the same fingerprint. If the time limit has ended the minimizer, `misrule minimize` goes on to its end, in `finishing` seconds.
The column `judgement` is left for whoever reads the failure and the program's source.
"""

import argparse
import csv
import json
import shlex
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from speed import Row, watch

COLUMNS = ["name", "verdict", "property", "executions", "found", "wall", "cpu", "steps_minimized", "minimal", "finishing", "steps_finished", "replayed", "inexact", "judgement"]
REPLAYS = 10


def replayed(misrule: Path, directory: Path, failure: dict[str, str]) -> int:
    """How many replays show the failure again."""
    command = [str(misrule), "replay", failure["path"], "--json"]
    outputs = (subprocess.run(command, cwd=directory, capture_output=True, check=False).stdout for _ in range(REPLAYS))
    return sum(json.loads(output).get("fingerprint") == failure["fingerprint"] for output in outputs)


def finished(misrule: Path, directory: Path, failure: dict[str, str]) -> dict[str, object]:
    """Minimizes the failure's own schedule further."""
    begun = time.monotonic()
    told = json.loads(subprocess.run([misrule, "minimize", failure["path"], "--json"], cwd=directory, capture_output=True, check=False).stdout)
    return {"finishing": round(time.monotonic() - begun), "steps_finished": told["steps_minimized"] if told.get("minimal") else "unfinished"}


def measure(program: dict[str, str], out: Path, options: argparse.Namespace) -> dict[str, object]:
    directory = out / program["name"]
    directory.mkdir()
    command = [str(options.misrule), "maelstrom", "test", "--bin", str(options.directory / program["name"]), *shlex.split(program["arguments"])]
    command += ["--time-limit", str(options.time_limit), "--seed", str(options.seed), "--workers", "1", "--json", "--out", "run"]
    times = Row("after", program["language"], program["name"], options.seed)
    watch(times, command, directory, cap=3 * options.time_limit + 60)
    row: dict[str, object] = {"name": program["name"], "verdict": times.verdict, "found": times.found, "wall": times.wall, "cpu": times.cpu}
    try:
        summary = json.loads((directory / "stdout").read_text())
        row |= {"verdict": summary["verdict"], "executions": summary["executions"], "inexact": "; ".join(it["name"] for it in summary["inexact"])}
    except (ValueError, KeyError):
        return row
    for failure in summary["failures"][:1]:
        row |= {key: failure[key] for key in ("property", "steps_minimized", "minimal")}
        if not failure["minimal"]:
            row |= finished(options.misrule, directory, failure)
        row["replayed"] = replayed(options.misrule, directory, failure)
    return row


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name in ("misrule", "list", "directory"):
        parser.add_argument(name, type=lambda text: Path(text).resolve(strict=True))
    parser.add_argument("--time-limit", type=int, required=True)
    parser.add_argument("--only", nargs="+", metavar="NAME")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--jobs", type=int, default=1)
    parser.add_argument("--out", type=Path, help="a new directory that keeps the runs")
    options = parser.parse_args()
    with options.list.open(newline="") as file:
        programs = [program for program in csv.DictReader(file) if program["name"] in (options.only or [program["name"]])]
    with tempfile.TemporaryDirectory() as scratch, ThreadPoolExecutor(options.jobs) as pool:
        out = (options.out or Path(scratch) / "out").resolve()
        out.mkdir(parents=True)
        table = csv.DictWriter(sys.stdout, COLUMNS, lineterminator="\n")
        table.writeheader()
        for row in pool.map(lambda program: measure(program, out, options), programs):
            table.writerow(row)
            sys.stdout.flush()


if __name__ == "__main__":
    main()
