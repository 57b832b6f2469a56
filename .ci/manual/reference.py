#!/usr/bin/env python3
"""Writes the manual's reference of commands and settings from a program that has all targets.

    reference.py PROGRAM            rewrites the pages
    reference.py PROGRAM --check    prints what is out of date, and exits with 1 if anything is
"""

import argparse
import difflib
import json
import re
import subprocess
import sys
import textwrap
from collections.abc import Iterator
from pathlib import Path
from typing import Any

PAGES = Path(__file__).resolve().parents[2] / "docs/reference"
NOTICE = "<!-- .ci/manual/reference.py writes this page. Edit the help texts in the code. -->"
WIDTH = 100

COMMANDS = """# Commands

This page has the help of each command, as `--help` prints it."""

SETTINGS = """# Settings

This page lists the settings of each [built-in target](targets.md). Change one with `--set`, as in
`misrule fuzz raft --set nodes=5`. `misrule list TARGET` also shows a target's lenses, properties and
planted bugs, and the values that `--vary all` draws."""


def output(program: Path, *arguments: str) -> str:
    # Without an environment, neither colors nor the terminal's width change the text.
    return subprocess.check_output(["misrule", *arguments], executable=program, env={}, encoding="utf-8")


def wrapped(line: str) -> str:
    """A code block does not wrap by itself. Example commands stay on one line, so that they can be copied."""
    if line.lstrip().startswith("misrule "):
        return line
    column = re.match(r" +\S.*?  +| *", line)
    assert column, "the second alternative always matches"
    indent = " " * column.end()
    return textwrap.fill(line, WIDTH, subsequent_indent=indent, break_long_words=False, break_on_hyphens=False)


def command_sections(program: Path, words: list[str]) -> Iterator[str]:
    text = output(program, *words, "--help")
    yield " ".join(["###" if len(words) > 1 else "##", "misrule", *words])
    yield "\n".join(["```text", *map(wrapped, text.splitlines()), "```"])
    listing = text.partition("COMMAND>")[2].partition("\nOptions:")[0]
    for name in re.findall(r"^  ([a-z-]+)  ", listing, re.MULTILINE):
        if name != "help":
            yield from command_sections(program, [*words, name])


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
    rows = [["setting", "meaning", "default", "values"], ["---"] * 4]
    for setting in settings:
        default = f"`{setting['default']}`" if setting["default"] else ""
        rows.append([f"`{setting['name']}`", setting["help"], default, values(setting)])
    return "\n".join("| " + " | ".join(cell.replace("|", "\\|") for cell in row) + " |" for row in rows)


def setting_sections(program: Path) -> Iterator[str]:
    targets = json.loads(output(program, "list", "--json"))["targets"]
    workloads = [target for target in targets if target["processes"] and target["target"] != "server"]
    for target in targets:
        if target not in workloads:
            yield f"## {target['target']}"
            yield f"The default fault model is `{target['contract']}`."
            yield table(target["settings"])
    common = [it for it in workloads[0]["settings"] if all(it in target["settings"] for target in workloads)]
    yield "## Maelstrom workloads"
    yield "All workloads have these settings."
    yield table(common)
    for target in workloads:
        yield f"### {target['target']}"
        yield f"The default fault model is `{target['contract']}`."
        if own := [it for it in target["settings"] if it not in common]:
            yield table(own)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("program", type=Path)
    parser.add_argument("--check", action="store_true")
    asked = parser.parse_args()
    program = asked.program.resolve()
    pages = {
        "commands.md": [COMMANDS, NOTICE, *command_sections(program, [])],
        "settings.md": [SETTINGS, NOTICE, *setting_sections(program)],
    }
    differences: list[str] = []
    for name, sections in pages.items():
        text = "\n\n".join(sections) + "\n"
        if asked.check:
            stored = (PAGES / name).read_text(encoding="utf-8")
            differences += difflib.unified_diff(stored.splitlines(), text.splitlines(), name, "the code", lineterm="")
        else:
            (PAGES / name).write_text(text, encoding="utf-8")
    if differences:
        print("\n".join(differences))
        sys.exit(f"the reference is out of date; run: {sys.argv[0]} {asked.program}")


if __name__ == "__main__":
    main()
