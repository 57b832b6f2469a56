"""Measures what it costs to follow small-raft with etcd's etcdraft.tla.

    following.py MISRULE ETCDRAFT_TLA > results/following.csv

Each case runs with and without the specification, in turn. Rows go to standard output, and medians to standard error.
A campaign mixes executions of many lengths, so the last two cases use `misrule check`, whose executions have exactly `--steps` steps.
It runs each several times: compare those two with each other only.

The specification checks three of its invariants. The figures are medians of three seeds, in CPU time.
Following all of `random`, up to 1,000 steps, gives 51,000 steps per second (7% of the speed without). The default
strategy is slower, because its executions are deeper and etcdraft reads the whole log to advance the commit
index. In random executions of 10,000 steps, a followed step costs no more than in those of 1,000.

results/following-b62cabf.csv is from that release. results/following-designs.csv runs "default, all" with two prototypes, in a build
that optimizes only the evaluator, the world and the target. `steps` looks each step up by a digest of its record and state, and hits
in a fifth of them. `items` evaluates `[k \\in DOMAIN s |-> f(s[k])]` once for each run of equal items.
"""

import argparse
import csv
import resource
import shutil
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

MAPPING = Path(__file__).resolve().parents[2] / "adapters/small-raft/tla"
FUZZ = "fuzz small-raft --workers 0 --quiet"
SPEC = "--spec EtcdMap.tla"
ALL = f"{SPEC} --spec-only --conformance always"

# The name, the steps, the command without its seed, and what the specification adds to it.
CASES = [
    ("default, sampled", 3_000_000, f"{FUZZ} --steps 3e6", SPEC),
    ("default, all", 200_000, f"{FUZZ} --steps 2e5", ALL),
    ("random up to 1000, all", 200_000, f"{FUZZ} --steps 2e5 --strategy random --steps-max 1000", ALL),
    ("the same without invariants", 200_000, f"{FUZZ} --steps 2e5 --strategy random --steps-max 1000", f"{ALL} --spec-config Bare.cfg"),
    ("executions of 1000", 20_000, "check small-raft --steps 1000 --executions 20", SPEC),
    ("executions of 10000", 20_000, "check small-raft --steps 10000 --executions 2", SPEC),
]


def cpu_seconds(command: list[str], directory: Path) -> float:
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    done = subprocess.run(command, cwd=directory, capture_output=True, text=True, check=False)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    if done.returncode != 0:
        sys.exit(f"{' '.join(command)} exits with {done.returncode}:\n{done.stdout}{done.stderr}")
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("misrule", type=Path, help="a release build")
    parser.add_argument("etcdraft", type=Path)
    parser.add_argument("--seeds", type=int, default=3)
    arguments = parser.parse_args()
    out = csv.writer(sys.stdout, lineterminator="\n")
    out.writerow(["case", "seed", "steps", "cpu_seconds_without", "cpu_seconds_with"])
    with tempfile.TemporaryDirectory() as name:
        directory = Path(shutil.copytree(MAPPING, Path(name) / "tla"))
        shutil.copyfile(arguments.etcdraft, directory / "etcdraft.tla")
        (directory / "Bare.cfg").write_text((directory / "EtcdMap.cfg").read_text().split("INVARIANT")[0])
        for case, steps, line, spec in CASES:
            times = []
            for seed in range(1, arguments.seeds + 1):
                command = [str(arguments.misrule.resolve()), *line.split(), "--seed", str(seed)]
                times.append((cpu_seconds(command, directory), cpu_seconds(command + spec.split(), directory)))
                out.writerow([case, seed, steps, *(f"{time:.3f}" for time in times[-1])])
                sys.stdout.flush()
            plain, followed = (statistics.median(column) for column in zip(*times))
            print(
                f"{case}: {steps / followed:,.0f} steps/s, {plain / followed:.0%} of the speed without;",
                f"{(followed - plain) / steps * 1e6:.1f} µs more per step",
                file=sys.stderr,
            )


if __name__ == "__main__":
    main()
