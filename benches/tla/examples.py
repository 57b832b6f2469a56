"""Compares `misrule model check` with TLC on the models of github.com/tlaplus/Examples.

    examples.py survey MISRULE EXAMPLES > results/survey.csv
    examples.py speed MISRULE EXAMPLES TLA2TOOLS_JAR > results/speed.csv

`survey` checks every model with a published count below 100,000 distinct states. It exits with 1 if a count or a verdict is wrong.
`speed` alternates between misrule and TLC with one worker. Both read the same files, and times include the start of the process.
Rows go to standard output, and a summary to standard error.

results/ comes from commit 32a32c7 of Examples, and from `speed --rounds 1`. SPEED below lists the models and
what we change in them. TLC's garbage collector and compiler use the second core.
"""

import argparse
import csv
import json
import re
import resource
import statistics
import subprocess
import sys
import tempfile
import time
from collections import Counter
from dataclasses import dataclass, replace
from pathlib import Path

STATES_BELOW = 100_000

# Five protocols that take TLC 10 to 20 seconds each, with an edit of the configuration: a pattern and its replacement. Two edits shrink
# a model. One removes a temporal property, which only TLC would check.
SPEED: dict[str, tuple[str, str] | None] = {
    "SlushProtocol/SlushSmall.cfg": None,
    "Disruptor/Disruptor_MPMC.cfg": None,
    "lamport_mutex/MCLamportMutex.cfg": (r"maxClock\s*=\s*6", "maxClock = 5"),
    "btree/btree.cfg": (r"\{x,y,z\}", "{x,y}"),
    "ewd998/EWD998PCal.cfg": (r"PROPERTIES\s+EWD998Spec", ""),
}


@dataclass(frozen=True)
class Model:
    name: str
    module: Path
    config: Path
    published: int


@dataclass(frozen=True)
class Ran:
    code: int
    out: str
    err: str
    seconds: float
    cpu_seconds: float


def models(examples: Path) -> list[Model]:
    """The models whose manifest has a count."""
    found = [
        Model(model["path"].removeprefix("specifications/"), examples / module["path"], examples / model["path"], model["distinctStates"])
        for manifest in examples.glob("specifications/*/manifest.json")
        for module in json.loads(manifest.read_text())["modules"]
        for model in module["models"]
        if "distinctStates" in model
    ]
    if not found:
        sys.exit(f"{examples} is no checkout of tlaplus/Examples: no specifications/*/manifest.json has a count")
    return sorted(found, key=lambda model: model.name)


def run(command: list[str], directory: Path, timeout: float | None = None) -> Ran:
    def cpu() -> float:
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return usage.ru_utime + usage.ru_stime

    start, cpu_start = time.monotonic(), cpu()
    done = subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=timeout, check=False)
    return Ran(done.returncode, done.stdout, done.stderr, time.monotonic() - start, cpu() - cpu_start)


def run_misrule(misrule: Path, model: Model, timeout: float | None = None) -> Ran:
    config = model.config.name if model.config.parent == model.module.parent else str(model.config)
    return run([str(misrule), "model", "check", model.module.name, "--config", config, "--workers", "1", "--json"], model.module.parent, timeout)


def run_tlc(jar: Path, model: Model) -> Ran:
    with tempfile.TemporaryDirectory() as home:
        # Without this file, TLC looks for a server that collects usage statistics.
        Path(home, ".tlaplus").mkdir()
        Path(home, ".tlaplus", "esc.txt").write_text("NO_STATISTICS\n")
        java = ["java", "-XX:+UseParallelGC", f"-Duser.home={home}", f"-Djava.io.tmpdir={home}", "-cp", str(jar), "tlc2.TLC"]
        flags = ["-workers", "1", "-metadir", f"{home}/states", "-noGenerateSpecTE", "-config", str(model.config)]
        return run([*java, *flags, str(model.module)], model.module.parent)


def judge(misrule: Path, model: Model, timeout: float) -> tuple[str, int | None, str]:
    """The outcome, misrule's count and the reason. TLC finds no error in any model with a published count."""
    try:
        ran = run_misrule(misrule, model, timeout)
    except subprocess.TimeoutExpired:
        return "timeout", None, f"no result in {timeout:g} s"
    if ran.code not in (0, 1, 2):
        lines = [line for line in ran.err.splitlines() if not line.startswith("warning: ")]
        return "refused" if ran.code == 65 else "crashed", None, lines[0].removeprefix("error: ") if lines else f"exit code {ran.code}"
    states = int(json.loads(ran.out)["states"])
    if ran.code != 0:
        return "wrong", states, "found an error" if ran.code == 1 else "hit the limit of states"
    return "match" if states == model.published else "wrong", states, ""


