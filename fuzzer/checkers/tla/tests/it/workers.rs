//! Any number of workers gives the same result, in a search and in a simulation.

use crate::support::{gather, setup, told};
use misrule_tla::{Explored, Limits, Simulation, Spec};

/// Its states have every kind of value, and strings that its text lacks.
const WIDE: &str = r#"EXTENDS Integers, Sequences, TLC, TLCExt
CONSTANT Node
VARIABLES at, seen, note
Init == at = [n \in Node |-> 0] /\ seen = {} /\ note = <<>>
Move(n) == /\ at[n] < 4
           /\ at' = [at EXCEPT ![n] = @ + 1]
           /\ seen' \in {seen, {n}}
           /\ note' = [text |-> "n" \o ToString(at[n]), big |-> -70000 * at[n],
                       who |-> TLCModelValue("m" \o "v"), far |-> at[n] > 1]
Never == at = <<>> /\ seen' = {} /\ UNCHANGED <<at, note>>
Next == Never \/ \E n \in Node : Move(n)
Spec == Init /\ [][Next]_<<at, seen, note>> /\ WF_at(Next)
Pick == IF RandomElement(0..4) = 0 THEN 0 ELSE RandomElement(0..Len(ToString(at)))
Drawn == \E n \in Node : at' = [at EXCEPT ![n] = Pick % 5] /\ UNCHANGED <<seen, note>>
Low == \E n \in Node : at[n] < 3
Open == \E n \in Node : at[n] < 4
Calm == [][seen' = seen \/ \E n \in Node : at[n] < 3]_seen
Ends == <>(\A n \in Node : at[n] = 4)
Sees == <>(seen # {})
Sum == <<at, seen>>
Same == Permutations(Node)"#;

fn run(config: &str, limits: Limits, simulation: Option<Simulation>) -> Explored {
    let sources = gather(&[("M", WIDE)], &format!("CONSTANT Node = {{a, b, c}} {config}")).unwrap();
    let spec = Spec::load_with(&sources, setup(simulation)).unwrap();
    let [one, more @ ..] = [1, 2, 5].map(|workers| spec.explore(&Limits { workers, ..limits }).unwrap());
    for other in more {
        assert_eq!(format!("{other:?}"), format!("{one:?}"), "{config}");
    }
    one
}

#[test]
fn a_search_is_the_same() {
    let lenient = Limits { deadlock: false, ..Limits::default() };
    for (config, limits, expected) in [
        ("SPECIFICATION Spec PROPERTY Ends", lenient, " states"),
        ("SPECIFICATION Spec SYMMETRY Same VIEW Sum", lenient, " states"),
        ("SPECIFICATION Spec", Limits { max_states: 300, ..lenient }, "300 states"),
        ("SPECIFICATION Spec", Limits::default(), "deadlock:"),
        ("SPECIFICATION Spec INVARIANT Low VIEW Sum", lenient, "Low:"),
        ("SPECIFICATION Spec PROPERTY Calm", lenient, "Calm:"),
        ("SPECIFICATION Spec PROPERTY Ends Sees", lenient, "Sees:"),
        ("INIT Init NEXT Drawn INVARIANT Open", lenient, "Open:"),
    ] {
        let found = run(config, limits, None);
        assert!(
            told(&found).contains(expected) && found.states > 20,
            "{config}: {} of {}",
            told(&found),
            found.states
        );
        assert!(!found.complete || found.never_taken == ["Never"], "{config}");
    }
}

#[test]
fn a_simulation_is_the_same_and_keeps_to_its_depth() {
    let limits = Limits { deadlock: false, ..Limits::default() };
    let short = run(
        "SPECIFICATION Spec INVARIANT Low PROPERTY Ends",
        limits,
        Some(Simulation { behaviors: 20, depth: 8 }),
    );
    assert_eq!((short.complete, short.initial, short.states, short.depth), (true, 20, 180, 9));
    assert_eq!(short.unchecked[0].name, "Ends");
    let long =
        run("SPECIFICATION Spec INVARIANT Low", limits, Some(Simulation { behaviors: 20, depth: 100 }));
    let behavior = long.counterexample.unwrap().behavior;
    assert!(behavior.len() >= 10 && behavior[1..].iter().all(|stage| stage.calls[0].starts_with("Move(")));
}

#[test]
fn a_watcher_stops_the_search() {
    let module = "EXTENDS Naturals VARIABLE n Init == n \\in 1..20 Next == n' = n + 20";
    let spec = Spec::load(&gather(&[("M", module)], "INIT Init NEXT Next").unwrap()).unwrap();
    for workers in [1, 3] {
        let found = spec.explore_watched(&Limits { workers, ..Limits::default() }, &mut |progress| {
            progress.states < 1000
        });
        let found = found.unwrap();
        assert!(!found.complete && (1000..2000).contains(&found.states), "{found:?}");
    }
}
