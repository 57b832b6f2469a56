"""A listing of an API as facts that users rely on, its text, and the comparison of two listings."""

from collections import defaultdict
from dataclasses import dataclass
from enum import Enum


class Kind(Enum):
    """What a fact says about its item. The value begins its line."""

    # The item has this declaration, member or `impl`.
    HAS = "has"
    # It also has this path.
    PATH = "at"
    # It implements this trait without conditions.
    TRAIT = "is"
    # It has exactly these variants or fields, so users may match or build it without `..`.
    CLOSED = "only"
    # An `impl` of it must define this member. Unlike the others, this fact may go and must not come.
    REQUIRES = "requires"


# Facts of these kinds are short, and share a line.
JOINED = (Kind.PATH, Kind.TRAIT, Kind.REQUIRES)


@dataclass(frozen=True)
class Fact:
    # One of the item's public paths, or `?Name` for a type that only signatures mention.
    item: str
    kind: Kind
    text: str

    def __str__(self) -> str:
        return f"{self.item} {self.kind.value} {self.text}"


def write(facts: set[Fact]) -> str:
    texts: dict[str, dict[Kind, list[str]]] = defaultdict(lambda: {kind: [] for kind in Kind})
    for fact in facts:
        texts[fact.item][fact.kind].append(fact.text)
    lines = []
    for item in sorted(texts):
        lines.append(item)
        for kind, listed in texts[item].items():
            parts = [" ".join(sorted(listed))] if listed and kind in JOINED else sorted(listed)
            lines += [f"  {kind.value} {part}" for part in parts]
    return "\n".join(lines) + "\n"


def read(text: str) -> set[Fact]:
    facts: set[Fact] = set()
    item = ""
    for line in text.splitlines():
        if line.startswith("  "):
            word, rest = line.split(maxsplit=1)
            kind = Kind(word)
            facts.update(Fact(item, kind, part) for part in (rest.split() if kind in JOINED else [rest]))
        elif line and not line.startswith("#"):
            item = line
    return facts


def breaks(released: set[Fact], current: set[Fact]) -> list[str]:
    """A paragraph for each released item whose users may no longer compile."""
    items = {fact.item for fact in current}
    added = current - released
    lost = {fact for fact in released - current if fact.kind != Kind.REQUIRES}
    released_items = {fact.item for fact in released}
    required = {fact for fact in added if fact.kind == Kind.REQUIRES and fact.item in released_items}
    paragraphs = []
    for item in sorted({fact.item for fact in lost | required}):
        if item not in items:
            paragraphs.append(f"{item} is gone")
            continue
        lines = [f"{item} has changed"]
        for sign, facts in (("-", lost), ("+", added)):
            lines += sorted(f"  {sign} {fact.kind.value} {fact.text}" for fact in facts if fact.item == item)
        paragraphs.append("\n".join(lines))
    return paragraphs


def cannot_grow(released: set[Fact], current: set[Fact], visible: set[str]) -> list[str]:
    """A line for each new visible type that could never get another variant or field."""
    new = visible - {fact.item for fact in released}
    closed = {fact.item for fact in current if fact.kind == Kind.CLOSED and fact.item in new}
    return [f"{item} is new, so mark it #[non_exhaustive]" for item in sorted(closed)]
