//! Follows each element of a set through all reads.
//!
//! An element is known once its add is acknowledged or a read has returned it. It is stale if a later read
//! lacks it, and lost if that read is the last to begin. Reads are visited in reverse order of invocation.
//! The count of consecutive reads that contain an element then identifies the last read that lacks it, so
//! each read costs only its own length.

use super::anomaly::Anomalies;
use super::elements::{Element, Elements, Moment};
use super::object::{NO_READ, Object, Read, Support};
use crate::Misfit;
use crate::limits::Budget;
use crate::sort::sort_by_number;

/// The observations of one element.
#[derive(Clone, Copy, Default)]
struct Observations {
    /// How many consecutive reads contain the element, counting back from the last.
    streak: usize,
    /// The first end of a read that has it, after somebody tried to add it.
    first: Option<Moment>,
}

pub(super) fn check(
    object: &Object<'_>,
    budget: &mut Budget<'_>,
    found: &mut Anomalies,
) -> Result<Support, Misfit> {
    let mut elements = Elements::of(object, budget)?;
    let mut observations = vec![Observations::default(); elements.all.len()];
    let mut reads = object.reads.clone();
    sort_by_number(&mut reads, |read| u64::MAX - read.invoked);
    for (later, read) in reads.iter().enumerate().take_while(|_| budget.step()) {
        elements.visit(read, found, |position, element| {
            let Some((tried, _)) = element.tried else { return };
            let seen = &mut observations[position];
            seen.streak += usize::from(seen.streak == later);
            let end = (tried < read.returned).then_some((read.returned, read.at));
            seen.first = seen.first.into_iter().chain(end).min();
        })?;
    }
    // A read that was left out would seem to lack everything.
    if reads.is_empty() || budget.over {
        return Ok(Support::Lacking(NO_READ));
    }
    let (added, unexpected) = elements.all.split_at(observations.len());
    for Element { value, reader, .. } in unexpected {
        found.excuse("unexpected", reader.as_slice(), || format!("a read has {value}, which nobody added"));
    }
    let mut has_stable = false;
    for (element, seen) in added.iter().zip(&observations) {
        has_stable |= is_stable(element, *seen, &reads);
        check_element(element, *seen, &reads, found);
    }
    Ok(Support::given(has_stable, "the last read has no element that was added"))
}

/// Whether the last read that overlaps or follows the add has the element.
fn is_stable(element: &Element<'_>, seen: Observations, reads: &[Read<'_>]) -> bool {
    let is_too_early = |read: &Read<'_>| element.tried.is_some_and(|(tried, _)| read.returned < tried);
    seen.first.is_some() && reads.first().is_some_and(|last| seen.streak > 0 || is_too_early(last))
}

fn check_element(element: &Element<'_>, seen: Observations, reads: &[Read<'_>], found: &mut Anomalies) {
    let Some(known) = element.acknowledged.into_iter().chain(seen.first).min() else { return };
    let (since, witness) = known;
    let Some(lacking) = reads.get(seen.streak).filter(|read| since < read.invoked) else { return };
    let value = element.value;
    let why =
        if element.acknowledged == Some(known) { "whose add was acknowledged" } else { "which was read" };
    if seen.streak == 0 {
        found.fail("lost", &[witness, lacking.at], || format!("the last read lacks {value}, {why} before"));
    } else {
        found.excuse("stale", &[witness, lacking.at], || format!("a read lacks {value}, {why} before"));
    }
}
