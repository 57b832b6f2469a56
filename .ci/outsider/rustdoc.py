"""The items of our crates, read from rustdoc's JSON."""

import json
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

# The format of the release of Rust in rust-toolchain.toml. The crate rustdoc-types documents each format.
FORMAT = 61

Json = Any
# Identifies an item in all crates: its kind, and the path of its definition, which may be private.
Key = tuple[str, tuple[str, ...]]


def variant(value: Json) -> tuple[str, Json]:
    """The name and the content of a value of a Rust enum."""
    if isinstance(value, str):
        return value, None
    [(name, content)] = value.items()
    return name, content


class Crate:
    """One file of rustdoc, with private and hidden items."""

    def __init__(self, file: Path) -> None:
        document = json.loads(file.read_bytes())
        if document["format_version"] != FORMAT:
            raise SystemExit(f"{file} has format {document['format_version']}; adapt {__file__} to it")
        self.items = {int(number): Item(self, item) for number, item in document["index"].items()}
        self.keys: dict[int, Key] = {
            int(number): (summary["kind"], tuple(summary["path"]))
            for number, summary in document["paths"].items()
        }
        self.defined = {key: self.items[number] for number, key in self.keys.items() if number in self.items}
        self.root = self.items[document["root"]]
        self.modules = {
            child: module
            for module in self.items.values()
            if module.kind == "module"
            for child in module.inner["items"]
        }


@dataclass(frozen=True, eq=False)
class Item:
    """Anything that rustdoc describes, such as a type, a field, an `impl` or a `use`."""

    crate: Crate
    json: Json

    @property
    def name(self) -> str:
        return str(self.json["name"])

    @property
    def kind(self) -> str:
        return variant(self.json["inner"])[0]

    @property
    def inner(self) -> Json:
        return variant(self.json["inner"])[1]

    @property
    def is_public(self) -> bool:
        return bool(self.json["visibility"] == "public")

    @property
    def is_hidden(self) -> bool:
        return {"other": "#[doc(hidden)]"} in self.json["attrs"]

    @property
    def is_non_exhaustive(self) -> bool:
        return "non_exhaustive" in self.json["attrs"]

    @property
    def features(self) -> list[str]:
        """The cargo features that its `cfg` attributes name."""
        attributes = " ".join(str(variant(attribute)[1]) for attribute in self.json["attrs"])
        return re.findall(r'name: "feature", value: Some\("([^"]+)"\)', attributes)

    @property
    def may_change(self) -> bool:
        """Whether its comment, or that of a module around it, says so. A crate's comment does not count."""
        if self is self.crate.root:
            return False
        if "may change in any release" in " ".join((self.json["docs"] or "").split()):
            return True
        module = self.crate.modules.get(self.json["id"])
        return module is not None and module.may_change

    def children(self, numbers: list[int]) -> list["Item"]:
        return [self.crate.items[number] for number in numbers]


class Crates:
    """Our crates. Each one is documented only when an item of it is needed, since most are internal."""

    def __init__(self, names: set[str], document: Callable[[str], Path]) -> None:
        self.names = names
        self.document = document
        self.loaded: dict[str, Crate] = {}

    def crate(self, name: str) -> Crate:
        if name not in self.loaded:
            self.loaded[name] = Crate(self.document(name))
        return self.loaded[name]

    def is_ours(self, key: Key) -> bool:
        return key[1][0] in self.names

    def item(self, key: Key) -> Item:
        return self.crate(key[1][0]).defined[key]

    def impls(self) -> Iterator[Item]:
        """The `impl` blocks of the loaded crates, except for the copies of a blanket `impl` at each type."""
        for crate in list(self.loaded.values()):
            for item in crate.items.values():
                if item.kind == "impl" and item.inner["blanket_impl"] is None:
                    yield item
