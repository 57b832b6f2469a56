//! Finds the goals and invariants that a node writes to standard error.

use crate::process::NodeError;
use misrule_launch::WithoutSecrets;
use misrule_world::goals::{Kind, Line};
use std::cell::RefCell;
use std::collections::BTreeSet;

/// A program that puts values into goal names has unboundedly many goals. Goals beyond this limit count as
/// one, [`OTHERS`].
const GOALS_MAX: usize = 1_000;
const OTHERS: &str = "(goals beyond the first 1000)";

/// The names of the goals of a run.
pub(crate) type Names = RefCell<BTreeSet<String>>;

/// Reports the line's goal or invariant to the world, if the line has one.
pub(crate) fn report(text: &str, node: &str, names: &Names) -> Result<(), NodeError> {
    let Some(line) = Line::parse(text) else { return Ok(()) };
    let mut line = line.map_err(|why| {
        let text = format!("{:.200}", WithoutSecrets(text.trim()));
        NodeError::new(
            "node-speaks-the-protocol",
            format!("wrote a line to standard error that {why}: {text}"),
        )
    })?;
    let mut names = names.borrow_mut();
    if line.kind == Kind::Sometimes && !names.contains(line.name) {
        if names.len() < GOALS_MAX {
            names.insert(line.name.to_owned());
        } else {
            line.name = OTHERS;
        }
    }
    line.tell_at(node);
    Ok(())
}
