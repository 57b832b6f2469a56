#!/usr/bin/env python3
"""Writes the manual's reference of commands, settings and JSON fields from a program that has all targets.

    reference.py PROGRAM            rewrites the pages
    reference.py PROGRAM --check    prints what is out of date, and exits with 1 if anything is
"""

import argparse
import difflib
import json
import re
import subprocess
import sys
import tempfile
import textwrap
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

PAGES = Path(__file__).resolve().parents[2] / "docs/reference"
NOTICE = "<!-- .ci/manual/reference.py writes this page. Edit the help texts in the code. -->"
WIDTH = 100
# An option that this many commands have is described once.
SHARED_BY = 3

COMMANDS = """# Commands

This page has the help of each command. Options that several commands have are described once, under
[shared options](#shared-options). Every command also takes `-h`, `--help` and `--version`.
[Stability](stability.md#exit-codes) has the exit codes, and [JSON fields](json.md) what `--json` prints."""

SETTINGS = """# Settings

This page lists the settings of servers and of Maelstrom workloads, with their defaults. Change one
with `--set`, as in `misrule fuzz broadcast --set nodes=5`. `misrule list TARGET` shows the settings of
any other target, and also its lenses, properties and planted bugs."""

FIELDS = """# JSON fields

With `--json`, each command prints one JSON object. This page describes the fields whose names do not
explain them. If a command cannot run, the object has its `error` and its exit `code`."""


@dataclass(frozen=True)
class Option:
    """A flag or a positional argument."""

    usage: str
    paragraphs: tuple[str, ...]

    @property
    def flag(self) -> str | None:
        found = re.search(r"--[a-z-]+", self.usage)
        return found[0] if found else None

    def lines(self) -> list[str]:
        return [f"  {self.usage}", *(f"      {paragraph}" for paragraph in self.paragraphs)]


@dataclass
class Help:
    """The help of a command, in its parts."""

    words: list[str]
    # The description, which ends with the usage.
    about: str
    options: dict[str, list[Option]]
    examples: str


def output(program: Path, *arguments: str) -> str:
    # Without an environment, neither colors nor the terminal's width change the text.
    return subprocess.check_output(["misrule", *arguments], executable=program, env={}, encoding="utf-8")


def filled(text: str, indent: str = "") -> str:
    return textwrap.fill(
        text, WIDTH, subsequent_indent=indent, break_long_words=False, break_on_hyphens=False
    )


def wrapped(line: str) -> str:
    """A code block does not wrap by itself. Example commands stay on one line, so that they can be copied."""
    if line.lstrip().startswith("misrule "):
        return line
    column = re.match(r" +\S.*?  +| *", line)
    assert column, "the second alternative always matches"
    indent = " " * column.end()
    return filled(line, indent)


def block(*parts: str) -> str:
    lines = "\n\n".join(part for part in parts if part).splitlines()
    return "\n".join(["```text", *map(wrapped, lines), "```"])


def parse_options(section: str) -> Iterator[Option]:
    """clap puts a description behind its flag, or below it and indented further than any flag."""
    for entry in re.split(r"\n(?= {2,6}\S)", "\n" + section)[1:]:
        usage, *description = re.split(r"\s{2,}", entry.strip(), maxsplit=1)
        lines = [line.strip() for line in "".join(description).splitlines() if line.strip()]
        # The default and the possible values, which are in brackets, join the first paragraph.
        first = " ".join(line for at, line in enumerate(lines) if at == 0 or line.startswith("["))
        option = Option(usage, (first, *(line for line in lines[1:] if not line.startswith("["))))
        if option.flag not in ("--help", "--version"):
            yield option


def subcommands(text: str) -> list[str]:
    listing = text.partition("COMMAND>")[2].partition("\nOptions:")[0]
    return [name for name in re.findall(r"^  ([a-z-]+)  ", listing, re.MULTILINE) if name != "help"]


def helps(program: Path, words: list[str]) -> Iterator[Help]:
    """The help of a command, and then those of its subcommands."""
    text = output(program, *words, "--help")
    parts = re.fullmatch(r"(.*?^Usage: [^\n]*)(.*?)(^Examples?:\n.*)?", text, re.DOTALL | re.MULTILINE)
    assert parts, "each help has a usage"
    sections = re.split(r"^(\S.*):\n", parts[2], flags=re.MULTILINE)[1:]
    headed = zip(sections[::2], sections[1::2], strict=True)
    options = {heading: list(parse_options(section)) for heading, section in headed if heading != "Commands"}
    yield Help(words, parts[1], options, (parts[3] or "").rstrip())
    for name in subcommands(text):
        yield from helps(program, [*words, name])


