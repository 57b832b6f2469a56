//! The Informal Trace Format, which Apalache and Quint write.

use super::behavior::{Behavior, Language, Notation, Problem, State};
use super::json::Object;

/// The variable in which `quint run --mbt` names the action.
const ACTION_TAKEN: &str = "mbt::actionTaken";

pub(super) fn read(trace: &Object<'_>) -> Result<Behavior, Problem> {
    let mut behavior = Behavior::new(Some(Language::Tla), Notation::Itf);
    // Quint writes this for a run that has met no violation.
    if let Some(meta) = trace.get("#meta")
        && let Some(status) = meta.object()?.get("status")
    {
        behavior.is_sound = status.string()? == "ok";
    }
    for values in trace.need("states")?.items()? {
        let mut state = state(&values.object()?)?;
        if behavior.states.is_empty() {
            state.action.clear();
        }
        behavior.push(state)?;
    }
    if let Some(start) = trace.get("loop") {
        if start.index()? >= behavior.states.len() {
            return Err(start.problem("the behavior returns to a state that it does not have"));
        }
        behavior.note_loop();
    }
    Ok(behavior)
}

/// Quint puts modules before the names of variables and actions, as in `main::raft::role`. Only the
/// specification can tell whether it has them too, so they stay.
fn state(values: &Object<'_>) -> Result<State, Problem> {
    let mut state = State { at: values.whole.at(), ..State::default() };
    if let Some(action) = values.get(ACTION_TAKEN) {
        state.action = action.string()?;
    }
    let variables =
        values.fields.iter().filter(|(name, _)| !name.starts_with('#') && !name.starts_with("mbt::"));
    for (name, value) in variables {
        state.set(name, value.text, value.at())?;
    }
    Ok(state)
}
