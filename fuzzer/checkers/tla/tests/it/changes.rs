//! A search checks only what a step has changed. It must find what a check of each whole state finds.

use crate::support::{gather, told};
use misrule_tla::{Limits, Spec};

const MODULE: &str = r#"EXTENDS Integers, Sequences
CONSTANTS a, b, c
VARIABLES x, s, n
Small == 0..2
Entry == [id : Small, tags : SUBSET {a, b}]
Init == /\ x = [log |-> <<>>, at |-> [k \in {a, b} |-> <<0, "p">>], gap |-> [k \in {0, 2, 5} |-> {1}]]
        /\ s = {} /\ n = 0
Types == /\ x \in [log : Seq(Entry), at : [{a, b} -> Small \X {"p", "q"}], gap : [{0, 2, 5} -> SUBSET Small]]
         /\ s \subseteq Entry
Parts == n < 4 /\ Types /\ (s = {} \/ n > 0)
Whole == Parts = TRUE
"#;

/// Changes that keep the types, and then those that may not.
const SAFE: usize = 7;
const CHANGES: [&str; 19] = [
    "[x EXCEPT !.log = Append(@, [id |-> n, tags |-> {a}])], s",
    "[x EXCEPT !.log = IF @ = <<>> THEN @ ELSE Tail(@)], s",
    r#"[x EXCEPT !.at[b][2] = "q"], s"#,
    r"[x EXCEPT !.gap[5] = @ \cup {n}], s",
    r"x, s \cup {[id |-> 2 - n, tags |-> {}]}",
    r"x, {e \in s : e.id # 2}",
    "[x EXCEPT !.gap[1] = 7, !.at[c] = 7], s",
    "[x EXCEPT !.at[b][1] = @ + 1], s",
    "[x EXCEPT !.log = <<[id |-> n + 1, tags |-> {}]>> \\o @], s",
    r"[x EXCEPT !.log = [i \in DOMAIN @ |-> [@[i] EXCEPT !.tags = @ \cup {c}]]], s",
    r"[x EXCEPT !.log = [i \in 2..Len(@) |-> @[i]]], s",
    r#"[x EXCEPT !.at[a] = IF n = 2 THEN Append(@, "p") ELSE @], s"#,
    r"[x EXCEPT !.at = [k \in {a, IF n = 1 THEN c ELSE b} |-> @[a]]], s",
    r"[x EXCEPT !.gap[2] = {k + 1 : k \in @}], s",
    r"[x EXCEPT !.gap = [k \in {0, 2, 5 + n \div 2} |-> @[0]]], s",
    "IF n = 2 THEN [log |-> x.log, at |-> x.at] ELSE x, s",
    r"x, {[e EXCEPT !.id = @ + 1] : e \in s}",
    r"x, s \cup {[id |-> 1 - n, tags |-> {}]}",
    "[x EXCEPT !.at[a] = IF n = 1 THEN 5 ELSE @], s",
];

#[test]
fn invariants_by_parts_have_the_verdict_of_the_whole() {
    let mut seed = 1_u64;
    let mut below = |bound: usize| {
        seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (seed >> 33) as usize % bound
    };
    let mut failures = 0;
    for last in (0..CHANGES.len()).cycle().take(4 * CHANGES.len()) {
        let steps = [below(SAFE), below(SAFE), below(SAFE), last].map(|it| format!("<<{}>>", CHANGES[it]));
        let next = steps.map(|step| format!(r"(x' = {step}[1] /\ s' = {step}[2])")).join(r" \/ ");
        let text = format!(r"{MODULE} Next == n < 3 /\ n' = n + 1 /\ ({next})");
        let found = |invariant: &str, workers| {
            let config = format!("CONSTANTS a = a b = b c = c INIT Init NEXT Next INVARIANT {invariant}");
            let spec = Spec::load(&gather(&[("M", &text)], &config).unwrap()).unwrap();
            let found = spec.explore(&Limits { deadlock: false, workers, ..Limits::default() });
            found.map_or_else(|error| error.to_string(), |found| told(&found).replace(invariant, "broken"))
        };
        let whole = found("Whole", 1);
        assert_eq!([found("Parts", 1), found("Parts", 2)], [whole.as_str(); 2], "{next}");
        assert!(last >= SAFE || whole.ends_with(" states"), "{next}: {whole}");
        failures += usize::from(whole.starts_with("broken"));
    }
    assert!(failures > 25, "{failures}");
}
