"""Writes the types and signatures of rustdoc's JSON as Rust."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass

from rustdoc import Json, variant


def angled(parts: Iterable[str]) -> str:
    text = ", ".join(parts)
    return f"<{text}>" if text else ""


@dataclass(frozen=True)
class Writer:
    """It leaves out what a caller cannot see: the names of arguments, and the order and place of bounds."""

    # The name for the number of an item.
    name: Callable[[int], str]
    # What `Self` stands for.
    own: str = "Self"

    def type(self, value: Json) -> str:
        match variant(value):
            case "resolved_path", path:
                return self.path(path)
            case "generic", "Self":
                return self.own
            case "generic" | "primitive", name:
                return str(name)
            case "tuple", parts:
                return f"({', '.join(map(self.type, parts))}{',' if len(parts) == 1 else ''})"
            case "slice", element:
                return f"[{self.type(element)}]"
            case "array", array:
                return f"[{self.type(array['type'])}; {array['len']}]"
            case "borrowed_ref", reference:
                lifetime = f"{reference['lifetime']} " if reference["lifetime"] else ""
                return f"&{lifetime}{'mut ' if reference['is_mutable'] else ''}{self.type(reference['type'])}"
            case "raw_pointer", pointer:
                return f"*{'mut' if pointer['is_mutable'] else 'const'} {self.type(pointer['type'])}"
            case "function_pointer", pointer:
                return f"{self.qualifiers(pointer['header'])}fn{self.call(pointer['sig'])}"
            case "impl_trait", bounds:
                return f"impl {self.bounds(bounds)}"
            case "dyn_trait", dyn:
                traits = sorted(self.path(bound["trait"]) for bound in dyn["traits"])
                return "dyn " + " + ".join(traits + ([dyn["lifetime"]] if dyn["lifetime"] else []))
            case "qualified_path", path:
                member = path["name"] + self.arguments(path["args"])
                return f"{self.type(path['self_type'])}::{member}"
        raise ValueError(f"unknown type {value}")

    def path(self, path: Json) -> str:
        return self.name(path["id"]) + self.arguments(path["args"])

    def arguments(self, arguments: Json) -> str:
        if arguments is None:
            return ""
        match variant(arguments):
            case "angle_bracketed", listed:
                return angled([*map(self.term, listed["args"]), *map(self.constraint, listed["constraints"])])
            case "parenthesized", call:
                return f"({', '.join(map(self.type, call['inputs']))}){self.output(call['output'])}"
        raise ValueError(f"unknown arguments {arguments}")

    def term(self, term: Json) -> str:
        match variant(term):
            case "lifetime", name:
                return str(name)
            case "type", value:
                return self.type(value)
            case "const" | "constant", constant:
                return str(constant["expr"])
        raise ValueError(f"unknown argument {term}")

    def constraint(self, constraint: Json) -> str:
        kind, content = variant(constraint["binding"])
        binding = f" = {self.term(content)}" if kind == "equality" else f": {self.bounds(content)}"
        return f"{constraint['name']}{binding}"

    def bound(self, bound: Json) -> str:
        match variant(bound):
            case "trait_bound", trait:
                return ("?" if trait["modifier"] == "maybe" else "") + self.path(trait["trait"])
            case "outlives", lifetime:
                return str(lifetime)
            case "use", captured:
                return f"use<{', '.join(variant(parameter)[1] for parameter in captured)}>"
        raise ValueError(f"unknown bound {bound}")

    def bounds(self, bounds: Json) -> str:
        return " + ".join(sorted(map(self.bound, bounds)))

    def parameters(self, generics: Json) -> str:
        """The generic parameters without their bounds."""
        parts = []
        for parameter in generics["params"]:
            kind, content = variant(parameter["kind"])
            if kind == "const":
                default = f" = {content['default']}" if content["default"] else ""
                parts.append(f"const {parameter['name']}: {self.type(content['type'])}{default}")
            elif not content.get("is_synthetic"):
                default = f" = {self.type(content['default'])}" if content.get("default") else ""
                parts.append(parameter["name"] + default)
        return angled(parts)

    def where(self, generics: Json) -> str:
        """All bounds of the generic parameters."""
        parts: set[str] = set()
        for parameter in generics["params"]:
            content = variant(parameter["kind"])[1]
            if not content.get("is_synthetic"):
                bounds = [*map(self.bound, content.get("bounds", [])), *content.get("outlives", [])]
                parts.update(f"{parameter['name']}: {bound}" for bound in bounds)
        for predicate in generics["where_predicates"]:
            match variant(predicate):
                case "bound_predicate", bounded:
                    subject = self.type(bounded["type"])
                    parts.update(f"{subject}: {self.bound(bound)}" for bound in bounded["bounds"])
                case "lifetime_predicate", bounded:
                    parts.update(f"{bounded['lifetime']}: {bound}" for bound in bounded["outlives"])
                case _:
                    raise ValueError(f"unknown predicate {predicate}")
        return f" where {', '.join(sorted(parts))}" if parts else ""

    def output(self, output: Json) -> str:
        return f" -> {self.type(output)}" if output else ""

    def call(self, signature: Json) -> str:
        inputs = (("self: " if name == "self" else "") + self.type(of) for name, of in signature["inputs"])
        return f"({', '.join(inputs)}){self.output(signature['output'])}"

    def qualifiers(self, header: Json) -> str:
        return "".join(f"{word} " for word in ("async", "unsafe") if header[f"is_{word}"])

    def function(self, name: str, function: Json) -> str:
        generics = function["generics"]
        head = f"{self.qualifiers(function['header'])}fn {name}{self.parameters(generics)}"
        return head + self.call(function["sig"]) + self.where(generics)
