//! Each service with requests of several nodes.

use super::{SERVICES, STATES, Services};
use serde_json::{Value, json};

fn ask(services: &mut Services, service: &str, node: u8, request: &Value, draw: u32) -> Value {
    let service = SERVICES.iter().position(|known| *known == service).unwrap();
    services.answer(service, node, request, draw)
}

fn write(value: u32) -> Value {
    json!({ "type": "write", "key": "x", "value": value })
}

#[test]
fn a_linearizable_store_has_only_its_newest_state() {
    let mut services = Services::default();
    let read = json!({ "type": "read", "key": "x" });
    let cas = |from, to| json!({ "type": "cas", "key": "x", "from": from, "to": to });
    for (request, expected) in [
        (read.clone(), json!(20)),
        (cas(1, 2), json!(20)),
        (write(1), Value::Null),
        (cas(1, 2), Value::Null),
        (cas(1, 3), json!(22)),
        (json!({ "type": "drop" }), json!(10)),
    ] {
        assert_eq!(ask(&mut services, "lin-kv", 0, &request, 3)["code"], expected, "{request}");
    }
    assert_eq!(ask(&mut services, "lin-kv", 1, &read, 3)["value"], 2);
    let mut create = cas(0, 5);
    create["key"] = "y".into();
    create["create_if_not_exists"] = true.into();
    assert_eq!(ask(&mut services, "lin-kv", 1, &create, 0)["type"], "cas_ok");
}

#[test]
fn a_sequential_store_may_answer_late_but_never_goes_back() {
    let mut services = Services::default();
    let read = json!({ "type": "read", "key": "x" });
    for value in 1..=3 {
        ask(&mut services, "seq-kv", 0, &write(value), 0);
    }
    assert_eq!(ask(&mut services, "seq-kv", 1, &read, 2)["value"], 1);
    assert_eq!(ask(&mut services, "seq-kv", 1, &read, 1)["value"], 2);
    assert_eq!(ask(&mut services, "seq-kv", 1, &read, 31)["value"], 2, "it has seen the second write");
    assert_eq!(ask(&mut services, "seq-kv", 0, &read, 3)["value"], 3, "it made the third one");
    let cas = json!({ "type": "cas", "key": "x", "from": 3, "to": 4 });
    assert_eq!(ask(&mut services, "seq-kv", 1, &cas, 0)["type"], "cas_ok");
    assert_eq!(ask(&mut services, "seq-kv", 1, &read, 3)["value"], 4);
}

#[test]
fn timestamps_increase() {
    let mut services = Services::default();
    let ts = json!({ "type": "ts" });
    assert_eq!(ask(&mut services, "lin-tso", 0, &ts, 0)["ts"], 0);
    assert_eq!(ask(&mut services, "lin-tso", 1, &ts, 0)["ts"], 1);
}

fn read(services: &mut Services, service: &str, node: u8, draw: u32) -> Value {
    ask(services, service, node, &json!({ "type": "read", "key": "x" }), draw)["value"].clone()
}

#[test]
fn a_write_that_changes_nothing_may_act_on_a_past_state() {
    let mut services = Services::default();
    ask(&mut services, "seq-kv", 0, &write(1), 0);
    ask(&mut services, "seq-kv", 1, &json!({ "type": "cas", "key": "x", "from": 1, "to": 2 }), 0);
    assert_eq!(ask(&mut services, "seq-kv", 0, &write(1), 1)["type"], "write_ok");
    assert_eq!(read(&mut services, "seq-kv", 1, 0), 2);
}

#[test]
fn a_cas_that_would_change_a_past_state_meets_the_newest() {
    let mut services = Services::default();
    ask(&mut services, "seq-kv", 0, &write(1), 0);
    ask(&mut services, "seq-kv", 0, &write(2), 0);
    let cas = |to| json!({ "type": "cas", "key": "x", "from": 1, "to": to });
    assert_eq!(ask(&mut services, "seq-kv", 1, &cas(1), 1)["type"], "cas_ok");
    let refused = json!({ "type": "error", "code": 22, "text": "current value 2 is not 1" });
    assert_eq!(ask(&mut services, "seq-kv", 1, &cas(3), 1), refused);
}

#[test]
fn repeated_reads_reach_the_newest_state_and_in_a_recovery_the_first_does() {
    let mut services = Services::default();
    for value in 1..=100 {
        ask(&mut services, "seq-kv", 0, &write(value), 0);
    }
    for _ in 0..STATES {
        assert_eq!(read(&mut services, "seq-kv", 1, STATES - 1), 69);
    }
    assert_eq!(read(&mut services, "seq-kv", 1, STATES - 1), 100);
    services.begin_recovery();
    assert_eq!(read(&mut services, "seq-kv", 2, STATES - 1), 100);
}

#[test]
fn replicas_disagree_until_they_gossip_or_recover() {
    let mut services = Services::default();
    for (value, replica) in [(1, 1), (2, 1), (3, 0)] {
        ask(&mut services, "lww-kv", 0, &write(value), replica);
    }
    assert_eq!([0, 1].map(|replica| read(&mut services, "lww-kv", 0, replica)), [3, 2]);
    assert_eq!(read(&mut services, "lww-kv", 0, 0b110), 2, "the other clock was ahead");
    ask(&mut services, "lww-kv", 0, &write(4), 1);
    assert_eq!(read(&mut services, "lww-kv", 0, 0), 2);
    services.begin_recovery();
    assert!((0..STATES).all(|draw| read(&mut services, "lww-kv", 0, draw) == 4));
}
