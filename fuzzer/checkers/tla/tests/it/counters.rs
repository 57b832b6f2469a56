//! What `examples` compares with TLC, on a model of our own that is small enough to count on paper.

use crate::support::gather;
use misrule_tla::{Limits, Spec, State, Value};
use std::collections::BTreeSet;

/// Three counters. All start at 0, or all at 1. A step adds 1 to one of them.
const COUNTERS: &str = r"EXTENDS Naturals, TLC
CONSTANTS A, B, C
VARIABLE count
Names == {A, B, C}
Init == \E start \in 0..1 : count = [name \in Names |-> start]
Next == \E name \in Names : count' = [count EXCEPT ![name] = @ + 1]
Small == \A name \in Names : count[name] <= 2
Renamings == Permutations(Names)
Sum == count[A] + count[B] + count[C]";

fn counters(more: &str) -> Spec {
    let config = format!("CONSTANTS A = a B = b C = c INIT Init NEXT Next CONSTRAINT Small {more}");
    Spec::load(&gather(&[("Counters", COUNTERS)], &config).unwrap()).unwrap()
}

fn state(spec: &Spec, counts: [i64; 3]) -> State {
    let names = ["a", "b", "c"].map(|name| spec.model_value(name));
    let count = Value::function(names.into_iter().zip(counts.map(Value::Int)));
    [count].into()
}

#[test]
fn a_constraint_a_symmetry_and_a_view_decide_which_states_count() {
    // Three values for each of three counters; the multisets of those; the sums from 0 to 6.
    for (more, states) in [("", 27), ("SYMMETRY Renamings", 10), ("VIEW Sum", 7)] {
        let explored = counters(more).explore(&Limits::default()).unwrap();
        assert!(explored.complete && explored.counterexample.is_none(), "{more}");
        assert_eq!(explored.states, states, "{more}");
    }
}

#[test]
fn initial_states_and_successors_are_listed() {
    let spec = counters("");
    let states = |rows: &[[i64; 3]]| rows.iter().map(|row| state(&spec, *row)).collect::<BTreeSet<_>>();

    let initial = spec.initial_states().unwrap();
    assert_eq!(BTreeSet::from_iter(initial), states(&[[0, 0, 0], [1, 1, 1]]));

    // A constraint bounds the search, not the next-state relation.
    let successors = spec.successors(&state(&spec, [0, 1, 2])).unwrap();
    assert_eq!(BTreeSet::from_iter(successors), states(&[[1, 1, 2], [0, 2, 2], [0, 1, 3]]));
}
