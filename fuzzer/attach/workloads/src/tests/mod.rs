//! Each workload with replies that it must accept and replies that it must not.

mod kafka;
mod txn;

use super::{Invocation, Reply, WORKLOADS, Workload};
use crate::settings::numbering;
use misrule_world::{Answer, Keyed, Numbering, Setting, Settings};
use serde_json::{Value, json};

#[derive(Clone)]
struct Client {
    workload: Box<dyn Workload>,
    operations: Vec<&'static str>,
    names: Numbering,
    /// The text of the last violation.
    text: String,
}

impl Client {
    fn new(name: &str) -> Self {
        Self::with(name, &[])
    }

    fn with(name: &str, given: &[(&str, &str)]) -> Self {
        let entry = WORKLOADS.iter().find(|entry| entry.name == name).unwrap();
        let common = vec![Setting::words("names", vec!["n1", "n0"], "n1", "")];
        let known = [common, (entry.settings)()].concat();
        let given: Vec<_> = given.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect();
        let settings = Settings::resolve(&known, &given).unwrap();
        let operations = entry.operations.iter().map(|operation| operation.name).collect();
        Self {
            workload: (entry.make)(&settings),
            operations,
            names: numbering(&settings),
            text: String::new(),
        }
    }

    fn invocation(&self, node: u8, operation: &str, argument: u32) -> Invocation {
        let operation = self.operations.iter().position(|known| *known == operation).unwrap() as u8;
        let call = 100_000 * u32::from(operation) + argument;
        Invocation { call, client: 0, node, operation, argument, names: self.names }
    }

    fn ask(&mut self, node: u8, operation: &str, argument: u32) -> Value {
        self.workload.request(self.invocation(node, operation, argument)).unwrap()
    }

    fn hear(&mut self, node: u8, operation: &str, argument: u32, reply: &Value) -> Result<Answer, String> {
        let invocation = self.invocation(node, operation, argument);
        self.workload.check_reply(invocation, reply).map_err(|violation| {
            self.text = violation.message;
            violation.property
        })
    }

    fn refuse(&mut self, operation: &str, argument: u32) {
        self.workload.on_definite_error(self.invocation(0, operation, argument), 11);
    }

    /// Asks and gets this reply. An error is the property that the reply breaks.
    fn call(&mut self, node: u8, operation: &str, argument: u32, reply: &Value) -> Result<Answer, String> {
        self.ask(node, operation, argument);
        self.hear(node, operation, argument, reply)
    }
}

fn keyed(key: u8, value: u16) -> u32 {
    Keyed { key, from: 0, value }.argument()
}

fn breaks<T>(property: &str) -> Result<T, String> {
    Err(property.to_owned())
}

#[test]
fn echo_wants_the_same_value() {
    let mut client = Client::new("echo");
    let sent = client.ask(0, "echo", 1)["echo"].clone();
    assert_eq!(client.hear(0, "echo", 1, &json!({ "echo": sent })), Ok(Answer::Nothing));
    assert_eq!(client.call(0, "echo", 2, &json!({ "echo": sent })), breaks("echo-is-exact"));
    assert_eq!(client.call(0, "echo", 3, &json!({})), breaks("replies-are-well-formed"));
}

#[test]
fn identifiers_may_be_anything_but_the_same() {
    let mut client = Client::new("unique-ids");
    for id in [json!(1), json!("1"), json!(["n1", 1]), json!(["n2", 1])] {
        assert!(client.call(0, "generate", 0, &json!({ "id": id })).is_ok());
    }
    assert_eq!(client.call(1, "generate", 0, &json!({ "id": ["n1", 1] })), breaks("ids-are-unique"));
}

