"""Replays random schedules of a threaded node in seven languages, and counts their trace hashes.

    repeat.py MISRULE [--node NODE]... [--languages NAME...]

The nodes are in repeat/. Each answers in a thread after a random sleep, and has a ticker with random timeouts. Its messages show
random bytes, process IDs, the time and addresses. This needs gcc, go, rustc, javac, python3, ruby and node; --node names another Node.js.

Each schedule runs --runs times as the machine is, and as often beside two busy loops. `check` then runs three more from copies of the nodes,
and from fresh starts. The script exits with 1 if any traces differ.
"""

import argparse
import json
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from load import busy_loops

SOURCES = Path(__file__).resolve().parent / "repeat"
STEPS = 200
# How to build each into the working directory, and how to start it there.
LANGUAGES = {
    "c": (["gcc", "-O1", "-pthread", "-o", "c", f"{SOURCES}/unique.c"], "./c"),
    "go": (["go", "build", "-o", "go", f"{SOURCES}/unique.go"], "./go"),
    "rust": (["rustc", "--edition=2024", "-O", "-o", "rust", f"{SOURCES}/unique.rs"], "./rust"),
    "java": (["javac", "-d", ".", f"{SOURCES}/Unique.java"], "java -cp . Unique"),
    "python": ([], f"python3 {SOURCES}/unique.py"),
    "ruby": ([], f"ruby {SOURCES}/unique.rb"),
    "node": ([], f"node {SOURCES}/unique.js"),
}


def trace_hash(misrule: Path, directory: str, node: str, seed: int) -> str:
    header = ["misrule schedule 7", "target unique-ids 0.2.0", f"set node={node}", "contract reorder,no-crash,capacity=1000"]
    Path(directory, "random.schedule").write_text("\n".join([*header, f"seed {seed}", "", f"tail seed={seed} steps={STEPS} faults=default", ""]))
    ran = subprocess.run([misrule, "replay", "random.schedule", "--json"], cwd=directory, capture_output=True, text=True, check=False)
    if ran.returncode != 0:
        sys.exit(f"{node} exits with {ran.returncode} on seed {seed}:\n{ran.stdout}{ran.stderr}")
    return str(json.loads(ran.stdout)["trace_hash"])


def copies_differ(misrule: Path, directory: str, node: str) -> bool:
    command = [str(misrule), "check", "unique-ids", "--set", f"node={node}", "--executions", "3", "--steps", str(STEPS), "--json", "--set"]
    copied, fresh = (json.loads(subprocess.check_output([*command, f"start={start}"], cwd=directory))["digest"] for start in ("copy", "fresh"))
    print(f"{node}: {copied} from copies, {fresh} from fresh starts", file=sys.stderr)
    return bool(copied != fresh)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("misrule", type=lambda text: Path(text).resolve(strict=True))
    parser.add_argument("--languages", nargs="*", choices=LANGUAGES, default=list(LANGUAGES))
    parser.add_argument("--node", action="append", default=[], type=Path)
    parser.add_argument("--schedules", type=int, default=20)
    parser.add_argument("--runs", type=int, default=5)
    arguments = parser.parse_args()
    chosen = {name: LANGUAGES[name] for name in arguments.languages}
    for node in arguments.node:
        version = subprocess.check_output([node, "--version"], text=True).strip()
        chosen[f"node {version}"] = ([], f"{node.resolve()} {SOURCES}/unique.js")
    differing = 0
    print("language,seed,runs,hashes,hash")
    for name, (build, node) in chosen.items():
        with tempfile.TemporaryDirectory() as directory:
            if build:
                subprocess.run(build, cwd=directory, check=True)
            for seed in range(1, arguments.schedules + 1):
                hashes = []
                for loops in (0, 2):
                    with busy_loops(loops):
                        hashes += [trace_hash(arguments.misrule, directory, node, seed) for _ in range(arguments.runs)]
                print(name, seed, len(hashes), len(set(hashes)), hashes[0], sep=",", flush=True)
                differing += len(set(hashes)) > 1
            differing += copies_differ(arguments.misrule, directory, node)
    return int(differing > 0)


if __name__ == "__main__":
    sys.exit(main())
