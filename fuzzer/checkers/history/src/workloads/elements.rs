//! The elements of a set: how each was added, and whether a read may have it.

use super::anomaly::Anomalies;
use super::object::{Object, Read, acknowledged, has_failed};
use crate::limits::Budget;
use crate::specification::wrong_argument;
use crate::{Misfit, Value};
use rustc_hash::FxHashMap;

/// An event, and the position of its operation in the history.
pub(super) type Moment = (u64, usize);

/// A value that somebody tried to add, or read.
pub(super) struct Element<'a> {
    pub(super) value: &'a Value,
    /// The start of its first add.
    pub(super) tried: Option<Moment>,
    /// The start of its first add that did not fail.
    possible: Option<Moment>,
    /// The first acknowledgment.
    pub(super) acknowledged: Option<Moment>,
    /// The last read that [`Elements::visit`] found it in.
    pub(super) reader: Option<usize>,
    /// Whether an anomaly has counted it as repeated, and as read without a cause.
    is_duplicated: bool,
    is_uncaused: bool,
}

#[derive(Default)]
pub(super) struct Elements<'a> {
    pub(super) all: Vec<Element<'a>>,
    positions: FxHashMap<&'a Value, usize>,
}

impl<'a> Elements<'a> {
    pub(super) fn of(object: &Object<'a>, budget: &mut Budget<'_>) -> Result<Self, Misfit> {
        let mut elements = Self::default();
        for (at, add) in object.updates.iter().copied().take_while(|_| budget.step()) {
            if add.argument == Value::Nil {
                return Err(wrong_argument(add, "an element"));
            }
            let position = elements.position(&add.argument);
            let element = &mut elements.all[position];
            let start = Some((add.invoked, at));
            element.tried = element.tried.or(start);
            element.possible = element.possible.or(start.filter(|_| !has_failed(add)));
            let end = acknowledged(add).map(|event| (event, at));
            element.acknowledged = element.acknowledged.into_iter().chain(end).min();
        }
        Ok(elements)
    }

    fn position(&mut self, value: &'a Value) -> usize {
        *self.positions.entry(value).or_insert_with(|| {
            self.all.push(Element {
                value,
                tried: None,
                possible: None,
                acknowledged: None,
                reader: None,
                is_duplicated: false,
                is_uncaused: false,
            });
            self.all.len() - 1
        })
    }

    /// Visits each element of a read once, with its position in `all`. Notes those that are repeated, and
    /// those whose adds cannot be the cause.
    pub(super) fn visit(
        &mut self,
        read: &Read<'a>,
        found: &mut Anomalies,
        mut visit: impl FnMut(usize, &Element<'a>),
    ) -> Result<(), Misfit> {
        for value in contents(read)? {
            let position = self.position(value);
            let element = &mut self.all[position];
            if element.reader.replace(read.at) != Some(read.at) {
                element.check_cause(read, found);
                visit(position, element);
            } else if !element.is_duplicated {
                element.is_duplicated = true;
                found.excuse("duplicated", &[read.at], || format!("a read has {value} more than once"));
            }
        }
        Ok(())
    }
}

impl Element<'_> {
    fn check_cause(&mut self, read: &Read<'_>, found: &mut Anomalies) {
        let Some((_, tried)) = self.tried else { return };
        if self.is_uncaused || self.possible.is_some_and(|(began, _)| began < read.returned) {
            return;
        }
        self.is_uncaused = true;
        let value = self.value;
        if let Some((_, add)) = self.possible {
            found.excuse("future-read", &[add, read.at], || {
                format!("a read has {value} before its add began")
            });
        } else {
            found.excuse("failed-add", &[tried, read.at], || format!("a read has {value}, whose add failed"));
        }
    }
}

/// The elements that a read returned. Null is the empty set.
pub(super) fn contents<'a>(read: &Read<'a>) -> Result<&'a [Value], Misfit> {
    match read.result {
        Value::List(values) => Ok(values),
        Value::Nil => Ok(&[]),
        _ => Err(read.misfit("a set or a list")),
    }
}
