//! The checker of transactions: each anomaly by an example, and random histories against a search.

#![allow(clippy::cast_possible_wrap, clippy::unwrap_used, reason = "small numbers, and a test may panic")]

mod preloaded;
mod random;

use misrule_history::jepsen::Recorded;
use misrule_history::transactions::{Checked, Kind, Model, check};
use misrule_history::{History, Limits, Outcome, Value, Verdict};

fn checked(history: &History, kind: Kind, model: &str) -> Checked {
    let limits = Limits { stop_after_steps: u64::MAX, expired: &mut || false };
    check(history, kind, &[Model::find(model).unwrap()], limits).unwrap()
}

/// `ax1` appends 1 to x, `wx1` writes it, and `rx12` reads the list of 1 and 2, or `rx1` the register's 1.
fn part(kind: Kind, word: &str) -> Value {
    let mut digits = word[2..].bytes().map(|digit| Value::Integer((digit - b'0').into()));
    let (function, value) = match (&word[..1], kind) {
        ("r", Kind::ListAppend) => ("r", Value::List(digits.collect())),
        ("a", _) => ("append", digits.next().unwrap()),
        (function, _) => (function, digits.next().unwrap_or_default()),
    };
    Value::List(vec![function.into(), word[1..2].into(), value])
}

/// Transactions one after another, each of a process of its own. One that begins with `=` is of the process
/// before, one with `!` fails, and one with `?` gets no answer.
fn history(kind: Kind, text: &str) -> History {
    let (mut history, mut process) = (History::new(), 0);
    for txn in text.split(", ") {
        process += u64::from(!txn.starts_with('='));
        let words = txn.trim_start_matches(['=', '!', '?']).split(' ');
        let parts = Value::List(words.map(|word| part(kind, word)).collect());
        history.invoke(process, "txn", None, parts.clone()).unwrap();
        let outcome = match &txn[..1] {
            "!" => Outcome::Failed { error: None },
            "?" => Outcome::Unknown,
            _ => Outcome::Ok(parts),
        };
        history.complete(process, outcome).unwrap();
    }
    history
}

/// The history, its anomaly, a model that forbids it, and one that allows it.
fn assert_cases(kind: Kind, cases: &[(&str, &str, &str, &str)]) {
    for (text, name, forbidding, allowing) in cases {
        let history = history(kind, text);
        let found = checked(&history, kind, forbidding);
        assert_eq!(found.anomalies.first().map(|it| it.name.as_str()), Some(*name), "{text}");
        assert_eq!(found.verdict, Verdict::Fail);
        assert_eq!(checked(&history, kind, "strict-serializable").verdict, Verdict::Fail, "{text}");
        if !allowing.is_empty() {
            assert_eq!(checked(&history, kind, allowing).anomalies, [], "{text}");
        }
    }
}

#[test]
fn each_anomaly_of_lists_has_its_name_and_its_models() {
    let (uncommitted, committed, snapshot) = ("read-uncommitted", "read-committed", "snapshot-isolation");
    let session = "strong-session-serializable";
    assert_cases(
        Kind::ListAppend,
        &[
            ("ax1, rx12", "garbage-read", uncommitted, ""),
            ("ax1, rx11", "duplicate-elements", uncommitted, ""),
            ("ax1 ay1, ax2 ay2, rx12 ry21", "G0", uncommitted, ""),
            ("!ax1, ax2, rx12", "G1a", committed, uncommitted),
            ("ax1 ax2, rx1", "G1b", committed, uncommitted),
            ("ax1 ry1, ay1 rx1", "G1c", committed, uncommitted),
            ("rx1 ax1", "future-read", committed, uncommitted),
            ("ax1, ax2, rx12, rx21", "incompatible-order", committed, uncommitted),
            ("ax1 ax2, rx2", "incompatible-order", committed, uncommitted),
            ("ax1 rx", "internal", "read-atomic", committed),
            ("ax1 ay1, rx1 ry", "fractured-read", "read-atomic", committed),
            ("ay1, ax2 ay2, ry1 rx2", "fractured-read", "prefix", committed),
            ("ax1, rx rx1", "internal", snapshot, committed),
            ("rx ax1, rx ax2", "lost-update", "cursor-stability", committed),
            ("ax1 ay1, rx1 ry", "G-single", "consistent-view", committed),
            ("?ax1 ay1, rx1 ry", "G-single", snapshot, committed),
            ("ax1, ay1, rx1 ry, rx ry1", "G-nonadjacent", snapshot, "consistent-view"),
            ("rx ay1, ry ax1", "G2-item", "repeatable-read", snapshot),
            ("ax1, =rx", "G-single-process", session, "serializable"),
            (
                "rx rz1, ax1, =rz, az1",
                "G-nonadjacent-process",
                "strong-session-snapshot-isolation",
                "serializable",
            ),
            ("ax1, =ax2, rx21", "G0-process", "strong-session-read-uncommitted", "serializable"),
            ("ax1, rx", "G-single-realtime", "strong-snapshot-isolation", session),
            ("ax1, ax2, rx21", "G0-realtime", "strong-read-uncommitted", session),
            ("rx1, ax1", "G1c-realtime", "strong-read-committed", session),
        ],
    );
}

