#!/usr/bin/env python3
"""Measures what a corpus is worth after the code has changed. Prints one JSON object per row.

usage: pairs.py regain|bugs|repair|minimize OLD NEW DIRECTORY [TARGET_OR_BUG...]

OLD is a misrule with omnipaxos 0.2.3, raft 0.4.3, openraft 0.9.24 and redb 4.1.0; or a directory with one
misrule for each target, named after it. NEW has today's releases, and small-raft.patch applied. DIRECTORY keeps
the corpora. Budgets are wall time, so give it an idle core.

The patch adds a handshake before each election, and renames two messages. Each campaign runs in one process.

regain    Each corpus comes from one campaign of 60 s on OLD, and is minimized. A campaign can exceed 100% of its
          points, since it finds others too. Reading and writing the corpus took up to 0.4 s beyond the budget.
bugs      20 warm and 20 cold campaigns of 5 s per bug. The warm ones share one corpus from OLD without the bug;
          that of kv comes from unchanged code. We added three bugs after neither side found the first
          four, and dropped two more bugs of kv. results/shallow.jsonl has two of those, with one build as OLD and NEW.
repair    Takes the failure of each seeded bug that 2 s find on OLD, and real failures from campaigns of 8 s.
          Repair gets `--time 10s`. The two new searches of omnipaxos probably found another bug: over ordered
          links, that failure is gone. Where possible, a failure also becomes a guard on OLD. All eight guards of
          raft miss their recorded states on NEW, although seven still catch their bug.
minimize  Runs `corpus minimize --workers 0` on merged corpora of short campaigns of small-raft.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

Row = dict[str, Any]

# The flags of each pair's campaigns.
PAIRS = {
    "omnipaxos": "--contract fifo --set trim=off",
    "raft": "",
    "openraft": "",
    "redb": "",
    "small-raft": "",
}
OLD_SECONDS = 60
REGAIN_SEEDS = range(101, 106)
BUG_SEEDS = range(201, 221)
BUG_SECONDS = 5
# The corpus of each is from the old build, without the bug.
DEEP_BUGS = [
    ("small-raft", "--set model=guide --set nodes=5 --contract ordered", "vote-torn", ""),
    ("small-raft", "--set model=guide --set nodes=5 --contract fifo,clock=within-10%", "read-confirmed-in-older-term", ""),
    ("raft", "", "read-asked-again", "--until linearizable"),
    ("kv", "--set model=off --set snapshot-every=500", "snapshot-ahead", ""),
    ("small-raft", "--set model=guide", "commit-old-term", ""),
    ("small-raft", "--set model=guide", "commit-term-of-acknowledged", ""),
    ("small-raft", "--set model=guide", "progress-kept-from-older-term", ""),
]
# Campaigns that find bugs of the old releases themselves.
REAL_BUGS = {
    "omnipaxos": ["", "--set trim=off", "--contract fifo --set trim=off"],
    "raft": ["--set sync=must-sync", "--set membership=single"],
    "openraft": ["--set nodes=7 --set transfer=off", "--set stale-appends=sent"],
    "redb": ["--set check=off --faults heavy", "--set create=on --faults heavy"],
}


@dataclass
class Bench:
    old: Path
    new: Path
    directory: Path

    def old_of(self, target: str) -> Path:
        return self.old / target if self.old.is_dir() else self.old

    def corpus(self, target: str, flags: str) -> Path:
        """The minimized corpus of a campaign on the old build."""
        corpus = self.directory / re.sub(r"\W+", "-", f"{target} {flags}").strip("-")
        if not corpus.exists():
            fuzz(self.old_of(target), f"{target} {flags} --seed 1 --time {OLD_SECONDS}s --stop-after 0 --corpus {corpus}")
            run(self.old_of(target), f"corpus minimize {corpus} --workers 0")
        return corpus


def run(program: Path, line: str, cwd: str | None = None) -> Row:
    """The JSON object of a command, with its CPU seconds and its peak memory."""
    with tempfile.TemporaryFile() as output:
        child = subprocess.Popen([program, *line.split(), "--json"], cwd=cwd, stdout=output, stderr=subprocess.DEVNULL)
        _, _, usage = os.wait4(child.pid, 0)
        output.seek(0)
        told: Row = json.load(output)
    return told | {"cpu": round(usage.ru_utime + usage.ru_stime, 3), "mib": usage.ru_maxrss // 1024}


def fuzz(program: Path, line: str, seeds: Path | None = None) -> Row:
    """A campaign in one process, from a copy of the seeds."""
    with tempfile.TemporaryDirectory() as folder:
        if seeds:
            shutil.copytree(seeds, f"{folder}/seeds")
        told = run(program, f"fuzz {line} --workers 0 --no-explain {'--corpus seeds' if seeds else ''}", folder)
    if "error" in told:
        sys.exit(f"fuzz {line}: {told['error']}")
    return told


def regain(bench: Bench, targets: list[str]) -> Iterator[Row]:
    for target in targets:
        flags = PAIRS[target]
        corpus = bench.corpus(target, flags)
        old, new = (run(it, f"corpus coverage {corpus} --workers 0") for it in (bench.old_of(target), bench.new))
        repaired = sum(group["repaired"] for group in new["groups"])
        yield {"pair": target, "schedules": old["schedules"], "old_points": old["points"], "new_points": new["points"],
               "lost": new["lost"], "repaired": repaired, "replay_cpu": new["cpu"]}
        for seed in REGAIN_SEEDS:
            for seeds in (None, corpus):
                told = fuzz(bench.new, f"{target} {flags} --seed {seed} --time 10s --stop-after 0", seeds)
                yield {"pair": target, "warm": bool(seeds), "seed": seed, "points": sum(told["cells"].values()), "cpu": told["cpu"]}


def bugs(bench: Bench, names: list[str]) -> Iterator[Row]:
    for target, flags, bug, until in DEEP_BUGS:
        if target not in names and bug not in names:
            continue
        corpus = bench.corpus(target, flags)
        for seed in BUG_SEEDS:
            for seeds in (None, corpus):
                told = fuzz(bench.new, f"{target} {flags} --set bug={bug} {until} --seed {seed} --time {BUG_SECONDS}s", seeds)
                wanted = [it for it in told["failures"] if it["property"] in until or not until]
                found = [it["cpu_seconds_found"] for it in wanted if it["cpu_seconds_found"] <= BUG_SECONDS]
                yield {"target": target, "bug": bug, "warm": bool(seeds), "seed": seed, "found": min(found, default=None)}


def planted(program: Path, target: str) -> list[str]:
    listed = subprocess.run([program, "list", target], capture_output=True, text=True, check=True).stdout
    section = listed.partition("bugs that can be planted")[2].partition("\n\n")[0]
    flags = []
    for name, about in re.findall(r"^  (\S+) +(.*)", section, re.MULTILINE):
        needs = re.findall(r"\b(?:nodes=\d|membership=on)", about)
        flags.append(" ".join(f"--set {setting}" for setting in [f"bug={name}", *needs]))
    return flags


def failures(bench: Bench, target: str) -> Iterator[tuple[str, Path]]:
    """Minimized failures of the old build, each with the flags of its campaign."""
    old = bench.old_of(target)
    campaigns = [(flags, "--time 2s") for flags in planted(old, target)]
    for flags, budget in campaigns + [(flags, "--time 8s --stop-after 4") for flags in REAL_BUGS.get(target, [])]:
        out = bench.directory / "failures" / re.sub(r"\W+", "-", f"{target} {flags}").strip("-")
        if not out.exists():
            run(old, f"fuzz {target} {flags} {budget} --seed 1 --workers 0 --out {out}", str(bench.directory))
        yield from ((flags, file) for file in sorted(out.glob("failures/*/minimized.schedule")))


def outcome(program: Path, file: Path, flags: str) -> Row:
    told = run(program, f"regress {file} --workers 0 {flags}")
    result: Row = told["results"][0]
    return result | {"cpu": told["cpu"]}


def guard(bench: Bench, target: str, text: str, file: Path) -> Row:
    """Makes a guard of a planted bug's failure on the old build, repairs it, and plants the bug again."""
    bug = re.search(r"^set bug=.*\n", text, re.MULTILINE)
    if not bug:
        return {}
    file.write_text(text.replace(bug[0], ""))
    if outcome(bench.old_of(target), file, "--update")["outcome"] != "updated":
        return {}
    told = outcome(bench.new, file, "--repair --update --time 10s")
    file.write_text(re.sub(r"^contract ", bug[0] + "contract ", file.read_text(), flags=re.MULTILINE))
    return {"guard": told["outcome"], "guard_fails_with_bug": outcome(bench.new, file, "")["outcome"] == "fails-otherwise"}


