#!/usr/bin/env python3
"""Runs each command on a machine that lacks something, and prints its exit codes as CSV.

usage: table.py MISRULE [PATTERN]

PATTERN is a regular expression for the commands. It needs Linux, redis-server and root: each command runs as the user
`nobody`, whom limits bind, in a small file system of its own.

A command may do its work, or exit with 74 and say why; an output path that is read-only is a bad command line, 64.
It must not fail a sound target, panic, hang, die of a signal, or lose a file. The script names each such case, and
then exits with 1. For `explore`, 0 means that it still serves after two seconds.
"""

import os
import re
import resource
import shlex
import shutil
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
NOBODY = 65534
INCONCLUSIVE = 2
USAGE_ERROR = 64
MACHINE_ERROR = 74
SECONDS_MAX = 60
SHORT = "--seed 1 --executions 20 --steps-max 200"
NODE = "--set 'node=/usr/bin/python3 echo.py' --set nodes=1 --seed 1 --executions 2 --steps-max 20"

with socket.create_server(("127.0.0.1", 0)) as free:
    REDIS_PORT = free.getsockname()[1]

EXPERIMENT = """
question = "Does it run?"
seed = 1
campaigns = 2
budget = "1s"

[[bug]]
target = "small-raft"
set = { bug = "vote-ignores-log" }

[[arm]]
name = "default"
guidance = "mixed"
"""

# They make the files that the commands work on.
SETUP = [
    "fuzz canary-fails --seed 1 --out failed",
    f"fuzz small-raft {SHORT} --out passed --corpus coverage",
    "experiment experiment.toml --out results",
    "keep failure --name kept",
    f"fuzz small-raft {SHORT} --out shared --join REDIS/done",
]
COMMANDS = [
    "new project",
    "list kv",
    "check kv --executions 2",
    f"fuzz kv {SHORT} --workers 0",
    f"fuzz kv {SHORT} --workers 2",
    f"fuzz small-raft {SHORT} --corpus coverage",
    "fuzz tokio-kv --seed 1 --executions 2 --steps-max 100 --workers 1",
    f"fuzz echo {NODE} --workers 0",
    f"fuzz echo {NODE} --workers 1",
    "fuzz --resume passed --executions 40",
    "fuzz small-raft --set bug=vote-ignores-log --seed 1 --steps 1e5",
    "maelstrom test -w echo --bin ./echo.py --node-count 1 --time-limit 1",
    f"fuzz small-raft {SHORT} --join REDIS/new",
    "pull REDIS/done",
    "status passed",
    "plot passed",
    "replay found.schedule",
    "show found.schedule",
    "compare found.schedule old.schedule",
    "explore found.schedule",
    "minimize found.schedule --out short.schedule",
    "export found.schedule --as itf --out trace.json",
    "keep failure --name other",
    "regress",
    "regress --repair --update",
    "corpus coverage coverage",
    "corpus minimize coverage",
    "migrate old.schedule",
    "crash-states kv --schedule append.schedule",
    "audit kv --seed 1 --steps 100",
    "model check two-phase-commit",
    "spec check two-phase-commit --spec tla/TwoPhaseCommitMap.tla --executions 1",
    "history --spec bank bank.edn",
    "lens passed",
    "experiment experiment.toml --out results",
    "report results",
    "generate man manual",
]


@dataclass(frozen=True)
class Machine:
    """What the machine lacks."""

    name: str
    free_bytes: int | None = None
    is_read_only: bool = False
    limit: tuple[int, int] | None = None


MACHINES = [
    Machine("nothing"),
    Machine("disk-full", free_bytes=0),
    Machine("disk-16KiB", free_bytes=16 << 10),
    Machine("read-only", is_read_only=True),
    Machine("descriptors-4", limit=(resource.RLIMIT_NOFILE, 4)),
    Machine("descriptors-10", limit=(resource.RLIMIT_NOFILE, 10)),
    Machine("processes-1", limit=(resource.RLIMIT_NPROC, 1)),
    Machine("processes-4", limit=(resource.RLIMIT_NPROC, 4)),
    Machine("processes-7", limit=(resource.RLIMIT_NPROC, 7)),
    Machine("memory-100MiB", limit=(resource.RLIMIT_AS, 100 << 20)),
    Machine("memory-200MiB", limit=(resource.RLIMIT_AS, 200 << 20)),
]


def run(misrule: Path, command: str, directory: Path, machine: Machine) -> tuple[int | None, str]:
    """The exit code, or None after a hang, and the standard error."""

    def restrict() -> None:
        if machine.limit:
            kind, value = machine.limit
            resource.setrlimit(kind, (value, value))

    serves = command.startswith("explore")
    # A run that joins a campaign which has ended is inconclusive, so each machine gets its own.
    command = command.replace("REDIS/new", f"REDIS/new-{machine.name}")
    environment = {"PATH": "/usr/bin:/bin", "TMPDIR": str(directory / "tmp"), "HOME": str(directory)}
    try:
        ended = subprocess.run(
            [misrule, *shlex.split(command.replace("REDIS", f"redis://127.0.0.1:{REDIS_PORT}"))],
            cwd=directory,
            env=environment,
            user=NOBODY,
            group=NOBODY,
            preexec_fn=restrict,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=2 if serves else SECONDS_MAX,
            check=False,
        )
    except subprocess.TimeoutExpired as running:
        return 0 if serves else None, (running.stderr or b"").decode()
    return ended.returncode, ended.stderr


