"""Changes a small crate behind a facade, and looks at what the comparison of APIs says."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(HERE))

import exports
import listing
from api import feature_facts
from outside import Package
from rustdoc import Crates
from surface import Surface

FACADE = "pub use inner::*;"
INNER = """
mod private {
    #[derive(Clone)]
    pub enum Color { Red, Mixed { parts: u8 } }
    pub struct Point { pub x: u8 }
    pub struct Opaque(u8);
    pub struct Unnamed(u8);
    impl Unnamed { pub fn size(&self) -> u8 { 0 } }
    impl Opaque { pub fn get(&self, index: u8) -> Unnamed { Unnamed(index) } }
}
pub use private::{Color, Opaque, Point};
#[non_exhaustive]
pub enum Growing { One }
pub trait Shape { fn area(&self) -> u8; fn name(&self) {} }
#[macro_export]
macro_rules! shout { () => {} }
#[doc(hidden)]
pub fn old_name() {}
/// It may change in
/// any release.
#[doc(hidden)]
pub fn internal() {}
#[doc(hidden)]
pub mod shared {
    //! It may change in any release.
    pub fn helper() {}
}
// More.
"""

# The text to replace, its replacement, and a part of the complaint.
BREAKS = [
    ("pub fn old_name() {}", "fn old_name() {}", "facade::old_name is gone"),
    ("pub fn old_name", "/// It may change in any release.\npub fn old_name", "facade::old_name is gone"),
    ("pub fn old_name", '#[cfg(feature = "extra")] pub fn old_name', "- at facade::old_name"),
    ("#[macro_export]", "", "facade::shout! is gone"),
    ("Opaque, Point}", "Point}", "facade::Opaque is gone"),
    ("index: u8) -> Unnamed { Unnamed(index)", "index: u16) -> Unnamed { Unnamed(0)", "- has fn get("),
    ("pub fn size", "fn size", "- has fn size("),
    ("{ Red,", "{ Red, Green,", "+ only Red | Green | Mixed"),
    ("{ parts: u8 }", "{ parts: u8, tint: u8 }", "- has pattern Mixed"),
    ("pub enum Color", "#[non_exhaustive] pub enum Color", "- only Red | Mixed"),
    ("pub x: u8", "pub x: u8, pub y: u8", "+ only { x, y }"),
    ("pub x: u8", "pub x: u8, y: u8", "- only { x }"),
    ("fn name(&self) {}", "fn name(&self);", "+ requires name"),
    ("fn name(&self) {}", "fn name(&self) {} fn edges(&self);", "+ requires edges"),
    ("fn name(&self) {}", "fn name(&self) {} fn each<T>(&self) {}", "- has dyn"),
    ("pub trait Shape", "pub trait Shape: Send", "- has trait"),
    ("#[derive(Clone)]", "", "- is Clone"),
    ("Opaque(u8)", "Opaque(std::rc::Rc<u8>)", "- is Send"),
    ("// More.", "pub enum Fresh { One }", "facade::Fresh is new"),
    ("// More.", "pub struct Fresh { pub one: u8 }", "facade::Fresh is new"),
    ("// More.", "mod m { pub enum Fresh { One } } pub fn fresh(_: m::Fresh) {}", "?Fresh is new"),
]

# Replacements that no user notices.
HARMLESS = [
    [("private", "moved"), ("index", "position")],
    [("enum Color", "enum Hue"), ("{Color,", "{Hue, Hue as Color,")],
    [("enum Color", "enum Hue"), ("{Color,", "{Hue,"), ("// More.", "pub type Color = Hue;")],
    [("Growing { One }", "Growing { One, Two }"), ("Opaque(u8)", "Opaque(u8, u8)")],
    [("fn area(&self) -> u8;", "fn area(&self) -> u8 { 0 } fn edges(&self) {}")],
    [("pub fn internal()", "pub fn internal(_: u8)"), ("pub fn helper", "fn helper")],
    [("pub fn size", "pub const fn size"), ("pub use", "#[doc(hidden)] pub use")],
    [("// More.", "#[non_exhaustive] pub enum Fresh { One } pub struct Sealed(u8);")],
]


def surface(source: str, released_names: set[str]) -> Surface:
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        (folder / "inner.rs").write_text(source)
        (folder / "facade.rs").write_text(FACADE)
        flags = ["--edition=2024", "--crate-type=lib", '--cfg=feature="extra"', "--out-dir", name]
        rustc = ["rustc", *flags, "--emit=metadata", "--cap-lints=allow", f"{name}/inner.rs"]
        subprocess.run(rustc, check=True)

        def document(crate: str) -> Path:
            dependencies = [f"--extern=inner={name}/libinner.rmeta"] if crate == "facade" else []
            subprocess.run([HERE / "json-rustdoc", *flags, *dependencies, f"{name}/{crate}.rs"], check=True)
            return folder / f"{crate}.json"

        crates = Crates({"facade", "inner"}, document)
        return Surface(crates, exports.of_crate(crates, "facade"), released_names)


class Comparison(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.released = listing.read(listing.write(surface(INNER, set()).facts))

    def complaints(self, replacements: list[tuple[str, str]]) -> str:
        source = INNER
        for old, new in replacements:
            self.assertIn(old, source)
            source = source.replace(old, new)
        current = surface(source, {fact.item for fact in self.released})
        found = listing.breaks(self.released, current.facts)
        return "\n".join(found + listing.cannot_grow(self.released, current.facts, current.visible))

    def test_each_break_is_reported(self) -> None:
        for old, new, complaint in BREAKS:
            with self.subTest(old=old, new=new):
                self.assertIn(complaint, self.complaints([(old, new)]))

    def test_harmless_changes_pass(self) -> None:
        for replacements in HARMLESS:
            with self.subTest(replacements):
                self.assertEqual(self.complaints(replacements), "")

    def test_a_feature_must_stay_and_stay_a_default(self) -> None:
        released = feature_facts(Package("facade", HERE, {"default": ["extra"], "extra": []}))
        for features, complaint in [
            ({"default": []}, "- has feature extra"),
            ({"default": [], "extra": []}, "- has feature default with extra"),
        ]:
            [paragraph] = listing.breaks(released, feature_facts(Package("facade", HERE, features)))
            self.assertIn(complaint, paragraph)
