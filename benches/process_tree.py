"""What a running campaign has used. A child process holds its snapshots, so its own counters miss most of the work."""

import json
import os
import subprocess
import time
from pathlib import Path
from typing import Any, NamedTuple


class Usage(NamedTuple):
    cpu_seconds: float
    resident_kib: int


def usage(pid: int) -> Usage:
    """The sum over a process and its descendants."""
    process = Path(f"/proc/{pid}")
    try:
        fields = (process / "stat").read_text().rpartition(")")[2].split()
    except (FileNotFoundError, ProcessLookupError):
        # Its parent has counted its time by now.
        return Usage(0, 0)
    # The four times include the children that it has waited for.
    own = Usage(sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK"), int(fields[21]) * os.sysconf("SC_PAGE_SIZE") // 1024)
    parts = [own, *map(usage, children(process))]
    return Usage(sum(part.cpu_seconds for part in parts), sum(part.resident_kib for part in parts))


def children(process: Path) -> list[int]:
    try:
        return [int(child) for thread in process.glob("task/*/children") for child in thread.read_text().split()]
    except (FileNotFoundError, ProcessLookupError):
        # A thread has ended meanwhile. The next sample counts the children again.
        return []


def fuzz(command: list[str], out: Path, seconds: float) -> tuple[dict[str, Any], float]:
    """Runs a campaign until it has used the CPU time. Returns its summary, and the time."""
    used = 0.0
    path = out.with_suffix(".json")
    with path.open("w") as summary, subprocess.Popen([*command, f"--out={out}"], stdout=summary) as campaign:
        while campaign.poll() is None and used < seconds:
            time.sleep(0.2)
            used = max(used, usage(campaign.pid).cpu_seconds)
        campaign.terminate()
    if used < seconds:
        raise SystemExit(f"{command}: exit code {campaign.returncode} after {used:.0f} CPU seconds")
    return json.loads(path.read_text()), used
