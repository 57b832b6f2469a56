#!/usr/bin/env python3
"""Fuzzes a published crate for a fixed CPU time, and prints a row for each campaign and for each of its failures.

    services.py CRATE DIRECTORY [--minutes N] [--programs DIRECTORY] >> results.csv

The run folders stay in DIRECTORY, so that their failures can be judged. A campaign that has one is skipped.
README.md has the method.
"""

import argparse
import csv
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from process_tree import fuzz

PROGRAMS = Path(__file__).resolve().parents[2] / "target/services/release"
USUAL = ("", "--faults heavy --liveness always")
# An engine's losses of data have few fingerprints, so each kind of disk gets a campaign of its own.
DISKS = (
    "--contract tcp,no-crash",
    "--contract tcp,names=journalled",
    "--contract tcp,immediate,media=write-error --faults disk=400",
    "--contract tcp,posix-min,names=journalled",
)
CAMPAIGNS = {
    "canopydb": DISKS,
    "chitchat": USUAL,
    "fjall": DISKS,
    "icechunk": USUAL,
    "quinn": USUAL,
    "rumqttd": USUAL,
    "slatedb": USUAL,
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("crate", choices=CAMPAIGNS)
    parser.add_argument("directory", type=Path)
    parser.add_argument("--minutes", type=float, default=20)
    parser.add_argument("--programs", type=Path, default=PROGRAMS)
    asked = parser.parse_args()
    asked.directory.mkdir(parents=True, exist_ok=True)
    writer = csv.writer(sys.stdout, lineterminator="\n")
    campaigns = CAMPAIGNS[asked.crate]
    for seed, flags in enumerate(campaigns, 1):
        command = f"fuzz --seed {seed} --stop-after 0 --workers 1 --json --quiet {flags}".split()
        out = asked.directory / f"{asked.crate}-{seed}"
        if out.exists():
            continue
        told, used = fuzz([str(asked.programs / asked.crate), *command], out, asked.minutes * 60 / len(campaigns))
        campaign = (asked.crate, seed, round(used), told["executions"], told["steps"])
        failures = [(it["property"], it["id"], it["count"], it["message"][:120]) for it in told["failures"]]
        writer.writerows((*campaign, *failure) for failure in failures or [("", "", "", "")])
        sys.stdout.flush()


if __name__ == "__main__":
    main()
