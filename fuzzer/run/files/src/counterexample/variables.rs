//! Divides the states of a TLA+ specification into parts.

use super::file::Counterexample;
use super::formats::{Behavior, Notation, Problem};
use super::parts::Parts;
use crate::spec::Spec;
use misrule_host::exit::Error;
use misrule_spec::behavior::{self, Fitted, Unfit, Written};
use std::rc::Rc;

fn load(spec: &Spec) -> Result<misrule_tla::Spec, Error> {
    misrule_tla::Spec::load(spec.sources()).map_err(|error| spec.error(&error))
}

/// Gives each action of Quint the name that it has in the specification.
pub(super) fn with_own_actions(mut read: Behavior, spec: &Spec) -> Result<Behavior, Error> {
    let loaded = load(spec)?;
    for state in &mut read.states {
        let [compiled, plain] = behavior::spellings(&state.action);
        state.action = if loaded.mentions(&compiled) { compiled } else { plain };
    }
    Ok(read)
}

/// The parts, and a copy of the specification that reports the same parts of its own states.
pub(super) fn divide(
    file: &Counterexample,
    read: &Behavior,
    spec: &Spec,
    nodes: usize,
    views: &[String],
) -> Result<(Parts, Spec), Error> {
    let loaded = load(spec)?;
    let states =
        read.states.iter().map(|state| state.fields.iter().map(|it| (&*it.name, &*it.value)).collect());
    let written: Vec<Written<'_>> = states.collect();
    let notation = match read.notation {
        Notation::Plain | Notation::Quoted => behavior::Notation::Tla,
        Notation::TlcJson => behavior::Notation::TlcJson,
        Notation::Itf => behavior::Notation::Itf,
    };
    let fitted = behavior::fit(&Rc::new(loaded), &written, notation, views).map_err(|unfit| match unfit {
        Unfit::Spec(error) => spec.error(&error),
        Unfit::State { state, message } => file.error(&Problem::new(read.states[state].at, message)),
        Unfit::Value { state, variable, at, message } => {
            let state = &read.states[state];
            let start = state.field(&variable).map_or(state.at, |field| field.at);
            let inside = if read.notation == Notation::Quoted { 0 } else { at };
            file.error(&Problem::new(start + inside, message))
        }
    });
    let Fitted { layout, states, views, renamed, other_start } = fitted?;
    let parts =
        Parts { digests: states, nodes: layout.nodes(nodes), fields: None, views, renamed, other_start };
    Ok((parts, spec.reporting(layout)))
}
