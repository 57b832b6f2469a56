"""Compares the verdicts and counts of `misrule model check` with TLC's.

    agreement.py tlc properties ROOT CLASSPATH       adds TLC's missing rows to results/properties.csv
    agreement.py tlc repositories ROOT CLASSPATH     the same for results/repositories.csv
    agreement.py misrule SUITE ROOT MISRULE          fills in misrule's columns, and exits with 1 if a result is wrong

ROOT has a checkout of each repository, as OWNER/NAME. CLASSPATH has TLC, the community modules, and the library of TLAPS.

`properties` is each model of tlaplus/Examples that has a PROPERTY and a published time of at most a minute. If TLC finishes one, it is
also checked with each property negated, and without its first condition of fairness. `repositories` is the models of repositories.txt.

Each tool has one worker and a minute of CPU time. TLC's verdict is `error` if it cannot check a model, as with most negated actions.
"""

import csv
import json
import re
import resource
import shutil
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
CPU_SECONDS = 60
COLUMNS = ["module", "config", "change", "tlc", "tlc_states", "misrule", "misrule_states", "outcome", "reason"]
UNFAIR = "without fairness"
KEYWORDS = (
    "CONSTANTS?|SPECIFICATION|INIT|NEXT|INVARIANTS?|PROPERTY|PROPERTIES|CONSTRAINTS?|ACTION_CONSTRAINTS?"
    "|SYMMETRY|VIEW|CHECK_DEADLOCK|POSTCONDITIONS?|ALIAS"
)
PROPERTIES = re.compile(rf"\bPROPERT(?:Y|IES)\b(.*?)(?=\b(?:{KEYWORDS})\b|\Z)", re.DOTALL)
FAIRNESS = re.compile(r"\b[WS]F_(?:<<.*?>>|[\w!]+)\s*\(", re.DOTALL)
# A deadlock, an invariant, a property, an assertion.
TLC_FAILURES = (11, 12, 13, 14)

Row = dict[str, str]


@dataclass(frozen=True)
class Case:
    """Paths are below the root. The change is empty, UNFAIR, or `not NAME`."""

    module: str
    config: str
    change: str = ""


def text_of(path: Path) -> str:
    return path.read_text(encoding="utf-8", errors="replace")


def without_comments(text: str) -> str:
    """The text with blanks in place of its comments, so that positions stay."""
    kept = []
    depth = 0
    for token in re.findall(r"\(\*|\*\)|\\\*(?:(?!\*\)).)*|\n|.", text):
        depth += token == "(*"
        is_comment = token != "\n" and (depth > 0 or token.startswith("\\*"))
        kept.append(" " * len(token) if is_comment else token)
        depth -= token == "*)" and depth > 0
    return "".join(kept)


def properties(config: Path) -> list[str]:
    return [name for names in PROPERTIES.findall(without_comments(text_of(config))) for name in names.split()]


def extended(module: Path) -> Iterator[Path]:
    """The module, and those beside it that it extends."""
    yield module
    names = re.search(r"\bEXTENDS\s+(\w+(?:\s*,\s*\w+)*)", without_comments(text_of(module)))
    for name in re.findall(r"\w+", names[1]) if names else []:
        if module.with_stem(name).exists():
            yield from extended(module.with_stem(name))


def first_fairness(module: Path) -> tuple[Path, int, int] | None:
    """Its file, start and end."""
    for path in extended(module):
        text = without_comments(text_of(path)).split("\n====")[0]
        if found := FAIRNESS.search(text):
            end = found.end()
            while text.count("(", found.start(), end) > text.count(")", found.start(), end):
                end = text.index(")", end) + 1
            return path, found.start(), end
    return None


def changes(root: Path, case: Case) -> list[Case]:
    negated = [f"not {name}" for name in properties(root / case.config)]
    unfair = [UNFAIR] if first_fairness(root / case.module) else []
    return [Case(case.module, case.config, change) for change in negated + unfair]


def written(root: Path, case: Case, directory: Path) -> Path:
    """Writes the case into a directory, and returns its module. The configuration is beside that."""
    for path in (root / case.module).parent.iterdir():
        if path.is_file():
            shutil.copyfile(path, directory / path.name)
    module = directory / Path(case.module).name
    config = text_of(root / case.config)
    if case.change == UNFAIR and (fairness := first_fairness(module)):
        path, start, end = fairness
        text = text_of(path)
        path.write_text(text[:start] + "TRUE" + re.sub(r"[^\n]", " ", text[start + 4 : end]) + text[end:])
    elif case.change:
        body = f"EXTENDS {module.stem}\nNegatedProperty == ~{case.change.removeprefix('not ')}"
        module = directory / "Negated.tla"
        module.write_text(f"---- MODULE Negated ----\n{body}\n====\n")
        config = PROPERTIES.sub("", without_comments(config)) + "\nPROPERTY NegatedProperty\n"
    module.with_suffix(".cfg").write_text(config)
    return module


