//! Gives variants the form that they have in the specification. ITF and the built-in module `Variants` have
//! `[tag |-> "Some", value |-> 1]`. Apalache's copy of that module, with which TLC runs, has `[Some |-> 1]`.

use super::examples::Examples;
use super::term::{Kind, Term};
use misrule_tla::Spec;

const TAG: &str = "tag";
const VALUE: &str = "value";

/// Either form may also be a plain record, so only the examples of its place can tell that it must change.
pub(super) fn fit(term: &mut Term, examples: &Examples<'_>, spec: &Spec) {
    match term {
        Term::Set(items) | Term::Sequence(items) | Term::List(items) => {
            let inner = examples.items();
            for item in items {
                fit(item, &inner, spec);
            }
        }
        Term::Function(pairs) => {
            if let Some(other) = other_form(pairs, examples, spec) {
                *pairs = other;
            }
            let keys = examples.all_keys();
            for (key, value) in pairs {
                let inner = match key {
                    Term::Name(_, name) => examples.at(&spec.string(name)),
                    _ => examples.items(),
                };
                fit(key, &Examples::new(&keys), spec);
                fit(value, &inner, spec);
            }
        }
        Term::Bool(_) | Term::Int(_) | Term::Name(..) | Term::Range(..) => {}
    }
}

fn other_form(pairs: &[(Term, Term)], examples: &Examples<'_>, spec: &Spec) -> Option<Vec<(Term, Term)>> {
    let string = |text: &str| Term::Name(Kind::String, text.to_owned());
    let has = |key: &str| examples.has_key(&spec.string(key));
    match pairs {
        [(Term::Name(_, name), content)] if has(TAG) && has(VALUE) && !has(name) => {
            Some(vec![(string(TAG), string(name)), (string(VALUE), content.clone())])
        }
        [(Term::Name(_, tag), Term::Name(_, name)), (Term::Name(_, value), content)]
            if tag == TAG && value == VALUE && !has(TAG) && !examples.all_keys().is_empty() =>
        {
            Some(vec![(string(name), content.clone())])
        }
        _ => None,
    }
}
