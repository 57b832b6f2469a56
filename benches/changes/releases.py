#!/usr/bin/env python3
"""Builds an adapter with several published releases of its crate, as target/releases/CRATE-VERSION.

    releases.py [CRATE...]
"""

import re
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
OUT = ROOT / "target/releases"
RELEASES = {
    "omnipaxos": ["0.2.3", "0.2.4"],
    "redb": ["4.0.0", "4.1.0", "4.2.0", "4.3.0", "4.4.0", "4.5.0", "4.6.0", "5.0.0", "5.0.1"],
    "raft": ["0.3.0", "0.4.3", "0.7.0"],
    "openraft": [f"0.9.{patch}" for patch in range(19, 27)],
}
# The package in adapters/CRATE/history that is the pattern. The older releases of raft have their own.
PATTERNS = {"omnipaxos": "0.2.3", "redb": "4.2.0", "openraft": "0.9.24"}


def program_of(crate: str, release: str) -> Path:
    return OUT / f"{crate}-{release}"


def pattern_of(crate: str, release: str) -> Path:
    return ROOT / "adapters" / crate / "history" / PATTERNS.get(crate, release)


def manifest(crate: str, release: str) -> str:
    pattern = pattern_of(crate, release)
    text = (pattern / "Cargo.toml").read_text().replace(pattern.name, release)
    # All releases of redb 4 get the same calls, so that only the crate changes between them.
    if crate == "redb" and release.startswith("5."):
        text = text.replace('default = ["until-4-2"]', 'default = ["until-4-2", "since-5"]')
    text = re.sub(r'path = "([^"]*)"', lambda path: f'path = "{(pattern / path[1]).resolve()}"', text)
    return text + "[profile.release]\nopt-level = 1\noverflow-checks = true\n"


def build(crate: str, release: str) -> None:
    if not pattern_of(crate, release).exists():
        # This is the release that the workspace has.
        subprocess.run(["cargo", "build", "--release"], cwd=ROOT, check=True)
        shutil.copy(ROOT / "target/release/misrule", program_of(crate, release))
        return
    package = OUT / "packages" / crate
    package.mkdir(parents=True, exist_ok=True)
    (package / "Cargo.toml").write_text(manifest(crate, release))
    shutil.copy(pattern_of(crate, release) / "Cargo.lock", package)
    subprocess.run(["cargo", "build", "--release", f"--target-dir={ROOT / 'target/history'}"], cwd=package, check=True)
    shutil.copy(ROOT / "target/history/release/misrule", program_of(crate, release))


if __name__ == "__main__":
    for name in sys.argv[1:] or RELEASES:
        for version in RELEASES[name]:
            build(name, version)
