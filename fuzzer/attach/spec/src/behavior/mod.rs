//! Fits the states of a counterexample to a specification, so that they can be compared with the states that
//! an execution goes through.
//!
//! The text of a value becomes a term. Its names are renamed to the configuration's constants, and it becomes
//! a value. The views of the state are then divided into parts, whose digests a scenario compares.
//!
//! Numbers are never renamed, and nodes are not permuted. If the mapping has `Copies`, only the first copy
//! that changes in an execution is compared.

mod divider;
mod examples;
mod file;
mod json;
mod layout;
mod printed;
mod rename;
mod term;
#[cfg(test)]
mod tests;
mod values;
mod variants;

pub(crate) use divider::{Compared, Divider};
pub use file::{Notation, Unfit, Written, spellings};
pub use layout::Layout;

use file::File;
use misrule_tla::{Follower, Following, Projection, Spec, State};
use std::rc::Rc;

/// The name by which `--view` and a lens mean the configuration's `VIEW`.
pub const VIEW: &str = "view";

/// A view's name for the follower, which knows the configuration's `VIEW` by the empty name.
pub(crate) fn view_name(spec: &Spec, name: &str) -> String {
    let is_configured = name == VIEW && (spec.has_view() || !spec.defines(VIEW));
    if is_configured { String::new() } else { name.to_owned() }
}

/// A counterexample in the terms of a specification.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fitted {
    /// How states are divided.
    pub layout: Layout,
    /// For each state, the digests of its parts.
    pub states: Vec<Vec<u64>>,
    /// The variables and operators that are compared.
    pub views: Vec<String>,
    /// The names that stand for something else in the specification, each with that value.
    pub renamed: Vec<(String, String)>,
    /// A sentence, if the views of the first state are those of no initial state.
    pub other_start: Option<String>,
}

/// Fits the states to the specification. `views` are its variables and operators that are compared. By
/// default they are the variables that `Agrees` reads, or else the `VIEW`, or else all variables.
///
/// # Errors
/// See [`Unfit`].
pub fn fit(
    spec: &Rc<Spec>,
    written: &[Written<'_>],
    notation: Notation,
    views: &[String],
) -> Result<Fitted, Unfit> {
    let follower = Follower::new(Rc::clone(spec), &Following::default()).map_err(Unfit::Spec)?;
    let views = if views.is_empty() { default_views(spec, &follower) } else { views.to_vec() };
    let names: Vec<String> = views.iter().map(|name| view_name(spec, name)).collect();
    let projection = Projection::new(Rc::clone(spec), &names).map_err(Unfit::Spec)?;
    let initial: Vec<State> = follower.states().cloned().collect();
    if initial.is_empty() {
        let message = "the specification has too many initial states to follow".to_owned();
        return Err(Unfit::State { state: 0, message });
    }
    let file = File::new(spec, written, notation, initial);
    let columns = projection.variables().into_iter().map(|variable| file.column(variable));
    let columns = columns.collect::<Result<Vec<_>, _>>()?;
    let renaming = file.renaming(&columns);
    let read = file.states(&columns, &renaming)?;
    let mut projected = Vec::new();
    for (state, values) in read.iter().enumerate() {
        let problem =
            |error| Unfit::State { state, message: format!("a view has no value in this state: {error}") };
        projected.push(projection.values(values).map_err(problem)?);
    }
    let is_first = |state: &State| projection.values(state).ok().as_ref() == projected.first();
    let other_start =
        read.first().filter(|_| !file.initial.iter().any(is_first)).map(|first| file.other_start(first));
    let layout = Layout::new(names, &projected);
    let states = projected.iter().map(|values| layout.parts(values)).collect();
    Ok(Fitted { layout, states, views, renamed: renaming.listed(), other_start })
}

fn default_views(spec: &Spec, follower: &Follower) -> Vec<String> {
    let agreed = follower.agreed_variables();
    if !agreed.is_empty() {
        agreed.into_iter().map(|variable| spec.variables()[variable].clone()).collect()
    } else if spec.has_view() {
        vec![VIEW.to_owned()]
    } else {
        spec.variables().to_vec()
    }
}
