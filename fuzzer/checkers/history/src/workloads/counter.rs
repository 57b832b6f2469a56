//! Checks that each read of a counter lies between the lowest and the highest value that the adds allow at
//! that time.

use super::anomaly::Anomalies;
use super::object::{NO_READ, Object, Support, acknowledged, has_failed};
use crate::limits::Budget;
use crate::sort::sort_by_number;
use crate::specification::wrong_argument;
use crate::{Misfit, Value};

/// The sums of the positive and of the negative amounts.
#[derive(Clone, Copy, Default)]
struct Sums {
    up: i128,
    down: i128,
}

/// The sums up to and including each event, in the order of the events.
struct Running(Vec<(u64, Sums)>);

impl Running {
    fn new(mut amounts: Vec<(u64, i64)>) -> Self {
        sort_by_number(&mut amounts, |(event, _)| *event);
        let mut sums = Sums::default();
        let add = |(event, amount): (u64, i64)| {
            sums.up += i128::from(amount.max(0));
            sums.down += i128::from(amount.min(0));
            (event, sums)
        };
        Self(amounts.into_iter().map(add).collect())
    }

    fn before(&self, event: u64) -> Sums {
        let count = self.0.partition_point(|(other, _)| *other < event);
        self.0[..count].last().map_or_else(Sums::default, |(_, sums)| *sums)
    }
}

pub(super) fn check(
    object: &Object<'_>,
    budget: &mut Budget<'_>,
    found: &mut Anomalies,
) -> Result<Support, Misfit> {
    let mut begun = Vec::new();
    let mut ended = Vec::new();
    for (_, add) in object.updates.iter().take_while(|_| budget.step()) {
        let Value::Integer(amount) = add.argument else { return Err(wrong_argument(add, "a whole number")) };
        begun.extend((!has_failed(add)).then_some((add.invoked, amount)));
        ended.extend(acknowledged(add).map(|event| (event, amount)));
    }
    let begun = Running::new(begun);
    let ended = Running::new(ended);
    for read in object.reads.iter().take_while(|_| budget.step()) {
        let Value::Integer(value) = *read.result else { return Err(read.misfit("a whole number")) };
        let certain = ended.before(read.invoked);
        let possible = begun.before(read.returned);
        let least = certain.up + possible.down;
        let most = possible.up + certain.down;
        if !(least..=most).contains(&i128::from(value)) {
            found.fail("out-of-bounds", &[read.at], || {
                let allowed =
                    if least == most { format!("only {least}") } else { format!("{least} to {most}") };
                format!("a read returned {value}, but the adds allow {allowed}")
            });
        }
    }
    let Some(last) = object.reads.last() else { return Ok(Support::Lacking(NO_READ)) };
    let may_see_an_add = begun.0.first().is_none_or(|(first, _)| *first < last.returned);
    Ok(Support::given(may_see_an_add, "no read succeeded after the first add"))
}
