//! What a `Follower` makes of steps.

use crate::support::{from_json, gather};
use misrule_tla::{Error, Follower, Following, Refusal, Spec, Stop};
use serde_json::{Value as Json, json};
use std::rc::Rc;

/// A lock that counts its uses. `coin` is for variables that nothing shows.
const LOCK: &str = r"EXTENDS Naturals
VARIABLES holder, uses, coin
Init == holder = 0 /\ uses = 0 /\ coin = 0
Acquire(n) == /\ holder = 0
              /\ holder' = n
              /\ uses' = uses + 1
              /\ UNCHANGED coin
Release(n) == holder = n /\ holder' = 0 /\ UNCHANGED <<uses, coin>>
Toss == coin' \in 0..1 /\ UNCHANGED <<holder, uses>>
Next == Toss \/ \E n \in 1..2 : (uses < 5 /\ Acquire(n)) \/ Release(n)
Few == uses < 2
Heads == coin = 0";

struct Followed(Rc<Spec>, Follower);

impl Followed {
    fn try_with(mapping: &str, config: &str, following: &Following) -> Result<Self, Error> {
        let root = format!("EXTENDS Lock, Misrule\n{mapping}");
        let sources = gather(&[("Map", &root), ("Lock", LOCK)], &format!("INIT Init NEXT Next {config}"))?;
        let spec = Rc::new(Spec::load(&sources)?);
        Ok(Self(Rc::clone(&spec), Follower::new(spec, following)?))
    }

    fn new(mapping: &str, config: &str) -> Self {
        Self::try_with(mapping, config, &Following::default()).unwrap()
    }

    fn step(&mut self, record: &Json) -> Result<(), Stop> {
        self.1.step(&from_json(&self.0, record))
    }

    fn events(&mut self, events: &[(&str, i64)]) -> Result<(), Stop> {
        let events: Vec<_> =
            events.iter().map(|(name, node)| json!({"name": name, "args": [node]})).collect();
        self.step(&json!({ "events": events }))
    }

    fn taken(&self) -> Vec<&str> {
        self.1.taken().iter().map(|label| self.0.labels()[*label].name.as_str()).collect()
    }
}

fn refusal(result: Result<(), Stop>) -> Refusal {
    match result {
        Err(Stop::Refused(refusal) | Stop::Invariant(refusal)) => *refusal,
        other => panic!("not refused: {other:?}"),
    }
}

#[test]
fn events_are_actions_and_a_refusal_names_the_false_guard() {
    let mut lock = Followed::new("", "");
    lock.events(&[("Acquire", 1), ("Release", 1), ("Acquire", 2)]).unwrap();
    assert_eq!(lock.taken(), ["Acquire", "Release"]);
    lock.events(&[]).unwrap();
    assert_eq!(
        refusal(lock.events(&[("Acquire", 1)])).to_string(),
        "the specification does not allow this step; Acquire got furthest\n\
         Lock.tla:5:18, in Acquire, is false: holder = 0\n  holder is 2"
    );
}

#[test]
fn an_event_without_an_action_is_an_error() {
    let Err(Stop::Error(error)) = Followed::new("", "").events(&[("Steal", 1)]) else { panic!("no error") };
    assert!(error.message.contains("Steal"), "{error}");
}

#[test]
fn views_alone_are_enough_and_the_guard_in_the_way_is_named() {
    let mut lock = Followed::new("Agrees(s) == holder = s.holder /\\ uses = s.uses", "");
    lock.step(&json!({"holder": 2, "uses": 2})).unwrap();
    assert_eq!(lock.1.candidates(), 2, "the coin may have been tossed");
    let refused = refusal(lock.step(&json!({"holder": 1, "uses": 2})));
    assert_eq!((refused.definition.as_str(), refused.conjunct.as_str()), ("Agrees", "uses = s.uses"));

    let mut lock = Followed::new("Step(s) == Acquire(s.n) \\/ Skip\nAgrees(s) == holder = s.n", "");
    lock.step(&json!({"n": 1})).unwrap();
    assert_eq!(refusal(lock.step(&json!({"n": 2}))).conjunct, "holder = 0");
}

