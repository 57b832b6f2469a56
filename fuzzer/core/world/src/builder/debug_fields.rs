//! The fields of a value, taken from its `Debug` text.

use super::hidden::HIDDEN;
use crate::adapter::observe::{Datum, split_struct};
use misrule_models::Fields;
use std::any::type_name;
use std::fmt::{Debug, Display};

/// Visits the fields of a value's `Debug` text, nested ones too.
pub fn visit_debug<T: Debug>(value: &T, field: &mut dyn FnMut(&str, &dyn Display)) {
    visit(&format!("{value:?}"), type_name::<T>(), field);
}

/// Fields from [`visit_debug`] as a specification reads them.
pub fn tagged_datum(fields: &impl Fields) -> Datum {
    Datum::fields(&Tagged(fields))
}

/// Visits `a` and `b.c` of `Name { a: 1, b: Inner { c: 2 } }`, which a value of the type `type_name` has
/// printed. Any other text is one field, `state`.
fn visit(text: &str, type_name: &str, field: &mut dyn FnMut(&str, &dyn Display)) {
    let Some((name, fields)) = split_struct(text) else { return field("state", &text) };
    // An enum prints the name of its variant.
    if type_name.split('<').next().and_then(|path| path.rsplit("::").next()) != Some(name) {
        let is_taken = fields.iter().any(|(name, _)| *name == "state");
        field(if is_taken { "tag" } else { "state" }, &name);
    }
    for (name, value) in fields {
        visit_nested(name, value, field);
    }
}

/// Visits each nested field separately. A report truncates long values, so a change deep inside one would not
/// show.
fn visit_nested(path: &str, text: &str, field: &mut dyn FnMut(&str, &dyn Display)) {
    if text == HIDDEN {
        return;
    }
    let Some((name, fields)) = split_struct(text) else { return field(path, &text) };
    // This may be a variant too. The name of a struct never changes, so no step shows it.
    field(path, &name);
    for (name, value) in fields {
        visit_nested(&format!("{path}.{name}"), value, field);
    }
}

/// Adapts fields for a specification. If `raft.term` follows `raft`, the specification sees `raft` as a
/// record, so the value of `raft` itself moves to `raft.tag`.
struct Tagged<'a, F>(&'a F);

impl<F: Fields> Fields for Tagged<'_, F> {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        let mut fields = Vec::new();
        self.0.fields(&mut |name, value| fields.push((name.to_owned(), value.to_string())));
        for (at, (name, value)) in fields.iter().enumerate() {
            let next = fields.get(at + 1).and_then(|(next, _)| next.strip_prefix(name));
            if next.is_some_and(|rest| rest.starts_with('.')) {
                visit(&format!("{name}.tag"), value);
            } else {
                visit(name, value);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_text_stays_whole() {
        for text in
            ["", "7", "Peer(1, 2)", "Peer { a: ( }", "Peer { a: 1, 2 }", "Some(A { a: 1 })", "A { it's }"]
        {
            assert_eq!(shown(text), [format!("state={text}")]);
        }
        assert_eq!(shown("Peer { a: 1, .. }"), ["a=1"]);
    }

    #[test]
    fn nested_fields_and_variants_show() {
        let nested = "Peer { raft: Raft { role: Leader { next: [1, 2] } } }";
        assert_eq!(shown(nested), ["raft=Raft", "raft.role=Leader", "raft.role.next=[1, 2]"]);
        assert_eq!(shown("Leader { term: 2 }"), ["state=Leader", "term=2"]);
        assert_eq!(shown("Leader { state: 2 }"), ["tag=Leader", "state=2"]);
    }

    #[test]
    fn a_specification_reads_nested_fields_as_records() {
        struct Printed(&'static str);

        impl Fields for Printed {
            fn fields(&self, field: &mut dyn FnMut(&str, &dyn Display)) {
                visit(self.0, "Peer", field);
            }
        }

        let read = Datum::fields(&Tagged(&Printed("Peer { raft: Raft { term: 2 }, rafts: 1 }")));
        let raft = Datum::Record(vec![("tag".into(), "Raft".into()), ("term".into(), 2.into())]);
        assert_eq!(read, Datum::Record(vec![("raft".into(), raft), ("rafts".into(), 1.into())]));
    }

    fn shown(text: &str) -> Vec<String> {
        let mut fields = Vec::new();
        visit(text, "tests::Peer<other::Type>", &mut |name, value| fields.push(format!("{name}={value}")));
        fields
    }
}
