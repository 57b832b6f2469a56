#!/usr/bin/env python3
"""Runs an experiment, and prints the peak memory of each campaign that lasts a few seconds.

    memory.py target/undone/misrule experiment benches/search/hardest.toml > benches/search/results/memory.csv

The memory is the sum over a campaign's processes, sampled every two seconds. Its seed names its row in the experiment.
"""

import re
import subprocess
import sys
import time
from contextlib import suppress
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from process_tree import children, usage


def main() -> None:
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    peaks: dict[str, int] = {}
    experiment = subprocess.Popen(sys.argv[1:], stdout=sys.stderr)
    while experiment.poll() is None:
        # A process may end while it is read.
        with suppress(FileNotFoundError, ProcessLookupError):
            for campaign in children(Path(f"/proc/{experiment.pid}")):
                if seed := re.search(r"--seed[=\0](\d+)", Path(f"/proc/{campaign}/cmdline").read_text()):
                    _, kib = usage(campaign)
                    peaks[seed[1]] = max(kib // 1024, peaks.get(seed[1], 0))
        time.sleep(2)
    print("seed,peak_mib")
    for name, mib in peaks.items():
        print(f"{name},{mib}")
    sys.exit(experiment.returncode)


if __name__ == "__main__":
    main()
