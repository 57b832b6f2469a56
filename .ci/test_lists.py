#!/usr/bin/env python3
"""Checks that each filter of .config/nextest.toml still names a test.

A filter that names nothing is silent, so a slow test that has moved would slow down the README's command unnoticed.
"""

import json
import re
import subprocess
import sys
from pathlib import Path

Test = tuple[str, str]


def listed() -> set[Test]:
    """The package and the name of each test."""
    command = "cargo nextest list --workspace --locked --cargo-profile ci --cargo-quiet --ignore-default-filter --message-format json"
    output = subprocess.run(command.split(), check=True, stdout=subprocess.PIPE).stdout
    return {
        (suite["package-name"], name)
        for suite in json.loads(output)["rust-suites"].values()
        for name in suite["testcases"]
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
    tests = listed()
    problems = stale_filters(Path(".config/nextest.toml").read_text(), tests)
    if problems:
        sys.exit("\n".join(problems))


if __name__ == "__main__":
    main()
