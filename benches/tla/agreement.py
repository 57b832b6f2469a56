"""Compares the verdicts and counts of `misrule model check` with TLC's.

    agreement.py tlc SUITE ROOT CLASSPATH       adds TLC's missing rows to results/SUITE.csv
    agreement.py misrule SUITE ROOT MISRULE     fills in misrule's columns, and exits with 1 if a result is wrong

ROOT has a checkout of each repository, as OWNER/NAME. CLASSPATH has TLC, the community modules, and the library of TLAPS.

`properties` is each model of tlaplus/Examples that has a PROPERTY and a published time of at most a minute. If TLC finishes one and
finds no other error, it is also checked with each property negated, and without its first condition of fairness. `repositories` is the models of repositories.txt.
A model that deadlocks is checked again with deadlocks allowed, so that its states are counted. `rafts` is etcd's model at commit cdfbeed,
and CCF's at f1aed3e1, with small bounds.

Each tool has one worker and a minute of CPU time, or ten for `rafts`. TLC's verdict is `error` if it cannot check a model, as with most negated actions.
"""

import csv
import json
import re
import shutil
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path

from measured import TIME_IS_UP, TLC_FAILURES, Job, counts_of_tlc, run_misrule, run_tlc

HERE = Path(__file__).resolve().parent
CPU_SECONDS = 60
COLUMNS = ["module", "config", "change", "tlc", "tlc_states", "tlc_failure", "misrule", "misrule_states", "misrule_failure", "outcome", "reason"]
UNFAIR = "without fairness"
DEADLOCKS = "deadlocks allowed"
KEYWORDS = (
    "CONSTANTS?|SPECIFICATION|INIT|NEXT|INVARIANTS?|PROPERTY|PROPERTIES|CONSTRAINTS?|ACTION_CONSTRAINTS?"
    "|SYMMETRY|VIEW|CHECK_DEADLOCK|POSTCONDITIONS?|ALIAS"
)
PROPERTIES = re.compile(rf"\bPROPERT(?:Y|IES)\b(.*?)(?=\b(?:{KEYWORDS})\b|\Z)", re.DOTALL)
FAIRNESS = re.compile(r"\b[WS]F_(?:<<.*?>>|[\w!]+)\s*\(", re.DOTALL)
# TLC's word for a failure, by the name or the kind of misrule's property.
FAILURES = {"no-deadlock": "deadlock", "no-failed-assert": "assertion", "always": "invariant", "temporal": "property", "finally": "postcondition"}

# No constant of MCetcdraft bounds its messages, so a module that extends it adds a constraint. MCccfraft reads its bounds from the environment.
FEW_MESSAGES = "CONSTANT Messages\nFewMessages == BagCardinality(messages) + BagCardinality(pendingMessages) <= Messages"
RAFTS = {
    "etcd-io/raft/tla/MCetcdraft": [
        "InitServer={s1} Server={s1} ReconfigurationLimit=0 MaxTermLimit=3 RequestLimit=2 Messages=2",
        "InitServer={s1,s2} Server={s1,s2} ReconfigurationLimit=0 MaxTermLimit=2 RequestLimit=1 Messages=1",
        "InitServer={s1,s2} Server={s1,s2} ReconfigurationLimit=0 MaxTermLimit=2 RequestLimit=0 Messages=2",
        "InitServer={s1,s2,s3} Server={s1,s2,s3} ReconfigurationLimit=0 MaxTermLimit=2 RequestLimit=0 Messages=1",
    ],
    "lemmy/CCF/tla/consensus/MCccfraft": [
        "RAFT_CONFIGS=1C2N TERM_COUNT=0 REQUEST_COUNT=2",
        "RAFT_CONFIGS=1C2N TERM_COUNT=1 REQUEST_COUNT=0",
        "RAFT_CONFIGS=1C3N TERM_COUNT=0 REQUEST_COUNT=0",
        "RAFT_CONFIGS=2C2N TERM_COUNT=0 REQUEST_COUNT=0",
    ],
}

Row = dict[str, str]


@dataclass(frozen=True)
class Case:
    """Paths are below the root. The change is empty, UNFAIR, DEADLOCKS, `not NAME`, or bounds like `NAME=VALUE`."""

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


def bounds(case: Case) -> dict[str, str]:
    return dict(re.findall(r"(\w+)=(\S+)", case.change))


