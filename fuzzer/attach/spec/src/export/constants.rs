//! The constants of the written configuration: the user's, and a name for each model value.

use misrule_tla::Spec;
use misrule_tla::config::{Constant, Literal, Meaning};
use std::collections::BTreeSet;
use std::fmt::Write;

/// A constant that only mentions words. TLC sorts strings by first appearance, and it reads the configuration
/// first. Without this, the fields of the written states would come first, and `CHOOSE` could pick other
/// elements.
pub(super) const ORDER: &str = "MisruleOrder";

/// The model values that `text` names and the specification does not declare.
pub(super) fn undeclared<'a>(spec: &'a Spec, text: &str) -> Vec<&'a str> {
    let constants = &spec.config().constants;
    // The records of steps use `None` for absent values.
    let mut names = BTreeSet::from(["None"]);
    for constant in constants {
        if let Meaning::Value(literal, _) = &constant.meaning {
            model_values(literal, &mut names);
        }
    }
    let words: BTreeSet<&str> = text.split(|c: char| !c.is_alphanumeric() && c != '_').collect();
    let is_declared = |name: &str| {
        spec.defines(name) || constants.iter().any(|own| own.name.text == name && own.module.is_none())
    };
    names.into_iter().filter(|name| words.contains(name) && !is_declared(name)).collect()
}

fn model_values<'a>(literal: &'a Literal, names: &mut BTreeSet<&'a str>) {
    match literal {
        Literal::Model(name) => _ = names.insert(name),
        Literal::Set(items) => items.iter().for_each(|item| model_values(item, names)),
        Literal::Bool(_) | Literal::Number(_) | Literal::String(_) => {}
    }
}

fn list(literals: &[Literal]) -> String {
    let written = |literal: &Literal| match literal {
        Literal::Bool(truth) => if *truth { "TRUE" } else { "FALSE" }.to_owned(),
        Literal::Number(number) => number.to_string(),
        Literal::String(text) => format!("\"{text}\""),
        Literal::Model(name) => name.clone(),
        Literal::Set(items) => format!("{{{}}}", list(items)),
    };
    literals.iter().map(written).collect::<Vec<_>>().join(", ")
}

/// A line for each constant.
pub(super) fn section(spec: &Spec, declared: &[&str], words: &[String]) -> String {
    let mut text = String::new();
    for Constant { name, arguments, module, meaning } in &spec.config().constants {
        let arguments = if arguments.is_empty() { String::new() } else { format!("({})", list(arguments)) };
        let module = module.as_ref().map_or_else(String::new, |module| format!("[{}]", module.text));
        let _ = match meaning {
            Meaning::Value(_, span) => {
                writeln!(text, "CONSTANT {}{arguments} = {module}{}", name.text, spec.sources().text(*span))
            }
            Meaning::Operator(other) => writeln!(text, "CONSTANT {} <- {module}{}", name.text, other.text),
        };
    }
    let words =
        words.iter().filter(|word| word.chars().all(|c| matches!(c, ' '..='~') && !matches!(c, '"' | '\\')));
    let words: Vec<String> = words.map(|word| format!("\"{word}\"")).collect();
    text += "\\* Keeps TLC's order of strings, on which CHOOSE depends.\n";
    let _ = writeln!(text, "CONSTANT {ORDER} = {{{}}}", words.join(", "));
    for name in declared {
        let _ = writeln!(text, "CONSTANT {name} = {name}");
    }
    text
}
