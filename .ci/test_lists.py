#!/usr/bin/env python3
"""Checks .config/nextest.toml: either `ci` or `nightly` runs each test, and each filter still names a test.

A filter that names nothing is silent, so a slow test that has moved would slow down the README's command unnoticed.
"""

import json
import re
import subprocess
import sys
from pathlib import Path

Test = tuple[str, str]


def listed(*flags: str) -> set[Test]:
    """The package and the name of each test that these flags select."""
    command = "cargo nextest list --workspace --locked --cargo-profile ci --cargo-quiet --run-ignored all --message-format json"
    output = subprocess.run([*command.split(), *flags], check=True, stdout=subprocess.PIPE).stdout
    return {
        (suite["package-name"], name)
        for suite in json.loads(output)["rust-suites"].values()
        for name, test in suite["testcases"].items()
        if test["filter-match"]["status"] == "matches"
    }


def matches(pattern: str, name: str) -> bool:
    if pattern.startswith("="):
        return name == pattern[1:]
    if pattern.startswith("/"):
        return re.search(pattern[1:-1], name) is not None
    return pattern in name


def stale_filters(config: str, tests: set[Test]) -> list[str]:
    """Each `test(…)` belongs to the last `package(…)` before it."""
    stale = []
    package = ""
    for kind, pattern in re.findall(r"\b(package|test)\((/.*?/|[^)]*)\)", config):
        if kind == "package":
            package = pattern
        elif not any(owner == package and matches(pattern, name) for owner, name in tests):
            stale.append(f"test({pattern}) names no test of {package}")
    return stale


def main() -> None:
    tests = listed("--ignore-default-filter")
    in_ci = listed("--profile", "ci")
    nightly = listed("--profile", "nightly")
    problems = [f"{package} {name} runs nowhere" for package, name in sorted(tests - in_ci - nightly)]
    problems += stale_filters(Path(".config/nextest.toml").read_text(), tests)
    if problems:
        sys.exit("\n".join(problems))
    print(f"{len(tests)} tests: {len(in_ci)} run for each commit, {len(nightly)} nightly")


if __name__ == "__main__":
    main()