def limited(command: list[str], directory: Path) -> subprocess.CompletedProcess[str]:
    """A negative exit code means that the time was up."""
    return subprocess.run(
        command,
        cwd=directory,
        capture_output=True,
        text=True,
        errors="replace",
        check=False,
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_CPU, (CPU_SECONDS, CPU_SECONDS)),
    )


def of_tlc(classpath: str, module: Path) -> Row:
    home = module.parent
    # Without this file, TLC looks for a server that collects usage statistics.
    (home / ".tlaplus").mkdir()
    (home / ".tlaplus/esc.txt").write_text("NO_STATISTICS\n")
    # Most models are small, so the optimizing compiler would cost more than it saves.
    java = ["java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", f"-Duser.home={home}", f"-Djava.io.tmpdir={home}"]
    done = limited([*java, "-cp", classpath, "tlc2.TLC", "-workers", "1", "-noGenerateSpecTE", module.name], home)
    if done.returncode == 0:
        states = re.findall(r"^\d+ states generated, (\d+) distinct", done.stdout, re.MULTILINE)
        return {"tlc": "pass", "tlc_states": states[-1] if states else "0"}
    return {"tlc": "timeout" if done.returncode < 0 else "fail" if done.returncode in TLC_FAILURES else "error"}


def of_misrule(misrule: str, module: Path) -> Row:
    options = ["--workers", "1", "--states-max", "1000000000", "--json"]
    done = limited([misrule, "model", "check", module.name, *options], module.parent)
    if done.returncode not in (0, 1, 2):
        verdict = "timeout" if done.returncode == -9 else "refused" if done.returncode == 65 else "crashed"
        errors = [line.removeprefix("error: ") for line in done.stderr.splitlines() if line.startswith("error: ")]
        return {"misrule": verdict, "misrule_states": "", "reason": "".join(errors[:1])[:200]}
    result = json.loads(done.stdout)
    states = str(result["states"]) if done.returncode == 0 else ""
    reason = "; ".join(result["notes"])[:200] if done.returncode == 2 else ""
    return {"misrule": ["pass", "fail", "inconclusive"][done.returncode], "misrule_states": states, "reason": reason}


def outcome(row: Row) -> str:
    if row["misrule"] == "crashed":
        return "wrong"
    if row["tlc"] not in ("pass", "fail"):
        return "not compared"
    if row["misrule"] not in ("pass", "fail"):
        return row["misrule"]
    return "agrees" if (row["tlc"], row["tlc_states"]) == (row["misrule"], row["misrule_states"]) else "wrong"


def models(suite: str, root: Path) -> Iterator[Case]:
    if suite == "repositories":
        lines = (HERE / "repositories.txt").read_text().splitlines()
        yield from (Case(*line.split("\t")) for line in lines if line and not line.startswith("#"))
        return
    for manifest in sorted(root.glob("tlaplus/Examples/specifications/*/manifest.json")):
        for module in json.loads(manifest.read_text())["modules"]:
            for model in module["models"]:
                case = Case(f"tlaplus/Examples/{module['path']}", f"tlaplus/Examples/{model['path']}")
                is_quick = model["mode"] == "exhaustive search" and model["runtime"] <= "00:01:00"
                if is_quick and properties(root / case.config):
                    yield case


def load(suite: str) -> dict[Case, Row]:
    path = HERE / f"results/{suite}.csv"
    rows = csv.DictReader(path.read_text().splitlines()) if path.exists() else []
    return {Case(row["module"], row["config"], row["change"]): row for row in rows}


def save(suite: str, rows: dict[Case, Row]) -> None:
    with (HERE / f"results/{suite}.csv").open("w") as file:
        out = csv.DictWriter(file, COLUMNS, lineterminator="\n")
        out.writeheader()
        out.writerows(rows.values())


def record(suite: str, root: Path, classpath: str) -> None:
    rows = load(suite)

    def verdict(case: Case) -> str:
        if case not in rows:
            with tempfile.TemporaryDirectory() as directory:
                rows[case] = vars(case) | of_tlc(classpath, written(root, case, Path(directory)))
            save(suite, rows)
        return rows[case]["tlc"]

    for model in models(suite, root):
        if verdict(model) in ("pass", "fail") and suite == "properties":
            for case in changes(root, model):
                verdict(case)


def compare(suite: str, root: Path, misrule: str) -> int:
    rows = load(suite)
    for case, row in rows.items():
        with tempfile.TemporaryDirectory() as directory:
            row |= of_misrule(misrule, written(root, case, Path(directory)))
        row["outcome"] = outcome(row)
        save(suite, rows)
    outcomes = Counter(row["outcome"] for row in rows.values())
    print(f"{len(rows)} cases:", ", ".join(f"{count} {name}" for name, count in outcomes.most_common()))
    return int(outcomes["wrong"] > 0 or outcomes["agrees"] == 0)


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["tlc", "properties" | "repositories" as name, checkouts, jars]:
            record(name, Path(checkouts), jars)
        case ["misrule", "properties" | "repositories" as name, checkouts, program]:
            sys.exit(compare(name, Path(checkouts), str(Path(program).resolve())))
        case _:
            sys.exit(__doc__)
