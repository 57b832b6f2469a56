//! Checks that a set's final read contains every acknowledged element, and only elements that a client tried
//! to add.
//!
//! Jepsen takes the last read for the final one, and calls an element lost even if its add ended after that
//! read began. Here such a history has no final read.

use super::anomaly::Anomalies;
use super::elements::{Elements, contents};
use super::object::{NO_READ, Object, Support};
use crate::limits::Budget;
use crate::{Misfit, Value};

pub(super) fn check(
    object: &Object<'_>,
    budget: &mut Budget<'_>,
    found: &mut Anomalies,
) -> Result<Support, Misfit> {
    let mut elements = Elements::of(object, budget)?;
    for read in &object.reads {
        contents(read)?;
    }
    // If the budget ran out among the adds, the skipped elements would wrongly look unexpected.
    let Some(last) = object.reads.last().filter(|_| budget.step()) else {
        return Ok(Support::Lacking(NO_READ));
    };
    if *last.result == Value::Nil {
        return Ok(Support::Lacking("the final read returned null"));
    }
    elements.visit(last, found, |_, _| {})?;
    let mut has_compared = false;
    let mut is_final = true;
    for element in &elements.all {
        let value = element.value;
        let is_there = element.reader.is_some();
        has_compared |= is_there || element.acknowledged.is_some();
        match element.acknowledged {
            None if element.tried.is_none() => {
                found.fail("unexpected", &[last.at], || {
                    format!("the final read has {value}, which nobody added")
                });
            }
            Some((ended, add)) if !is_there && ended < last.invoked => {
                found.fail("lost", &[add, last.at], || {
                    format!("the final read lacks {value}, whose add was acknowledged before")
                });
            }
            Some(_) => is_final &= is_there,
            None => {}
        }
    }
    if !is_final {
        return Ok(Support::Lacking("no final read: an add was acknowledged after the last read began"));
    }
    Ok(Support::given(has_compared, "no element was acknowledged or read"))
}
