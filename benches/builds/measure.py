#!/usr/bin/env python3
"""Measures what misrule costs to build, and prints CSV rows.

usage: measure.py clone COMMIT NAME COMMAND  run a shell command in a fresh clone of a commit
       measure.py speed OLD NEW              compare the digests and the speed of two binaries, on each target
       measure.py programs OLD NEW           the same, on the examples of servers and of Maelstrom programs
       measure.py replays OLD NEW            the same examples, if one seed gives the two binaries different campaigns

Times are those of the command and all its children. Crates are downloaded before the clock starts.
`speed` wants release builds with `--features misrule-adapters/openraft,misrule-adapters/tokio`. It runs both at once on one
core, so that a noisy machine slows both alike. It ends with the median ratios, and fails if a digest differs.
`programs` needs the servers that adapters/servers/README.md names, and the virtual environment of its `nats`.
So does `replays`, in which both binaries replay the schedules that a short campaign of OLD has kept.
"""

import json
import os
import re
import resource
import shlex
import statistics
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]

# A CPU second or two each, with settings under which nothing fails.
CAMPAIGNS = {
    "canary-passes": "--steps 2e6",
    "kv": "--steps 7e5",
    "omnipaxos": "--steps 8e5 --contract fifo --set trim=off --liveness never",
    "openraft": "--steps 5e4",
    "raft": "--steps 6e5",
    "redb": "--steps 2e4",
    "small-raft": "--steps 1e6",
    "tokio-kv": "--steps 5e4",
    "two-phase-commit": "--steps 1.5e6",
}
SEEDS = range(1, 6)
# The directory below adapters/, and the campaign. Each is long enough for branches to begin.
PROGRAMS = {
    "etcd": ("servers/etcd", "--executions 20"),
    "etcd-api": ("servers/etcd-api", "--executions 12"),
    "postgres": ("servers/postgres", "--executions 14"),
    "nats": ("servers/nats", "--executions 14"),
    "sentinel": ("servers/sentinel", "--executions 20"),
    "broadcast": ("process", "--executions 30 --steps-max 200 --set 'node=python3 broadcast.py'"),
}
PROGRAM_SEEDS = range(1, 3)
# The executions of the campaign whose schedules `replays` uses.
REPLAYED = 4


@dataclass(frozen=True)
class Ran:
    """A finished command."""

    code: int
    output: str
    cpu: float
    wall: float


def cpu_of_children() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def run(command: str, directory: Path) -> Ran:
    cpu = cpu_of_children()
    start = time.monotonic()
    done = subprocess.run(
        command, shell=True, cwd=directory, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False
    )
    return Ran(done.returncode, done.stdout, cpu_of_children() - cpu, time.monotonic() - start)


def clone(commit: str, name: str, command: str, scratch: Path) -> None:
    subprocess.run(["git", "clone", "--quiet", "--no-checkout", ROOT, scratch], check=True)
    subprocess.run(["git", "checkout", "--quiet", commit], cwd=scratch, check=True)
    subprocess.run(["cargo", "fetch", "--quiet", "--locked"], cwd=scratch, check=True)
    ran = run(command, scratch)
    print(ran.output, file=sys.stderr)
    print(f"{commit},{name},{ran.cpu:.0f},{ran.wall:.0f},{ran.code}")


def side_by_side(binaries: list[Path], arguments: list[str], directory: Path, scratch: Path) -> list[tuple[float, str]]:
    """The CPU time and the digest of each binary's campaign."""
    children = []
    for binary in binaries:
        out = Path(tempfile.mkdtemp(dir=scratch)) / "run"
        children.append(subprocess.Popen([binary, *arguments, "--out", out], cwd=directory, stdout=subprocess.PIPE))
    results = []
    for child in children:
        cpu = cpu_of_children()
        output, _ = child.communicate()
        if child.returncode not in (0, 1, 2):
            sys.exit(f"{child.args!r}: exit {child.returncode}")
        results.append((cpu_of_children() - cpu, json.loads(output)["corpus_digest"]))
    return results


def speed(binaries: list[Path], campaigns: dict[str, tuple[Path, str]], seeds: range, scratch: Path) -> None:
    os.sched_setaffinity(0, [min(os.sched_getaffinity(0))])
    print("target,seed,old_cpu_seconds,new_cpu_seconds,old_digest,new_digest")
    differing = []
    for target, (directory, flags) in campaigns.items():
        ratios = []
        for seed in seeds:
            fuzz = f"fuzz {target} {flags} --seed {seed} --workers 1 --stop-after 0 --no-minimize --quiet --json"
            (old_cpu, old_digest), (new_cpu, new_digest) = side_by_side(binaries, shlex.split(fuzz), directory, scratch)
            print(f"{target},{seed},{old_cpu:.3f},{new_cpu:.3f},{old_digest},{new_digest}", flush=True)
            ratios.append(old_cpu / new_cpu)
            if old_digest != new_digest:
                differing.append(f"{target} with seed {seed}")
        print(f"{target}: {statistics.median(ratios):.3f} times as many steps per second", file=sys.stderr)
    if differing:
        sys.exit(f"the digests differ for {', '.join(differing)}")


def replays(binaries: list[Path], scratch: Path) -> None:
    os.sched_setaffinity(0, [min(os.sched_getaffinity(0))])
    print("target,schedules,old_cpu_seconds,new_cpu_seconds,equal_traces")
    for target, (place, flags) in PROGRAMS.items():
        directory = ROOT / "adapters" / place
        flags = re.sub(r"--executions \d+", f"--executions {REPLAYED}", flags)
        fuzz = f"fuzz {target} {flags} --seed 1 --workers 1 --stop-after 0 --no-minimize --quiet"
        out = scratch / target
        subprocess.run([binaries[0], *shlex.split(fuzz), "--out", out], cwd=directory, capture_output=True, check=False)
        files = sorted(out.glob("corpus/*.schedule"))
        if not files:
            sys.exit(f"{target}: the campaign has kept no schedule")
        replay = ["replay", "--no-trace", *map(str, files)]
        children = [subprocess.Popen([it, *replay], cwd=directory, stdout=subprocess.PIPE, text=True) for it in binaries]
        seconds = []
        traces = []
        for child in children:
            cpu = cpu_of_children()
            traces.append(re.findall(r"trace_hash=(\w+)", child.communicate()[0]))
            seconds.append(cpu_of_children() - cpu)
        equal = sum(old == new for old, new in zip(*traces, strict=True))
        print(f"{target},{len(files)},{seconds[0]:.3f},{seconds[1]:.3f},{equal}", flush=True)


def main() -> None:
    with tempfile.TemporaryDirectory() as directory:
        scratch = Path(directory)
        match sys.argv[1:]:
            case ["clone", commit, name, command]:
                clone(commit, name, command, scratch / "misrule")
            case ["speed", old, new]:
                campaigns = {target: (scratch, flags) for target, flags in CAMPAIGNS.items()}
                speed([Path(old).resolve(), Path(new).resolve()], campaigns, SEEDS, scratch)
            case ["programs", old, new]:
                campaigns = {name: (ROOT / "adapters" / place, flags) for name, (place, flags) in PROGRAMS.items()}
                speed([Path(old).resolve(), Path(new).resolve()], campaigns, PROGRAM_SEEDS, scratch)
            case ["replays", old, new]:
                replays([Path(old).resolve(), Path(new).resolve()], scratch)
            case _:
                sys.exit(__doc__)


if __name__ == "__main__":
    main()
