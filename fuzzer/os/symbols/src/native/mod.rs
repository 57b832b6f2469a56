//! The functions of a C, C++ or Rust program, from its symbols.

mod cpp;
mod known;
mod rust;
mod workspace;

use crate::elf::Elf;
use crate::function::{Entry, Function, Origin};
use object::{Object, ObjectSection, ObjectSymbol, SymbolKind};
use std::collections::BTreeSet;
use workspace::Workspace;

/// A program is stripped if it has this many unnamed functions for each named one.
const UNNAMED_PER_NAMED_MAX: usize = 10;
/// The most static functions in a row that an allocator is taken to have.
const STATICS_MAX: usize = 512;

struct Symbol<'a> {
    name: &'a str,
    address: u64,
    is_local: bool,
    is_of_libc_start: bool,
    file: Option<&'a str>,
}

/// The symbols of functions, sorted by address.
fn symbols<'a>(elf: &Elf<'a>) -> Vec<Symbol<'a>> {
    let mut symbols = Vec::new();
    let mut file = "";
    for symbol in elf.file.symbols().chain(elf.file.dynamic_symbols()) {
        let name = symbol.name().unwrap_or_default();
        let is_local = symbol.is_local();
        if symbol.kind() == SymbolKind::File {
            // The local symbols of a file follow it.
            file = name.rsplit('/').next().unwrap_or_default();
        } else if symbol.kind() == SymbolKind::Text && symbol.is_definition() {
            let is_of_libc_start = is_local && file.starts_with("libc-start.");
            // Link-time optimization makes files up.
            let file = Some(file).filter(|file| is_local && known::is_source(file));
            symbols.push(Symbol { name, address: symbol.address(), is_local, is_of_libc_start, file });
        }
    }
    symbols.sort_by_key(|symbol| (symbol.address, symbol.name));
    symbols.dedup_by_key(|symbol| (symbol.address, symbol.name));
    symbols
}

/// The linker keeps the code of a file together, so a function between two of one file belongs to it too.
fn infer_files(symbols: &mut [Symbol<'_>]) {
    let known: Vec<usize> = (0..symbols.len()).filter(|at| symbols[*at].file.is_some()).collect();
    for &[first, last] in known.array_windows() {
        let file = symbols[first].file;
        if file == symbols[last].file {
            symbols[first..last].iter_mut().for_each(|symbol| symbol.file = file);
        }
    }
}

/// The addresses of the runtime's functions that only their place gives away.
fn runtime_by_place(symbols: &[Symbol<'_>]) -> BTreeSet<u64> {
    // A static C library is linked last, and begins with the file that calls `main`.
    let later = symbols.iter().skip_while(|symbol| symbol.name != "__libc_start_main");
    let libc = later.chain(symbols.iter().filter(|symbol| symbol.is_of_libc_start));
    let mut addresses: BTreeSet<u64> = libc.map(|symbol| symbol.address).collect();
    let known: Vec<usize> = (0..symbols.len()).filter(|at| known::is_allocator(symbols[*at].name)).collect();
    for &[first, last] in known.array_windows() {
        let between = &symbols[first + 1..last];
        let is_static_c = |symbol: &Symbol<'_>| symbol.is_local && !symbol.name.starts_with('_');
        if between.len() <= STATICS_MAX && between.iter().all(is_static_c) {
            addresses.extend(between.iter().map(|symbol| symbol.address));
        }
    }
    addresses
}

fn c_or_cpp(symbol: &Symbol<'_>, program: &str, entry: Entry) -> Function {
    // Compilers append suffixes such as `.isra.0`, and linkers a version.
    let bare = symbol.name.split(['.', '@']).next().unwrap_or_default();
    let file = symbol.file.unwrap_or(program);
    match cpp::path(bare).as_deref() {
        Some(path @ [scope, _, ..]) => Function::new(&path.join("::"), scope, known::of_scope(scope), entry),
        Some([name]) => Function::new(name, file, known::of_function(name, file), entry),
        _ => Function::new(bare, file, known::of_function(bare, file), entry),
    }
}

/// A function for each symbol.
pub(crate) fn functions(elf: &Elf<'_>, program: &str) -> Vec<Function> {
    let mut symbols = symbols(elf);
    // A function jumps to its cold part; nothing calls that.
    symbols.retain(|symbol| !symbol.name.contains(".cold.") && symbol.name.strip_suffix(".cold").is_none());
    infer_files(&mut symbols);
    let of_rust: Vec<_> = symbols.iter().map(|symbol| rust::name(symbol.name)).collect();
    let constants = elf.file.section_by_name(".rodata").and_then(|section| section.data().ok());
    let own = Workspace::of(of_rust.iter().flatten().map(String::as_str), constants.unwrap_or_default());
    let mut runtime = runtime_by_place(&symbols);
    let mut functions = Vec::new();
    for (symbol, name) in symbols.iter().zip(&of_rust) {
        let entry = Entry { address: symbol.address, body: symbol.address };
        let mut function = match name {
            Some(name) => rust::function(name, &own, entry),
            None => c_or_cpp(symbol, program, entry),
        };
        if own.project.is_some() && name.is_none() {
            let least = if symbol.name == "main" { Origin::Runtime } else { Origin::Library };
            function.origin = function.origin.max(least);
        }
        // A breakpoint would stop all functions that share this code.
        runtime.extend((function.origin == Origin::Runtime).then_some(symbol.address));
        functions.push(function);
    }
    for function in functions.iter_mut().filter(|it| runtime.contains(&it.entries[0].address)) {
        function.origin = Origin::Runtime;
    }
    functions
}

pub(crate) fn count_unnamed(elf: &Elf<'_>) -> usize {
    let Some(starts) = elf.unwindable() else { return 0 };
    let symbols = symbols(elf);
    starts.filter(|start| symbols.binary_search_by_key(start, |symbol| symbol.address).is_err()).count()
}

/// Distributions strip their utilities, which then export a few functions at most. An interpreter exports as
/// many to its extensions as a database does, so only its symbols tell it apart.
pub(crate) fn is_tool(elf: &Elf<'_>, functions: &[Function], unnamed: usize) -> bool {
    let named = functions.iter().filter(|function| function.origin != Origin::Runtime).count();
    let mut symbols = elf.file.dynamic_symbols().chain(elf.file.symbols());
    named * UNNAMED_PER_NAMED_MAX <= unnamed
        || symbols.any(|symbol| symbol.name().is_ok_and(|name| known::TOOLS.contains(&name)))
}
