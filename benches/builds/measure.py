#!/usr/bin/env python3
"""Measures what misrule costs to build, and prints CSV rows.

usage: measure.py clone COMMIT NAME COMMAND  run a shell command in a fresh clone of a commit
       measure.py first-test [TOOL...]       build and run the README's election in a new crate, with each tool
       measure.py speed OLD NEW              compare the digests and the speed of two binaries, on each target

Times are those of the command and all its children. Crates are downloaded before the clock starts.
The rows of results/clone.csv ran two at a time, one of each commit, on one or two cores; those of clone-alone.csv one after the other.
`speed` wants release builds with `--features misrule-adapters/openraft,misrule-adapters/tokio`. It runs both at once on one
core, so that a noisy machine slows both alike. It ends with the median ratios, and fails if a digest differs.
"""

import json
import os
import re
import resource
import statistics
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]

TOOLS = {
    "misrule": f'misrule = {{ package = "misrule-test", path = "{ROOT}/fuzzer/test" }}',
    "shuttle": 'shuttle = "=0.9.12"',
    "stateright": 'stateright = "=0.31.0"',
    "turmoil": 'turmoil = "=0.7.2"',
}

# A CPU second or two each, with settings under which nothing fails.
CAMPAIGNS = {
    "canary-passes": "--steps 2e6",
    "kv": "--steps 7e5",
    "omnipaxos": "--steps 8e5 --contract fifo --set trim=off --recovery never",
    "openraft": "--steps 5e4",
    "raft": "--steps 6e5",
    "redb": "--steps 2e4",
    "small-raft": "--steps 1e6",
    "tokio-kv": "--steps 5e4",
    "two-phase-commit": "--steps 1.5e6",
}
SEEDS = range(1, 6)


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


def source_of(tool: str) -> str:
    if tool == "misrule":
        return (ROOT / "README.md").read_text().split("```rust\n")[1].split("```")[0]
    return (HERE / "first-test" / f"{tool}.rs").read_text()


def failing_test(crate: Path) -> Ran:
    ran = run("cargo test --offline", crate)
    if "one-leader" not in ran.output or "1 failed" not in ran.output:
        sys.exit(f"the test did not find the bug:\n{ran.output}")
    return ran


def first_test(tool: str, crate: Path) -> None:
    source = source_of(tool)
    (crate / "tests").mkdir(parents=True)
    (crate / "tests/election.rs").write_text(source)
    package = '[package]\nname = "election"\nedition = "2024"\n'
    (crate / "Cargo.toml").write_text(f"{package}\n[dev-dependencies]\n{TOOLS[tool]}\n")
    subprocess.run(["cargo", "fetch", "--quiet"], cwd=crate, check=True)
    cold = failing_test(crate)
    # Another name, so that misrule searches again instead of replaying what it saved.
    (crate / "tests/election.rs").write_text(source.replace('"election"', '"edited"') + "\n")
    edited = failing_test(crate)
    crates = len(re.findall(r"^ +Compiling (?!election )", cold.output, re.MULTILINE))
    lines = sum(1 for line in source.splitlines() if line.strip() and not line.strip().startswith("//"))
    imports = [line for line in source.splitlines() if line.startswith(f"use {tool}::")]
    names = sum(line.count(",") + 1 for line in imports) + source.count(f"{tool}::") - len(imports)
    print(f"{tool},{crates},{cold.cpu:.1f},{cold.wall:.1f},{edited.cpu:.1f},{edited.wall:.1f},{lines},{names}", flush=True)


def side_by_side(binaries: list[Path], arguments: list[str], scratch: Path) -> list[tuple[float, str]]:
    """The CPU time and the digest of each binary's campaign."""
    children = [subprocess.Popen([binary, *arguments], cwd=scratch, stdout=subprocess.PIPE) for binary in binaries]
    results = []
    for child in children:
        cpu = cpu_of_children()
        output, _ = child.communicate()
        if child.returncode not in (0, 1):
            sys.exit(f"{child.args!r}: exit {child.returncode}")
        results.append((cpu_of_children() - cpu, json.loads(output)["corpus_digest"]))
    return results


def speed(binaries: list[Path], scratch: Path) -> None:
    os.sched_setaffinity(0, [min(os.sched_getaffinity(0))])
    print("target,seed,old_cpu_seconds,new_cpu_seconds,old_digest,new_digest")
    differing = []
    for target, flags in CAMPAIGNS.items():
        ratios = []
        for seed in SEEDS:
            fuzz = f"fuzz {target} {flags} --seed {seed} --workers 1 --stop-after 0 --no-minimize --quiet --json"
            (old_cpu, old_digest), (new_cpu, new_digest) = side_by_side(binaries, fuzz.split(), scratch)
            print(f"{target},{seed},{old_cpu:.3f},{new_cpu:.3f},{old_digest},{new_digest}", flush=True)
            ratios.append(old_cpu / new_cpu)
            if old_digest != new_digest:
                differing.append(f"{target} with seed {seed}")
        print(f"{target}: {statistics.median(ratios):.3f} times as many steps per second", file=sys.stderr)
    if differing:
        sys.exit(f"the digests differ for {', '.join(differing)}")


def main() -> None:
    with tempfile.TemporaryDirectory() as directory:
        scratch = Path(directory)
        match sys.argv[1:]:
            case ["clone", commit, name, command]:
                clone(commit, name, command, scratch / "misrule")
            case ["first-test", *tools] if set(tools) <= set(TOOLS):
                print("tool,crates,cpu_seconds,wall_seconds,edit_cpu_seconds,edit_wall_seconds,lines,names")
                for tool in tools or TOOLS:
                    first_test(tool, scratch / tool)
            case ["speed", old, new]:
                speed([Path(old).resolve(), Path(new).resolve()], scratch)
            case _:
                sys.exit(__doc__)


if __name__ == "__main__":
    main()
