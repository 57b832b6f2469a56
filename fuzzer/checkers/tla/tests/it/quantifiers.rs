//! Quantifiers skip elements, and properties take conjuncts in any order. Neither may change a value.

use crate::support::{explore, told};

/// A formula, and the same with only sets and `IF`, which skip nothing.
fn draw(seed: &mut u64, names: &[String], depth: u32) -> [String; 2] {
    let mut below = |bound: usize| {
        *seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (*seed >> 33) as usize % bound
    };
    let [a, b] = [(); 2].map(|()| &names[below(names.len())]);
    let fresh = format!("v{}", names.len());
    let inner = [names, std::slice::from_ref(&fresh)].concat();
    match below(if depth == 0 { 3 } else { 12 }) {
        0 => [(); 2].map(|()| format!("{a} = {b}")),
        1 => [(); 2].map(|()| format!("Less({a}, {b} + 0)")),
        2 => [(); 2].map(|()| format!("<<{a}, 1>>[1] = 1")),
        3 => draw(seed, names, depth - 1).map(|it| format!("~({it})")),
        4 => draw(seed, &inner, depth - 1).map(|it| format!("LET {fresh} == ({a} + 1) % 3 IN {it}")),
        5 | 6 => {
            let [body, plain] = draw(seed, &inner, depth - 1);
            [
                format!(r"\E {fresh} \in 0..{a} + 1 : {body}"),
                format!(r"{{{fresh} \in 0..{a} + 1 : {plain}}} # {{}}"),
            ]
        }
        7 => {
            let [body, plain] = draw(seed, &inner, depth - 1);
            [format!(r"\A {fresh} \in 0..2 : {body}"), format!(r"{{{fresh} \in 0..2 : ~({plain})}} = {{}}")]
        }
        8 => {
            let [body, plain] = draw(seed, names, depth - 1);
            [format!(r"({body}) /\ UNCHANGED y"), format!("IF {plain} THEN y' = y ELSE FALSE")]
        }
        form => {
            let [[first, plain_first], [second, plain]] = [(); 2].map(|()| draw(seed, names, depth - 1));
            if form == 9 {
                [format!(r"({first}) \/ ({second})"), format!("IF {plain_first} THEN TRUE ELSE {plain}")]
            } else {
                [format!(r"({first}) /\ ({second})"), format!("IF {plain_first} THEN {plain} ELSE FALSE")]
            }
        }
    }
}

#[test]
fn random_actions_have_the_value_of_their_plain_form() {
    let mut seed = 1;
    let names = ["x", "y", "x'", "1"].map(str::to_owned);
    for _ in 0..150 {
        let [formula, plain] = draw(&mut seed, &names, 6);
        let text = format!(
            r"EXTENDS Naturals, TLC
VARIABLES x, y
Less(a, b) == a < b
Init == x = 0 /\ y = 0
Next == x' \in 0..2 /\ y' \in 0..1
Same == ({formula}) <=> ({plain})
AnyOrder == [][Same]_<<x, y>>
InOrder == [][Assert(Same, 0)]_<<x, y>>"
        );
        let found = explore(&[("M", &text)], "INIT Init NEXT Next PROPERTIES AnyOrder InOrder").unwrap();
        assert_eq!(told(&found), "6 states", "{formula}");
    }
}

fn generated(next: &str, property: &str) -> Result<u64, String> {
    let text = format!(
        "EXTENDS Naturals, TLC\nVARIABLES x, y\nInit == x = 0 /\\ y = 0\n\
         Next == {next}\nP == [][{property}]_x"
    );
    let found =
        explore(&[("M", &text)], "INIT Init NEXT Next PROPERTY P").map_err(|error| error.to_string())?;
    if found.counterexample.is_some() { Err(told(&found)) } else { Ok(found.generated) }
}

#[test]
fn an_element_that_makes_no_difference_is_skipped_unless_it_makes_a_state() {
    let step = r"x = 0 /\ x' = 1 /\ y' = 1";
    assert_eq!(generated(&format!(r"\E a \in 1..3 : {step}"), "TRUE"), Ok(4));
    assert_eq!(generated(r"\E a \in 1..2000000000 : x = 5 /\ x' = a /\ y' = a", "TRUE"), Ok(1));
    assert_eq!(generated(step, r"(\E a \in 1..2000000000 : a > 0 /\ x = 5) \/ x' = 1"), Ok(2));
    assert_eq!(generated(step, r"(\E a \in 1..2000000000 : x' = 0 - a /\ UNCHANGED y) \/ x' = 1"), Ok(2));
}

#[test]
fn no_assertion_is_skipped() {
    let step = r"x = 0 /\ x' = 1 /\ y' = 1";
    let failed = generated(step, r#"(\E a \in 1..3 : Assert(a < 3, "big") /\ UNCHANGED y) \/ x' = 1"#);
    assert!(failed.as_ref().is_err_and(|why| why.contains("big")), "{failed:?}");
}

#[test]
fn a_mapped_variable_that_reads_a_register_is_computed_each_time() {
    let root = r"EXTENDS Naturals, TLC
VARIABLE x
Init == x = 0
Next == x' = x
I == INSTANCE Inner WITH v <- TLCGet(1) + x
Fresh == TLCSet(1, 0) /\ I!Is(0) /\ TLCSet(1, 5) /\ I!Is(5)";
    let found = explore(
        &[("M", root), ("Inner", "VARIABLE v\nIs(k) == v = k")],
        "INIT Init NEXT Next INVARIANT Fresh",
    );
    assert_eq!(told(&found.unwrap()), "1 states");
}
