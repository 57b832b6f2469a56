"""Lets a build use changed copies of published crates."""

import json
import subprocess
from pathlib import Path


def package_folders(tree: Path) -> dict[str, Path]:
    """The sources of each package that a checkout depends on. Cargo downloads those that are missing."""
    metadata = subprocess.check_output(["cargo", "metadata", "--locked", "--format-version=1"], cwd=tree)
    return {it["name"]: Path(it["manifest_path"]).parent for it in json.loads(metadata)["packages"]}


def patch_flag(crate: str, copy: Path) -> str:
    """The flag that makes cargo build the copy. It changes the lock file."""
    return f"--config=patch.crates-io.{crate}.path={json.dumps(str(copy))}"
