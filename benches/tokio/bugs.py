#!/usr/bin/env python3
"""Prints CSV rows: CPU time to the planted bugs of tokio-kv and tokio-register.

usage: bugs.py SIDE MISRULE TOKIO_REGISTER

SIDE names the build in the rows. A campaign is killed as soon as it has saved a failure, so the time
includes its start, but not the explanation. A campaign that finds nothing in 10^6 steps has `found` false.

docs/evidence/benchmarks.md gives the side `after`: medians of 20 campaigns. On the side `before`, clients do not wait for
answers. We tuned the clients on both targets and on openraft's example, with other seeds.
answers.csv counts the answered calls of `fuzz --steps N --seed S --stop-after 0 --recovery never`.
"""

import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

SEEDS = range(101, 121)
BUGS = ["acknowledges-early", "forgets-sync", "trusts-read"]


def campaign(command: list[str], seed: int) -> tuple[bool, float]:
    """Whether a campaign finds a failure, and its CPU seconds."""
    with tempfile.TemporaryDirectory() as folder:
        flags = f"--seed {seed} --steps 1e6 --workers 0 --no-minimize --quiet --out run".split()
        child = subprocess.Popen(command + flags, cwd=folder, stdout=subprocess.DEVNULL)
        while True:
            ended, status, usage = os.wait4(child.pid, os.WNOHANG)
            found = any(Path(folder).glob("run/failures/*/found.schedule"))
            if found and not ended:
                os.kill(child.pid, 9)
                ended, status, usage = os.wait4(child.pid, 0)
            if ended:
                if status != 0 and not found:
                    sys.exit(f"{command} ended with status {status}")
                return found, usage.ru_utime + usage.ru_stime
            time.sleep(0.002)


def main() -> None:
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    side = sys.argv[1]
    misrule, register = (str(Path(path).resolve()) for path in sys.argv[2:])
    commands = {bug: [misrule, "fuzz", "tokio-kv", "--set", f"bug={bug}"] for bug in BUGS}
    commands["tokio-register"] = [register, "fuzz", "tokio-register"]
    print("side,bug,seed,found,cpu_seconds")
    for bug, command in commands.items():
        for seed in SEEDS:
            found, seconds = campaign(command, seed)
            print(f"{side},{bug},{seed},{str(found).lower()},{seconds:.4f}", flush=True)


if __name__ == "__main__":
    main()