#[test]
fn nodes_know_all_messages_in_the_end() {
    let mut client = Client::new("broadcast");
    assert!(client.call(0, "broadcast", 1, &json!({})).is_ok());
    client.ask(0, "broadcast", 2);
    assert_eq!(client.call(0, "read", 0, &json!({ "messages": [1] })), Ok(Answer::Number(1)));
    client.workload.begin_recovery();
    assert_eq!(client.workload.missing_at(0).as_deref(), Some("an answer to `read`"));
    assert!(client.call(0, "read", 0, &json!({ "messages": [1] })).is_ok());
    assert!(client.call(1, "read", 0, &json!({ "messages": [] })).is_ok());
    assert_eq!(
        (client.workload.missing_at(0), client.workload.missing_at(1).as_deref()),
        (None, Some("message 1"))
    );
    // Nobody was told that 2 is broadcast, but now somebody has seen it.
    assert!(client.call(1, "read", 0, &json!({ "messages": [2, 1] })).is_ok());
    assert_eq!(
        (client.workload.missing_at(0).as_deref(), client.workload.missing_at(1)),
        (Some("message 2"), None)
    );
    assert_eq!(client.call(0, "read", 0, &json!({ "messages": [1, 1] })), Ok(Answer::Number(1)));
    assert_eq!(client.call(0, "read", 0, &json!({ "messages": null })), Ok(Answer::Number(0)));
    assert_eq!(client.call(0, "read", 0, &json!({ "messages": [3] })), breaks("messages-were-broadcast"));
}

#[test]
fn counters_agree_on_a_sum_that_is_possible() {
    let mut client = Client::new("pn-counter");
    assert_eq!(client.ask(0, "subtract", 1)["delta"], -2);
    assert!(client.hear(0, "subtract", 1, &json!({})).is_ok());
    assert!(client.call(0, "add", 3, &json!({})).is_ok());
    client.ask(0, "add", 4);
    let shows = |client: &mut Client, value: i64| client.call(0, "read", 0, &json!({ "value": value }));
    assert!(shows(&mut client, -2).is_ok() && shows(&mut client, 7).is_ok());
    assert_eq!(shows(&mut client, 8), breaks("sum-is-possible"));
    assert_eq!(shows(&mut client, -3), breaks("sum-is-possible"));
    client.workload.begin_recovery();
    for (value, is_complete) in [(0, false), (1, true), (3, false), (5, true), (6, false)] {
        assert!(shows(&mut client, value).is_ok());
        assert_eq!(client.workload.missing_at(0).is_none(), is_complete, "{value}: 1, and perhaps 4 more");
    }
    client.refuse("add", 4);
    assert!(shows(&mut client, 5).is_ok());
    assert_eq!(client.workload.missing_at(0).as_deref(), Some("the sum 1: it shows 5"));
    assert_eq!(Client::new("g-counter").operations, ["read", "add"]);
}

#[test]
fn a_store_answers_as_its_specification_knows_it() {
    let mut client = Client::new("lin-kv");
    let cas = Keyed { key: 1, from: 3, value: 4 }.argument();
    assert_eq!(client.ask(0, "cas", cas), json!({ "type": "cas", "key": 1, "from": 3, "to": 4 }));
    let (get, cas) = (client.invocation(0, "get", keyed(1, 0)), client.invocation(0, "cas", cas));
    for (invocation, code, answer) in [
        (get, 20, Answer::Nothing),
        (cas, 20, Answer::Bool(false)),
        (cas, 22, Answer::Bool(false)),
        (cas, 11, Answer::Failed),
        (get, 11, Answer::Failed),
    ] {
        assert_eq!(client.workload.on_definite_error(invocation, code), answer);
    }
    assert_eq!(client.call(0, "get", keyed(1, 0), &json!({ "value": 3 })), Ok(Answer::Number(3)));
    let odd = client.call(0, "get", keyed(1, 0), &json!({ "value": "x" }));
    assert_eq!(odd, breaks("replies-are-well-formed"));
}

#[test]
fn a_cas_from_what_nobody_wrote_must_fail() {
    let mut client = Client::with("lin-kv", &[("names", "n0")]);
    let cas = client.invocation(0, "cas", keyed(1, 4));
    assert_eq!(client.workload.on_definite_error(cas, 20), Answer::Failed);
    assert_eq!(client.call(0, "cas", keyed(1, 4), &json!({})), breaks("cas-compares"));
    assert!(client.text.starts_with("n0 "), "{}", client.text);
}

