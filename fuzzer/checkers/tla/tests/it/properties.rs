//! The forms of `PROPERTY`, and the other things that a search checks.

use crate::support::{explore, gather, told};
use misrule_tla::{Limits, Spec};

const RING: &str = r"EXTENDS Naturals, TLC
VARIABLE n
Init == n = 0
Up(k) == n = k /\ n' = (k + 1) % 4
Next == \E k \in 0..3 : Up(k)
Plain == Init /\ [][Next]_n
Fair == Plain /\ \A k \in 0..3 : WF_n(Up(k))
Often(F) == []<>F
Half == INSTANCE Toggle WITH high <- n >= 2";

const TOGGLE: &str = r"VARIABLE high
Flip == high' = ~high
Safe == high = FALSE /\ [][Flip]_high
Live == Safe /\ WF_high(Flip)
CanFlip == ENABLED <<Flip>>_high
CanStay == ENABLED (UNCHANGED high /\ high' # high)";

fn checked(more: &str, config: &str) -> String {
    let found = explore(&[("M", &format!("{RING}\n{more}")), ("Toggle", TOGGLE)], config);
    found.map_or_else(|error| error.to_string(), |found| told(&found))
}

#[test]
fn each_form_has_its_verdict_and_a_shortest_behavior() {
    for (specification, property, expected) in [
        ("Plain", "n = 0", "4 states"),
        ("Plain", "n = 1", "P: 0"),
        ("Plain", "FALSE", "P: 0"),
        ("Plain", r"1 > 5 /\ [](n < 9)", "P: 0"),
        ("Plain", r#"[][TRUE]_(IF n = 0 THEN "none" ELSE n)"#, "4 states"),
        ("Plain", "[](n < 3)", "P: 0 1 2 3"),
        ("Plain", "[][n' > n]_n", "P: 0 1 2 3 0"),
        ("Plain", r"<>(n = 9) /\ \A k \in {2} : LET j == k IN [](n # j)", "P: 0 1 2"),
        ("Plain", "Half!Safe", "4 states"),
        ("Plain", r"[](Half!CanFlip /\ ~Half!CanStay)", "4 states"),
        ("Plain", "Half!Live", "P: 0 back to 0"),
        ("Fair", "Half!Live", "4 states"),
        ("Fair", r"\A k \in 0..3 : Often(n = k)", "4 states"),
        ("Fair", r"\E k \in 0..3 : <>[](n = k)", "P: 0 1 2 3 0 back to 0"),
        ("Plain", "n = 1 ~> n = 2", "P: 0 1 back to 1"),
        ("Plain", "WF_n(Next) => (n = 1 ~> n = 0)", "4 states"),
        ("Fair", r"\A k \in {0, 2} : k > 0 => IF n = 0 THEN Often(n = 4 \div k) ELSE []FALSE", "4 states"),
        ("Plain", "LET F == <>(n = 1) IN F <=> <><<Up(0)>>_n", "4 states"),
    ] {
        let config = format!("SPECIFICATION {specification} PROPERTY P");
        assert_eq!(checked(&format!("P == {property}"), &config), expected, "{property}");
    }
}

#[test]
fn a_let_may_name_parts_of_the_specification() {
    for (specification, expected) in [
        (r"LET F == WF_n(Next) IN Plain /\ F", "4 states"),
        (r"LET F == WF_n(Next) IN Plain", "P: 0 back to 0"),
        (r"LET k == 0  S == n = k /\ [][Next]_n  F == WF_n(Next)  B == F /\ S IN B /\ n < 1", "4 states"),
        (r"LET F == WF_n(Next) IN From(n = 0) /\ F", "4 states"),
        (r"LET F == <><<Next>>_n IN Plain /\ []F", "4 states"),
    ] {
        let more = format!(r"From(I) == I /\ [][Next]_n  P == <>(n = 3)  Spec == {specification}");
        assert_eq!(checked(&more, "SPECIFICATION Spec PROPERTY P"), expected, "{specification}");
    }
}

#[test]
fn a_recursive_operator_may_take_an_operator() {
    let twice = "Iterated(F(_), k) == IF k = 0 THEN n ELSE F(Iterated(F, k - 1))";
    let holds = "Inv == Iterated(LAMBDA x : x + 2, 3) = n + 6";
    let told = |ahead| {
        checked(
            &format!("RECURSIVE Iterated(_, _) {ahead} {twice} {holds}"),
            "SPECIFICATION Plain INVARIANT Inv",
        )
    };
    assert_eq!(told(""), "4 states");
    assert!(told("Early == Iterated(1, 1)").contains("other parameters than RECURSIVE says"));
}

#[test]
fn what_is_not_checked_is_named_with_its_reason() {
    for (property, config, expected) in [
        (r"\EE y : [](y = n)", "", "cannot check a temporal formula of this form"),
        (r"\A k \in {n} : <>(n = k)", "", "not constant"),
        ("Next", "", "write [][A]_v"),
        ("<>(n = 1)", "SYMMETRY None", "SYMMETRY"),
    ] {
        let found = checked(
            &format!("None == {{}} P == {property}"),
            &format!("SPECIFICATION Fair PROPERTY P {config}"),
        );
        assert!(found.starts_with("unchecked: ") && found.contains(expected), "{property}: {found}");
    }
    assert_eq!(checked(r"P == (\EE y : [](y = n)) /\ [](n < 1)", "SPECIFICATION Fair PROPERTY P"), "P: 0 1");
}

#[test]
fn a_cut_search_finds_only_cycles_that_are_there() {
    let sources =
        |config| gather(&[("M", &format!("{RING} P == <>(n = 3)")), ("Toggle", TOGGLE)], config).unwrap();
    let cut = |config| {
        Spec::load(&sources(config)).unwrap().explore(&Limits { max_states: 2, ..Limits::default() }).unwrap()
    };
    let fair = cut("SPECIFICATION Fair PROPERTY P");
    assert!(!fair.complete && fair.counterexample.is_none());
    assert_eq!(told(&cut("SPECIFICATION Plain PROPERTY P")), "P: 0 back to 0");
    assert_eq!(
        checked("P == <>(n = 3) Low == n < 2", "SPECIFICATION Fair PROPERTY P CONSTRAINT Low"),
        "2 states"
    );
}

#[test]
fn a_failed_assertion_has_its_behavior() {
    let step = r#"Checked == Next /\ Assert(n < 2, "high")  Inv == Assert(n < 1, "low")"#;
    assert_eq!(checked(step, "INIT Init NEXT Checked"), r#"an assertion fails: "high": 0 1 2"#);
    assert_eq!(checked(step, "INIT Init NEXT Next INVARIANT Inv"), r#"an assertion fails: "low": 0 1"#);
}

#[test]
fn a_postcondition_sees_the_counts_and_the_registers() {
    let more = r#"ASSUME TLCSet(1, 0)
        Note == IF n > TLCGet(1) THEN TLCSet(1, n) ELSE TRUE
        Right == TLCGet(1) = 3 /\ TLCGet("stats").distinct = 4 /\ TLCGet("diameter") = 4
            /\ TLCGet("queue") = 0
        Wrong == TLCGet("generated") = 4
        Shallow == TLCGet("level") <= 2
        Done == n = 1 => TLCSet("exit", TRUE)"#;
    assert_eq!(checked(more, "SPECIFICATION Plain CONSTRAINT Note POSTCONDITION Right"), "4 states");
    assert_eq!(checked(more, "SPECIFICATION Plain CONSTRAINT Note POSTCONDITION Right Wrong"), "Wrong:");
    assert_eq!(checked(more, "SPECIFICATION Plain INVARIANT Shallow"), "Shallow: 0 1 2");
    assert_eq!(checked(more, "SPECIFICATION Plain CONSTRAINT Done"), "2 states");
}

#[test]
fn a_behavior_is_the_one_that_was_taken_even_if_its_steps_read_registers() {
    let more = r"ASSUME TLCSet(1, 0)
        Count == TLCSet(1, TLCGet(1) + 2) /\ n' = TLCGet(1)
        Inv == n < 6";
    assert_eq!(checked(more, "INIT Init NEXT Count INVARIANT Inv"), "Inv: 0 2 4 6");
}

#[test]
fn an_alias_sees_each_state_and_the_next() {
    let module = format!("{RING} Small == n < 2 Shown == [sum |-> n + n']");
    let found =
        explore(&[("M", &module), ("Toggle", TOGGLE)], "SPECIFICATION Plain INVARIANT Small ALIAS Shown");
    let aliases = found.unwrap().counterexample.unwrap().aliases;
    let shown: Vec<_> = aliases.iter().flatten().map(ToString::to_string).collect();
    assert_eq!(shown, ["[sum |-> 1]", "[sum |-> 3]", "[sum |-> 4]"]);
}

#[test]
fn all_of_a_specification_counts_for_liveness() {
    let more = r"Bound == n \in {0, 2} /\ [][Up(0)]_n /\ \A k \in {0} : n = k /\ WF_n(Up(k))  P == <>(n = 1)";
    assert_eq!(checked(more, "SPECIFICATION Bound PROPERTY P"), "3 states");
    let module = format!("{RING} P == <>(n = 3) Low == n < 2 Any == TRUE");
    let is_vacuous = |constraint| {
        let config = format!("SPECIFICATION Fair PROPERTY P CONSTRAINT {constraint}");
        explore(&[("M", &module), ("Toggle", TOGGLE)], &config).unwrap().is_vacuous
    };
    assert_eq!(["Low", "Any"].map(is_vacuous), [true, false]);
    let drawn = r"Jump == n' = RandomElement(1..9)  Wild == Init /\ [][Jump]_n /\ SF_n(Jump)  P == <>(n = 0)";
    assert!(checked(drawn, "SPECIFICATION Wild PROPERTY P").contains("draws at random"));
}

#[test]
fn enabled_from_an_extended_module_binds_the_variables_of_the_instance() {
    let root = concat!(
        r"EXTENDS Util VARIABLE y Init == y = 0 ",
        r"I == INSTANCE Abs WITH a <- y, b <- y Inv == I!Moves Next == FALSE"
    );
    let modules = [
        ("M", root),
        ("Abs", r"EXTENDS Util VARIABLES a, b Moves == Can(a' = 1 /\ b' = 2)"),
        ("Util", "Can(A) == ENABLED A"),
    ];
    assert_eq!(told(&explore(&modules, "INIT Init NEXT Next INVARIANT Inv").unwrap()), "1 states");
}

#[test]
fn a_formula_that_is_too_large_is_left_unchecked() {
    let arms = vec!["n = 1 -> <>(n = 2)"; 5000].join(" [] ");
    let doubled = (0..30).fold("<>(n = 1)".to_owned(), |inner, _| format!("(<>TRUE <=> {inner})"));
    for property in [format!("CASE {arms}"), doubled] {
        let found = checked(&format!("P == {property}"), "SPECIFICATION Fair PROPERTY P");
        assert!(found.starts_with("unchecked: "), "{found}");
    }
}
