//! Registers with values that no transaction wrote. Here those are 8 and 9.

use super::{assert_cases, checked, history};
use misrule_history::Verdict;
use misrule_history::transactions::{Kind, Model};

const SESSION: &str = "strong-session-serializable";

#[test]
fn the_initial_value_precedes_all_writes() {
    assert_cases(
        Kind::RwRegister,
        &[
            ("rx9 ry9 wx1, rx9 ry9 wy2", "G2-item", "serializable", "snapshot-isolation"),
            ("rx9 wy1, ry9 wx1", "G2-item", "serializable", "snapshot-isolation"),
            ("wx1 wy1, rx9 ry1", "G-single", "snapshot-isolation", "read-committed"),
            ("rx9 wx1, rx9 wx2", "lost-update", "snapshot-isolation", "read-committed"),
            ("wx1, =rx9", "G-single-process", SESSION, "serializable"),
            ("wx1, rx9", "G-single-realtime", "strict-serializable", SESSION),
            ("?wx1, rx1, rx9", "G-single-realtime", "strict-serializable", SESSION),
        ],
    );
}

#[test]
fn of_two_candidates_neither_is_taken_for_the_initial_value() {
    for text in ["rx8, wx1, rx9", "rx, wx1, rx9", "rx8, rx9, wx1, rx1", "rx8, wx1 wy1, rx9 ry1"] {
        for model in Model::ALL {
            let found = checked(&history(Kind::RwRegister, text), Kind::RwRegister, model.name());
            assert_eq!(found.anomalies, [], "{text}: {model}");
            assert!(found.unexplained.is_some(), "{text}");
        }
    }
}

#[test]
fn what_holds_whoever_wrote_a_value_is_still_checked() {
    assert_cases(
        Kind::RwRegister,
        &[
            ("rx8 ry8, rx9 ry9 wx1, rx9 ry9 wy2", "G2-item", "serializable", "snapshot-isolation"),
            ("rx8, rx9, =wx1, =rx9", "G-single-process", SESSION, "serializable"),
            ("rx8, rx9, wx1, rx9", "G-single-realtime", "strict-serializable", SESSION),
            ("rx9, rx", "G-single-realtime", "strict-serializable", SESSION),
        ],
    );
}

#[test]
fn a_read_of_the_initial_value_is_reported_but_passes() {
    let found =
        checked(&history(Kind::RwRegister, "?wx1, rx9, wx2, rx2"), Kind::RwRegister, "strict-serializable");
    assert_eq!(found.verdict, Verdict::Pass);
    assert_eq!(found.unexplained.unwrap().summary, r#"T1 read 9 at key "x", which nobody wrote"#);
}

#[test]
fn an_edge_says_that_nobody_wrote_the_value() {
    let reason = |text| {
        let found = checked(&history(Kind::RwRegister, text), Kind::RwRegister, "strict-serializable");
        found.anomalies[0].edges[1].reason.clone()
    };
    assert_eq!(
        reason("wx1, rx9"),
        r#"T2 read 9 at key "x", which nobody wrote, and T1 wrote 1, a later version"#
    );
    assert_eq!(reason("rx9, rx"), r#"T2 read null at key "x", and T1 read 9, a later version"#);
}

#[test]
fn a_list_with_an_element_that_nobody_appended_passes_no_model() {
    for model in Model::ALL {
        let history = history(Kind::ListAppend, "rx9 ry9 ax1, rx9 ry9 ay2");
        assert_eq!(checked(&history, Kind::ListAppend, model.name()).verdict, Verdict::Fail, "{model}");
    }
}
