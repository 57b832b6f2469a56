//! The fields of a value, taken from its `Debug` text.

use misrule_models::Fields;
use std::fmt::Display;

/// Visits `a` and `b.c` of `Name { a: 1, b: Inner { c: 2 } }`, which a value of the type `type_name` has printed. Any
/// other text is one field, `state`.
pub(super) fn visit(text: &str, type_name: &str, field: &mut dyn FnMut(&str, &dyn Display)) {
    let Some((name, fields)) = split(text) else { return field("state", &text) };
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
    let Some((name, fields)) = split(text) else { return field(path, &text) };
    // This may be a variant too. The name of a struct never changes, so no step shows it.
    field(path, &name);
    for (name, value) in fields {
        visit_nested(&format!("{path}.{name}"), value, field);
    }
}

/// Adapts fields for a specification. If `raft.term` follows `raft`, the specification sees `raft` as a
/// record, so the value of `raft` itself moves to `raft.tag`.
pub(super) struct Tagged<'a, F>(pub(super) &'a F);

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

/// The name and the fields of `Name { a: 1, b: [2, 3] }`.
fn split(text: &str) -> Option<(&str, Vec<(&str, &str)>)> {
    let (name, body) = text.strip_suffix(" }")?.split_once(" { ").filter(|(name, _)| is_word(name))?;
    // `..` ends a struct that hides fields.
    let parts = parts(body)?.into_iter().filter(|part| *part != "..");
    let fields = parts.map(|part| part.split_once(": ").filter(|(name, _)| is_word(name)));
    Some((name, fields.collect::<Option<_>>()?))
}

fn is_word(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|sign| sign.is_alphanumeric() || sign == '_')
}

/// Cuts at the commas outside brackets and quotes. A `Debug` written by hand need not balance those: then there are no parts.
fn parts(body: &str) -> Option<Vec<&str>> {
    let mut parts = Vec::new();
    let mut start = 0;
    let mut depth = 0_usize;
    let mut quote = None;
    let mut signs = body.char_indices();
    while let Some((at, sign)) = signs.next() {
        match (quote, sign) {
            (Some(_), '\\') => _ = signs.next(),
            (Some(open), _) if sign == open => quote = None,
            (None, '"' | '\'') => quote = Some(sign),
            (None, '(' | '[' | '{') => depth += 1,
            (None, ')' | ']' | '}') => depth = depth.checked_sub(1)?,
            (None, ',') if depth == 0 => {
                parts.push(body[start..at].trim_start());
                start = at + 1;
            }
            _ => {}
        }
    }
    parts.push(body[start..].trim_start());
    (depth == 0 && quote.is_none()).then_some(parts)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::observe::Datum;
    use crate::rng::Rng;
    use std::collections::BTreeMap;

    #[derive(Debug)]
    struct Server {
        name: String,
        sign: char,
        peers: BTreeMap<u8, (String, u8)>,
    }

    #[test]
    fn no_text_in_a_value_moves_a_field() {
        let signs: Vec<char> = "{}[](),: \"'\\.aé\n".chars().collect();
        let mut rng = Rng::new(1);
        let mut sign = || signs[rng.below(signs.len() as u32) as usize];
        for _ in 0..500 {
            let name: String = (0..6).map(|_| sign()).collect();
            let peers = [(1, (name.clone(), 2)), (2, (sign().into(), 3))].into();
            let server = Server { name, sign: sign(), peers };
            let values =
                [format!("{:?}", server.name), format!("{:?}", server.sign), format!("{:?}", server.peers)];
            let expected = [("name", &*values[0]), ("sign", &values[1]), ("peers", &values[2])];
            assert_eq!(split(&format!("{server:?}")), Some(("Server", expected.to_vec())));
        }
    }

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
