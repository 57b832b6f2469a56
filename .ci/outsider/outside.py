"""A user's project that depends on this checkout.

It lies outside the workspace, so it gets neither the workspace's profiles nor the features that other members
turn on.
"""

import fcntl
import hashlib
import json
import os
import shutil
import subprocess
import sys
import tempfile
import tomllib
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import NoReturn

CHECKOUT = Path(__file__).resolve().parents[2]
# All projects share it, so that each dependency is compiled once for each set of its features.
TARGET = Path(os.environ.get("CARGO_TARGET_DIR", CHECKOUT / "target")).resolve() / "outsider"
# The crates that docs/reference/stability.md makes promises for.
RELEASED = (
    "misrule-goals",
    "misrule-executor",
    "misrule-test",
    "misrule-tokio",
    "misrule",
)


@dataclass(frozen=True)
class Package:
    """A package of the workspace."""

    name: str
    directory: Path
    features: dict[str, list[str]]

    def dependency(self, features: Sequence[str]) -> str:
        """The line of a manifest that depends on it with only these features."""
        path = Path("../misrule") / self.directory.relative_to(CHECKOUT)
        listed = json.dumps(list(features))
        return f'{self.name} = {{ path = "{path}", default-features = false, features = {listed} }}\n'


def workspace() -> dict[str, Package]:
    """The packages of the workspace by name."""
    command = ["cargo", "metadata", "--no-deps", "--format-version", "1"]
    metadata = json.loads(subprocess.check_output(command, cwd=CHECKOUT))
    return {
        found["name"]: Package(found["name"], Path(found["manifest_path"]).parent, found["features"])
        for found in metadata["packages"]
    }


@dataclass(frozen=True)
class Project:
    """A library beside a link `misrule` to the checkout, as the README assumes."""

    directory: Path

    def write(self, dependencies: str, *, is_locked: bool = True) -> None:
        """Replaces the project. With our lock file, no release of another crate changes the result."""
        package = '[package]\nname = "outsider"\nversion = "0.0.0"\nedition = "2024"\n\n'
        # The library is empty.
        package += '[lints.cargo]\nunused_dependencies = "allow"\n\n'
        shutil.rmtree(self.directory, ignore_errors=True)
        (self.directory / "src").mkdir(parents=True)
        (self.directory / "Cargo.toml").write_text(package + dependencies)
        (self.directory / "src/lib.rs").touch()
        if is_locked:
            shutil.copy(CHECKOUT / "Cargo.lock", self.directory)

    def cargo(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Runs cargo. The result's `stdout` has both streams."""
        toolchain = tomllib.loads((CHECKOUT / "rust-toolchain.toml").read_text())["toolchain"]["channel"]
        environment = {
            **os.environ,
            "RUSTUP_TOOLCHAIN": toolchain,
            "CARGO_TARGET_DIR": str(TARGET),
            # Colors would hide a warning from the patterns that read the output.
            "CARGO_TERM_COLOR": "never",
            # These two save time, and change no behavior.
            "CARGO_INCREMENTAL": "0",
            "CARGO_PROFILE_DEV_DEBUG": "false",
        }
        return subprocess.run(
            ["cargo", *arguments],
            cwd=self.directory,
            env=environment,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )


@contextmanager
def project() -> Iterator[Project]:
    """An empty project. Its path is the same each time, because cargo builds again when a path changes."""
    digest = hashlib.sha256(bytes(CHECKOUT)).hexdigest()[:12]
    scratch = Path(tempfile.gettempdir()) / f"misrule-builds-{digest}"
    with Path(__file__).open() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        shutil.rmtree(scratch, ignore_errors=True)
        scratch.mkdir(mode=0o700)
        try:
            (scratch / "misrule").symlink_to(CHECKOUT)
            yield Project(scratch / "project")
        finally:
            shutil.rmtree(scratch)


def fail(output: str, reason: str) -> NoReturn:
    """Ends the script, after the output that shows why."""
    print(output, flush=True)
    sys.exit(f"outsider: {reason}")
