"""Compares the simulated seconds per CPU second of two builds, on three etcd nodes.

    speed.py OLD NEW > results/builds.csv

`etcd` must be on PATH. The builds take turns, so that other jobs slow both alike. In the rows `campaign`,
each build draws its own schedules. In the rows `replay`, both run the same steps. The other rows are
campaigns of the new build that leave out what the old one lacks.
"""

import argparse
import csv
import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "soak"))
from soak import adopt_orphans, cpu_seconds

SEEDS = range(1, 7)
EXECUTIONS = 8
ROUND = """request 1 put k0=1 client=1
timer 1 1s
crash 2
request 3 put k1=2 client=2
timer 1 3s
restart 2
timer 1 3s
request 2 get k0 client=3
timer 1 3s
"""
ONE_PROCESSOR = '--set=env={"GOMAXPROCS":"1"}'
# The kind of work, the build, and its flags.
CAMPAIGNS = [
    ("campaign", "old", ""),
    ("campaign", "new", ""),
    ("one-processor", "new", ONE_PROCESSOR),
    ("no-failpoints", "new", f"{ONE_PROCESSOR} --contract=no-failpoint"),
]
ROUND_SECONDS = 10
ROUNDS = 6


def timed(program: Path, line: str, directory: Path) -> tuple[Any, float]:
    before = cpu_seconds()
    output = subprocess.check_output([str(program), *line.split(), "--json"], cwd=directory)
    return json.loads(output), round(cpu_seconds() - before, 2)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    for name in ("old", "new"):
        parser.add_argument(name, type=lambda text: Path(text).resolve(strict=True))
    builds = vars(parser.parse_args())
    adopt_orphans()
    # A stop costs more when the tracer and its server run on different cores, and other jobs decide that.
    os.sched_setaffinity(0, [min(os.sched_getaffinity(0))])
    out = csv.writer(sys.stdout, lineterminator="\n")
    out.writerow(["work", "build", "seed", "simulated_seconds", "served", "cpu_seconds"])
    with tempfile.TemporaryDirectory() as scratch:
        project = Path(scratch) / "etcd"
        subprocess.run([builds["old"], "new", project, "--kind=server"], check=True, capture_output=True)
        shutil.rmtree(project / "corpus")
        for seed in SEEDS:
            for work, build, own in CAMPAIGNS:
                flags = f"--seed={seed} --executions={EXECUTIONS} --out=runs/{work}-{build}{seed} {own}"
                summary, spent = timed(builds[build], f"fuzz etcd --workers=1 --quiet {flags}", project)
                served = sum(it["succeeded"] for it in summary["requests"])
                out.writerow([work, build, seed, summary["simulated"]["ms"] / 1000, served, spent])
            kept = min(project.glob(f"runs/campaign-old{seed}/corpus/*.schedule"))
            header = kept.read_text().split("\nseed ")[0]
            (project / "runs/same.schedule").write_text(f"{header}\nseed {seed}\n\n{ROUND * ROUNDS}")
            for build, program in builds.items():
                _, spent = timed(program, "replay runs/same.schedule", project)
                out.writerow(["replay", build, seed, ROUNDS * ROUND_SECONDS, "", spent])
            sys.stdout.flush()


if __name__ == "__main__":
    main()
