#!/usr/bin/env python3
"""Runs campaigns on the SQLite store until they have taken some CPU time or one fails, and prints a CSV row for each.

usage: campaigns.py PROGRAM JOURNAL SYNCHRONOUS CPU_SECONDS

`.ci/run sqlite` builds PROGRAM.
"""

import json
import os
import subprocess
import sys
import tempfile

STEPS = 500_000


def cpu_seconds() -> float:
    times = os.times()
    return times.children_user + times.children_system


def main() -> None:
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    program, journal, synchronous, budget = sys.argv[1:]
    print("journal,synchronous,seed,verdict,property,executions,steps,restarts,answered,cpu_seconds")
    seed = 0
    while (before := cpu_seconds()) < float(budget):
        seed += 1
        flags = f"--set journal={journal} --set synchronous={synchronous} --seed {seed} --steps {STEPS} --workers 0"
        with tempfile.TemporaryDirectory() as scratch:
            command = [program, "fuzz", *flags.split(), "--quiet", "--json", "--out", f"{scratch}/run"]
            told = json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=False).stdout)
        properties = " ".join(failure["property"] for failure in told["failures"])
        restarts = sum(fault["applied"] for fault in told["faults"] if fault["kind"] == "restart")
        counts = [told["executions"], told["steps"], restarts, told["calls"]["answered"]]
        seconds = f"{cpu_seconds() - before:.1f}"
        print(journal, synchronous, seed, told["verdict"], properties, *counts, seconds, sep=",", flush=True)
        if told["verdict"] != "pass":
            break


if __name__ == "__main__":
    main()
