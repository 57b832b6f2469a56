"""Collects the facts about all items that users can reach."""

from collections import defaultdict
from collections.abc import Iterable

from exports import Export
from listing import Fact, Kind
from rustdoc import Crates, Item, Json, Key, variant
from signatures import Writer

STANDARD = ("core", "alloc", "std")
# The standard library has several items with each of these names.
AMBIGUOUS = ("Error", "Result", "Write", "Iter", "IntoIter", "Ordering")
# The compiler implements them, and stable Rust cannot name them.
UNSTABLE = ("Freeze", "UnsafeUnpin", "StructuralPartialEq", "TrivialClone")


def foreign_name(key: Key) -> str:
    """The name of another project's item, without the private modules that its authors may rename."""
    path = key[1]
    if path[0] not in STANDARD:
        return f"{path[0]}::{path[-1]}" if len(path) > 1 else path[0]
    return f"{path[1]}::{path[-1]}" if path[-1] in AMBIGUOUS else path[-1]


def with_features(text: str, features: Iterable[str]) -> str:
    """So that an item cannot move behind a feature unnoticed."""
    return text + "".join(f"[{feature}]" for feature in sorted(set(features)))


def is_exempt(*route: Item) -> bool:
    """Whether a member is hidden and may change, by its own marks or by those of its `impl`."""
    return any(item.is_hidden for item in route) and any(item.may_change for item in route)


