//! Times and intervals.

/// The time until a find, or until the search stopped without one. It is finite and not negative, and all
/// times in a comparison have the same unit.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Time {
    /// The time.
    pub value: f64,
    /// Whether it ended with a find; otherwise it is censored there.
    pub found: bool,
}

impl Time {
    /// A find after that time.
    pub fn found(value: f64) -> Self {
        Self { value, found: true }
    }

    /// Nothing was found until then.
    pub fn censored(value: f64) -> Self {
        Self { value, found: false }
    }
}

/// An interval, both ends included.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Interval {
    /// Its lower end.
    pub low: f64,
    /// Its upper end.
    pub high: f64,
}

/// The finds of a group at one time.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Row {
    pub(crate) time: f64,
    /// The number of campaigns that were still searching just before this time.
    pub(crate) at_risk: usize,
    pub(crate) found: usize,
}

/// One row for each distinct time of a find. A campaign that is censored at that time still counts as at
/// risk.
pub(crate) fn rows(times: &[Time]) -> Vec<Row> {
    let mut sorted = times.to_vec();
    sorted.sort_by(|a, b| a.value.total_cmp(&b.value));
    let mut rows: Vec<Row> = Vec::new();
    let mut at = 0;
    for group in sorted.chunk_by(|a, b| a.value.total_cmp(&b.value).is_eq()) {
        let found = group.iter().filter(|time| time.found).count();
        if found > 0 {
            rows.push(Row { time: group[0].value, at_risk: sorted.len() - at, found });
        }
        at += group.len();
    }
    rows
}

/// A number of things as a real number.
#[expect(clippy::cast_precision_loss, reason = "counts are far below 2^52")]
pub(crate) fn real(count: usize) -> f64 {
    count as f64
}
