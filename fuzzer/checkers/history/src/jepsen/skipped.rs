//! The parts of a file that its history omits. They may show that a failure comes from misreading the file.

use super::Recorded;
use super::event::Field;
use crate::read::short;
use crate::sort::{float_order, sort_by_number};
use crate::{History, Outcome};
use rustc_hash::FxHashMap;
use std::collections::BTreeSet;

/// At most this many field names are kept.
const FIELDS_MAX: usize = 10;

/// The fields of operations' events that the history does not hold.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Skipped {
    /// The first few names of skipped fields, except Jepsen's usual ones.
    pub fields: BTreeSet<String>,
    /// The first line whose `time` is less than the one before. An event with an `index` is in order,
    /// whatever its time.
    pub backward: Option<u64>,
    /// The `time` of each event, by event number.
    times: FxHashMap<u64, f64>,
}

impl Recorded<'_> {
    /// Parses the text again to collect the skipped fields.
    pub fn skipped(&self) -> Skipped {
        let mut used = Vec::new();
        for operation in self.history.operations() {
            used.push(operation.invoked);
            used.extend(operation.returned);
        }
        sort_by_number(&mut used, |number| *number);
        let mut skipped = Skipped::default();
        let mut last = f64::NEG_INFINITY;
        self.reread(|number, line, event| {
            if used.binary_search(&number).is_err() {
                return;
            }
            let room = FIELDS_MAX - skipped.fields.len();
            skipped.fields.extend(event.unknown.iter().take(room).map(|(name, _)| short(name)));
            let time = event.get(Field::Time).filter(|_| event.get(Field::Index).is_none());
            if let Some(time) = time.and_then(|time| time.parse().ok()) {
                skipped.backward = skipped.backward.or((time < last).then_some(line));
                skipped.times.insert(number, time);
                last = time;
            }
        });
        skipped
    }
}

impl Skipped {
    /// The history with its events in the order of their times. None if one has no time, or if the times
    /// contradict what a client did.
    pub fn sort_by_time(&self, history: &History) -> Option<History> {
        let mut events = Vec::new();
        for operation in history.operations() {
            for number in operation.returned.into_iter().chain([operation.invoked]) {
                events.push((*self.times.get(&number)?, number, operation));
            }
        }
        // Events with equal times keep the order of the file.
        sort_by_number(&mut events, |(_, number, _)| *number);
        sort_by_number(&mut events, |(time, ..)| float_order(*time));
        let mut sorted = History::new();
        for (_, number, it) in events {
            if number == it.invoked {
                sorted.invoke(it.process, it.function.clone(), it.key.clone(), it.argument.clone()).ok()?;
            }
            if number != it.invoked || it.outcome == Outcome::Unknown {
                sorted.complete(it.process, it.outcome.clone()).ok()?;
            }
        }
        Some(sorted)
    }
}
