"""Fuzzes the crate raft with etcd's etcdraft.tla as the only checker.

    raft-campaigns.py correct MISRULE ETCDRAFT_TLA > results/raft-correct.csv
    raft-campaigns.py bugs MISRULE ETCDRAFT_TLA > results/raft-bugs.csv
    raft-campaigns.py times MISRULE ETCDRAFT_TLA > results/raft-times.csv

`correct` runs without a planted bug, so any failure is a false one. `bugs` runs each planted bug until the first failure.
In both, the specification follows every execution. `times` leaves that to the default, and has 20 campaigns of 5 s for each
bug that the specification catches. results/raft-times-b62cabf.csv is from that release, with its own --mapping. `followed` counts the steps of nodes; `steps` also has drops, cuts and the like.

`correct` covers six sets of settings. The mapping is adapters/raft/tla/RaftMap.tla. One of its conjuncts, not
etcdraft itself, catches `apply-before-commit`.
"""

import argparse
import csv
import json
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

MAPPING = Path(__file__).resolve().parents[2] / "adapters/raft/tla"

UNUSUAL = [
    "--set flush=later --contract reorder+loss+dup,ordered",
    "--set flush=later --set sync=must-sync --set apply=later --contract fsync-keeps",
    "--set pre-vote=on --set check-quorum=on --set reads=lease --contract reorder+loss+dup",
    "--set sync=must-sync --contract tcp,posix-min --faults swarm",
    "--set nodes=5 --set flush=later --set pre-vote=on --spec-config Five.cfg",
]

BUGS = [
    "vote-not-synced",
    "vote-forgotten",
    "commit-forgotten",
    "entries-not-synced",
    "apply-before-commit",
    "reject-lost",
    "tail-kept",
    "read-unconfirmed",
    "read-asked-again",
    "reads-share-an-index",
    "read-numbers-reused",
    "snapshot-releases-reads",
]
# etcdraft has no reads.
CAUGHT = [bug for bug in BUGS if "read" not in bug]


def campaigns(kind: str) -> Iterator[tuple[str, int, str]]:
    """The flags, seed and budget of each campaign."""
    always = "--conformance always --steps"
    if kind == "times":
        yield from ((f"--set bug={bug}", seed, "--time 5s") for bug in CAUGHT for seed in range(1, 21))
    elif kind == "bugs":
        yield from ((f"--set bug={bug}", 1, f"{always} 30000") for bug in BUGS)
    else:
        yield from ((flags, 1, f"{always} 600000") for flags in UNUSUAL)
        yield from (("", seed, f"{always} 1000000") for seed in range(1, 10))


def fuzz(misrule: Path, folder: Path, flags: str, seed: int, budget: str) -> dict[str, Any]:
    """Runs a campaign, and returns its row."""
    line = f"fuzz raft --spec RaftMap.tla --spec-only --workers 0 --no-minimize --json {flags} {budget}"
    command = [str(misrule), *line.split(), "--seed", str(seed)]
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    if done.returncode > 2:
        sys.exit(f"{line}: {done.stderr}")
    told = json.loads(done.stdout)
    spec = told["spec"]
    failure = told["failures"][0] if told["failures"] else {}
    return {
        "flags": flags,
        "seed": seed,
        "verdict": told["verdict"],
        "steps": told["steps"],
        "followed": spec["steps"],
        "executions": told["executions"],
        "inconclusive": sum(spec["inconclusive"].values()),
        "cpu_seconds": round(told["cpu_seconds"], 2),
        "spec_hash": spec["hash"],
        "property": failure.get("property", ""),
        "message": " ".join(failure.get("message", "").splitlines()[:2]),
        "deviations": json.dumps({name: count for name, count in spec["deviations"].items() if count}),
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("kind", choices=["correct", "bugs", "times"])
    parser.add_argument("misrule", type=Path)
    parser.add_argument("etcdraft", type=Path)
    parser.add_argument("--mapping", type=Path, default=MAPPING, help="the directory of RaftMap.tla")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as name:
        folder = Path(shutil.copytree(arguments.mapping, Path(name) / "tla"))
        shutil.copyfile(arguments.etcdraft, folder / "etcdraft.tla")
        (folder / "Five.cfg").write_text((folder / "RaftMap.cfg").read_text().replace("{1,2,3}", "{1,2,3,4,5}"))
        writer = csv.writer(sys.stdout, lineterminator="\n")
        for number, campaign in enumerate(campaigns(arguments.kind)):
            row = fuzz(arguments.misrule.resolve(), folder, *campaign)
            writer.writerows([row.keys(), row.values()] if number == 0 else [row.values()])
            sys.stdout.flush()


if __name__ == "__main__":
    main()
