#!/usr/bin/env python3
"""Runs one campaign per target with snapshots, without them, and with each branch compared with its replay.

    returns.py PROGRAM [TARGET...] > results/campaigns.csv

PROGRAM needs the features `openraft` and `tokio`. The three campaigns must have the same digest, so the ratio of
their CPU times is also that of their finds per CPU second. `peak_mib` is of the larger of the two processes.
"""

import csv
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

# None of them copies its own state. The flags avoid the crates' known bugs.
TARGETS = {
    "raft": "",
    "omnipaxos": "--contract fifo --set trim=off",
    "openraft": "",
    "redb": "",
    "tokio-kv": "",
}
# Enough for about 1,000 branches.
CAMPAIGN = "--strategy frontier --seed 1 --executions 1200 --stop-after 0 --workers 0 --no-explain --quiet --json"
COLUMNS = ["target", "snapshots", "cpu_seconds", "peak_mib", "steps", "branches", "compared", "steps_replayed", "failures"]


def campaign(program: Path, target: str, use: str) -> dict[str, Any]:
    command = [str(program), "fuzz", target, *TARGETS[target].split(), *CAMPAIGN.split(), "--snapshots", use]
    with tempfile.TemporaryDirectory() as directory, tempfile.TemporaryFile() as output:
        _, _, usage = os.wait4(subprocess.Popen(command, cwd=directory, stdout=output).pid, 0)
        output.seek(0)
        told: dict[str, Any] = json.load(output)
    problem = told.get("error") or told["snapshots"]["off"]
    if problem:
        sys.exit(f"{target}: {problem}")
    measured = {"cpu_seconds": round(usage.ru_utime + usage.ru_stime, 2), "peak_mib": usage.ru_maxrss // 1024}
    counts: dict[str, Any] = told["snapshots"]
    return told | counts | measured | {"snapshots": use, "failures": len(told["failures"])}


def main() -> None:
    if len(sys.argv) < 2 or not set(sys.argv[2:]) <= TARGETS.keys():
        sys.exit(__doc__)
    out = csv.DictWriter(sys.stdout, COLUMNS, extrasaction="ignore", lineterminator="\n")
    out.writeheader()
    for target in sys.argv[2:] or TARGETS:
        rows = [campaign(Path(sys.argv[1]).resolve(), target, use) for use in ("on", "off", "compare")]
        if len({row["corpus_digest"] for row in rows}) > 1:
            sys.exit(f"{target}: the campaigns differ")
        out.writerows(rows)
        sys.stdout.flush()


if __name__ == "__main__":
    main()
