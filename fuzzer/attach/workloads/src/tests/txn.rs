//! Transactions on registers and lists.

use super::{Client, breaks, keyed};
use serde_json::{Value, json};
use std::collections::BTreeMap;

#[test]
fn transactions_see_all_of_another_or_nothing() {
    let write = json!({ "txn": [["w", 0, 5], ["w", 1, 5]] });
    let read = |one: Value, other: Value| json!({ "txn": [["r", 0, one], ["r", 1, other]] });
    let strict = "transactions-are-serializable";
    let mut client = Client::new("txn-rw-register");
    assert_eq!(client.ask(0, "read-all", 0)["txn"], json!([["r", 0, null], ["r", 1, null]]));
    assert!(client.hear(0, "read-all", 0, &read(Value::Null, Value::Null)).is_ok());
    assert!(client.call(0, "write-all", 5, &write).is_ok());
    assert!(client.call(1, "read-all", 0, &read(5.into(), 5.into())).is_ok());
    assert_eq!(client.call(1, "read-all", 0, &read(5.into(), Value::Null)), breaks(strict));

    // Another may still write when the first has read; then the value is old, and nobody can tell.
    let mut client = Client::new("txn-rw-register");
    client.ask(0, "write-all", 5);
    assert!(client.call(1, "read-all", 0, &read(Value::Null, Value::Null)).is_ok());
    assert!(client.hear(0, "write-all", 5, &write).is_ok());
    assert_eq!(
        client.call(1, "read-all", 0, &read(Value::Null, Value::Null)),
        breaks(strict),
        "a stale read"
    );
    assert_eq!(client.call(1, "read-all", 0, &json!({ "txn": [] })), breaks("replies-are-well-formed"));
}

#[test]
fn committed_reads_may_be_old_but_not_dirty() {
    let given = [("isolation", "read-committed")];
    let write = |value: u32| json!({ "txn": [["w", 0, value], ["w", 1, value]] });
    let read = |one: Value, other: Value| json!({ "txn": [["r", 0, one], ["r", 1, other]] });
    let dirty = "reads-are-committed";
    let mut client = Client::with("txn-rw-register", &given);
    assert!(client.call(0, "write-all", 5, &write(5)).is_ok());
    assert!(client.call(0, "read-all", 0, &read(5.into(), Value::Null)).is_ok(), "one key is old");
    assert_eq!(client.call(0, "read-all", 0, &read(6.into(), Value::Null)), breaks(dirty), "nobody wrote 6");
    assert!(client.text.ends_with("reads as null"), "{}", client.text);

    let mut client = Client::with("txn-rw-register", &given);
    client.ask(0, "write-twice", keyed(0, 7));
    assert_eq!(client.call(0, "read-all", 0, &read(7.into(), Value::Null)), breaks(dirty));
    assert!(client.text.starts_with("G1b"), "{}", client.text);

    let mut client = Client::with("txn-rw-register", &given);
    let missed = json!({ "txn": [["w", 0, 7], ["w", 0, 8], ["r", 0, null]] });
    assert_eq!(client.call(0, "write-twice", keyed(0, 7), &missed), breaks(dirty));

    // Two transactions that each read what the other wrote.
    let other = "read-one-write-other";
    let mut client = Client::with("txn-rw-register", &given);
    let crossed =
        |key: u32, read: u32, wrote: u32| json!({ "txn": [["r", key, read], ["w", 1 - key, wrote]] });
    client.ask(0, other, keyed(0, 1));
    client.ask(0, other, keyed(1, 2));
    assert!(client.hear(0, other, keyed(0, 1), &crossed(0, 2, 1)).is_ok());
    assert_eq!(client.hear(0, other, keyed(1, 2), &crossed(1, 1, 2)), breaks(dirty));
}

#[test]
fn the_models_say_whether_a_failed_write_may_be_read() {
    for (given, expected) in [
        (("isolation", "read-uncommitted"), None),
        (("consistency-models", "read-uncommitted"), None),
        (("consistency-models", "read-committed"), Some("reads-are-committed")),
        (("consistency-models", "read-uncommitted+snapshot-isolation"), Some("transactions-are-isolated")),
        (("consistency-models", "none"), Some("transactions-are-serializable")),
    ] {
        let mut client = Client::with("txn-rw-register", &[given]);
        client.ask(0, "write-all", 8);
        assert!(client.call(1, "read-all", 0, &json!({ "txn": [["r", 0, 8], ["r", 1, 8]] })).is_ok());
        client.refuse("write-all", 8);
        assert_eq!(client.workload.final_check().map(|it| it.property).as_deref(), expected, "{given:?}");
    }
}

#[test]
fn a_session_is_one_client_at_one_node_and_a_cycle_is_shown() {
    let given = [("consistency-models", "strong-session-serializable"), ("names", "n0")];
    let mut client = Client::with("txn-list-append", &given);
    let appends = json!({ "txn": [["append", 0, 5], ["append", 1, 5]] });
    assert!(client.call(0, "write-all", 5, &appends).is_ok());
    let empty = json!({ "txn": [["r", 0, null], ["r", 1, []]] });
    assert!(client.call(1, "read-all", 0, &empty).is_ok());
    assert_eq!(client.call(0, "read-all", 0, &empty), breaks("transactions-are-isolated"));
    let expected = r#"G-single-process: each of 2 transactions must precede the next, in a cycle
  T1 = [["append",0,5],["append",1,5]] (c1 at n0)
  T2 = [["r",0,null],["r",1,[]]] (c1 at n0)
  T1 -process-> T2: one process ran T1 and then T2
  T2 -rw-> T1: T2 read "#;
    assert!(client.text.starts_with(expected), "{}", client.text);
}

#[test]
fn a_reply_is_the_request_with_its_reads() {
    for txn in [
        json!([["r", 0, 5], ["append", 0, 5]]),
        json!([["r", 1, []], ["append", 0, 5]]),
        json!([["r", 0, []], ["append", 0, 6]]),
        json!([["r", 0, []]]),
        json!([7, 8]),
    ] {
        let received = Client::new("txn-list-append").call(0, "update", keyed(0, 5), &json!({ "txn": txn }));
        assert_eq!(received, breaks("replies-are-well-formed"), "{txn}");
    }
}

#[test]
fn a_long_history_keeps_to_the_settings_and_is_checked_in_the_end() {
    let given = [("key-count", "5"), ("max-txn-length", "6"), ("max-writes-per-key", "7")];
    let mut client = Client::with("txn-list-append", &given);
    let (mut lists, mut longest) = (BTreeMap::<String, Vec<Value>>::new(), 0);
    for turn in 0..300 {
        // Values that are used up, as late in a long execution.
        let (operation, argument) =
            if turn % 3 == 0 { ("write-twice", keyed(1, 4095)) } else { ("mixed", turn) };
        let mut body = client.ask(0, operation, argument);
        let parts = body["txn"].as_array_mut().unwrap();
        longest = longest.max(parts.len());
        for part in parts {
            let list = lists.entry(part[1].to_string()).or_default();
            if part[0] == "r" {
                part[2] = list.clone().into();
            } else {
                list.push(part[2].clone());
            }
        }
        assert!(client.hear(0, operation, argument, &body).is_ok(), "{}", client.text);
    }
    assert_eq!((longest, lists.values().map(Vec::len).max()), (6, Some(7)));
    assert!(client.workload.final_check().is_none() && !client.workload.is_undecided());
    let stale = client.ask(0, "read-all", 0);
    assert!(client.hear(0, "read-all", 0, &stale).is_ok(), "not checked yet");
    assert!(client.workload.final_check().is_some());
}
