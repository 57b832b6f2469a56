#!/usr/bin/env python3
"""Checks our adapters with mechanical mutants of the crates that they drive.

    mutants.py build NAME [--tree CHECKOUT]     builds target/mutants/NAME, with all mutants of all crates
    mutants.py kill NAME CRATE ARM ROWS         runs a campaign for each mutant, and appends to the file ROWS
    mutants.py list ROWS [--outcome unreached]  counts outcomes, and lists the survivors by function
    mutants.py list ROWS --sample 40            only a random sample of them
    mutants.py compare ROWS ROWS                compares kills and CPU time, on the mutants that both have run

crates.toml has each crate's files, and the flags of each arm. A mutant forces a condition, drops an operand,
moves the boundary of a comparison, or deletes a statement. Forced conditions and the values of deleted
assignments are still evaluated, with their side effects.

`kill` first runs the crate unchanged, until a seed passes, and watches all mutants. Those that would have changed
no value there get no campaign: with the same seed, it would be the same. Mutants run in a fixed random order, so the
first N are a sample, and the same command resumes. Give each build, arm and budget a file of its own, and build
again after changing `files`. A `hang` is a campaign that was blocked, or could not stop at the end of its budget.
A failure that the unchanged crate shows too is no kill, and the campaign runs again with the next seed.
"""

import argparse
import csv
import math
import os
import random
import resource
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
import tomllib
from collections import Counter
from dataclasses import dataclass, field
from itertools import groupby
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from process_tree import usage
from registry import package_folders, patch_flag

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
OUT = ROOT / "target/mutants"
CRATES = tomllib.loads((HERE / "crates.toml").read_text())
SITE = ["mutant", "file", "line", "function", "change", "code"]
COLUMNS = [*SITE, "outcome", "by", "cpu_seconds"]
SEED = 44
SEEDS_MAX = 10
MEMORY = 4 << 30
# A campaign that takes this much more CPU time to obey a signal hangs.
GRACE = 5
# A campaign that gets less of a core than this is blocked, and hangs too.
LEAST_SHARE = 0.1
# Seconds between two looks at a campaign, and so the resolution of its time.
POLL = 0.02
FOUND = "run/failures/*/found.schedule"

Row = dict[str, str]


def build(name: str, tree: Path) -> None:
    sources = package_folders(ROOT)
    mutate = ["cargo", "run", "--quiet", "--locked", f"--manifest-path={HERE}/Cargo.toml", f"--target-dir={OUT}/build"]
    newest = max(path.stat().st_mtime for path in [HERE / "crates.toml", *HERE.glob("src/*")])
    patches = []
    for crate, plan in CRATES.items():
        copy = OUT / sources[crate].name
        sites = OUT / f"{crate}.tsv"
        if not (copy.exists() and sites.exists() and sites.stat().st_mtime > newest):
            shutil.copytree(sources[crate], copy, dirs_exist_ok=True)
            sites.write_bytes(subprocess.check_output([*mutate, str(copy), *(f"src/{it}.rs" for it in plan["files"])]))
        patches.append(patch_flag(crate, copy))
    # Patches change the lock file.
    lock = (tree / "Cargo.lock").read_bytes()
    try:
        subprocess.run(["cargo", "build", "--release", "--target-dir=target", *patches], cwd=tree, check=True)
    finally:
        (tree / "Cargo.lock").write_bytes(lock)
    shutil.move(tree / "target/release/misrule", OUT / name)


@dataclass
class Campaign:
    # The property that failed, `abort` or `hang`; empty if it passed.
    killed_by: str
    cpu_seconds: float
    # The mutants that were reached, and whether each was infected.
    reached: dict[str, bool] = field(default_factory=dict)
    # Whether its failure is a bug of the crate itself.
    is_upstream: bool = False


