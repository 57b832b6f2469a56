//! What `<-` and `=` of a configuration replace.

use crate::support::{explore, told};

const BASE: &str = r"EXTENDS Naturals
VARIABLE n
Size == 2
Put(k) == n' = k
Step == \E k \in 1..Size : Put(k)
Reset == n' = 9
Init == n = 0
Next == Step \/ Reset";

const BOUNDED: &str = r"EXTENDS Base
I == INSTANCE Base
Four == 4
Odd(k) == k % 2 = 1 /\ I!Put(k)
Once == n = 0 /\ I!Step
Original == I!Size = 2";

#[test]
fn a_replacement_reaches_every_call_but_not_the_name_in_an_instance() {
    for (constants, states) in [
        ("Size <- Four", 6),
        ("Size = 3", 5),
        ("Size <- Four Put <- Odd", 4),
        ("Size <- Four Put <- Odd Step <- Once Reset <- FALSE", 3),
        ("Put <- FALSE", 2),
    ] {
        let config = format!("INIT Init NEXT Next INVARIANT Original CONSTANTS {constants}");
        let found = explore(&[("M", BOUNDED), ("Base", BASE)], &config).unwrap();
        assert_eq!(told(&found), format!("{states} states"), "{constants}");
    }
    let config = "INIT Init NEXT Next INVARIANT Original CONSTANTS Size <- [Base] Four";
    assert_eq!(told(&explore(&[("M", BOUNDED), ("Base", BASE)], config).unwrap()), "Original: 0");
}

#[test]
fn a_configuration_gives_sets_and_tables() {
    let module = r#"CONSTANTS S, F(_, _) ASSUME S = {TRUE, FALSE} /\ F(1, "a") = 5 /\ F(2, "a") = 7"#;
    explore(&[("M", module)], r#"CONSTANTS S <- BOOLEAN F(1, "a") = 5 F(2, "a") = 7"#).unwrap();
    for (config, error) in [(r#"F(1, "a") = 5"#, "is not in the domain"), ("F(1) = 5", "parameters of F")] {
        let found = explore(&[("M", module)], &format!("CONSTANTS S <- BOOLEAN {config}")).unwrap_err();
        assert!(found.message.contains(error), "{found}");
    }
}

#[test]
fn a_label_names_a_part_of_a_definition() {
    let module = r"Both == (yes:: 1 = 1) /\ (no:: 1 = 2) ASSUME Both!yes /\ ~Both!no";
    explore(&[("M", module)], "").unwrap();
    let bound = explore(&[("M", r"All == \A k \in {1} : one(k):: k = 1 ASSUME All!one")], "").unwrap_err();
    assert!(bound.message.contains("a part of a definition"), "{bound}");
}
