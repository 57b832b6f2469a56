//! Inside a crate, modules import each other in one direction only.
//!
//! A module counts together with its children, which may use it freely: they are its parts. So the rule is
//! about siblings, at every depth. Tests and documentation do not count.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The names from the root of a crate to a module or an item.
type Names = Vec<String>;

/// For each module of a crate, the paths in its code.
type Crate = BTreeMap<Names, Vec<Mention>>;

struct Mention {
    path: Names,
    /// The name that it gets in the module, if it stands in a `use`.
    imported_as: Option<String>,
}

/// The words and signs of a file, without comments and inline tests.
fn tokens(text: &str) -> Vec<String> {
    let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
    let mut spaced = String::new();
    for line in code.lines().filter(|line| !line.trim_start().starts_with("//")) {
        for sign in line.replace("::", "§").chars().chain([' ']) {
            if sign.is_alphanumeric() || sign == '_' {
                spaced.push(sign);
            } else {
                spaced.extend([' ', sign, ' ']);
            }
        }
    }
    spaced.split_whitespace().map(|token| token.replace('§', "::")).collect()
}

/// Reads `a::b` or `a::{b, c::d as e}` from the start of `rest`.
fn read_tree(rest: &mut &[String], mut path: Names, is_use: bool, found: &mut Vec<Mention>) {
    loop {
        match *rest {
            [open, ..] if open == "{" => {
                while rest[0] != "}" {
                    *rest = &rest[1..];
                    if rest[0] != "}" {
                        read_tree(rest, path.clone(), is_use, found);
                    }
                }
                *rest = &rest[1..];
                return;
            }
            [name, colons, after @ ..] if colons == "::" => {
                path.push(name.clone());
                *rest = after;
            }
            [name, after @ ..] => {
                path.extend((name != "self").then(|| name.clone()));
                let (local, after) = match after {
                    [word, alias, after @ ..] if is_use && word == "as" => (Some(alias), after),
                    _ => (path.last(), after),
                };
                let imported_as = local.filter(|_| is_use).cloned();
                found.push(Mention { path, imported_as });
                *rest = after;
                return;
            }
            [] => return,
        }
    }
}

fn mentions(text: &str) -> Vec<Mention> {
    let tokens = tokens(text);
    let mut rest = &tokens[..];
    let mut found = Vec::new();
    let mut is_use = false;
    while let [first, second, ..] = rest {
        if second == "::" && first.starts_with(char::is_alphabetic) {
            read_tree(&mut rest, Vec::new(), is_use, &mut found);
            is_use = false;
        } else {
            is_use = first == "use";
            rest = &rest[1..];
        }
    }
    found
}

/// The module that defines what `path` names inside `module`. It follows imports, so a re-export hides
/// nothing.
fn home(modules: &Crate, module: &[String], path: &[String], hops: u32) -> Names {
    let mut here = module.to_vec();
    for (at, name) in path.iter().enumerate() {
        let child = [&here[..], std::slice::from_ref(name)].concat();
        match name.as_str() {
            "crate" => here.clear(),
            "super" => _ = here.pop(),
            "self" => {}
            _ if modules.contains_key(&child) => here = child,
            _ => {
                let mut imports = modules.get(&here).into_iter().flatten();
                let import = imports.find(|mention| mention.imported_as.as_ref() == Some(name));
                // `use a::a` of another crate would go round for ever.
                let Some(import) = import.filter(|_| hops < 8) else { return here };
                return home(modules, &here, &[&import.path, &path[at + 1..]].concat(), hops + 1);
            }
        }
    }
    here
}

/// One line for each import that lies on a cycle.
fn cycles(modules: &Crate) -> Vec<String> {
    let mut edges: BTreeMap<(String, String), BTreeSet<String>> = BTreeMap::new();
    for (module, mentions) in modules {
        for mention in mentions {
            let home = home(modules, module, &mention.path, 0);
            let Some(fork) = module.iter().zip(&home).position(|(ours, theirs)| ours != theirs) else {
                continue;
            };
            let edge = (module[..=fork].join("/"), home[..=fork].join("/"));
            edges.entry(edge).or_default().extend(mention.path.last().cloned());
        }
    }
    let reaches = |start: &String, goal: &String| {
        let mut seen = BTreeSet::from([start]);
        let mut open = vec![start];
        while let Some(next) = open.pop() {
            let onward = edges.keys().filter(|(from, _)| from == next).map(|(_, to)| to);
            open.extend(onward.filter(|to| seen.insert(to)));
        }
        seen.contains(goal)
    };
    let on_cycles = edges.iter().filter(|((from, to), _)| reaches(to, from));
    on_cycles.map(|((from, to), names)| format!("{from} -> {to}: {names:?}")).collect()
}

/// Reads a module from its file, and the modules that it declares.
fn read_module(file: &Path, folder: &Path, module: &[String], modules: &mut Crate) {
    let text = std::fs::read_to_string(file).unwrap();
    // Under `cfg`, one module may have several files.
    modules.entry(module.to_vec()).or_default().extend(mentions(&text));
    let mut before = "";
    for line in text.lines() {
        let declared = line.strip_suffix(';').and_then(|line| line.rsplit_once("mod "));
        if let Some((_, name)) = declared.filter(|_| before != "#[cfg(test)]") {
            let named = before.strip_prefix("#[path = \"").and_then(|rest| rest.strip_suffix("\"]"));
            let files = match named {
                Some(path) => vec![file.with_file_name(path)],
                None => vec![folder.join(format!("{name}.rs")), folder.join(name).join("mod.rs")],
            };
            if let Some(file) = files.iter().find(|file| file.exists()) {
                read_module(file, &folder.join(name), &[module, &[name.to_owned()]].concat(), modules);
            }
        }
        before = line;
    }
}

#[test]
fn no_crate_has_a_cycle_of_modules() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    let manifest = std::fs::read_to_string(root.join("Cargo.toml")).unwrap();
    let members = manifest.split_once("members = [").unwrap().1.split_once(']').unwrap().0;
    let mut problems = Vec::new();
    let mut read = 0;
    // The CRDT and gossip examples are a workspace of their own.
    for member in members.split('"').skip(1).step_by(2).chain(["adapters/protocols"]) {
        let folder = root.join(member).join("src");
        for file in [folder.join("lib.rs"), folder.join("main.rs")].iter().filter(|file| file.exists()) {
            let mut modules = Crate::new();
            read_module(file, &folder, &[], &mut modules);
            read += modules.len();
            problems.extend(cycles(&modules).iter().map(|import| format!("{member}: {import}")));
        }
    }
    assert!(read > 500, "only {read} modules found");
    assert!(problems.is_empty(), "{} imports on cycles\n{}", problems.len(), problems.join("\n"));
}

#[test]
fn a_cycle_shows_through_children_and_re_exports() {
    let cycles_with = |b: &str| {
        let files = [
            ("", "pub use a::{First as A}; pub use b::B;"),
            ("a", "use inner::Part;"),
            ("a/inner", "use super::First; fn f() { crate::B::new(); }"),
            ("b", b),
        ];
        let names = |path: &str| path.split_terminator('/').map(str::to_owned).collect();
        cycles(&files.map(|(path, text)| (names(path), mentions(text))).into())
    };
    assert_eq!(cycles_with("use crate::A;"), [r#"a -> b: {"new"}"#, r#"b -> a: {"A"}"#]);
    assert!(cycles_with("/// See [`crate::A`].\npub struct B;").is_empty());
}