def fails_unchanged(program: str, schedule: Path) -> bool:
    environment = {name: value for name, value in os.environ.items() if name != "MUTANT"}
    replay = [program, "replay", str(schedule)]
    return subprocess.run(replay, cwd=schedule.parent, env=environment, capture_output=True, check=False).returncode == 1


def campaign(command: list[str], mutant: str, budget: float) -> Campaign:
    """Watches the run directory from outside, so that releases of misrule are measured alike."""
    with tempfile.TemporaryDirectory() as scratch, tempfile.TemporaryFile("w+") as output:
        directory = Path(scratch)
        environment = os.environ | {"MUTANT": mutant}
        child = subprocess.Popen(command, cwd=directory, env=environment, stdout=output, stderr=subprocess.DEVNULL)
        resource.prlimit(child.pid, resource.RLIMIT_AS, (MEMORY, MEMORY))
        # The campaign has no budget of its own, and must not outlive this script for long.
        limit = math.ceil(budget) + 2 * GRACE
        resource.prlimit(child.pid, resource.RLIMIT_CPU, (limit, limit))
        spent = 0.0
        began = time.monotonic()
        is_blocked = False
        while child.poll() is None and spent < budget + GRACE and not any(directory.glob(FOUND)):
            is_blocked = time.monotonic() - began > 2 * GRACE + spent / LEAST_SHARE
            if is_blocked:
                break
            time.sleep(POLL)
            was_within = spent < budget
            # The sum dips while a child ends. A second signal would end the campaign without its summary.
            spent = max(spent, usage(child.pid).cpu_seconds)
            if was_within and spent >= budget:
                child.terminate()
        child.kill()
        child.wait()
        for schedule in directory.glob(FOUND):
            # NUMBER-PROPERTY-ID
            broken = schedule.parent.name.partition("-")[2].rpartition("-")[0]
            return Campaign(broken, spent, is_upstream=fails_unchanged(command[0], schedule))
        if is_blocked:
            return Campaign("hang", spent)
        if spent < budget and child.returncode < 0:
            return Campaign("abort", spent)
        output.seek(0)
        said = output.read()
        if spent < budget:
            sys.exit(f"{mutant}: exit code {child.returncode}: {said}")
        if '"executions"' not in said:
            return Campaign("hang", spent)
        lines = (line.split() for line in (directory / "mutants.log").read_text().splitlines())
        return Campaign("", spent, {number: infected == "true" for number, infected in lines})


def judged(command: list[str], mutant: str, budget: float, first_seed: int) -> tuple[Campaign, int]:
    """The first campaign that does not end at a bug of the crate, and its seed."""
    for seed in range(first_seed, first_seed + SEEDS_MAX):
        own = campaign([*command, f"--seed={seed}"], mutant, budget)
        if not own.is_upstream:
            return own, seed
    sys.exit(f"{mutant}: {SEEDS_MAX} campaigns end at a bug of the crate; crates.toml must avoid it")


def read(rows: Path) -> list[Row]:
    return list(csv.DictReader(rows.read_text().splitlines()))


def kill(asked: argparse.Namespace) -> None:
    arms = CRATES[asked.crate]["arms"]
    arms["no-model"] = f"{arms['varied']} --conformance off"
    if asked.arm not in arms:
        sys.exit(f"crates.toml has no arm `{asked.arm}` for {asked.crate}")
    flags = f"{arms[asked.arm]} --workers 0 --no-minimize --quiet --json --out run"
    command = [str(OUT / asked.name), "fuzz", asked.crate, *flags.split()]
    # Watching takes time too.
    probe, seed = judged(command, f"{asked.crate}:probe", 1.5 * asked.seconds, SEED)
    if probe.killed_by:
        sys.exit(f"{asked.crate} fails without a mutant: {probe.killed_by}")
    lines = (OUT / f"{asked.crate}.tsv").read_text().splitlines()
    sites = [dict(zip(SITE, line.split("\t"), strict=True)) for line in lines]
    random.Random(SEED).shuffle(sites)
    if not asked.rows.exists():
        asked.rows.write_text(",".join(COLUMNS) + "\n")
    done = {row["mutant"] for row in read(asked.rows)}
    with asked.rows.open("a", buffering=1) as file:
        out = csv.DictWriter(file, COLUMNS, lineterminator="\n")
        for site in sites[: asked.first]:
            number = site["mutant"]
            if number in done:
                continue
            own = Campaign("", 0, probe.reached)
            if probe.reached.get(number):
                own, _ = judged(command, f"{asked.crate}:{number}", asked.seconds, seed)
            spared = {True: "survived", False: "uninfected", None: "unreached"}[own.reached.get(number)]
            outcome = "killed" if own.killed_by else spared
            out.writerow(site | {"outcome": outcome, "by": own.killed_by, "cpu_seconds": own.cpu_seconds})