def repair(bench: Bench, targets: list[str]) -> Iterator[Row]:
    file = bench.directory / "tried.schedule"
    for target in targets:
        for flags, found in failures(bench, target):
            text = found.read_text()
            file.write_text(text)
            told = outcome(bench.new, file, "--repair --time 10s")
            name = found.parent.name[5:]
            row = {"pair": target, "flags": flags, "failure": name, "outcome": told["outcome"], "cpu": told["cpu"],
                   "how": told["text"].removeprefix(f"{file}: ").replace(str(file), file.name)[:100]}
            if told["outcome"] not in ("fails-as-recorded", "repairable"):
                until = name.rpartition("-")[0]
                is_listed = until in subprocess.check_output([bench.new, "list", target], text=True)
                ending = f"--until {until}" if is_listed else "--stop-after 0"
                again = fuzz(bench.new, f"{target} {flags} --seed 1 --time 10s {ending}")
                row["still_exists"] = any(it["property"] == until for it in again["failures"])
            yield row | guard(bench, target, text, file)


def minimize(bench: Bench, _: list[str]) -> Iterator[Row]:
    """Corpora of campaigns with different seeds, copied together."""
    merged, seed = bench.directory / "merged", 0
    merged.mkdir(exist_ok=True)
    for size in (5_000, 50_000):
        while len(os.listdir(merged)) < size:
            seed += 1
            with tempfile.TemporaryDirectory() as folder:
                fuzz(bench.new, f"small-raft --strategy frontier --steps-max 300 --seed {seed} --steps 1e5 --stop-after 0 --corpus {folder}")
                shutil.copytree(folder, merged, dirs_exist_ok=True)
        with tempfile.TemporaryDirectory() as folder:
            for name in sorted(os.listdir(merged))[:size]:
                shutil.copy(merged / name, folder)
            told = run(bench.new, f"corpus minimize {folder} --workers 0")
            after = run(bench.new, f"corpus coverage {folder} --workers 0")
        yield {key: told[key] for key in ("before", "after", "points", "cpu", "mib")} | {"points_after": after["points"]}


def main() -> None:
    parts = {part.__name__: part for part in (regain, bugs, repair, minimize)}
    if len(sys.argv) < 5 or sys.argv[1] not in parts:
        sys.exit(__doc__)
    old, new, directory = (Path(path).resolve() for path in sys.argv[2:5])
    directory.mkdir(parents=True, exist_ok=True)
    for row in parts[sys.argv[1]](Bench(old, new, directory), sys.argv[5:] or list(PAIRS) + ["kv"] * (sys.argv[1] == "bugs")):
        print(json.dumps(row), flush=True)


if __name__ == "__main__":
    main()