def survey(misrule: Path, examples: Path, timeout: float) -> int:
    out = csv.writer(sys.stdout, lineterminator="\n")
    out.writerow(["model", "published", "states", "outcome", "reason"])
    outcomes: Counter[str] = Counter()
    for model in models(examples):
        if model.published < STATES_BELOW:
            outcome, states, reason = judge(misrule, model, timeout)
            out.writerow([model.name, model.published, states, outcome, reason])
            sys.stdout.flush()
            outcomes[outcome] += 1
    print(f"{outcomes.total()} models:", ", ".join(f"{count} {outcome}" for outcome, count in outcomes.most_common()), file=sys.stderr)
    return int(outcomes["wrong"] + outcomes["crashed"] > 0)


def counts(tool: str, model: Model, ran: Ran) -> tuple[int, int]:
    """The distinct and the generated states."""
    if ran.code != 0:
        sys.exit(f"{tool} exits with {ran.code} on {model.name}:\n{ran.out[-2000:]}{ran.err}")
    if tool == "tlc":
        generated, states = re.findall(r"^(\d+) states generated, (\d+) distinct", ran.out, re.MULTILINE)[-1]
        return int(states), int(generated)
    result = json.loads(ran.out)
    return result["states"], result["transitions"]


def edited(model: Model, directory: Path) -> Model:
    """The model with its edit from SPEED. The new configuration is written into `directory`."""
    text = model.config.read_text()
    if edit := SPEED[model.name]:
        text, matches = re.subn(*edit, text)
        if matches != 1:
            sys.exit(f"{model.name} has changed: {edit[0]} matches {matches} times")
    config = directory / model.config.name
    config.write_text(text)
    return replace(model, config=config)


def race(misrule: Path, jar: Path, model: Model, rounds: int) -> None:
    out = csv.writer(sys.stdout, lineterminator="\n")
    runs: dict[str, list[Ran]] = {"misrule": [], "tlc": []}
    distinct = set()
    for number in range(1, rounds + 1):
        for tool in sorted(runs, reverse=number % 2 == 0):
            ran = run_tlc(jar, model) if tool == "tlc" else run_misrule(misrule, model)
            states, generated = counts(tool, model, ran)
            out.writerow([model.name, number, tool, states, generated, f"{ran.seconds:.2f}", f"{ran.cpu_seconds:.2f}"])
            sys.stdout.flush()
            runs[tool].append(ran)
            distinct.add(states)
    if len(distinct) > 1:
        sys.exit(f"the tools count different states of {model.name}: {sorted(distinct)}")
    wall = {tool: statistics.median(ran.seconds for ran in own) for tool, own in runs.items()}
    cpu = {tool: statistics.median(ran.cpu_seconds for ran in own) for tool, own in runs.items()}
    print(
        f"{model.name}: misrule {states / wall['misrule']:,.0f} distinct states/s, TLC {states / wall['tlc']:,.0f};",
        f"ratio {wall['tlc'] / wall['misrule']:.2f} by wall time, {cpu['tlc'] / cpu['misrule']:.2f} by CPU time",
        file=sys.stderr,
    )


def speed(misrule: Path, examples: Path, jar: Path, rounds: int) -> int:
    by_name = {model.name: model for model in models(examples)}
    if missing := [name for name in SPEED if name not in by_name]:
        sys.exit(f"{examples} lacks {', '.join(missing)}")
    print("model,round,tool,states,generated,seconds,cpu_seconds")
    with tempfile.TemporaryDirectory() as directory:
        for name in SPEED:
            race(misrule, jar, edited(by_name[name], Path(directory)), rounds)
    return 0


def existing(text: str) -> Path:
    if not Path(text).exists():
        raise argparse.ArgumentTypeError(f"{text} does not exist")
    return Path(text).resolve()


def positive(text: str) -> int:
    if int(text) < 1:
        raise argparse.ArgumentTypeError("must be at least 1")
    return int(text)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    commands = parser.add_subparsers(dest="command", required=True)
    of_survey, of_speed = commands.add_parser("survey"), commands.add_parser("speed")
    for command in (of_survey, of_speed):
        command.add_argument("misrule", type=existing, help="a release build")
        command.add_argument("examples", type=existing, help="a checkout of tlaplus/Examples")
    of_survey.add_argument("--timeout", type=positive, default=60, help="seconds per model (default: 60)")
    of_speed.add_argument("jar", type=existing, help="TLC's tla2tools.jar")
    of_speed.add_argument("--rounds", type=positive, default=2, help="runs per tool and model (default: 2)")
    arguments = parser.parse_args()
    if arguments.command == "survey":
        return survey(arguments.misrule, arguments.examples, arguments.timeout)
    return speed(arguments.misrule, arguments.examples, arguments.jar, arguments.rounds)


if __name__ == "__main__":
    sys.exit(main())
