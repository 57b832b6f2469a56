//! Which actions are never taken.

use crate::support::explore;

const COUNTER: &str = r"EXTENDS Naturals
VARIABLES n, m
Init == n = 0 /\ m = 0
Up == n' = (n + 1) % 3
Over == n > 9 /\ n' = 0
Tick == m' = 1 - m
Ticked(A) == A /\ Tick
Grows == n' # n
Small == INSTANCE Cell WITH Max <- 0
Large == INSTANCE Cell WITH Max <- 2";

const CELL: &str = r"EXTENDS Naturals
CONSTANT Max
VARIABLE n
Add == n < Max /\ n' = n + 1
Next == Add \/ n' = 0";

#[test]
fn a_dead_action_is_named_however_it_is_nested() {
    for (next, expected) in [
        (r"Ticked(Up) \/ Ticked(Over)", "Over"),
        (r"Ticked(Up \/ Over)", "Over"),
        (r"(Up /\ Tick) \/ (Over /\ Tick)", "Over"),
        (r"Tick /\ IF n < 5 THEN Up ELSE Over", "Over"),
        (r"Tick /\ LET Rare == n > 9 /\ n' = 0 IN Up \/ Rare", "Rare"),
        (r"Tick /\ (Small!Next \/ Large!Next)", "Small!Add"),
        (r"Tick /\ (Up \/ (n > 9 /\ n' = 0))", "the disjunct at M.tla:12:25"),
        (r"(Ticked(Up) \cdot Ticked(Up)) \/ (Ticked(Up) \cdot Ticked(Over))", "Over"),
        (r"Tick /\ LET Either(A, B) == A \/ B IN Either(Up, Over)", "Over"),
        (r"Tick /\ LET Do(A(_)) == A(1) IN Do(LAMBDA k : Up \/ Over)", "Over"),
        (r"LET Move == Up \/ n' = n - 1 IN Tick /\ Move /\ n' >= 0", ""),
        (
            concat!(
                r"Tick /\ LET Move(k) == (n = 0 /\ n' = k) \/ n' = n - k ",
                r"IN (n = 0 /\ Move(1) /\ n' > 0) \/ (n' = 0 /\ Move(1))"
            ),
            "",
        ),
        // It is satisfied, but no step comes of it.
        (r"(Up \/ n' = 7) /\ n' < 5 /\ Tick", "the disjunct at M.tla:12:16"),
        // These hold as tests, once both variables have their values.
        (r"Ticked(Up) /\ Grows /\ (Grows \/ Over)", ""),
        (r"Ticked(Up) \/ (n > 9 /\ ENABLED Over /\ UNCHANGED <<n, m>>)", "the disjunct at M.tla:12:24"),
    ] {
        let module = format!("{COUNTER}\nNext == {next}");
        let found = explore(&[("M", &module), ("Cell", CELL)], "INIT Init NEXT Next").unwrap();
        assert_eq!(found.never_taken.join(", "), expected, "{next}");
    }
}