def shared_options(commands: list[Help]) -> list[Option]:
    """For each flag, its most common description, if enough commands have that."""
    counts = Counter(option for command in commands for group in command.options.values() for option in group)
    shared: dict[str, Option] = {}
    for option, count in counts.most_common():
        if option.flag and count >= SHARED_BY:
            shared.setdefault(option.flag, option)
    return [shared[flag] for flag in sorted(shared)]


def command_block(command: Help, shared: list[Option]) -> str:
    groups = []
    flags: list[str] = []
    for heading, options in command.options.items():
        flags += [option.flag for option in options if option.flag and option in shared]
        if own := [line for option in options if option not in shared for line in option.lines()]:
            groups.append("\n".join([f"{heading}:", *own]))
    also = f"Shared options: {', '.join(flags)}" if flags else ""
    return block(command.about, *groups, also, command.examples)


def command_sections(program: Path) -> Iterator[str]:
    overview = output(program, "--help")
    commands = [command for name in subcommands(overview) for command in helps(program, [name])]
    shared = shared_options(commands)
    yield block(overview.partition("COMMAND>")[2].partition("\nOptions:")[0].strip())
    yield "## Shared options"
    yield block("\n".join(line for option in shared for line in option.lines()))
    for command in commands:
        yield " ".join(["###" if len(command.words) > 1 else "##", "misrule", *command.words])
        yield command_block(command, shared)


def values(setting: dict[str, Any]) -> str:
    words = ", ".join(f"`{word}`" for word in setting.get("words", []))
    match setting["type"]:
        case "integer":
            return f"{setting['min']:,} to {setting['max']:,}"
        case "text":
            return "text"
        case "words" | "some-of" if setting["name"] in ("bug", "without"):
            return "see `misrule list TARGET`"
        case "words":
            return words
        case "some-of":
            return f"any of {words}"
        case other:
            sys.exit(f"the setting {setting['name']} has the unknown type {other}")


def table(settings: list[dict[str, Any]]) -> str:
    rows = [["setting", "meaning", "values"], ["---"] * 3]
    for setting in settings:
        default = f"={setting['default']}" if setting["default"] != "" else ""
        rows.append([f"`{setting['name']}{default}`", setting["help"], values(setting)])
    return "\n".join("| " + " | ".join(cell.replace("|", "\\|") for cell in row) + " |" for row in rows)


def names(words: list[str]) -> str:
    return ", ".join(f"`{word}`" for word in words)


def setting_sections(program: Path) -> Iterator[str]:
    targets = [it for it in json.loads(output(program, "list", "--json"))["targets"] if it["processes"]]
    [server] = [target for target in targets if target["target"] == "server"]
    yield "## server"
    yield f"The default contract is `{server['contract']}`."
    yield table(server["settings"])
    workloads = [target for target in targets if target is not server]
    common = [it for it in workloads[0]["settings"] if all(it in target["settings"] for target in workloads)]
    contract = workloads[0]["contract"]
    assert all(target["contract"] == contract for target in workloads), "workloads have one contract"
    yield "## Maelstrom workloads"
    yield filled(
        f"The workloads are {names([target['target'] for target in workloads])}. "
        f"Their default contract is `{contract}`, and all have these settings."
    )
    yield table(common)
    # Workloads with the same further settings share a section.
    further: dict[str, list[str]] = {}
    for target in workloads:
        if own := [it for it in target["settings"] if it not in common]:
            further.setdefault(table(own), []).append(target["target"])
    for settings, sharing in further.items():
        yield f"### {', '.join(sharing)}"
        yield settings


def json_sections(program: Path) -> list[str]:
    with tempfile.TemporaryDirectory() as folder:
        output(program, "generate", "json", folder)
        text = Path(folder, "json.md").read_text(encoding="utf-8")
    return [filled(paragraph) for paragraph in text.strip().split("\n\n")]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("program", type=Path)
    parser.add_argument("--check", action="store_true")
    asked = parser.parse_args()
    program = asked.program.resolve()
    pages = {
        "commands.md": [COMMANDS, NOTICE, *command_sections(program)],
        "settings.md": [SETTINGS, NOTICE, *setting_sections(program)],
        "json.md": [FIELDS, NOTICE, *json_sections(program)],
    }
    differences: list[str] = []
    for name, sections in pages.items():
        text = "\n\n".join(sections) + "\n"
        if asked.check:
            stored = (PAGES / name).read_text(encoding="utf-8").splitlines()
            differences += difflib.unified_diff(stored, text.splitlines(), name, "the code", lineterm="")
        else:
            (PAGES / name).write_text(text, encoding="utf-8")
    if differences:
        print("\n".join(differences))
        sys.exit(f"the reference is out of date; run: {sys.argv[0]} {asked.program}")


if __name__ == "__main__":
    main()