#[test]
fn composition_evaluates_arguments_in_the_state_of_their_use() {
    let mapping = "Twice(n) == Acquire(n) \\cdot Release(n) \\cdot Acquire(n)\n\
                   Step(s) == Each(s.nodes, LAMBDA n : Acquire(n) \\cdot Release(holder)) \\cdot Twice(7)\n\
                   Agrees(s) == holder = 7 /\\ uses = 4";
    Followed::new(mapping, "").step(&json!({"nodes": [1, 2]})).unwrap();
    let late = "Step(s) == LET n == uses IN (n = 0 /\\ Acquire(1)) \\cdot (n = 1 /\\ Release(n))";
    Followed::new(late, "").step(&json!({})).unwrap();
}

#[test]
fn deviations_count_only_where_the_specification_has_no_way() {
    let mut lock = Followed::new(
        "Step(s) == Deviation(\"steal\", holder' = s.n) \\/ Release(1)\nAgrees(s) == holder = s.n",
        "",
    );
    lock.step(&json!({"n": 1})).unwrap();
    assert_eq!(lock.taken(), ["steal"]);
    lock.step(&json!({"n": 0})).unwrap();
    assert_eq!(lock.taken(), ["Release"]);
}

#[test]
fn a_mapping_primes_variables_only_in_a_deviation_or_after_an_action() {
    let open =
        |mapping| Followed::try_with(mapping, "", &Following::default()).err().map(|error| error.to_string());
    assert_eq!(
        open("Step(s) == s.n > 0 /\\ holder' = s.n /\\ UNCHANGED <<uses, coin>>").unwrap(),
        "Map.tla:3:23: a mapping may change holder only inside Deviation(\"name\", ...)"
    );
    assert!(
        open("Set(n) == n \\in 1..2 /\\ holder' = n\nStep(s) == Set(s.n)")
            .unwrap()
            .contains("only inside Deviation")
    );
    assert_eq!(open("Step(s) == Next /\\ holder' = s.n"), None);
    assert_eq!(
        open("Copies(s) == {1}\nStep(s) == Skip").unwrap(),
        "Map.tla:4:1: a mapping defines Step(s, key) if it has Copies"
    );
}

#[test]
fn frozen_variables_keep_their_first_value() {
    let mut lock = Followed::new("Frozen == {\"uses\"}", "INVARIANT Few");
    for _ in 0..3 {
        lock.events(&[("Acquire", 1), ("Release", 1)]).unwrap();
    }
}

#[test]
fn copies_are_independent() {
    let mut locks = Followed::new("Copies(s) == {s.lock}\nStep(s, lock) == Acquire(s.n)", "");
    locks.step(&json!({"lock": "a", "n": 1})).unwrap();
    locks.step(&json!({"lock": "b", "n": 2})).unwrap();
    assert_eq!(refusal(locks.step(&json!({"lock": "a", "n": 2}))).copy.unwrap(), "\"a\"");
}

#[test]
fn an_invariant_fails_only_in_all_candidates() {
    let mut lock = Followed::new("Step(s) == Toss\nAgrees(s) == coin >= s.least", "INVARIANT Heads");
    lock.step(&json!({"least": 0})).unwrap();
    assert_eq!(refusal(lock.step(&json!({"least": 1}))).invariant.unwrap(), "Heads");
}

#[test]
fn a_costly_invariant_is_put_off_but_not_lost() {
    let mut lock =
        Followed::new("Costly == (\\A i \\in 0..2000 : i + uses >= 0) /\\ uses < 130", "INVARIANT Costly");
    for _ in 0..130 {
        lock.events(&[("Acquire", 1), ("Release", 1)]).unwrap();
    }
    assert_eq!(refusal(lock.1.finish()).conjunct, "uses < 130");
}

#[test]
fn what_cannot_be_told_is_never_a_refusal() {
    let cases = [
        ("Step(s) == Deviation(\"any\", coin' \\in 0..300)", json!({})),
        ("Step(s) == Repeat(Acquire(1) \\/ Release(1))\nAgrees(s) == FALSE", json!({})),
        ("Step(s) == FALSE", json!({"kind": "died"})),
    ];
    for (mapping, record) in cases {
        let result = Followed::new(mapping, "").step(&record);
        assert!(matches!(result, Err(Stop::Inconclusive(_))), "{mapping}: {result:?}");
    }
}

