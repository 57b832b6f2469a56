"""Checks that executions of servers which begin from a snapshot equal their replays from the start.

    branches.py MISRULE [SERVER...] > results/branches.csv

The servers' programs must be on PATH. Each campaign runs the strategy `frontier`, and goes on after failures.
`compared` counts the executions whose steps, logs, events and system calls were compared with a replay.
"""

import argparse
import csv
import json
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PROJECTS = {
    "valkey": "benches/servers/projects",
    "openldap": "benches/servers/projects",
    "etcd": "adapters/servers",
    "bind": "benches/servers/projects",
    "postgres": "benches/servers/projects",
}
# An execution that boots has no snapshot to compare, so a campaign needs more than the 200 that count.
EXECUTIONS = 220
# The project's script would run `initdb` in each replay.
SETTINGS = {"postgres": ["--set=prepare=initdb -A trust -U test pg"]}
COUNTS = ["branches", "compared", "has_differed", "off"]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("misrule", type=lambda text: Path(text).resolve(strict=True))
    parser.add_argument("servers", nargs="*", default=list(PROJECTS))
    options = parser.parse_args()
    out = csv.writer(sys.stdout, lineterminator="\n")
    out.writerow(["server", "executions", "steps", *COUNTS])
    flags = ["--strategy=frontier", "--snapshots=compare", f"--executions={EXECUTIONS}", "--steps-max=40"]
    flags += ["--seed=1", "--workers=1", "--stop-after=0", "--no-minimize", "--no-explain", "--quiet", "--json"]
    for server in options.servers:
        with tempfile.TemporaryDirectory() as scratch:
            # Some projects share a client.
            left_out = shutil.ignore_patterns("corpus", "runs")
            projects = Path(shutil.copytree(ROOT / PROJECTS[server], Path(scratch) / "all", ignore=left_out))
            command = [options.misrule, "fuzz", server, *flags, *SETTINGS.get(server, [])]
            done = subprocess.run(command, cwd=projects / server, stdout=subprocess.PIPE, check=False)
        if done.returncode not in (0, 1):
            sys.exit(f"{server}: exit code {done.returncode}")
        summary = json.loads(done.stdout)
        counts = [summary["snapshots"][name] for name in COUNTS]
        out.writerow([server, summary["executions"], summary["steps"], *counts])
        sys.stdout.flush()


if __name__ == "__main__":
    main()
