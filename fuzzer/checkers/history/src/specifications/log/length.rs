//! The search for a log, with its length as the only state.
//!
//! An entry never leaves its position, so an append is wrong at once if an answer names another entry there.
//! After that test, reads depend only on the length.

use super::LogCall;
use super::plan::Facts;
use crate::limits::Budget;
use crate::search::{self, Found, Machine};
use crate::{Item, Value};

#[derive(Clone, PartialEq)]
enum Call<'a> {
    /// The entry, if some answer names it, and its position, if that is known.
    Append(Option<&'a Value>, Option<usize>),
    /// The length was in this range.
    Length { least: usize, most: usize },
}

struct Length<'a>(Facts<'a>);

pub(super) fn search(items: &[Item<LogCall>], budget: &mut Budget<'_>) -> Found {
    let length = Length(Facts::new(items));
    let items: Vec<_> = items.iter().map(|item| item.with(translate(&length.0, item))).collect();
    search::in_real_time(&length, &items, Some(length.0.plan()), budget)
}

fn translate<'a>(facts: &Facts<'a>, item: &'a Item<LogCall>) -> Call<'a> {
    match &item.call {
        _ if facts.is_needless(item) => Call::Length { least: 0, most: usize::MAX },
        LogCall::Append(entry, reported) => match facts.positions.get(entry) {
            Some(position) => {
                Call::Append(Some(entry), reported.or(facts.find_append(entry).map(|_| *position)))
            }
            None => Call::Append(None, *reported),
        },
        LogCall::ReadAll(entries) => Call::Length { least: entries.len(), most: entries.len() },
        LogCall::ReadAt(position, Value::Nil) => Call::Length { least: 0, most: *position },
        LogCall::ReadAt(position, _) => Call::Length { least: position.saturating_add(1), most: usize::MAX },
    }
}

impl<'a> Machine for Length<'a> {
    type State = usize;
    type Call = Call<'a>;

    fn init(&self) -> usize {
        0
    }

    fn step(&self, length: &usize, call: &Call<'a>) -> Option<usize> {
        match *call {
            Call::Append(entry, position) => {
                let fits = position.is_none_or(|position| position == *length)
                    && self.0.known.get(length).is_none_or(|known| Some(*known) == entry);
                fits.then_some(length + 1)
            }
            Call::Length { least, most } => (least..=most).contains(length).then_some(*length),
        }
    }

    fn only_looks(&self, call: &Call<'a>) -> bool {
        matches!(call, Call::Length { .. })
    }
}
