//! Turns the world's values into those of a specification.

use misrule_tla::{Shape, Spec, Value};
use misrule_world::observe::{Datum, Name};
use std::rc::Rc;

/// The most record shapes that are cached. A JSON object that serves as a map keeps producing new shapes.
const SHAPES_MAX: usize = 64;

pub(crate) struct Converter {
    spec: Rc<Spec>,
    none: Value,
    shapes: Vec<(Vec<Name>, Rc<Shape>)>,
}

impl Converter {
    pub(crate) fn new(spec: Rc<Spec>) -> Self {
        Self { none: spec.model_value("None"), spec, shapes: Vec::new() }
    }

    pub(crate) fn string(&self, text: &str) -> Value {
        self.spec.string(text)
    }

    #[inline]
    pub(crate) fn value(&mut self, datum: &Datum) -> Value {
        match datum {
            Datum::Int(number) => Value::Int(*number),
            Datum::Bool(truth) => Value::Bool(*truth),
            _ => self.compound(datum),
        }
    }

    fn compound(&mut self, datum: &Datum) -> Value {
        match datum {
            Datum::Text(text) => self.string(text),
            Datum::Sequence(items) => self.sequence(items),
            Datum::Set(items) => Value::set(items.iter().map(|item| self.value(item))),
            Datum::Map(pairs) => {
                Value::function(pairs.iter().map(|(key, to)| (self.value(key), self.value(to))))
            }
            Datum::Record(fields) => self.record(fields, |this, at| this.value(&fields[at].1)),
            _ => self.none.clone(),
        }
    }

    pub(crate) fn sequence(&mut self, items: &[Datum]) -> Value {
        Value::sequence(items.iter().map(|item| self.value(item)))
    }

    /// Like [`value`](Self::value), given that `old` was converted to `was`. The result shares unchanged
    /// parts with `was`, so a long log costs only a comparison, and the evaluator recognizes it by its
    /// address.
    pub(crate) fn reconvert(&mut self, new: &Datum, old: &Datum, was: &Value) -> Value {
        match (new, old, was.as_sequence()) {
            (Datum::Sequence(new), Datum::Sequence(old), Some(items)) => {
                let same = new.iter().zip(old).take_while(|(new, old)| is_same(new, old)).count();
                if same == new.len() && same == old.len() {
                    return was.clone();
                }
                let changed = (same..new.len()).map(|at| match old.get(at) {
                    Some(old) => self.reconvert(&new[at], old, &items[at]),
                    None => self.value(&new[at]),
                });
                Value::sequence(items[..same].iter().cloned().chain(changed))
            }
            (Datum::Record(new), Datum::Record(old), _) => self.record(new, |this, at| {
                let (name, new) = &new[at];
                let has_parts =
                    matches!(new, Datum::Sequence(_) | Datum::Set(_) | Datum::Map(_) | Datum::Record(_));
                let before = || Some((&old.iter().find(|(known, _)| known == name)?.1, was.field(name)?));
                match has_parts.then(before).flatten() {
                    Some((old, was)) => this.reconvert(new, old, was),
                    None => this.value(new),
                }
            }),
            _ if new == old => was.clone(),
            _ => self.value(new),
        }
    }

    /// A record with the names of `fields`; `value` makes the value at a position.
    fn record(
        &mut self,
        fields: &[(Name, Datum)],
        mut value: impl FnMut(&mut Self, usize) -> Value,
    ) -> Value {
        let positions = 0..fields.len();
        match self.shape(fields) {
            Some(shape) => shape.record(positions.map(|at| value(self, at))),
            None => Value::function(positions.map(|at| (self.string(&fields[at].0), value(self, at)))),
        }
    }