class Surface:
    """The API behind some exports. No fact depends on the module or crate that defines an item."""

    def __init__(self, crates: Crates, exports: Iterable[Export], released_names: set[str]) -> None:
        self.crates = crates
        self.released_names = released_names
        self.facts: set[Fact] = set()
        self.names: dict[Key, str] = {}
        # Each item that users can reach, and whether they can do so without a hidden item.
        self.reached: dict[Key, bool] = {}
        self.pending: list[Key] = []
        self.name_exports(exports)
        # An `impl` counts once all its types are reached, and its methods may reach further types.
        while self.pending:
            while self.pending:
                self.describe(self.pending.pop())
            for impl in crates.impls():
                self.describe_impl(impl)

    @property
    def visible(self) -> set[str]:
        return {self.names[key] for key, is_visible in self.reached.items() if is_visible}

    def name_exports(self, exports: Iterable[Export]) -> None:
        """Names each item by one of its paths. It keeps its released name even if it gets a shorter one."""
        paths: dict[Key, list[Export]] = defaultdict(list)
        for export in exports:
            if export.key[0] == "module" and self.crates.is_ours(export.key):
                self.facts.add(Fact(export.path, Kind.HAS, with_features("mod", export.features)))
            elif self.crates.is_ours(export.key):
                paths[self.unaliased(export.key)].append(export)
            else:
                text = with_features(f"use {foreign_name(export.key)}", export.features)
                self.facts.add(Fact(export.path, Kind.HAS, text))
        for key, found in paths.items():
            found.sort(
                key=lambda it: (it.is_hidden, not it.path.startswith("misrule::"), len(it.path), it.path)
            )
            candidates = [*(export.path for export in found), f"?{key[1][-1]}"]
            name = next((name for name in candidates if name in self.released_names), candidates[0])
            self.names[key] = name
            self.facts.update(Fact(name, Kind.PATH, with_features(it.path, it.features)) for it in found)
            self.reach(key, is_visible=not found[0].is_hidden)

    def unaliased(self, key: Key) -> Key:
        """`type Old = New` only gives a type of ours another name."""
        if key[0] != "type_alias":
            return key
        alias = self.crates.item(key)
        kind, path = variant(alias.inner["type"])
        if kind != "resolved_path" or path["args"] or alias.inner["generics"]["params"]:
            return key
        target = alias.crate.keys[path["id"]]
        return self.unaliased(target) if self.crates.is_ours(target) else key

    def reach(self, key: Key, *, is_visible: bool) -> None:
        if key not in self.reached or (is_visible and not self.reached[key]):
            self.reached[key] = is_visible
            self.pending.append(key)

    def writer(self, item: Item, *, is_visible: bool, own: str = "Self") -> Writer:
        """A writer for the item's signature. If that is visible, users reach even its unnamed types."""

        def name(number: int) -> str:
            key = item.crate.keys[number]
            if not self.crates.is_ours(key):
                return foreign_name(key)
            key = self.unaliased(key)
            self.names.setdefault(key, f"?{key[1][-1]}")
            mentioned = self.crates.item(key)
            is_promised = (is_visible and not mentioned.may_change) or self.names[key] in self.released_names
            if self.names[key].startswith("?") and is_promised:
                self.reach(key, is_visible=is_visible and not mentioned.is_hidden)
            return self.names[key]

        return Writer(name, own)

    def describe(self, key: Key) -> None:
        item = self.crates.item(key)
        name = self.names[key]
        is_visible = self.reached[key]
        if item.kind not in ("struct", "enum", "trait"):
            self.describe_member(name, item, is_visible=is_visible, label="")
            return
        writer = self.writer(item, is_visible=is_visible)
        generics = item.inner["generics"]
        supertraits = f": {writer.bounds(item.inner['bounds'])}" if item.inner.get("bounds") else ""
        keyword = "unsafe trait" if item.inner.get("is_unsafe") else item.kind
        head = f"{keyword}{writer.parameters(generics)}{supertraits}{writer.where(generics)}"
        self.facts.add(Fact(name, Kind.HAS, head))
        if item.kind == "struct":
            self.describe_fields(name, item, is_visible=is_visible, prefix="")
        elif item.kind == "enum":
            self.describe_variants(name, item, is_visible=is_visible)
        else:
            self.describe_trait(name, item, is_visible=is_visible)

    def describe_fields(self, name: str, item: Item, *, is_visible: bool, prefix: str) -> None:
        """The fields of a struct, or with a prefix those of a variant."""
        shape, content = variant(item.inner["kind"])
        fields = item.children(content["fields"] if isinstance(content, dict) else content or [])
        public = [field for field in fields if (prefix or field.is_public) and not is_exempt(field)]
        for field in public:
            writer = self.writer(field, is_visible=is_visible and not field.is_hidden)
            text = f"field {prefix}{field.name}: {writer.type(field.inner)}"
            self.facts.add(Fact(name, Kind.HAS, with_features(text, field.features)))
        if item.is_non_exhaustive or len(public) < len(fields):
            return
        listed = ", ".join(sorted(field.name for field in fields))
        text = "" if content is None else f"({listed})" if shape == "tuple" else f"{{ {listed} }}"
        if prefix:
            self.facts.add(Fact(name, Kind.HAS, f"pattern {item.name}{text}"))
        else:
            self.facts.add(Fact(name, Kind.CLOSED, text or "no fields"))

    def describe_variants(self, name: str, item: Item, *, is_visible: bool) -> None:
        variants = item.children(item.inner["variants"])
        for each in variants:
            if not is_exempt(each):
                self.facts.add(Fact(name, Kind.HAS, with_features(f"variant {each.name}", each.features)))
                self.describe_fields(name, each, is_visible=is_visible, prefix=f"{each.name}.")
        if not item.is_non_exhaustive:
            # In their order, on which `as` and a derived `Ord` depend.
            self.facts.add(
                Fact(name, Kind.CLOSED, " | ".join(each.name for each in variants) or "no variants")
            )

    def describe_trait(self, name: str, item: Item, *, is_visible: bool) -> None:
        if item.inner["is_dyn_compatible"]:
            self.facts.add(Fact(name, Kind.HAS, "dyn"))
        for member in item.children(item.inner["items"]):
            default = {"function": "has_body", "assoc_const": "value", "assoc_type": "type"}[member.kind]
            if not member.inner[default]:
                self.facts.add(Fact(name, Kind.REQUIRES, member.name))
            if not is_exempt(member):
                self.describe_member(name, member, is_visible=is_visible, label=member.name)

    def describe_member(
        self, name: str, item: Item, *, is_visible: bool, label: str, own: str = "Self"
    ) -> None:
        """A function, constant, alias or macro. `label` is its name within a type or trait."""
        writer = self.writer(item, is_visible=is_visible and not item.is_hidden, own=own)
        inner = item.inner
        match item.kind:
            case "function":
                texts = [writer.function(label, inner)]
                # A fact of its own, since a function may become `const`.
                texts += [f"const fn {label}".rstrip()] * inner["header"]["is_const"]
            case "constant" | "assoc_const":
                texts = [f"const {label}: {writer.type(inner['type'])}"]
            case "static":
                texts = [f"static: {writer.type(inner['type'])}"]
            case "type_alias" | "assoc_type":
                bounds = f": {writer.bounds(inner['bounds'])}" if inner.get("bounds") else ""
                value = f" = {writer.type(inner['type'])}" if inner["type"] else ""
                texts = [f"type {label}{writer.parameters(inner['generics'])}{bounds}{value}"]
            case "macro":
                texts = ["macro"]
            case _:
                raise ValueError(f"{name} is a {item.kind}, which {__file__} cannot describe")
        self.facts.update(Fact(name, Kind.HAS, with_features(text, item.features)) for text in texts)

    def owners(self, impl: Item) -> list[Key]:
        """Our items in the head of an `impl`, beginning with those of its type."""
        keys = []

        def note(number: int) -> str:
            keys.append(impl.crate.keys.get(number, ("local", (impl.crate.root.name,))))
            return ""

        Writer(note).type(impl.inner["for"])
        if impl.inner["trait"]:
            Writer(note).path(impl.inner["trait"])
        return [self.unaliased(key) for key in keys if self.crates.is_ours(key)]

    def describe_impl(self, impl: Item) -> None:
        owners = self.owners(impl)
        if not owners or any(key not in self.reached for key in owners) or impl.inner["is_negative"]:
            return
        name = self.names[owners[0]]
        is_visible = self.reached[owners[0]] and not impl.is_hidden
        writer = self.writer(impl, is_visible=False)
        own = writer.type(impl.inner["for"])
        generics: Json = impl.inner["generics"]
        members = impl.children(impl.inner["items"])
        if impl.inner["trait"] is None:
            for member in members:
                if member.is_public and not is_exempt(impl, member):
                    label = with_features(member.name, impl.features)
                    if own != name:
                        label = f"<{own.replace(name, 'Self', 1)}{writer.where(generics)}>::{label}"
                    self.describe_member(name, member, is_visible=is_visible, label=label, own=own)
            return
        trait = writer.path(impl.inner["trait"])
        if trait in UNSTABLE or is_exempt(impl):
            return
        if own == name and " " not in trait and not writer.where(generics):
            self.facts.add(Fact(name, Kind.TRAIT, with_features(trait, impl.features)))
        else:
            text = f"impl {trait} for {own}{writer.where(generics)}"
            self.facts.add(Fact(name, Kind.HAS, with_features(text, impl.features)))
        for member in members:
            if member.kind == "assoc_type":
                label = f"<{own} as {trait}>::{member.name}"
                self.describe_member(name, member, is_visible=is_visible, label=label, own=own)