#[test]
fn only_the_errors_that_maelstrom_calls_definite_are() {
    let error = |code: Value| Reply::of("read", &json!({ "type": "error", "code": code }));
    for code in [1, 10, 11, 12, 14, 20, 21, 22, 30] {
        assert_eq!(error(code.into()), Reply::Definite(code));
    }
    for code in [json!(0), json!(13), json!(2), json!(1000), json!(-1), json!("11"), Value::Null] {
        assert_eq!(error(code), Reply::Indefinite);
    }
    assert_eq!(Reply::of("read", &json!({ "type": "read_ok", "code": 11, "more": 1 })), Reply::Ok);
    for body in [json!({ "type": "write_ok" }), json!({ "type": "read" }), json!({})] {
        assert_eq!(Reply::of("read", &body), Reply::Malformed);
    }
}

#[test]
fn identifiers_that_were_rounded_are_not_called_the_same() {
    let mut client = Client::new("unique-ids");
    for id in ["1", "1.0", "1.5", "null", "36893488147419103232", "36893488147419103233"] {
        assert!(!client.workload.is_undecided());
        let reply = serde_json::from_str(&format!(r#"{{"id":{id}}}"#)).unwrap();
        assert!(client.call(0, "generate", 0, &reply).is_ok());
    }
    assert!(client.workload.is_undecided());
    assert_eq!(client.call(0, "generate", 0, &json!({ "id": 1.5 })), breaks("ids-are-unique"));
}

#[test]
fn a_set_has_all_elements_in_the_end_and_no_others() {
    let mut client = Client::new("g-set");
    assert_eq!(client.workload.setup_request(3), None);
    assert_eq!(client.ask(0, "add", 11), json!({ "type": "add", "element": 11 }));
    for element in 1..=10 {
        assert!(client.call(0, "add", element, &json!({})).is_ok());
    }
    client.workload.begin_recovery();
    assert!(client.call(1, "read", 0, &json!({ "value": [2] })).is_ok());
    assert_eq!(client.workload.missing_at(1).unwrap(), "elements 1, 3, 4, 5, 6, 7, 8, 9 and 1 more");
    assert!(client.call(1, "read", 0, &json!({ "value": (1..=10).collect::<Value>() })).is_ok());
    assert_eq!(client.workload.missing_at(1), None);
    assert_eq!(client.call(1, "read", 0, &json!({ "value": [12] })), breaks("elements-were-added"));
}

#[test]
fn neighbors_are_those_of_the_topology() {
    let neighbors = |given: &[(&str, &str)], nodes| {
        let greeting =
            Client::with("broadcast", &[given, &[("names", "n0")]].concat()).workload.setup_request(nodes);
        let all =
            (0..nodes).map(|node| greeting.as_ref().unwrap()["topology"][format!("n{node}")].to_string());
        all.collect::<Vec<_>>().join(" ").replace(['n', '"', ',', '[', ']'], "")
    };
    for (topology, expected) in [
        ("grid", "31 420 1 04 13"),
        ("line", "1 02 13 24 3"),
        ("total", "1234 0234 0134 0124 0123"),
        ("tree", "12 034 0 1 1"),
        ("tree2", "12 034 0 1 1"),
        ("tree3", "123 04 0 0 1"),
        ("tree4", "1234 0 0 0 0"),
    ] {
        assert_eq!(neighbors(&[("topology", topology)], 5), expected, "{topology}");
        assert_eq!(neighbors(&[("topology", topology)], 1), "", "{topology}");
    }
}

#[test]
fn a_final_sum_has_each_delta_without_an_answer_once_or_not_at_all() {
    let mut client = Client::new("pn-counter");
    for (operation, argument) in [("add", 4), ("add", 4), ("add", 4), ("add", 4), ("subtract", 4)] {
        client.ask(0, operation, argument);
    }
    client.workload.begin_recovery();
    let is_final = |value: &i64| {
        client.call(0, "read", 0, &json!({ "value": value })).unwrap();
        client.workload.missing_at(0).is_none()
    };
    assert_eq!((-5..=16).filter(is_final).collect::<Vec<_>>(), [-5, -1, 0, 3, 4, 7, 8, 11, 12, 16]);
}
