#!/usr/bin/env python3
"""Measures fjall's executions per CPU second, and what instrumentation costs it.

    speed.py [--seeds N] > speed.csv

README.md has the method.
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

from races import BUILD, timed

SERVICES = Path(__file__).resolve().parents[2] / "adapters/services"
DEFAULT_MEMTABLE = 64 << 20
STEPS = 60_000


def build(scratch: Path) -> dict[str, Path]:
    """The adapter without instrumentation, at the level that the wrapper would use, and the usual one."""
    cargo = ["cargo", "build", "--quiet", "--release", "--bin", "fjall"]
    crates = ("fjall", "lsm-tree", "misrule-services")
    levels = [f"--config=profile.release.package.{name}.opt-level=2" for name in crates]
    subprocess.run([*cargo, *levels], cwd=SERVICES, env={**os.environ, "MISRULE_PREEMPT": "none"}, check=True)
    plain = Path(shutil.copy(BUILD / "fjall", scratch / "plain"))
    subprocess.run(cargo, cwd=SERVICES, check=True)
    return {"plain": plain, "instrumented": BUILD / "fjall"}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--seeds", type=int, default=3)
    seeds = range(1, parser.parse_args().seeds + 1)
    writer = csv.writer(sys.stdout, lineterminator="\n")
    writer.writerow(("build", "seed", "executions", "requests", "cpu_ms"))
    with tempfile.TemporaryDirectory() as scratch:
        programs = build(Path(scratch))
        for seed in seeds:
            for name, program in programs.items():
                budget = ("--seed", seed, "--steps", STEPS, "--workers", 1, "--json", "--quiet")
                _, output, cpu_ms = timed(scratch, program, "fuzz", f"--set=memtable={DEFAULT_MEMTABLE}", *budget)
                summary = json.loads(output)
                writer.writerow((name, seed, summary["executions"], summary["calls"]["asked"], cpu_ms))


if __name__ == "__main__":
    main()