#[test]
fn a_view_has_the_same_key_for_the_same_value() {
    let following = Following { views: vec![String::new()], ..Following::default() };
    let mut lock = Followed::try_with("Held == holder # 0", "VIEW Held", &following).unwrap();
    let keys = [("Acquire", 1), ("Release", 1), ("Acquire", 2)].map(|event| {
        lock.events(&[event]).unwrap();
        lock.1.view_key(0).unwrap()
    });
    assert!(keys[0] == keys[2] && keys[0] != keys[1]);
}

#[test]
fn the_table_and_snapshots_change_nothing() {
    let run = |step, table| {
        let following = Following { views: vec!["All".into()], table, ..Following::default() };
        let mapping = format!("All == <<holder, uses, coin>>\nStep(s) == {step}\nAgrees(s) == holder = s.n");
        let mut lock = Followed::try_with(&mapping, "", &following).unwrap();
        let start = lock.1.clone();
        [1, 0, 2, 2, 1, 0]
            .repeat(3)
            .into_iter()
            .enumerate()
            .map(|(index, n)| {
                if index % 6 == 0 {
                    lock.1 = start.clone();
                }
                lock.step(&json!({ "n": n })).unwrap();
                (lock.1.view_key(0).unwrap(), lock.1.taken().to_vec(), lock.1.candidates(), lock.1.work())
            })
            .collect::<Vec<_>>()
    };
    // A quantifier must skip the same elements after a hit as after a miss.
    for step in ["Repeat(Next)", r"Repeat(Next) \/ \E k \in 1..3 : Repeat(Toss) /\ coin' = 2"] {
        let with = run(step, true);
        assert_eq!(with, run(step, false), "{step}");
        assert_eq!(with[..6], with[12..], "{step}");
    }
}

#[test]
fn a_recorded_behavior_ends_where_the_conjunct_is_false() {
    let mut lock = Followed::try_with("", "", &Following { record: true, ..Following::default() }).unwrap();
    let refused = refusal(lock.events(&[("Acquire", 1), ("Release", 1), ("Release", 2)]));
    let behavior = lock.1.behavior();
    let calls: Vec<_> = behavior.iter().map(|stage| stage.calls.concat()).collect();
    assert_eq!(calls, ["", "Acquire(1)", "Release(1)"]);
    assert_eq!(behavior[2].state, refused.state);
    assert_eq!(
        refused.closed.unwrap().split_whitespace().collect::<Vec<_>>().join(" "),
        "LET n == 2 IN holder = n"
    );
}

#[test]
fn a_specifications_own_step_is_no_mapping() {
    let open = |more: &str| {
        let sources = gather(
            &[("Lock", &format!("{LOCK}\nStep(n) == Acquire(n) \\/ holder = \"died\"\n{more}"))],
            "INIT Init NEXT Any",
        );
        let spec = Rc::new(Spec::load(&sources.unwrap()).unwrap());
        Follower::new(Rc::clone(&spec), &Following::default()).map(|follower| Followed(spec, follower))
    };
    let mut lock = open("Any == Next \\/ Step(1)").unwrap();
    assert_eq!(refusal(lock.events(&[("Release", 1)])).conjunct, "holder = n");
    lock.1.reset();
    assert!(matches!(lock.step(&json!({"kind": "died"})), Err(Stop::Inconclusive(_))));
    assert!(open("Any == Next").err().unwrap().message.contains("if this Step is the mapping"));
}

#[test]
fn a_refusal_shows_the_other_disjuncts_and_their_guard() {
    let body = "VARIABLE x Init == x = 0\nOk(n) == x = n \\/ x = 2\n\
        Go(n) == Ok(n + 0) /\\ x' = n\nNext == \\E n \\in {0} : Go(n)";
    let sources = gather(&[("M", &format!("EXTENDS Naturals {body}"))], "INIT Init NEXT Next").unwrap();
    let spec = Rc::new(Spec::load(&sources).unwrap());
    let mut followed = Followed(Rc::clone(&spec), Follower::new(spec, &Following::default()).unwrap());
    let refused = refusal(followed.events(&[("Go", 1)]));
    assert_eq!(refused.conjunct, "x = n");
    assert_eq!(
        refused.context,
        [
            "also false: the disjunct at M.tla:3:19: x = 2; x is 0",
            "also false: the guard at M.tla:4:10: Ok(n + 0); n + 0 is 1"
        ]
    );
    assert!(refused.closed.unwrap().ends_with("Ok(n + 0)"));
}