def listing(rows: list[Row], outcome: str, sample: int | None) -> None:
    for column in ("outcome", "by"):
        counts = Counter(row[column] for row in rows if row[column])
        print(f"{column}:", ", ".join(f"{name} {count}" for name, count in counts.most_common()))
    picked = [row for row in rows if row["outcome"] == outcome]
    # Any change of the survivors gives another sample, so mending a sample does not flatter the next.
    random.Random(" ".join(row["mutant"] for row in picked)).shuffle(picked)
    picked = sorted(picked[:sample], key=lambda row: int(row["mutant"]))
    for (file, function), own in groupby(picked, lambda row: (row["file"], row["function"])):
        print(f"{file} {function}")
        for row in own:
            print(f"  #{row['mutant']} line {row['line']} {row['change']}: {row['code']}")


def compare(files: list[Path]) -> None:
    sides = [{row["mutant"]: row for row in read(file)} for file in files]
    common = sides[0].keys() & sides[1].keys()
    kills = [{number for number in common if side[number]["outcome"] == "killed"} for side in sides]
    shared = kills[0] & kills[1]
    print(f"{len(common)} mutants; both kill {len(shared)}")
    for file, side, killed in zip(files, sides, kills, strict=True):
        infected = len(killed) + sum(side[number]["outcome"] == "survived" for number in common)
        hangs = sum(side[number]["by"] == "hang" for number in killed)
        mean = statistics.geometric_mean(max(float(side[number]["cpu_seconds"]), POLL) for number in shared)
        print(f"{file.stem}: {infected} infected, {len(killed)} killed ({hangs} hang), {len(killed - shared)} only here;",
              f"a shared kill takes {mean:.3f} CPU s (geometric mean)")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    commands = parser.add_subparsers(required=True)
    command = commands.add_parser("build")
    command.add_argument("name")
    command.add_argument("--tree", type=Path, default=ROOT)
    command.set_defaults(run=lambda asked: build(asked.name, asked.tree))
    command = commands.add_parser("kill")
    command.add_argument("name")
    command.add_argument("crate", choices=CRATES)
    command.add_argument("arm", choices=["fixed", "varied", "no-model", "batches"])
    command.add_argument("rows", type=Path)
    command.add_argument("--seconds", type=float, default=10, help="CPU time of a campaign")
    command.add_argument("--first", type=int, help="size of the sample")
    command.set_defaults(run=kill)
    command = commands.add_parser("list")
    command.add_argument("rows", type=Path)
    command.add_argument("--outcome", default="survived", choices=["survived", "uninfected", "unreached", "killed"])
    command.add_argument("--sample", type=int, help="how many to draw")
    command.set_defaults(run=lambda asked: listing(read(asked.rows), asked.outcome, asked.sample))
    command = commands.add_parser("compare")
    command.add_argument("rows", type=Path, nargs=2)
    command.set_defaults(run=lambda asked: compare(asked.rows))
    asked = parser.parse_args()
    asked.run(asked)


if __name__ == "__main__":
    main()
