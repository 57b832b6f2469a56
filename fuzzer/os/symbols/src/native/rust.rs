//! The names of Rust functions.

use super::workspace::{Workspace, crate_of};
use crate::function::{Entry, Function, Origin};
use std::fmt::Write;

/// The standard library with its dependencies, allocators, and the types that belong to no crate.
#[rustfmt::skip]
const RUNTIME: &[&str] = &[
    "std", "core", "alloc", "__rustc", "compiler_builtins", "panic_unwind", "panic_abort", "std_detect",
    "unwind", "hashbrown", "addr2line", "gimli", "object", "miniz_oxide", "adler", "adler2", "memchr", "libc",
    "rustc_demangle", "jemallocator", "tikv_jemallocator", "mimalloc",
    "bool", "char", "str", "f32", "f64", "i8", "i16", "i32", "i64", "i128", "isize", "u8", "u16", "u32",
    "u64", "u128", "usize",
];

/// `None` unless it is a symbol of Rust.
pub(super) fn name(symbol: &str) -> Option<String> {
    // The legacy scheme looks like C++, but ends in a hash.
    let end = if symbol.starts_with("_R") {
        symbol.find('.').unwrap_or(symbol.len())
    } else {
        symbol.rfind("17h")? + "17h0123456789abcdefE".len()
    };
    let mut name = String::new();
    write!(name, "{:#}", rustc_demangle::try_demangle(symbol.get(..end)?).ok()?).ok()?;
    let name = without_arguments(&name.replace("->", "").replace("{{", "{").replace("}}", "}"));
    // Only the scheme v0 numbers closures, and puts the type of an inherent method in brackets.
    let name: String = name.split('#').map(|part| part.trim_start_matches(char::is_numeric)).collect();
    Some(match name.strip_prefix('<') {
        Some(rest) if !rest.contains(" as ") => rest.replacen('>', "", 1),
        _ => name,
    })
}

fn without_arguments(name: &str) -> String {
    let mut kept = String::new();
    let mut depth = 0_usize;
    for (at, letter) in name.char_indices() {
        let follows_path = || kept.ends_with(|it: char| it.is_alphanumeric() || it == '_' || it == ':');
        match letter {
            '<' if depth > 0 || follows_path() && !name[at..].starts_with("<impl ") => {
                kept.truncate(kept.trim_end_matches(':').len());
                depth += 1;
            }
            '>' if depth > 0 => depth -= 1,
            _ if depth == 0 => kept.push(letter),
            _ => {}
        }
    }
    kept
}

fn origin(path: &str, own: &Workspace<'_>) -> Origin {
    if RUNTIME.contains(&crate_of(path)) {
        Origin::Runtime
    } else if own.has(path) {
        Origin::Own
    } else {
        Origin::Library
    }
}

pub(super) fn function(name: &str, own: &Workspace<'_>, entry: Entry) -> Function {
    // `<Type as Trait>::method` is written in the crate of either, whichever depends on the other.
    let words = name.split(|it: char| !it.is_alphanumeric() && it != '_' && it != ':');
    let paths = words.filter(|word| !word.starts_with(':')).filter_map(|word| word.rsplit_once("::"));
    let path = paths.map(|(parent, _)| parent).min_by_key(|path| origin(path, own)).unwrap_or("core");
    let modules: Vec<_> = path.split("::").take_while(|part| !part.starts_with(char::is_uppercase)).collect();
    let is_shim = name.contains("{shim") || name.contains(".shim}");
    let origin = if is_shim { Origin::Runtime } else { origin(path, own) };
    Function::new(name, &modules.join("::"), origin, entry)
}
