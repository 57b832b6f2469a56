#!/usr/bin/env python3
"""Runs each command on a usual input and on one ten times as large, and prints CPU seconds and peak memory as CSV.

usage: growth.py MISRULE [PATTERN]

PATTERN is a regular expression for the commands. Each runs once a size, in a copy of the same files. Linear growth
gives a ratio of at most 10. The script names each command that takes over a second and 20 times as long, or ends
with another exit code, and then exits with 1. Peak memory is at least this script's own, some 50 MiB.

`new`, `list` and `generate` have no input that grows. `explore` serves what `show` computes, and `pull` reads what
`fuzz --resume` does.
"""

import csv
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
RATIO_MAX = 20
CPU_SECONDS_MAX = 300

# A number in braces grows with the size.
SETUP = [
    "fuzz small-raft --seed 1 --steps {200000} --workers 1 --out run --corpus coverage",
    "experiment experiment.toml --out results --workers 1",
]
COMMANDS = [
    "check kv --executions 2 --steps {1000}",
    "check kv --executions {10}",
    "fuzz kv --seed 1 --workers 1 --steps {200000}",
    "fuzz tokio-kv --seed 1 --workers 1 --steps {5000}",
    "fuzz small-raft --seed 2 --workers 1 --executions 1 --corpus coverage",
    "fuzz canary-fails --seed 1 --workers 1 --executions 1",
    "fuzz --resume run --workers 1",
    "maelstrom test -w echo --bin ./echo.py --node-count 1 --time-limit 2 --rate {100} --workers 1",
    "status run",
    "plot run",
    "lens run",
    "replay passes.schedule",
    "replay fails.schedule",
    "show passes.schedule",
    "show fails.schedule",
    "compare passes.schedule other.schedule",
    "minimize fails.schedule",
    "minimize fails.schedule --time 10ms",
    *(f"export passes.schedule --as {form}" for form in ("itf", "shiviz", "perfetto", "mermaid", "text", "edn")),
    "export fails.schedule --as test",
    "keep fails.schedule",
    "regress",
    "corpus minimize coverage --workers 1",
    "migrate old.schedule",
    "crash-states kv --schedule workload.schedule",
    "audit kv --executions {50}",
    "model check raft --states-max {20000}",
    "history --spec kv history.jsonl",
    "experiment experiment.toml --out more --workers 1",
    "report results",
]
EXPERIMENT = """
question = "How does it grow?"
seed = 1
campaigns = {2}
budget = "1s"

[[bug]]
target = "small-raft"
set = { bug = "vote-ignores-log" }

[[arm]]
name = "default"
guidance = "mixed"
"""


@dataclass(frozen=True)
class Cost:
    """What a command took, with its workers."""

    code: int
    seconds: float
    mebibytes: int


def sized(text: str, size: int) -> str:
    return re.sub(r"\{(\d+)\}", lambda number: str(int(number[1]) * size), text)


def run(misrule: Path, command: str, directory: Path) -> Cost:
    words = ["prlimit", f"--cpu={CPU_SECONDS_MAX}", str(misrule), *shlex.split(command)]
    child = subprocess.Popen(words, cwd=directory, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    _, status, usage = os.wait4(child.pid, 0)
    child.returncode = os.waitstatus_to_exitcode(status)
    return Cost(child.returncode, usage.ru_utime + usage.ru_stime, usage.ru_maxrss >> 10)


def schedules(misrule: Path, directory: Path, size: int) -> None:
    for name, seed in (("passes", 1), ("other", 2)):
        tail = f"tail seed={seed} steps={2000 * size} faults=default"
        text = f"misrule schedule 2\ntarget kv 0.1.0\ncontract reorder+loss+dup,explicit-sync\nseed 1\n\n{tail}\n"
        (directory / f"{name}.schedule").write_text(text)

    # A failure after many faults that it does not need.
    with tempfile.TemporaryDirectory() as name:
        run(misrule, "fuzz canary-fails --seed 1 --out run", Path(name))
        short = next(Path(name).glob("run/failures/*/minimized.schedule")).read_text()
    short = re.sub(r"^trace .*\n", "", short, flags=re.MULTILINE)
    faults = "clog 2->1\nunclog 2->1\ncut 2->1\nheal 2->1\n" * 500 * size
    (directory / "fails.schedule").write_text(short.replace("\n\n", "\n\n" + faults, 1))
    head = short.partition("\nexpect")[0].replace("schedule 2", "schedule 1")
    (directory / "old.schedule").write_text(f"{head}\n\n{faults}")
    (directory / "corpus/canary-fails").mkdir(parents=True)
    for number in range(100 * size):
        (directory / f"corpus/canary-fails/{number}.schedule").write_text(short)

    workload = (ROOT / "adapters/kv/workloads/append.schedule").read_text()
    puts = (f"request 1 put k1={20 + number} client=1\nlocal 1 flush\n" for number in range(2 * size))
    (directory / "workload.schedule").write_text(workload + "".join(puts))


def prepare(misrule: Path, directory: Path, size: int) -> None:
    directory.mkdir()
    (directory / "experiment.toml").write_text(sized(EXPERIMENT, size))
    node = (ROOT / "adapters/tests/maelstrom/echoes-unless-broken.py").read_text()
    (directory / "echo.py").write_text("#!/usr/bin/env python3\n" + node)
    (directory / "echo.py").chmod(0o755)
    events = (
        f'{{"process":0,"type":"{kind}","f":"put","key":"k{number % 10}","value":"{number}"}}\n'
        for number in range(10_000 * size)
        for kind in ("invoke", "ok")
    )
    (directory / "history.jsonl").write_text("".join(events))
    schedules(misrule, directory, size)
    for command in SETUP:
        if (code := run(misrule, sized(command, size), directory).code) != 0:
            sys.exit(f"{command}: exit {code}")


def measure(misrule: Path, command: str, files: Path) -> Cost:
    with tempfile.TemporaryDirectory() as name:
        shutil.copytree(files, name, symlinks=True, dirs_exist_ok=True)
        return run(misrule, command, Path(name))


def main() -> None:
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    misrule = Path(sys.argv[1]).resolve()
    rows = csv.writer(sys.stdout, lineterminator="\n")
    rows.writerow(["command", "exit", "seconds", "seconds_10x", "ratio", "mebibytes", "mebibytes_10x"])
    wrong = []
    with tempfile.TemporaryDirectory() as name:
        files = {size: Path(name) / str(size) for size in (1, 10)}
        for size, directory in files.items():
            prepare(misrule, directory, size)
        for command in filter(lambda command: re.search("".join(sys.argv[2:]), command), COMMANDS):
            usual, large = (measure(misrule, sized(command, size), files[size]) for size in files)
            ratio = large.seconds / max(usual.seconds, 0.001)
            seconds = [f"{usual.seconds:.3f}", f"{large.seconds:.3f}", f"{ratio:.1f}"]
            rows.writerow([sized(command, 1), large.code, *seconds, usual.mebibytes, large.mebibytes])
            sys.stdout.flush()
            if usual.code != large.code or large.code not in (0, 1, 2, 3):
                wrong.append(f"{command}: exit {usual.code}, then {large.code}")
            if large.seconds > 1 and ratio > RATIO_MAX:
                wrong.append(f"{command}: {ratio:.0f} times as long")
    if wrong:
        sys.exit("\n".join(wrong))


if __name__ == "__main__":
    main()
