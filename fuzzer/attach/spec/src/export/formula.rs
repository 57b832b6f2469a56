//! The initial predicate and the next-state relation as text, so that the written module can check them.

use misrule_tla::Sources;
use misrule_tla::config::Config;
use misrule_tla::syntax::{Expr, Kind, Parsed, Unit};
use std::collections::{BTreeMap, BTreeSet};

/// Each is none if it is hidden in an instance. Each must start a line, since its lists are aligned for that.
#[derive(Debug, Default)]
pub(super) struct Formula {
    pub init: Option<String>,
    pub next: Option<String>,
}

impl Formula {
    pub(super) fn of(sources: &Sources, files: &[Parsed], config: &Config) -> Self {
        let Some(specification) = &config.specification else {
            let [init, next] =
                [&config.init, &config.next].map(|name| Some(format!("  {}", name.as_ref()?.text)));
            return Self { init, next };
        };
        let definitions = definitions(files, config);
        let mut init = Vec::new();
        let mut next = None;
        let mut is_known = true;
        let mut open: Vec<&Expr> =
            definitions.get(specification.text.as_str()).copied().into_iter().collect();
        let mut unfolded = BTreeSet::new();
        let text =
            |expr: &Expr| " ".repeat(sources.place(expr.span).column as usize - 1) + sources.text(expr.span);
        while let Some(expr) = open.pop() {
            match (&expr.kind, applied(expr)) {
                (Kind::And(items), _) => open.extend(items.iter().rev()),
                (_, Some(("[]", [Expr { kind: Kind::MayStep(step), .. }]))) => next = Some(text(&step[0])),
                (Kind::Apply(_), None) => is_known = false,
                _ if !is_temporal(expr, &definitions) => init.push(format!("(\n{})", text(expr))),
                (_, Some((name, []))) if unfolded.insert(name) => open.extend(definitions.get(name)),
                _ => {}
            }
        }
        Self { init: (is_known && next.is_some() && !init.is_empty()).then(|| init.join(" /\\ ")), next }
    }
}

/// The definitions of the root module, and of those that extend `Misrule`. A specification may have a `Frozen` of its own.
pub(super) fn of_mapping(files: &[Parsed]) -> Vec<&str> {
    let modules = files.iter().flat_map(|file| &file.modules).enumerate();
    let own =
        modules.filter(|(at, module)| *at == 0 || module.extends.iter().any(|name| name.text == "Misrule"));
    let units = own.flat_map(|(_, module)| &module.units);
    units
        .filter_map(|unit| if let Unit::Definition(own) = unit { Some(own.name.text.as_str()) } else { None })
        .collect()
}

/// The bodies of the definitions that the root module has from itself and through `EXTENDS`.
fn definitions<'a>(files: &'a [Parsed], config: &'a Config) -> BTreeMap<&'a str, &'a Expr> {
    let modules: BTreeMap<_, _> =
        files.iter().flat_map(|file| &file.modules).map(|module| (&module.name.text, module)).collect();
    let mut open: Vec<_> = files.iter().flat_map(|file| &file.modules).take(1).collect();
    let mut seen = BTreeSet::new();
    let mut found = BTreeMap::new();
    while let Some(module) = open.pop() {
        let new = module.extends.iter().filter(|name| seen.insert(&name.text));
        open.extend(new.filter_map(|name| modules.get(&name.text)));
        for unit in &module.units {
            if let Unit::Definition(definition) = unit {
                found.entry(definition.name.text.as_str()).or_insert(&definition.body);
            }
        }
    }
    found.retain(|name, _| config.constants.iter().all(|replaced| replaced.name.text != *name));
    found
}

/// The operator and the arguments, unless the operator belongs to an instance.
fn applied(expr: &Expr) -> Option<(&str, &[Expr])> {
    match &expr.kind {
        Kind::Apply(path) if path.len() == 1 => Some((&path[0].name.text, &path[0].arguments)),
        _ => None,
    }
}

fn is_temporal(expr: &Expr, definitions: &BTreeMap<&str, &Expr>) -> bool {
    let mut open = vec![expr];
    let mut seen = BTreeSet::new();
    while let Some(expr) = open.pop() {
        match (&expr.kind, applied(expr)) {
            (Kind::WeakFairness(_) | Kind::StrongFairness(_) | Kind::TemporalQuantifier(..), _)
            | (_, Some(("[]" | "<>" | "~>" | "-+->", _))) => {
                return true;
            }
            (Kind::And(items) | Kind::Or(items), _) => open.extend(items),
            (Kind::Forall(_, body) | Kind::Exists(_, body) | Kind::Let(_, body), _) => open.push(body),
            (Kind::If(parts), _) => open.extend(parts.iter()),
            (_, Some((name, arguments))) => {
                open.extend(arguments);
                open.extend(definitions.get(name).filter(|_| seen.insert(name)));
            }
            _ => {}
        }
    }
    false
}
