//! Equality and order of values.

use super::{Function, Value};
use std::cmp::Ordering;
use std::rc::Rc;

/// How deep the value of a variable may nest. Comparing and printing recurse.
pub(crate) const MAX_DEPTH: usize = 200;

impl Value {
    /// Values of different kinds are sorted by this. TLC compares them only if one is a model value.
    pub(super) fn kind(&self) -> u8 {
        match self {
            Self::Model(_) => 0,
            Self::Bool(_) => 1,
            Self::Int(_) => 2,
            Self::Str(_) => 3,
            Self::Set(_) => 4,
            Self::Seq(_) | Self::Fun(_) => 5,
        }
    }

    /// The kind, with its article.
    pub(crate) fn kind_name(&self) -> &'static str {
        ["a model value", "a Boolean", "a number", "a string", "a set", "a function"]
            [usize::from(self.kind())]
    }

    /// Whether the two are the same scalar or the same allocation. If not, they may still be equal.
    #[inline]
    pub(crate) fn is(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Int(a), Self::Int(b)) => a == b,
            (Self::Str(a), Self::Str(b)) | (Self::Model(a), Self::Model(b)) => a == b,
            (Self::Bool(a), Self::Bool(b)) => a == b,
            (Self::Set(a), Self::Set(b)) | (Self::Seq(a), Self::Seq(b)) => Rc::ptr_eq(a, b),
            (Self::Fun(a), Self::Fun(b)) => Rc::ptr_eq(&a.0, &b.0),
            _ => false,
        }
    }

    /// Whether both are functions, over the same keys.
    pub(crate) fn has_domain_of(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Seq(a), Self::Seq(b)) => a.len() == b.len(),
            (Self::Fun(a), Self::Fun(b)) => a.0[0] == b.0[0],
            _ => false,
        }
    }

    /// The first differing parts of two unequal values, if TLC would refuse to compare those parts.
    pub(crate) fn clash(&self, other: &Self) -> Option<(Self, Self)> {
        let first = |a: &[Self], b: &[Self]| {
            let (a, b) = a.iter().zip(b).filter(|_| a.len() == b.len()).find(|(a, b)| a != b)?;
            a.clash(b)
        };
        match (self, other) {
            (Self::Model(_), _) | (_, Self::Model(_)) => None,
            (Self::Set(a), Self::Set(b)) | (Self::Seq(a), Self::Seq(b)) => first(a, b),
            (Self::Fun(a), Self::Fun(b)) if a.domain() == b.domain() => first(a.values(), b.values()),
            _ => (self.kind() != other.kind()).then(|| (self.clone(), other.clone())),
        }
    }

    /// The elements of a set, or the domain and the values of a function.
    pub(crate) fn parts(&self) -> &[Self] {
        match self {
            Self::Set(parts) | Self::Seq(parts) | Self::Fun(Function(parts)) => parts,
            _ => &[],
        }
    }

    /// The address of the value's parts, which its clones share.
    pub(crate) fn address(&self) -> usize {
        self.parts().as_ptr().addr()
    }

    /// Whether dropping the value would free no memory. That is always true of a number.
    pub(crate) fn is_shared(&self) -> bool {
        match self {
            Self::Set(parts) | Self::Seq(parts) | Self::Fun(Function(parts)) => Rc::strong_count(parts) > 1,
            Self::Str(text) => text.is_shared(),
            _ => true,
        }
    }

    /// The memory that only this value holds, in parts.
    pub(crate) fn own_parts(&self) -> usize {
        match self {
            _ if self.is_shared() => 0,
            Self::Str(text) => 1 + text.as_str().len() / size_of::<Self>(),
            _ => {
                let mut count = 0;
                for part in self.parts() {
                    count += if matches!(part, Self::Int(_)) { 1 } else { 1 + part.own_parts() };
                }
                count
            }
        }
    }

    /// Whether it nests no deeper than `depth`, looking at no more than `budget` parts.
    pub(crate) fn is_shallow(&self, depth: usize, budget: &mut usize) -> bool {
        let parts = self.parts();
        let Some(left) = budget.checked_sub(parts.len()) else { return false };
        *budget = left;
        for part in parts {
            if matches!(part, Self::Set(_) | Self::Seq(_) | Self::Fun(_))
                && (depth <= 1 || !part.is_shallow(depth - 1, budget))
            {
                return false;
            }
        }
        true
    }

    fn compare_parts(&self, other: &Self) -> Ordering {
        let lists = |a: &Rc<[Self]>, b: &Rc<[Self]>| {
            if Rc::ptr_eq(a, b) { Ordering::Equal } else { compare_lists(a, b) }
        };
        match (self, other) {
            (Self::Bool(a), Self::Bool(b)) => a.cmp(b),
            (Self::Set(a), Self::Set(b)) | (Self::Seq(a), Self::Seq(b)) => lists(a, b),
            // The domain is the first part.
            (Self::Fun(a), Self::Fun(b)) => lists(&a.0, &b.0),
            // Their domains differ.
            _ => match (self.values(), other.values()) {
                (Some(a), Some(b)) => a.len().cmp(&b.len()).then_with(|| {
                    (0..a.len()).map(|place| self.key(place)).cmp((0..b.len()).map(|place| other.key(place)))
                }),
                _ => self.kind().cmp(&other.kind()),
            },
        }
    }

    fn has_equal_parts(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Set(a), Self::Set(b)) | (Self::Seq(a), Self::Seq(b)) => all_equal(a, b),
            (Self::Fun(a), Self::Fun(b)) => all_equal(&a.0, &b.0),
            _ => false,
        }
    }
}

/// The shorter list comes first.
#[inline]
fn compare_lists(a: &[Value], b: &[Value]) -> Ordering {
    if a.len() != b.len() {
        return a.len().cmp(&b.len());
    }
    for (a, b) in a.iter().zip(b) {
        if !a.is(b)
            && let order @ (Ordering::Less | Ordering::Greater) = a.cmp(b)
        {
            return order;
        }
    }
    Ordering::Equal
}

/// Where an element is in a set, or where it would be. Unlike the standard search, it stops at a hit.
pub(crate) fn search(set: &[Value], element: &Value) -> Result<usize, usize> {
    let mut low = 0;
    let mut high = set.len();
    while low < high {
        let middle = low.midpoint(high);
        match set[middle].cmp(element) {
            Ordering::Less => low = middle + 1,
            Ordering::Equal => return Ok(middle),
            Ordering::Greater => high = middle,
        }
    }
    Err(low)
}

/// `a == b`, without a call for each pair of scalars.
pub(crate) fn all_equal(a: &[Value], b: &[Value]) -> bool {
    a.len() == b.len() && a.iter().zip(b).all(|(a, b)| a.is(b) || a.has_equal_parts(b))
}

impl PartialEq for Value {
    #[inline]
    fn eq(&self, other: &Self) -> bool {
        self.is(other)
            || matches!(self, Self::Set(_) | Self::Seq(_) | Self::Fun(_)) && self.has_equal_parts(other)
    }
}

impl Eq for Value {}

impl PartialOrd for Value {
    #[inline]
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

/// TLC's order: sets and functions by size first, and functions by their domains before their values.
impl Ord for Value {
    #[inline]
    fn cmp(&self, other: &Self) -> Ordering {
        match (self, other) {
            (Self::Int(a), Self::Int(b)) => a.cmp(b),
            (Self::Str(a), Self::Str(b)) | (Self::Model(a), Self::Model(b)) => a.cmp(b),
            _ => self.compare_parts(other),
        }
    }
}