def extension(module: Path, name: str, body: str) -> Path:
    module.with_stem(name).write_text(f"---- MODULE {name} ----\nEXTENDS {module.stem}\n{body}\n====\n")
    return module.with_stem(name)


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
    elif case.change == DEADLOCKS:
        config = re.sub(r"\bCHECK_DEADLOCK\s+TRUE", "", without_comments(config)) + "\nCHECK_DEADLOCK FALSE\n"
    elif "Messages" in bounds(case):
        module = extension(module, "Bounded", FEW_MESSAGES)
        config += "\nCONSTANT Messages = 0\nCONSTRAINT FewMessages\n"
        for name, value in bounds(case).items():
            config = re.sub(rf"\b{name}\s*=.*", f"{name} = {value}", config)
    elif case.change.startswith("not "):
        module = extension(module, "Negated", f"NegatedProperty == ~{case.change.removeprefix('not ')}")
        config = PROPERTIES.sub("", without_comments(config)) + "\nPROPERTY NegatedProperty\n"
    module.with_suffix(".cfg").write_text(config)
    return module


def job(suite: str, root: Path, case: Case, directory: Path) -> Job:
    module = written(root, case, directory)
    variables = {name: value for name, value in bounds(case).items() if name.isupper()}
    return Job(module, module.with_suffix(".cfg"), CPU_SECONDS * (10 if suite == "rafts" else 1), variables=variables)


def of_tlc(classpath: str, job: Job) -> Row:
    # Most models are small, so the optimizing compiler would cost more than it saves. The others get a second try with it.
    ran = run_tlc(classpath, replace(job, cpu_seconds=CPU_SECONDS), ("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"))
    if ran.code == TIME_IS_UP:
        ran = run_tlc(classpath, job, ("-XX:+UseSerialGC",))
    if ran.code == 0:
        return {"tlc": "pass", "tlc_states": str(counts_of_tlc(ran)[0])}
    if ran.code in TLC_FAILURES:
        return {"tlc": "fail", "tlc_failure": TLC_FAILURES[ran.code]}
    return {"tlc": "timeout" if ran.code == TIME_IS_UP else "error"}


def of_misrule(misrule: Path, job: Job) -> Row:
    ran = run_misrule(misrule, job)
    row = dict.fromkeys(["misrule_states", "misrule_failure", "reason"], "")
    if ran.code not in (0, 1, 2):
        verdict = "timeout" if ran.code == TIME_IS_UP else "refused" if ran.code == 65 else "crashed"
        errors = [line.removeprefix("error: ") for line in ran.err.splitlines() if line.startswith("error: ")]
        return row | {"misrule": verdict, "reason": "".join(errors[:1])[:200]}
    result = json.loads(ran.out)
    if ran.code == 0:
        return row | {"misrule": "pass", "misrule_states": str(result["states"])}
    if ran.code == 2:
        return row | {"misrule": "inconclusive", "reason": "; ".join(result["notes"])[:200]}
    broken = next(it for it in result["properties"] if it["verdict"] == "violated")
    return row | {"misrule": "fail", "misrule_failure": FAILURES.get(broken["name"]) or FAILURES[broken["kind"]]}


def outcome(row: Row) -> str:
    if row["misrule"] == "crashed":
        return "wrong"
    if row["tlc"] not in ("pass", "fail"):
        return "not compared"
    if row["misrule"] not in ("pass", "fail"):
        return row["misrule"]
    if (row["tlc"], row["tlc_states"]) != (row["misrule"], row["misrule_states"]):
        return "wrong"
    return "agrees" if row["tlc_failure"] == row["misrule_failure"] else "another failure"


def models(suite: str, root: Path) -> Iterator[Case]:
    if suite == "rafts":
        yield from (Case(f"{model}.tla", f"{model}.cfg", change) for model, sizes in RAFTS.items() for change in sizes)
        return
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
                rows[case] = vars(case) | of_tlc(classpath, job(suite, root, case, Path(directory)))
            save(suite, rows)
        return rows[case]["tlc"]

    for model in models(suite, root):
        is_sound = verdict(model) == "pass" or rows[model].get("tlc_failure") == "property"
        if is_sound and suite == "properties":
            for case in changes(root, model):
                verdict(case)
        if rows[model].get("tlc_failure") == "deadlock":
            verdict(Case(model.module, model.config, DEADLOCKS))


def compare(suite: str, root: Path, misrule: Path) -> int:
    rows = load(suite)
    for case, row in rows.items():
        with tempfile.TemporaryDirectory() as directory:
            row |= of_misrule(misrule, job(suite, root, case, Path(directory)))
        row["outcome"] = outcome(row)
        save(suite, rows)
    outcomes = Counter(row["outcome"] for row in rows.values())
    print(f"{len(rows)} cases:", ", ".join(f"{count} {name}" for name, count in outcomes.most_common()))
    return int(outcomes["wrong"] > 0 or outcomes["agrees"] == 0)


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["tlc", "properties" | "repositories" | "rafts" as name, checkouts, jars]:
            record(name, Path(checkouts), jars)
        case ["misrule", "properties" | "repositories" | "rafts" as name, checkouts, program]:
            sys.exit(compare(name, Path(checkouts), Path(program)))
        case _:
            sys.exit(__doc__)
