//! The text of the initial predicate and the next-state relation, which an export quotes in a module of its
//! own.

use crate::support::gather;
use misrule_tla::Spec;

#[test]
fn only_text_that_means_the_same_in_the_root_module_is_offered() {
    let inner = (
        "Inner",
        r"VARIABLE v
Spec == v = 0 /\ [][v' = v]_v",
    );
    for (text, init, next) in [
        (r"Spec == x = 0 /\ TRUE /\ [][x' = x]_x", Some("x = 0, TRUE"), Some("x' = x")),
        (r"Spec == x = 0 /\ [][LET a == x IN x' = a]_x", Some("x = 0"), Some("LET a == x IN x' = a")),
        (r"Spec == x = 0 /\ [][LET F(a) == a IN x' = F(0)]_x", Some("x = 0"), None),
        (r"Spec == LET F(a) == a IN x = F(0) /\ [][x' = F(0)]_x", None, None),
        (r"S(a) == x = a /\ [][x' = a]_x  Spec == S(0)", None, None),
        ("I == INSTANCE Inner WITH v <- x  Spec == I!Spec", None, None),
        ("INSTANCE Inner WITH v <- x", None, None),
    ] {
        let sources = gather(&[("M", &format!("VARIABLE x\n{text}")), inner], "SPECIFICATION Spec").unwrap();
        let written = Spec::load(&sources).unwrap().written().clone();
        let conjuncts = written
            .init
            .map(|spans| spans.iter().map(|span| sources.text(*span)).collect::<Vec<_>>().join(", "));
        assert_eq!(
            (conjuncts.as_deref(), written.next.map(|span| sources.text(span))),
            (init, next),
            "{text}"
        );
    }
}
