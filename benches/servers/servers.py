"""Checks schedules of servers on the cases of cases.toml. Linux only; give it a core of its own.

    servers.py kept MISRULE CASE...     whether `regress` catches a kept failure on another release
    servers.py repeat MISRULE CASE...   trace hashes: idle, beside two busy loops, and as `nobody`

results/kept.csv has the cases with `patches`, with --time 90 and --seeds 1 2, or 1 4 for NATS and
sentinel-failover. Rows go to standard output. bugs/README.md says what releases/ must hold.
"""

import argparse
import csv
import json
import os
import shutil
import subprocess
import sys
import tempfile
import tomllib
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from load import busy_loops

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
RELEASES = HERE / "releases"
CASES = tomllib.loads((HERE / "cases.toml").read_text())
RUNS = 5
Row = dict[str, object]


class Runner:
    """Runs misrule in a directory, with the programs of one release."""

    def __init__(self, misrule: Path, directory: Path, release: Path) -> None:
        self.misrule = misrule
        self.directory = directory
        self.select(release)

    def select(self, release: Path) -> None:
        programs = (release / "bin").resolve(strict=True)
        self.environment = {"PATH": f"{programs}:/usr/bin:/bin", "HOME": "/nonexistent"}

    def start(self, arguments: list[str], user: str | None = None) -> subprocess.Popen[str]:
        command = [str(self.misrule), *arguments, "--json"]
        return subprocess.Popen(command, cwd=self.directory, env=self.environment, user=user, text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def run(self, *arguments: str, user: str | None = None) -> Any:
        return json.loads(self.start(list(arguments), user).communicate()[0])


class Project(Runner):
    """A case in a directory of its own."""

    def __init__(self, name: str, directory: Path, options: argparse.Namespace) -> None:
        self.case = CASES[name]
        self.release = self.case["release"]
        super().__init__(options.misrule, directory, RELEASES / self.release)
        directory.mkdir(parents=True)
        (directory / ".venv").symlink_to(RELEASES / "venv")
        settings = {}
        if base := self.case.get("base"):
            source = ROOT / ("fuzzer/cli/src/commands/new/server" if base == "new" else f"adapters/servers/{base}")
            [campaign] = tomllib.loads((source / "misrule.toml").read_text()).values()
            settings = campaign["set"]
            for script in source.glob("*.py"):
                shutil.copy(script, directory)
        settings |= self.case.get("set", {})
        self.settings = [f"{key}={json.dumps(value) if isinstance(value, dict) else ' '.join(str(value).split())}" for key, value in settings.items()]

    def fuzz(self, *arguments: str) -> subprocess.Popen[str]:
        flags = [f"--{key}={self.case[key]}" for key in ("contract", "faults") if key in self.case]
        return self.start(["fuzz", "server", "--workers=1", *flags, *(f"--set={it}" for it in self.settings), *arguments])


def kept(project: Project, seed: int, options: argparse.Namespace) -> Row:
    first, other = project.case["patches"]
    until = project.case["until"]
    project.select(RELEASES / first)
    flags = [f"--seed={seed}", f"--time={options.time}s", f"--until={until}", "--no-minimize"]
    failures = json.loads(project.fuzz(*flags).communicate()[0])["failures"]
    row: Row = {"release": first, "other": other, "steps": "", "alone": "", "with_neighbors": "not found"}
    if paths := [it["path"] for it in failures if it["property"] == until]:
        project.run("minimize", paths[0], "--out", f"{seed}.schedule", "--time=30s")
        project.run("keep", f"{seed}.schedule", "--name", f"seed-{seed}")
        path = f"corpus/server/seed-{seed}.schedule"
        row["steps"] = project.run("replay", path)["steps"]
        project.select(RELEASES / other)
        for column, flags in {"alone": ["--neighbors=0"], "with_neighbors": []}.items():
            [result] = project.run("regress", path, *flags)["results"]
            row[column] = result["outcome"]
    return row


def repeat(project: Project, seed: int, _: argparse.Namespace) -> Row:
    header = ["misrule schedule 2", "target server 0.1.0", *(f"set {it}" for it in project.settings), "contract tcp,ordered,names=journalled"]
    (project.directory / "random.schedule").write_text("\n".join([*header, f"seed {seed}", "", f"tail seed={seed} steps=60 faults=heavy", ""]))
    replays = [project.run("replay", "random.schedule") for _ in range(RUNS - 2)]
    with busy_loops(2):
        replays.append(project.run("replay", "random.schedule"))
    replays.append(project.run("replay", "random.schedule", user="nobody" if os.geteuid() == 0 else None))
    hashes = {replay["trace_hash"] for replay in replays}
    return {"steps": replays[0]["steps"], "runs": len(replays), "hashes": len(hashes), "hash": min(hashes)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("mode", choices=["kept", "repeat"])
    parser.add_argument("misrule", type=lambda text: Path(text).resolve(strict=True))
    parser.add_argument("cases", nargs="+", choices=CASES)
    parser.add_argument("--seeds", type=int, nargs=2, default=[1, 20], metavar=("FIRST", "LAST"))
    parser.add_argument("--time", type=int, default=300, help="seconds of a campaign")
    parser.add_argument("--out", type=Path, help="a new directory that keeps the runs")
    options = parser.parse_args()
    os.sched_setaffinity(0, [max(os.sched_getaffinity(0))])
    writer = None
    with tempfile.TemporaryDirectory() as scratch:
        os.chmod(scratch, 0o755)
        for name in options.cases:
            project = Project(name, (options.out or Path(scratch)) / name, options)
            for seed in range(options.seeds[0], options.seeds[1] + 1):
                row: Row = {"case": name, "release": project.release, "seed": seed}
                row |= {"kept": kept, "repeat": repeat}[options.mode](project, seed, options)
                if writer is None:
                    writer = csv.DictWriter(sys.stdout, row, lineterminator="\n")
                    writer.writeheader()
                writer.writerow(row)
                sys.stdout.flush()


if __name__ == "__main__":
    main()