def give_away(directory: Path) -> None:
    for path in [directory, *directory.rglob("*")]:
        os.chown(path, NOBODY, NOBODY)


def prepare(misrule: Path, directory: Path) -> None:
    (directory / "tmp").mkdir(parents=True)
    (directory / "experiment.toml").write_text(EXPERIMENT)
    shutil.copy(ROOT / "fuzzer/cli/src/tests/histories/bank/valid.edn", directory / "bank.edn")
    shutil.copy(ROOT / "adapters/kv/workloads/append.schedule", directory)
    shutil.copytree(ROOT / "adapters/two-phase-commit/tla", directory / "tla")
    node = (ROOT / "adapters/tests/maelstrom/echoes-unless-broken.py").read_text()
    (directory / "echo.py").write_text("#!/usr/bin/python3\n" + node)
    (directory / "echo.py").chmod(0o755)
    give_away(directory)
    for command in SETUP:
        code, error = run(misrule, command, directory, MACHINES[0])
        if code not in (0, 1):
            sys.exit(f"{command}: exit {code}\n{error}")
        shutil.copytree(next(directory.glob("failed/failures/*")), directory / "failure", dirs_exist_ok=True)
    found = (directory / "failure/found.schedule").read_text()
    (directory / "found.schedule").write_text(found)
    (directory / "old.schedule").write_text("misrule schedule 1\n" + found.split("\n", 1)[1])


@contextmanager
def file_system(files: Path, directory: Path, machine: Machine) -> Iterator[None]:
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=16m", "none", directory], check=True)
    try:
        shutil.copytree(files, directory, dirs_exist_ok=True)
        give_away(directory)
        if machine.free_bytes is not None:
            status = os.statvfs(directory)
            (directory / "filler").write_bytes(bytes(status.f_bavail * status.f_frsize - machine.free_bytes))
        if machine.is_read_only:
            subprocess.run(["mount", "-o", "remount,ro", directory], check=True)
        yield
    finally:
        subprocess.run(["umount", "--lazy", directory], check=True)


@contextmanager
def redis(directory: str) -> Iterator[None]:
    command = ["redis-server", "--bind", "127.0.0.1", "--port", str(REDIS_PORT), "--save", ""]
    with subprocess.Popen(command, cwd=directory, stdout=subprocess.PIPE, text=True) as server:
        try:
            if not any("Ready to accept" in line for line in server.stdout or []):
                sys.exit("redis-server does not start")
            yield
        finally:
            server.kill()


def contents(directory: Path) -> dict[Path, bytes]:
    """The files, without those in `state/`, which is a cache."""
    paths = (path.relative_to(directory) for path in directory.rglob("*") if path.is_file())
    return {path: (directory / path).read_bytes() for path in paths if "state" not in path.parts}


def lost(before: dict[Path, bytes], after: dict[Path, bytes], usual: dict[Path, bytes]) -> list[str]:
    """The files that are gone or cut short, unless the command does that on a good machine too."""

    def is_damaged(path: Path, now: dict[Path, bytes]) -> bool:
        return path not in now or (now[path] != before[path] and not now[path].endswith(before[path][-1:]))

    return [str(path) for path in before if is_damaged(path, after) and not is_damaged(path, usual)]


def table(misrule: Path, pattern: str, scratch: Path) -> list[str]:
    files = scratch / "files"
    directory = scratch / "work"
    directory.mkdir()
    prepare(misrule, files)
    before = contents(files)
    wrong = []
    print("command", *(machine.name for machine in MACHINES), sep=",")
    for command in filter(lambda command: re.search(pattern, command), COMMANDS):
        codes: list[int | None] = []
        usual: dict[Path, bytes] = {}
        for machine in MACHINES:
            with file_system(files, directory, machine):
                code, error = run(misrule, command, directory, machine)
                after = contents(directory)
            codes.append(code)
            usual = usual or after
            errors = (MACHINE_ERROR, USAGE_ERROR) if machine.is_read_only else (MACHINE_ERROR,)
            # The run is too short to judge its lenses.
            results = (INCONCLUSIVE,) if command == "lens passed" else (0, 1)
            is_fine = code in results if len(codes) == 1 else code in (codes[0], *errors)
            if not is_fine or "panicked" in error:
                wrong.append(f"{command}, {machine.name}: exit {code}: {error.strip()[-300:]}")
            wrong += [f"{command}, {machine.name}: lost {path}" for path in lost(before, after, usual)]
        print(command, *codes, sep=",", flush=True)
    return wrong


def main() -> None:
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    if os.geteuid() != 0:
        sys.exit("this needs root, to mount file systems and to become another user")
    with tempfile.TemporaryDirectory() as name, redis(name):
        scratch = Path(name)
        scratch.chmod(0o755)
        misrule = Path(shutil.copy(sys.argv[1], scratch / "misrule"))
        wrong = table(misrule, "".join(sys.argv[2:]), scratch)
        if wrong:
            sys.exit("\n".join(wrong))


if __name__ == "__main__":
    main()
