//! The checkers of banks, counters and sets, by examples.

#![allow(clippy::cast_possible_wrap, clippy::unwrap_used, reason = "small numbers, and a test may panic")]

mod random;

use misrule_history::jepsen::Recorded;
use misrule_history::workloads::{Bank, Checked, Workload, check};
use misrule_history::{History, Limits, Misfit, Value, Verdict};

fn checked(history: &History, workload: &Workload) -> Result<Checked, Misfit> {
    check(history, workload, Limits { stop_after_steps: u64::MAX, expired: &mut || false })
}

/// Operations one after another, such as `add 1; read #{1}`. One that begins with `!` fails, and one with `?`
/// gets no answer.
fn history(text: &str) -> History {
    let events = |operation: &str| {
        let (function, value) = operation.trim_start_matches(['!', '?']).split_once(' ').unwrap();
        let argument = if function == "read" { "nil" } else { value };
        let end = match &operation[..1] {
            "!" => "fail",
            "?" => "info",
            _ => "ok",
        };
        format!("0 :invoke :{function} {argument}\n0 :{end} :{function} {value}")
    };
    let lines: Vec<String> = text.split("; ").map(events).collect();
    Recorded::read_collections(&lines.join("\n"), None).unwrap().history
}

/// Each history with its verdict, the names of its anomalies, and those of the excused ones in brackets.
#[track_caller]
fn assert_cases(workload: &Workload, cases: &[(&str, &str)]) {
    for (text, expected) in cases {
        let found = checked(&history(text), workload).unwrap();
        let mut words = vec![found.verdict.name().to_owned()];
        words.extend(found.anomalies.iter().map(|anomaly| anomaly.name.to_owned()));
        words.extend(found.excused.iter().map(|anomaly| format!("({})", anomaly.name)));
        assert_eq!(words.join(" "), *expected, "{text}");
        assert!(found.verdict != Verdict::Unknown || found.unchecked.is_some(), "{text}");
    }
}

#[test]
fn a_bank_keeps_its_total() {
    let mut bank = Bank::with_total(10);
    bank.accounts = ["0", "a"].map(String::from).into();
    assert_cases(
        &Workload::Bank(bank.clone()),
        &[
            ("read {0 4, :a 6}; transfer {:from 0, :to :a, :amount 4}; read {:a 10}", "pass"),
            ("read {0 4, :a 5}", "fail wrong-total"),
            ("read nil", "fail wrong-total"),
            ("read {0 4, 1 6}", "fail unexpected-key"),
            ("read {0 10, :a nil}", "fail nil-balance"),
            ("read {0 11, :a -1}", "fail negative-value"),
            ("read {0 9223372036854775807, :a 9223372036854775807}", "fail wrong-total"),
            ("transfer nil; !read nil; ?read nil", "unknown"),
        ],
    );
    bank.allows_negative = true;
    assert_cases(&Workload::Bank(bank), &[("read {0 11, :a -1}", "pass")]);
}

#[test]
fn without_a_total_reads_must_agree() {
    assert_cases(
        &Workload::Bank(Bank::default()),
        &[
            ("read [4 6]; read {0 1, 1 9}", "pass"),
            ("read [4 6]; read [4 5]", "fail wrong-total"),
            ("read [4 6]", "unknown"),
            ("read [-4 6]", "fail negative-value"),
            ("read {}; read nil", "unknown"),
        ],
    );
}

#[test]
fn a_counter_stays_within_its_bounds() {
    assert_cases(
        &Workload::Counter,
        &[
            ("add 2; ?add 3; !add 8; read 5; read 2", "pass"),
            ("add 2; ?add 3; read 1", "fail out-of-bounds"),
            ("add 2; !add 3; read 5", "fail out-of-bounds"),
            ("read 2; add 2", "fail out-of-bounds"),
            ("add 2; ?add -3; read -1; read 2", "pass"),
            ("add 2; add -3; read 2", "fail out-of-bounds"),
            ("add 9223372036854775807; add 9223372036854775807; read -2", "fail out-of-bounds"),
            ("add 2; ?read nil", "unknown"),
        ],
    );
}

