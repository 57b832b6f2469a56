#!/usr/bin/env python3
"""Compares the public API with that of the last release, or freezes it for a new release.

cargo-semver-checks does not follow a re-export into another crate, and nearly all of our API is such
re-exports. The release's API is a committed listing, so the comparison needs no tags and no history.
"""

import argparse
import sys
from pathlib import Path

import exports
import listing
import outside
from listing import Fact, Kind
from outside import Package, Project, fail
from rustdoc import Crates
from surface import Surface

HERE = Path(__file__).resolve().parent
RELEASED_API = HERE / "released-api.txt"
COMPATIBLE = HERE / "compatible-changes.txt"


def feature_facts(package: Package) -> set[Fact]:
    """A crate's features, and the others of its own that each one turns on."""
    item = f"crate {package.name}"
    facts = {Fact(item, Kind.HAS, "lib")}
    for feature, enabled in package.features.items():
        facts.add(Fact(item, Kind.HAS, f"feature {feature}"))
        own = (other for other in enabled if other in package.features)
        facts.update(Fact(item, Kind.HAS, f"feature {feature} with {other}") for other in own)
    return facts


def current_api(project: Project, released_names: set[str]) -> Surface:
    packages = {name.replace("-", "_"): package for name, package in outside.workspace().items()}
    released = [package for package in packages.values() if package.name in outside.RELEASED]
    lines = (package.dependency(list(package.features)) for package in released)
    project.write("[dependencies]\n" + "".join(lines))

    def document(crate: str) -> Path:
        file = outside.TARGET / "doc" / f"{crate}.json"
        # Cargo expects this page. Once it exists, cargo runs rustdoc only if the crate has changed.
        page = file.with_suffix("") / "index.html"
        if not file.exists():
            page.unlink(missing_ok=True)
        arguments = ["doc", "--quiet", "--no-deps", "--package", packages[crate].name]
        documented = project.cargo(*arguments, RUSTDOC=str(HERE / "json-rustdoc"))
        if documented.returncode != 0:
            fail(documented.stdout, f"rustdoc fails on {crate}")
        page.parent.mkdir(exist_ok=True)
        page.touch()
        return file

    crates = Crates(set(packages), document)
    paths = [
        path for package in released for path in exports.of_crate(crates, package.name.replace("-", "_"))
    ]
    surface = Surface(crates, paths, released_names)
    for package in released:
        surface.facts |= feature_facts(package)
    return surface


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--freeze", metavar="RELEASE", help="if the API passes, list it as that release's")
    release = parser.parse_args().freeze
    released = listing.read(RELEASED_API.read_text())
    with outside.project() as project:
        current = current_api(project, {fact.item for fact in released})
    problems = listing.breaks(released - listing.read(COMPATIBLE.read_text()), current.facts)
    problems += listing.cannot_grow(released, current.facts, current.visible)
    if problems:
        print("\n".join(problems))
        sys.exit("outsider: the API breaks its promises; see 'Change the public API' in CONTRIBUTING.md")
    print(f"the API keeps {len(released)} released facts, and has {len(current.facts - released)} new ones")
    if release:
        title = f"# The public API of the release {release}, as `api.py --freeze` wrote it. Never edit it.\n"
        RELEASED_API.write_text(title + listing.write(current.facts))


if __name__ == "__main__":
    main()
