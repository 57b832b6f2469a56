#!/usr/bin/env python3
"""Builds misrule as its users do: as the only dependency of a project outside the workspace."""

import argparse
import os
import re
import shutil
import subprocess
import time
from pathlib import Path

import outside
from outside import CHECKOUT, Project, fail

# Cargo shows the warnings of a dependency by path, and those about any manifest of a git repository.
COMPLAINT = re.compile("^(warning(?!: spurious network error)|error(?!: test failed))", re.MULTILINE)


def check_each_feature(project: Project) -> None:
    """Checks each released crate without features, and with each feature alone."""
    packages = outside.workspace()
    for name in outside.RELEASED:
        package = packages[name]
        for features in [[], *([feature] for feature in package.features)]:
            start = time.monotonic()
            project.write("[dependencies]\n" + package.dependency(features))
            checked = project.cargo("check")
            label = f"{name} with {features[0] if features else 'no features'}"
            if checked.returncode != 0 or COMPLAINT.search(checked.stdout):
                fail(checked.stdout, f"{label} does not compile cleanly outside the workspace")
            print(f"{label}: {time.monotonic() - start:.0f} s", flush=True)


def readme_block(language: str) -> str:
    """The README's only block of code in this language."""
    readme = (CHECKOUT / "README.md").read_text()
    blocks: list[str] = re.findall(f"^```{language}\n(.*?)^```$", readme, re.MULTILINE | re.DOTALL)
    if len(blocks) != 1:
        fail("", f"README.md has {len(blocks)} blocks of {language}, so its example is not clear")
    return blocks[0]


def run_example(project: Project, dependency: str, *, is_locked: bool) -> None:
    """Wants `cargo test` of the README's example to fail, and to print the steps that give two leaders."""
    project.write(dependency, is_locked=is_locked)
    (project.directory / "tests").mkdir()
    (project.directory / "tests/election.rs").write_text(readme_block("rust"))
    tested = project.cargo("test")
    output = tested.stdout
    if "test result: FAILED. 0 passed; 1 failed" not in output or "one-leader" not in output:
        fail(output, "the README's example does not fail with `one-leader`")
    steps = re.findall(r"^ *>? +\d+ +(n\d) +(.*)$", output, re.MULTILINE)
    leaders = {node for node, step in steps if "votes 1 -> 2" in step}
    if len(leaders) != 2:
        fail(output, "the README's example does not print the steps that give two leaders")
    if COMPLAINT.search(output):
        fail(output, "cargo complains about the README's example")
    print(f"the README's example prints {len(steps)} steps, in which {' and '.join(sorted(leaders))} win")


def run_example_from_git(project: Project) -> None:
    """Like a user without a clone: the commit HEAD by its URL, with the newest releases of other crates."""
    repository = project.directory.with_name("misrule-outsider")
    subprocess.run(["git", "init", "--quiet", "--bare", "--initial-branch=main", repository], check=True)
    fetch = ["fetch", "--quiet", "--update-shallow", str(CHECKOUT), "HEAD:refs/heads/main"]
    subprocess.run(["git", "-C", str(repository), *fetch], check=True)
    dependency, count = re.subn('path = "[^"]*"', f'git = "{repository.as_uri()}"', readme_block("toml"))
    if count != 1:
        fail(dependency, "the README's dependency is not one path")
    try:
        run_example(project, dependency, is_locked=False)
    finally:
        # Cargo would keep a checkout of each commit that was ever tested.
        cache = Path(os.environ.get("CARGO_HOME", Path.home() / ".cargo")) / "git"
        for copy in cache.glob(f"*/{repository.name}-*"):
            shutil.rmtree(copy)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "what",
        choices=["features", "example", "git"],
        help="each feature of each released crate; the README's example by path; the same by git URL",
    )
    what = parser.parse_args().what
    with outside.project() as project:
        match what:
            case "features":
                check_each_feature(project)
            case "example":
                run_example(project, readme_block("toml"), is_locked=True)
            case "git":
                run_example_from_git(project)


if __name__ == "__main__":
    main()
