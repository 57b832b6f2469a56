"""The paths by which users can name items, through all re-exports."""

from collections.abc import Iterator
from dataclasses import dataclass

from rustdoc import Crates, Item, Key


@dataclass(frozen=True)
class Export:
    """One path of an item. That of a macro ends in `!`, and that of a glob of another's module in `*`."""

    path: str
    key: Key
    is_hidden: bool
    # The cargo features without which the path does not exist.
    features: tuple[str, ...]


@dataclass(frozen=True)
class Entry:
    """A name in a module."""

    name: str
    key: Key
    # The `use` items that lead to it, and then its definition if that is ours.
    route: tuple[Item, ...]

    @property
    def slot(self) -> tuple[str, bool]:
        """Entries with the same slot shadow each other."""
        return self.name, self.key[0] in ("function", "constant", "static")


def entry(crates: Crates, name: str, key: Key, uses: tuple[Item, ...]) -> Entry:
    definition = (crates.item(key),) if crates.is_ours(key) else ()
    return Entry(name + "!" * (key[0] == "macro"), key, uses + definition)


def entries(crates: Crates, module: Item) -> list[Entry]:
    """The public names of a module."""
    named = []
    globbed = []
    for child in module.children(module.inner["items"]):
        if not child.is_public:
            continue
        if child.kind != "use":
            named.append(entry(crates, child.name, child.crate.keys[child.json["id"]], ()))
            continue
        key = child.crate.keys[child.inner["id"]]
        if not child.inner["is_glob"]:
            named.append(entry(crates, child.inner["name"], key, (child,)))
        elif crates.is_ours(key):
            found = entries(crates, crates.item(key))
            globbed += [Entry(inner.name, inner.key, (child, *inner.route)) for inner in found]
        else:
            named.append(Entry("*", key, (child,)))
    taken = {found.slot for found in named}
    return named + [found for found in globbed if found.slot not in taken]


def exports(crates: Crates, module: Item, parent: Export) -> Iterator[Export]:
    """All paths below a module, except for those of the hidden items that may change."""
    for found in entries(crates, module):
        is_hidden = parent.is_hidden or any(item.is_hidden for item in found.route)
        if is_hidden and any(item.may_change for item in found.route):
            continue
        features = parent.features + tuple(feature for item in found.route for feature in item.features)
        export = Export(f"{parent.path}::{found.name}", found.key, is_hidden, features)
        yield export
        if found.key[0] == "module" and crates.is_ours(found.key):
            yield from exports(crates, crates.item(found.key), export)


def of_crate(crates: Crates, name: str) -> Iterator[Export]:
    root = Export(name, ("module", (name,)), is_hidden=False, features=())
    return exports(crates, crates.crate(name).root, root)
