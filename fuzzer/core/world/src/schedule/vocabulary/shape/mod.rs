//! The fields of typed requests.
//!
//! A choice has 32 bits for a request's argument. A [`Shape`] numbers the values of the request's type, so
//! the search, the minimizer and the schedule format work on fields without running code of the target. A
//! simpler field always gives a smaller number.

mod build;
mod decode;
mod fields;
mod reflect;
mod text;

#[cfg(test)]
mod tests;

use crate::support::rng::Rng;
pub use fields::{Below, Peer};
use misrule_models::NodeId;
pub(crate) use reflect::operations_of;

/// The values of a type, numbered from 0.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shape {
    style: Style,
    count: u32,
    /// The variants of an enum, the lengths of a list, or the one case of a record. A scalar has none.
    cases: Vec<Case>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Style {
    Unsigned,
    /// Numbered 0, 1, -1, 2, -2 and so on.
    Signed,
    Below,
    Letter,
    Peer,
    Record,
    Enum,
    /// An enum without fields, whose variants are numbers in the order of their size.
    Numbers,
    List,
    Text,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Case {
    name: &'static str,
    /// The number of its first value.
    first: u32,
    fields: Vec<Field>,
}

/// One digit of a number with mixed radices.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Field {
    /// Empty in a tuple or a list.
    name: &'static str,
    /// The digit's place value.
    unit: u32,
    shape: Shape,
}

/// One field of a request, with one of its values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FieldValue {
    unit: u32,
    count: u32,
    part: u32,
}

impl FieldValue {
    /// The argument with this value in the field.
    pub fn put_into(self, argument: u32) -> u32 {
        argument - argument / self.unit % self.count * self.unit + self.part * self.unit
    }

    pub(crate) fn is_in(self, argument: u32) -> bool {
        self.put_into(argument) == argument
    }
}

impl Case {
    /// Each field with its part of `value`.
    fn parts(&self, value: u32) -> impl Iterator<Item = (&Field, u32)> + Clone {
        self.fields.iter().map(move |field| (field, (value - self.first) / field.unit % field.shape.count))
    }

    /// The inverse of [`parts`](Self::parts).
    fn join(&self, parts: impl Iterator<Item = u32>) -> u32 {
        self.first + self.fields.iter().zip(parts).map(|(field, part)| field.unit * part).sum::<u32>()
    }
}

impl Shape {
    /// How many values there are.
    pub fn count(&self) -> u32 {
        self.count
    }

    fn case(&self, value: u32) -> Option<&Case> {
        self.cases.iter().rfind(|case| case.first <= value)
    }

    fn parts(&self, value: u32) -> impl Iterator<Item = (&Field, u32)> + Clone {
        self.case(value).into_iter().flat_map(move |case| case.parts(value))
    }

    /// Whether `node`, in a cluster of `nodes`, can get a request with this value.
    pub fn takes(&self, value: u32, node: NodeId, nodes: NodeId) -> bool {
        if self.style == Style::Peer {
            return value < u32::from(nodes) && value != u32::from(node);
        }
        value < self.count && self.parts(value).all(|(field, part)| field.shape.takes(part, node, nodes))
    }

    /// Draws each field. Small numbers are likely, so that requests meet at the same keys and positions.
    pub fn draw(&self, node: NodeId, nodes: NodeId, rng: &mut Rng) -> u32 {
        match self.style {
            Style::Unsigned | Style::Signed | Style::Letter | Style::Numbers => {
                let bound = [2, 4, 4, 16, self.count][rng.below(5) as usize];
                rng.below(bound.min(self.count))
            }
            Style::Below => rng.below(self.count),
            Style::Peer => (u32::from(node) + 1 + rng.below(u32::from(nodes) - 1)) % u32::from(nodes),
            Style::Record | Style::Enum | Style::List | Style::Text => {
                let case = &self.cases[rng.below(self.cases.len() as u32) as usize];
                case.join(case.fields.iter().map(|field| field.shape.draw(node, nodes, rng)))
            }
        }
    }

    /// Draws one field again, and keeps the others.
    pub fn mutate(&self, value: u32, node: NodeId, nodes: NodeId, rng: &mut Rng) -> u32 {
        // The variant of an enum and the length of a list count as one more field.
        let fields = self.parts(value).count() + usize::from(self.cases.len() > 1);
        match self.parts(value).nth(rng.below(fields as u32) as usize) {
            Some((field, part)) => {
                value - part * field.unit + field.shape.mutate(part, node, nodes, rng) * field.unit
            }
            None => self.draw(node, nodes, rng),
        }
    }

    /// The values that are simpler in one field, have an earlier variant, or lack one item of a list.
    pub fn simpler(&self, value: u32) -> Vec<u32> {
        let Some(own) = self.case(value) else {
            let closer = (0..u32::BITS).map(|shift| value - (value >> shift));
            // Adapters often reduce a number modulo a small one, which a binary search cannot follow.
            let mut smaller: Vec<u32> = (0..4).chain(closer).filter(|smaller| *smaller < value).collect();
            smaller.sort_unstable();
            smaller.dedup();
            return smaller;
        };
        let mut simpler: Vec<u32> = self.cases.iter().map(|it| it.first).filter(|it| *it < value).collect();
        for (at, (field, part)) in own.parts(value).enumerate() {
            if matches!(self.style, Style::List | Style::Text) {
                let items = own.parts(value).map(|(_, item)| item);
                let others = items.clone().take(at).chain(items.skip(at + 1));
                simpler.push(self.cases[own.fields.len() - 1].join(others));
            }
            simpler.extend(field.shape.simpler(part).iter().map(|less| value - (part - less) * field.unit));
        }
        simpler
    }

    /// Replaces each unsigned number. `lower` gets the name of its field too, and must not raise it.
    pub fn map_numbers(&self, value: u32, lower: &mut dyn FnMut(&'static str, u32) -> u32) -> u32 {
        self.parts(value).fold(value, |value, (field, part)| {
            let lowered = match field.shape.style {
                Style::Unsigned | Style::Below => lower(field.name, part),
                _ => field.shape.map_numbers(part, lower),
            };
            value - (part - lowered) * field.unit
        })
    }

    /// The value with other numbers for its nodes. `None` if one of them has no number.
    pub fn renumber(&self, value: u32, numbers: &[Option<NodeId>]) -> Option<u32> {
        if self.style == Style::Peer {
            return numbers.get(value as usize)?.map(u32::from);
        }
        self.parts(value).try_fold(value, |value, (field, part)| {
            Some(value - part * field.unit + field.shape.renumber(part, numbers)? * field.unit)
        })
    }
}

/// The signed number at this position of [`Style::Signed`].
fn signed(value: u32) -> i64 {
    i64::from(value.div_ceil(2)) * if value % 2 == 1 { 1 } else { -1 }
}

fn letter(value: u32) -> char {
    char::from(b'a' + value as u8)
}
