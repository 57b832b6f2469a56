"""Runs TLC or misrule on a module, and measures the process."""

import os
import re
import resource
import subprocess
import tempfile
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

TLC_FAILURES = {10: "assumption", 11: "deadlock", 12: "invariant", 13: "property", 14: "assertion"}
# In place of an exit code.
TIME_IS_UP = -1


@dataclass(frozen=True)
class Ran:
    code: int
    out: str
    err: str
    seconds: float
    cpu_seconds: float
    peak_mib: int


@dataclass(frozen=True)
class Job:
    module: Path
    config: Path
    cpu_seconds: int
    workers: int = 1
    variables: Mapping[str, str] | None = None


def run(command: list[str], job: Job) -> Ran:
    """GNU time starts the command. A child of this process would inherit our own peak of memory."""
    with tempfile.NamedTemporaryFile("r") as usage:
        done = subprocess.run(
            ["time", "--quiet", "--output", usage.name, "--format", "%e %U %S %M", *command],
            cwd=job.module.parent,
            env={**os.environ, **(job.variables or {})},
            capture_output=True,
            text=True,
            errors="replace",
            check=False,
            preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_CPU, (job.cpu_seconds, job.cpu_seconds)),
        )
        seconds, user, system, peak_kib = map(float, usage.read().split())
    is_up = done.returncode > 128 and user + system > 0.9 * job.cpu_seconds
    return Ran(TIME_IS_UP if is_up else done.returncode, done.stdout, done.stderr, seconds, user + system, int(peak_kib) // 1024)


def run_misrule(misrule: Path, job: Job) -> Ran:
    options = ["--config", os.path.relpath(job.config, job.module.parent), "--workers", str(job.workers), "--states-max", "1000000000"]
    return run([str(misrule.resolve()), "model", "check", job.module.name, *options, "--json"], job)


def run_tlc(classpath: str, job: Job, java: tuple[str, ...] = ("-XX:+UseParallelGC",)) -> Ran:
    with tempfile.TemporaryDirectory() as home:
        # Without this file, TLC looks for a server that collects usage statistics.
        Path(home, ".tlaplus").mkdir()
        Path(home, ".tlaplus", "esc.txt").write_text("NO_STATISTICS\n")
        paths = os.pathsep.join(os.path.abspath(path) for path in classpath.split(os.pathsep) if path)
        properties = [f"-Duser.home={home}", f"-Djava.io.tmpdir={home}", "-Dtlc2.tool.impl.Tool.cdot=true"]
        start = ["java", *java, *properties, "-cp", paths, "tlc2.TLC"]
        options = ["-workers", str(job.workers), "-metadir", f"{home}/states", "-noGenerateSpecTE", "-config", str(job.config)]
        return run([*start, *options, job.module.name], job)


def counts_of_tlc(ran: Ran) -> tuple[int, int]:
    """The distinct and the generated states. A module with only assumptions has none."""
    generated, states = [(0, 0), *re.findall(r"^(\d+) states generated, (\d+) distinct", ran.out, re.MULTILINE)][-1]
    return int(states), int(generated)