    /// `None` if a name occurs twice, or too many shapes are known.
    fn shape(&mut self, fields: &[(Name, Datum)]) -> Option<Rc<Shape>> {
        let fits = |names: &[Name]| {
            let is_named = |(name, (field, _)): (&Name, &(Name, Datum))| {
                std::ptr::eq::<str>(name.as_ref(), field.as_ref()) || name == field
            };
            names.len() == fields.len() && names.iter().zip(fields).all(is_named)
        };
        if let Some((_, shape)) = self.shapes.iter().find(|(names, _)| fits(names)) {
            return Some(Rc::clone(shape));
        }
        if self.shapes.len() == SHAPES_MAX {
            return None;
        }
        let names: Vec<&str> = fields.iter().map(|(name, _)| &**name).collect();
        if names.iter().collect::<std::collections::BTreeSet<_>>().len() < names.len() {
            return None;
        }
        let shape = Rc::new(self.spec.shape(&names));
        self.shapes.push((fields.iter().map(|(name, _)| name.clone()).collect(), Rc::clone(&shape)));
        Some(shape)
    }
}

/// Equality, without a call for the commonest entries of a log.
#[inline]
fn is_same(a: &Datum, b: &Datum) -> bool {
    match (a, b) {
        (Datum::Int(a), Datum::Int(b)) => a == b,
        _ => a == b,
    }
}

#[cfg(test)]
mod tests {
    use super::Converter;
    use misrule_tla::{Sources, Spec, Value};
    use misrule_world::Rng;
    use misrule_world::observe::Datum;
    use std::rc::Rc;

    fn converter() -> Converter {
        let sources = Sources::gather(("M.tla", b"---- MODULE M ----\n===="), ("M.cfg", b""), |_| Ok(None));
        Converter::new(Rc::new(Spec::load(&sources.unwrap()).unwrap()))
    }

    /// Few different values, so that two in a row have much in common. Records repeat names, and have many
    /// shapes.
    fn draw(rng: &mut Rng, depth: u32) -> Datum {
        let parts = |rng: &mut Rng| (0..rng.below(5)).map(|_| draw(rng, depth - 1)).collect::<Vec<_>>();
        match rng.below(if depth == 0 { 2 } else { 8 }) {
            0 => rng.below(2).into(),
            1 => [Datum::None, "a".into(), true.into()][rng.below(3) as usize].clone(),
            2 => Datum::set(parts(rng)),
            3 => Datum::map((1..).zip(parts(rng))),
            4 | 5 => Datum::sequence(parts(rng)),
            _ => Datum::record(
                parts(rng).into_iter().map(|part| (["a", "b", "c", "d", "e"][rng.below(5) as usize], part)),
            ),
        }
    }

    fn naive(spec: &Spec, datum: &Datum) -> Value {
        match datum {
            Datum::Bool(truth) => Value::Bool(*truth),
            Datum::Int(number) => Value::Int(*number),
            Datum::Text(text) => spec.string(text),
            Datum::Sequence(items) => Value::sequence(items.iter().map(|item| naive(spec, item))),
            Datum::Set(items) => Value::set(items.iter().map(|item| naive(spec, item))),
            Datum::Map(pairs) => {
                Value::function(pairs.iter().map(|(key, to)| (naive(spec, key), naive(spec, to))))
            }
            Datum::Record(fields) => {
                Value::function(fields.iter().map(|(name, to)| (spec.string(name), naive(spec, to))))
            }
            _ => spec.model_value("None"),
        }
    }

    #[test]
    fn shapes_and_sharing_change_no_value() {
        let mut converter = converter();
        let mut rng = Rng::new(1);
        let mut old = Datum::Int(0);
        let mut was = Value::Int(0);
        for _ in 0..3_000 {
            let new = draw(&mut rng, 3);
            let value = converter.reconvert(&new, &old, &was);
            assert_eq!(value, naive(&converter.spec, &new), "{new:?} after {old:?}");
            (old, was) = (new, value);
        }
    }

    #[test]
    fn an_unchanged_log_is_shared() {
        let mut converter = converter();
        let [old, new] =
            [1, 2].map(|term| Datum::record([("term", term.into()), ("log", Datum::sequence(0..100))]));
        let was = converter.value(&old);
        let address = |view: &Value| view.field("log").and_then(Value::as_sequence).map(<[Value]>::as_ptr);
        assert_eq!(address(&converter.reconvert(&new, &old, &was)), address(&was));
    }
}
