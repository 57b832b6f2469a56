"""Compares `misrule model check` with TLC on the models of github.com/tlaplus/Examples.

    examples.py survey MISRULE EXAMPLES > results/survey.csv
    examples.py speed MISRULE EXAMPLES CLASSPATH > results/speed.csv

`survey` checks every model with a published count below 100,000 distinct states. It exits with 1 if a count or a verdict is wrong.
`speed` alternates between misrule and TLC, each with two workers. Both read the same files, and times include the start of the process.
Rows go to standard output, and a summary to standard error.

results/ comes from commit 32a32c7 of Examples, and from `speed --rounds 1`. SPEED below lists the models and
what we change in them. TLC has the JVM's default heap, a quarter of the machine's memory.
"""

import argparse
import csv
import json
import re
import statistics
import sys
import tempfile
from collections import Counter
from dataclasses import dataclass, replace
from pathlib import Path

from measured import TIME_IS_UP, Job, Ran, counts_of_tlc, run_misrule, run_tlc

STATES_BELOW = 100_000

# Five protocols of over a million states, with an edit of the configuration that gives them that size: a pattern and its replacement.
SPEED: dict[str, tuple[str, str] | None] = {
    "transaction_commit/PaxosCommit.cfg": None,
    "transaction_commit/TwoPhase.cfg": (r"r1, r2, r3", "r1, r2, r3, r4, r5, r6, r7, r8"),
    "Disruptor/Disruptor_MPMC.cfg": (r"MaxPublished = 10", "MaxPublished = 35"),
    "lamport_mutex/MCLamportMutex.cfg": (r"MaxNat = 7\s+maxClock = 6", "MaxNat = 8 maxClock = 7"),
    "TeachingConcurrency/SimpleRegular.cfg": (r"N = 8", "N = 9"),
}
SPEED_WORKERS = 2
SPEED_CPU_SECONDS = 3600


@dataclass(frozen=True)
class Model:
    name: str
    module: Path
    config: Path
    published: int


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


def judge(misrule: Path, model: Model, timeout: int) -> tuple[str, int | None, str]:
    """The outcome, misrule's count and the reason. TLC finds no error in any model with a published count."""
    ran = run_misrule(misrule, Job(model.module, model.config, timeout))
    if ran.code == TIME_IS_UP:
        return "timeout", None, f"no result in {timeout} s"
    if ran.code not in (0, 1, 2):
        lines = [line for line in ran.err.splitlines() if not line.startswith("warning: ")]
        return "refused" if ran.code == 65 else "crashed", None, lines[0].removeprefix("error: ") if lines else f"exit code {ran.code}"
    states = int(json.loads(ran.out)["states"])
    if ran.code != 0:
        return "wrong", states, "found an error" if ran.code == 1 else "inconclusive"
    return "match" if states == model.published else "wrong", states, ""


def survey(misrule: Path, examples: Path, timeout: int) -> int:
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
        return counts_of_tlc(ran)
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


def race(misrule: Path, classpath: str, model: Model, rounds: int) -> None:
    out = csv.writer(sys.stdout, lineterminator="\n")
    runs: dict[str, list[Ran]] = {"misrule": [], "tlc": []}
    distinct = set()
    job = Job(model.module, model.config, SPEED_CPU_SECONDS, SPEED_WORKERS)
    for number in range(1, rounds + 1):
        for tool in sorted(runs, reverse=number % 2 == 0):
            ran = run_tlc(classpath, job) if tool == "tlc" else run_misrule(misrule, job)
            states, generated = counts(tool, model, ran)
            out.writerow([model.name, number, tool, states, generated, f"{ran.seconds:.2f}", f"{ran.cpu_seconds:.2f}", ran.peak_mib])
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


def speed(misrule: Path, examples: Path, classpath: str, rounds: int) -> int:
    by_name = {model.name: model for model in models(examples)}
    if missing := [name for name in SPEED if name not in by_name]:
        sys.exit(f"{examples} lacks {', '.join(missing)}")
    print("model,round,tool,states,generated,seconds,cpu_seconds,peak_mib")
    with tempfile.TemporaryDirectory() as directory:
        for name in SPEED:
            race(misrule, classpath, edited(by_name[name], Path(directory)), rounds)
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
    of_survey.add_argument("--timeout", type=positive, default=60, help="CPU seconds per model (default: 60)")
    of_speed.add_argument("classpath", help="TLC's tla2tools.jar, and the library of TLAPS")
    of_speed.add_argument("--rounds", type=positive, default=2, help="runs per tool and model (default: 2)")
    arguments = parser.parse_args()
    if arguments.command == "survey":
        return survey(arguments.misrule, arguments.examples, arguments.timeout)
    return speed(arguments.misrule, arguments.examples, arguments.classpath, arguments.rounds)


if __name__ == "__main__":
    sys.exit(main())
