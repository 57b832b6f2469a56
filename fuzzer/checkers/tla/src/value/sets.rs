//! Operations on sorted sets and on the domains of functions.

use super::{Function, Value, search};
use smallvec::SmallVec;
use std::cmp::Ordering;
use std::rc::Rc;

type Set = Rc<[Value]>;

/// Calls `each` for every element of either set, in order, with its places in the two.
#[inline]
fn zip(a: &[Value], b: &[Value], mut each: impl FnMut(Option<usize>, Option<usize>)) {
    let mut i = 0;
    let mut j = 0;
    loop {
        let order = match (a.get(i), b.get(j)) {
            (Some(a), Some(b)) => a.cmp(b),
            (Some(_), None) => Ordering::Less,
            (None, Some(_)) => Ordering::Greater,
            (None, None) => return,
        };
        each(order.is_le().then_some(i), order.is_ge().then_some(j));
        i += usize::from(order.is_le());
        j += usize::from(order.is_ge());
    }
}

/// A subset or superset of `whole`, which is shared if the two have the same size.
fn shared(whole: &Set, elements: &[&Value]) -> Set {
    if elements.len() == whole.len() {
        Rc::clone(whole)
    } else {
        elements.iter().map(|&element| element.clone()).collect()
    }
}

pub(crate) fn union(a: &Set, b: &Set) -> Set {
    let (large, small) = if a.len() >= b.len() { (a, b) } else { (b, a) };
    if let [element] = &**small {
        let Err(place) = search(large, element) else { return Rc::clone(large) };
        return large[..place].iter().chain(small.iter()).chain(&large[place..]).cloned().collect();
    }
    let mut elements = SmallVec::<&Value, 16>::new();
    zip(a, b, |i, j| {
        i.map(|i| &a[i]).or(j.map(|j| &b[j])).into_iter().for_each(|element| elements.push(element));
    });
    shared(large, &elements)
}

pub(crate) fn intersection(a: &Set, b: &Set) -> Set {
    let mut elements = SmallVec::<&Value, 16>::new();
    zip(a, b, |i, j| j.and(i).into_iter().for_each(|i| elements.push(&a[i])));
    shared(a, &elements)
}

pub(crate) fn difference(a: &Set, b: &Set) -> Set {
    let mut elements = SmallVec::<&Value, 16>::new();
    zip(a, b, |i, j| i.filter(|_| j.is_none()).into_iter().for_each(|i| elements.push(&a[i])));
    shared(a, &elements)
}

/// Merges two functions by calling `combine` on their values for each key. Returns `None` unless both are
/// functions.
pub(crate) fn merge(
    f: &Value,
    g: &Value,
    mut combine: impl FnMut(Option<&Value>, Option<&Value>) -> Option<Value>,
) -> Option<Value> {
    let a = f.domain()?;
    let b = g.domain()?;
    let of_f = f.values()?;
    let of_g = g.values()?;
    let mut pairs = SmallVec::<(&Value, Value), 12>::new();
    let mut all_of_f = true;
    let mut all_of_g = true;
    zip(&a, &b, |i, j| {
        let value = combine(i.map(|i| &of_f[i]), j.map(|j| &of_g[j]));
        all_of_f &= i.is_some() == value.is_some();
        all_of_g &= j.is_some() == value.is_some();
        if let (Some(key), Some(value)) = (i.map(|i| &a[i]).or(j.map(|j| &b[j])), value) {
            pairs.push((key, value));
        }
    });
    let domain = match (all_of_f, all_of_g) {
        (true, _) => Rc::clone(&a),
        (_, true) => Rc::clone(&b),
        _ => pairs.iter().map(|&(key, _)| key.clone()).collect(),
    };
    Some(Value::over(
        &domain,
        pairs.iter_mut().map(|(_, value)| std::mem::replace(value, Value::Bool(false))),
    ))
}

/// How to merge records of two shapes: the merged domain, and for each key whether it comes from the first
/// record and at which index.
struct Plan {
    of: [Set; 2],
    domain: Set,
    sources: Vec<(bool, usize)>,
}

/// Computes `f @@ g` with cached plans, because mappings build their messages this way from a few shapes.
#[derive(Default)]
pub(crate) struct Merges(Vec<Plan>);

impl Merges {
    const PLANS: usize = 32;

    /// None unless both are functions.
    pub(crate) fn merge(&mut self, f: &Value, g: &Value) -> Option<Value> {
        let is_record = |function: &Function| {
            function.domain().len() <= 32 && matches!(function.domain()[0], Value::Str(_))
        };
        let (Value::Fun(first), Value::Fun(second)) = (f, g) else {
            return merge(f, g, |a, b| a.or(b).cloned());
        };
        if !is_record(first) || !is_record(second) {
            return merge(f, g, |a, b| a.or(b).cloned());
        }
        let a = first.domain();
        let b = second.domain();
        let known = self.0.iter().position(|plan| Rc::ptr_eq(&plan.of[0], a) && Rc::ptr_eq(&plan.of[1], b));
        let place = known.unwrap_or_else(|| {
            let mut sources = Vec::new();
            zip(a, b, |i, j| sources.extend(i.map(|i| (true, i)).or(j.map(|j| (false, j)))));
            self.0.truncate(Self::PLANS - 1);
            self.0.insert(0, Plan { of: [a, b].map(Rc::clone), domain: union(a, b), sources });
            0
        });
        let value = |&(is_first, place): &(bool, usize)| {
            if is_first { first } else { second }.values()[place].clone()
        };
        Some(Value::over(&self.0[place].domain, self.0[place].sources.iter().map(value)))
    }
}