#[test]
fn each_anomaly_of_registers_has_its_name_and_its_models() {
    let (uncommitted, committed, snapshot) = ("read-uncommitted", "read-committed", "snapshot-isolation");
    let session = "strong-session-serializable";
    assert_cases(
        Kind::RwRegister,
        &[
            ("rx2 wx1, rx1 wx2", "G0", uncommitted, ""),
            ("!wx1, rx1", "G1a", committed, uncommitted),
            ("wx1 wx2, rx1", "G1b", committed, uncommitted),
            ("wx1 ry1, wy1 rx1", "G1c", committed, uncommitted),
            ("rx1 wx1", "future-read", committed, uncommitted),
            ("wx1, wx2 rx1", "internal", snapshot, committed),
            ("wx1, rx1 wx2, rx1 wx3", "lost-update", snapshot, committed),
            ("wx1 wy1, rx1 wx2 wy2, rx1 ry2", "G-single", snapshot, committed),
            ("wx1 wy1, rx1 ry", "fractured-read", "read-atomic", committed),
            ("wx1 wy1, rx1 ry9", "fractured-read", "read-atomic", committed),
            ("ry9 wx1 wy1, rx1 ry9", "fractured-read", "read-atomic", committed),
            ("wx1 wy1, wx2 wy2, rx1 ry2", "fractured-read", "serializable", committed),
            ("rx wy1, ry wx1", "G2-item", "serializable", snapshot),
            ("wx1, =wx2, =rx1", "G-single-process", session, "strong-read-committed"),
            ("wx1, wx2, rx1", "G-single-realtime", "strict-serializable", session),
            (
                "?wx1, ?wx2, rx1, rx2, rx1",
                "G-single-realtime",
                "strict-serializable",
                "strong-read-committed",
            ),
        ],
    );
}

#[test]
fn a_transaction_without_an_answer_may_happen_late_or_never() {
    for text in ["?ax1, =rx", "?ax1, rx, rx1", "?ax1 ry9, ay1, rx1", "!ax1, ax1, rx1"] {
        let history = history(Kind::ListAppend, text);
        assert_eq!(checked(&history, Kind::ListAppend, "strict-serializable").anomalies, [], "{text}");
    }
}

#[test]
fn a_cycle_is_shown_with_the_reason_for_each_edge() {
    let history = history(Kind::ListAppend, "ax1, az1, az2, ay1, rx ry1");
    let found = checked(&history, Kind::ListAppend, "strict-serializable");
    let expected = r#"G-single-realtime: each of 2 transactions must precede the next, in a cycle
  T1 = process 1, event 1: [["append","x",1]]
  T2 = process 5, event 9: [["r","x",[]],["r","y",[1]]]
  T1 -realtime-> T2: T1 ended before T2 began
  T2 -rw-> T1: T2 read [] at key "x", without the 1 that T1 appended"#;
    assert_eq!(found.anomalies[0].to_string(), expected);
    assert_eq!(found.anomalies[0].operations, [0, 4]);
}

#[test]
fn what_is_no_transaction_is_refused_with_its_event() {
    let cases = [
        (Kind::ListAppend, "ax1, wx2", r#"event 4: expected ["r",key,value] or ["append",key,value]"#),
        (Kind::ListAppend, "ax1, ?ax1", r#"event 3: ["append","x",1] repeats a write of event 1"#),
        (Kind::RwRegister, "wx", r#"event 2: ["w","x",null] writes null"#),
    ];
    for (kind, text, expected) in cases {
        let limits = Limits { stop_after_steps: u64::MAX, expired: &mut || false };
        let error = check(&history(kind, text), kind, &[], limits).unwrap_err().to_string();
        assert!(error.starts_with(expected), "{error}");
    }
}

#[test]
fn a_read_without_a_value_is_one_of_null() {
    let text = "0 :invoke :txn [[:append :x 1]]\n0 :ok :txn [[:append :x 1]]\n\
        0 :invoke :txn [[:r :x]]\n0 :ok :txn [[:r :x]]";
    let history = Recorded::read(text, None).unwrap().history;
    assert_eq!(checked(&history, Kind::ListAppend, "serializable").verdict, Verdict::Pass);
    assert_eq!(checked(&history, Kind::ListAppend, "strict-serializable").verdict, Verdict::Fail);
}

#[test]
fn beyond_the_limits_the_verdict_is_unknown() {
    let history = history(Kind::ListAppend, "ax1, rx1, rx1");
    let limits = Limits { stop_after_steps: 2, expired: &mut || false };
    assert_eq!(check(&history, Kind::ListAppend, &[], limits).unwrap().verdict, Verdict::Unknown);
}

/// All readers precede all writers, and each of one wave precedes each of the next in real time.
#[test]
fn memory_grows_linearly_where_edges_would_not() {
    let bytes = |kind: Kind, count: u64| {
        let mut history = History::new();
        for function in ["r", if kind == Kind::ListAppend { "append" } else { "w" }] {
            let txn = |process: u64| {
                let value = if function == "r" { Value::Nil } else { Value::Integer(process as i64) };
                Value::List(vec![Value::List(vec![function.into(), "x".into(), value])])
            };
            for process in 0..count {
                history.invoke(process, "txn", None, txn(process)).unwrap();
            }
            for process in 0..count {
                history.complete(process, Outcome::Ok(txn(process))).unwrap();
            }
        }
        let run = || assert_eq!(checked(&history, kind, "strict-serializable").verdict, Verdict::Pass);
        allocation_counter::measure(run).bytes_total
    };
    for kind in [Kind::ListAppend, Kind::RwRegister] {
        assert!(bytes(kind, 2048) < 5 * bytes(kind, 512));
    }
}
