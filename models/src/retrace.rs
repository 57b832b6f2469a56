//! Finds the states of a path that the explorer has reported as actions.

use crate::pick::stop;
use crate::{Checked, Kind, Model, Step, Stop};

/// A state that the actions so far may lead to, and its predecessor's index in the layer before.
struct Reached<S> {
    state: S,
    parent: usize,
}

/// The initial state, then the state after each action. The actions do not say which initial state and which
/// outcomes the path has, so all are tried, and the property picks among their ends.
pub(crate) fn states<M: Model>(model: &M, checked: &Checked<String>) -> Option<Vec<Stop>> {
    let property = model.properties().iter().find(|property| property.name == checked.name)?;
    let mut initial = Vec::new();
    model.initial(&mut initial);
    let mut layers = vec![initial.into_iter().map(|state| Reached { state, parent: 0 }).collect::<Vec<_>>()];
    for action in &checked.path {
        layers.push(successors(model, layers.last()?, action));
    }
    let decides =
        |end: &Reached<M::State>| (property.holds)(model, &end.state) == (property.kind == Kind::Sometimes);
    let mut index = layers.last()?.iter().position(decides)?;
    let mut stops = Vec::new();
    for (depth, layer) in layers.iter().enumerate().rev() {
        let action = depth.checked_sub(1).map(|before| checked.path[before].clone());
        stops.push(stop(model, action.unwrap_or_default(), &layer[index].state));
        index = layer[index].parent;
    }
    stops.reverse();
    Some(stops)
}

fn successors<M: Model>(model: &M, layer: &[Reached<M::State>], shown: &str) -> Vec<Reached<M::State>> {
    let mut known = rustc_hash::FxHashSet::default();
    let mut next = Vec::new();
    for (parent, from) in layer.iter().enumerate() {
        let mut enabled = Vec::new();
        model.enabled(&from.state, &mut enabled);
        for action in enabled.iter().filter(|action| format!("{action:?}") == shown) {
            let mut state = from.state.clone();
            let outcomes = match model.step(&mut state, action) {
                Step::Taken => vec![state],
                Step::Branches(outcomes) => outcomes,
                Step::Refused(_) => Vec::new(),
            };
            let new = outcomes.into_iter().filter(|state| known.insert(state.clone()));
            next.extend(new.map(|state| Reached { state, parent }));
        }
    }
    next
}

#[cfg(test)]
mod tests {
    use crate::fixtures::Number;
    use crate::{AnyModel, Kind, Limits, Model, Property, Step};

    /// Starts at 0 or 10, and each throw adds 1 or 2.
    struct Dice;

    impl Model for Dice {
        type State = Number;
        type Action = ();

        fn initial(&self, out: &mut Vec<Number>) {
            out.extend([Number(0), Number(10)]);
        }

        fn step(&self, state: &mut Number, (): &()) -> Step<Number> {
            Step::Branches(vec![Number(state.0 + 1), Number(state.0 + 2)])
        }

        fn enabled(&self, state: &Number, out: &mut Vec<()>) {
            out.extend((state.0 < 20).then_some(()));
        }

        fn properties(&self) -> &'static [Property<Self>] {
            &[Property { name: "not-14", kind: Kind::Always, holds: |_, state| state.0 != 14 }]
        }
    }

    #[test]
    fn the_property_picks_the_initial_state_and_the_outcomes() {
        let found = Dice.check_all(Limits::default()).unwrap();
        let states = Dice.behavior(&found.properties[0]).unwrap();
        let sums: Vec<&str> = states.iter().map(|state| state.fields[0].1.as_str()).collect();
        assert_eq!(sums, ["10", "12", "14"]);
        assert_eq!(states[2].broken, Some("not-14"));
    }
}