#[test]
fn a_set_is_judged_by_its_final_read() {
    assert_cases(
        &Workload::Set,
        &[
            ("add 1; ?add 2; ?add 3; read #{}; read #{2 1}", "pass"),
            ("add {:a 1, :b #{1 2}}; read [{:b #{2 1}, :a 1}]", "pass"),
            ("add 1; add 2; read #{1 2}; read #{1}", "fail lost"),
            ("add 1; read #{1 2}", "fail unexpected"),
            ("!add 1; add 1; read #{1}", "pass"),
            ("!add 1; read #{1}", "pass (failed-add)"),
            ("add 1; read [1 1]", "pass (duplicated)"),
            ("read #{1}; add 1", "pass (future-read)"),
            ("add 1; read #{1}; add 2", "unknown"),
            ("add 1; read #{}; add 2", "fail lost"),
            ("add 1; read nil", "unknown"),
            ("add 1; !read nil", "unknown"),
            ("!add 1; read #{}", "unknown"),
        ],
    );
}

#[test]
fn set_full_follows_each_element() {
    assert_cases(
        &Workload::SetFull,
        &[
            ("add 1; read #{1}; add 2", "pass"),
            ("add 1; read #{}; read #{1}", "pass (stale)"),
            ("add 1; read #{1}; read nil", "fail lost"),
            ("?add 1; read #{1}; read #{}", "fail lost"),
            ("?add 1; read #{}; read #{1}", "pass"),
            ("add 1; read #{1 2}", "pass (unexpected)"),
            ("add 1; read [1 1]; read #{}", "fail lost (duplicated)"),
            ("?add 1; read #{}", "unknown"),
            ("add 1", "unknown"),
        ],
    );
}

#[test]
fn an_anomaly_has_its_first_example_and_a_count() {
    let found = checked(&history("add 1; add 2; add 3; read #{1}"), &Workload::Set).unwrap();
    let expected = "lost: the final read lacks 2, whose add was acknowledged before (2 in all)";
    assert_eq!(found.anomalies[0].to_string(), expected);
    assert_eq!(found.anomalies[0].operations, [1, 3]);
}

#[test]
fn what_does_not_fit_is_refused_with_its_event() {
    let bank = Workload::Bank(Bank::default());
    for (workload, text, expected) in [
        (&bank, "add 1", "event 1: expected transfer, read, found `add`"),
        (&bank, "read {0 1.5}", "event 2: `read` answers a map from accounts to whole numbers"),
        (&bank, "read {0}", "event 2: `read` answers a map from accounts to whole numbers"),
        (&Workload::Counter, "add :a", "event 1: `add` takes a whole number"),
        (&Workload::Counter, "read nil", "event 2: `read` answers a whole number"),
        (&Workload::Set, "read 1; read #{}", "event 2: `read` answers a set or a list, found 1"),
        (&Workload::SetFull, "add nil", "event 1: `add` takes an element"),
    ] {
        let error = checked(&history(text), workload).unwrap_err().to_string();
        assert!(error.starts_with(expected), "{error}");
    }
}

#[test]
fn a_check_that_is_cut_short_neither_passes_nor_fails() {
    for (workload, text) in [
        (Workload::Bank(Bank::default()), "read [1]; read [1]; read [1]"),
        (Workload::Counter, "add 1; add 2; read 3"),
        (Workload::Set, "add 1; add 2; read #{1 2}"),
        (Workload::SetFull, "add 1; add 2; read #{1 2}; read #{1 2}"),
    ] {
        let history = history(text);
        for steps in 0..checked(&history, &workload).unwrap().steps {
            let limits = Limits { stop_after_steps: steps, expired: &mut || false };
            let found = check(&history, &workload, limits).unwrap();
            assert_eq!(
                (found.verdict, found.unchecked, found.excused),
                (Verdict::Unknown, None, vec![]),
                "{text}"
            );
        }
    }
}

#[test]
fn maps_and_sets_are_lists_only_when_asked_for() {
    let text = "0 :invoke :write #{2 1}";
    let argument = |recorded: Recorded<'_>| recorded.history.operations()[0].argument.clone();
    assert_eq!(argument(Recorded::read(text, None).unwrap()), "#{1, 2}".into());
    assert_eq!(
        argument(Recorded::read_collections(text, None).unwrap()),
        Value::List(vec![1.into(), 2.into()])
    );
    let json = r#"{"process":0,"type":"invoke","f":"transfer","value":{"to":1,"from":0}}"#;
    assert!(Recorded::read(json, None).is_err());
    assert_eq!(
        argument(Recorded::read_collections(json, None).unwrap()).to_string(),
        r#"[["from",0],["to",1]]"#
    );
}