#[test]
fn the_bounds_of_a_configuration_for_tlc_do_not_blame_the_target() {
    let twice = [("Acquire", 1), ("Release", 1), ("Acquire", 1)];
    let (mapping, config) =
        ("Two == 0..1\nTyped == uses \\in Nat", "CONSTANT Nat <- Two CONSTRAINT Few INVARIANT Typed");
    assert!(matches!(Followed::new(mapping, config).events(&twice), Err(Stop::Inconclusive(_))));
    let refused = refusal(Followed::new("", "CONSTRAINT Few INVARIANT Few").events(&twice));
    assert!(refused.context[0].contains("beyond CONSTRAINT Few"));
}

#[test]
fn a_misspelled_operator_of_a_mapping_gets_a_note() {
    assert_eq!(
        Followed::new("Agree(s) == TRUE", "").0.notes(),
        ["Agree is no part of a mapping; that operator is called Agrees"]
    );
}

#[test]
fn each_action_of_a_step_must_satisfy_a_property() {
    let mapping = r"Step(s) == Acquire(1) \cdot Release(1) \cdot Acquire(2)
        OneByOne == [][uses' = uses + 1]_uses
        NoRelease == [][holder' # 0]_holder";
    Followed::new(mapping, "PROPERTY OneByOne").step(&json!({})).unwrap();
    let found = refusal(Followed::new(mapping, "PROPERTY OneByOne NoRelease").step(&json!({})));
    assert!(found.to_string().starts_with("the property NoRelease is false\nMap.tla:5:25"), "{found}");
}

#[test]
fn a_property_fails_only_if_no_candidate_satisfies_it() {
    let mapping = "Step(s) == Toss\nAgrees(s) == coin \\in {s.a, s.b}\nStill == [][FALSE]_coin";
    let mut lock = Followed::new(mapping, "PROPERTY Still");
    lock.step(&json!({"a": 0, "b": 1})).unwrap();
    assert_eq!(refusal(lock.step(&json!({"a": 1, "b": 1}))).invariant.unwrap(), "Still");
    let impossible = Followed::new(mapping, "PROPERTY Still").step(&json!({"a": 2, "b": 2}));
    assert_eq!(refusal(impossible).invariant, None);
}

#[test]
fn properties_of_states_are_checked_and_the_others_named() {
    let mapping = r"Used == uses = 1  Rare == []Few /\ <>Heads  Tossed == [][coin' = 1]_coin  Frozen == {S}"
        .replace('S', "\"coin\"");
    let start = refusal(Followed::new(&mapping, "PROPERTY Used").events(&[]));
    assert_eq!(start.invariant.unwrap(), "Used");
    let mut lock = Followed::new(&mapping, "PROPERTY Rare Tossed");
    assert_eq!(lock.0.unfollowed_properties(), ["Rare", "Tossed"]);
    lock.events(&[("Acquire", 1), ("Release", 1)]).unwrap();
    assert_eq!(refusal(lock.events(&[("Acquire", 1)])).invariant.unwrap(), "Rare");
}

#[test]
fn a_property_says_nothing_of_deviations_or_of_the_inside_of_an_action() {
    let twice = r"EXTENDS Naturals
        VARIABLE n
        Up == n' = n + 1
        Twice == Up \cdot Up
        Init == n = 0
        Next == Twice
        ByTwo == [][n' = n + 2]_n";
    let map = r#"EXTENDS Even, Misrule
        Step(s) == CASE s = 1 -> Twice \cdot Twice [] s = 2 -> Deviation("jump", n' = 9)
                     [] s = 3 -> Up \cdot Up
                     [] OTHER -> Deviation("steps", Up \cdot Up)"#;
    let sources = gather(&[("Map", map), ("Even", twice)], "INIT Init NEXT Next PROPERTY ByTwo").unwrap();
    let spec = Rc::new(Spec::load(&sources).unwrap());
    let mut even = Followed(Rc::clone(&spec), Follower::new(spec, &Following::default()).unwrap());
    even.step(&json!(1)).unwrap();
    even.step(&json!(2)).unwrap();
    even.step(&json!(4)).unwrap();
    assert_eq!(refusal(even.step(&json!(3))).invariant.unwrap(), "ByTwo");
}
