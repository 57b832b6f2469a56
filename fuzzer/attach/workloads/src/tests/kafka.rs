//! Logs.

use super::{Client, breaks, keyed};
use misrule_world::Answer;
use serde_json::{Value, json};

/// The argument of a poll that goes on behind what the client has read.
const ONWARD: u32 = 2;

fn send(client: &mut Client, node: u8, message: u16, offset: u64) -> Result<Answer, String> {
    client.call(node, "send", keyed(0, message), &json!({ "offset": offset }))
}

fn poll(client: &mut Client, node: u8, from: u32, messages: &Value) -> Result<Answer, String> {
    client.call(node, "poll", from, &json!({ "msgs": { "0": messages } }))
}

/// A log with message 7 at offset 0 and 8 at 2. The send of 9 has no answer.
fn kafka() -> Client {
    let mut client = Client::new("kafka");
    assert!(send(&mut client, 0, 7, 0).is_ok() && send(&mut client, 0, 8, 2).is_ok());
    assert_eq!(client.ask(0, "send", keyed(0, 9)), json!({ "type": "send", "key": "0", "msg": 9 }));
    client
}

#[test]
fn logs_keep_their_messages_in_order() {
    for (messages, expected) in [
        (json!([[0, 7], [2, 8], [5, 9]]), Ok(Answer::Number(3))),
        (json!([[0, 7]]), Ok(Answer::Number(1))),
        (json!([]), Ok(Answer::Number(0))),
        (Value::Null, Ok(Answer::Number(0))),
        (json!([[2, 8]]), breaks("polls-skip-nothing")),
        (json!([[0, 7], [3, 9]]), breaks("polls-skip-nothing")),
        (json!([[2, 8], [0, 7]]), breaks("polls-are-in-order")),
        (json!([[0, 8]]), breaks("offsets-are-unique")),
        (json!([[0, 7], [1, 7]]), breaks("messages-appear-once")),
        (json!([[0, 7], [1, 10]]), breaks("messages-were-sent")),
        (json!([7]), breaks("replies-are-well-formed")),
    ] {
        assert_eq!(poll(&mut kafka(), 1, 0, &messages), expected, "{messages}");
    }
    assert!(kafka().call(0, "poll", 0, &json!({ "msgs": null })).is_ok());
    let mut client = kafka();
    assert!(poll(&mut client, 1, 0, &json!([[0, 7], [2, 8], [5, 9]])).is_ok());
    assert_eq!(poll(&mut client, 1, ONWARD, &json!([[5, 9]])), breaks("polls-are-in-order"));
    assert_eq!(client.call(0, "send", keyed(1, 11), &json!({ "offset": 4 })), Ok(Answer::Number(4)));
    assert_eq!(send(&mut client, 0, 10, 4), breaks("polls-skip-nothing"), "nobody will read it");
}

#[test]
fn sends_through_one_node_get_increasing_offsets() {
    assert_eq!(send(&mut kafka(), 0, 10, 1), breaks("sends-are-in-order"));
    assert_eq!(send(&mut kafka(), 1, 10, 1), Ok(Answer::Number(1)));
    assert_eq!(send(&mut kafka(), 1, 10, 2), breaks("offsets-are-unique"));
    let mut client = kafka();
    assert!(send(&mut client, 0, 10, 4).is_ok());
    assert!(client.hear(0, "send", keyed(0, 9), &json!({ "offset": 3 })).is_ok(), "the two overlapped");
}

#[test]
fn a_send_that_failed_is_in_no_log() {
    let all = json!([[0, 7], [2, 8], [3, 9]]);
    let mut client = kafka();
    client.refuse("send", keyed(0, 9));
    assert_eq!(client.workload.final_check(), None);
    assert_eq!(poll(&mut client, 0, 0, &all), breaks("messages-were-sent"));
    let mut client = kafka();
    assert!(poll(&mut client, 0, 0, &all).is_ok());
    client.refuse("send", keyed(0, 9));
    assert_eq!(client.workload.final_check().unwrap().property, "messages-were-sent");
}

#[test]
fn polls_begin_where_the_node_has_been() {
    let from = |client: &mut Client, node, argument| client.ask(node, "poll", argument)["offsets"].clone();
    let mut client = kafka();
    assert!((0..4).all(|argument| from(&mut client, 0, argument) == json!({ "0": 0, "1": 0 })));
    assert!(poll(&mut client, 0, 0, &json!([[0, 7], [2, 8]])).is_ok());
    client.ask(0, "commit", 0);
    assert!(client.call(0, "committed", 0, &json!({ "offsets": { "0": 2 } })).is_ok());
    assert_eq!([0, 1, 2, 3].map(|argument| from(&mut client, 0, argument)["0"].clone()), [0, 2, 3, 3]);
    assert_eq!(from(&mut client, 1, ONWARD)["0"], 0, "another node may be behind");
}

#[test]
fn a_committed_offset_passes_over_no_message_that_is_not_processed() {
    let listed = |client: &mut Client, offset: i64| {
        client.call(1, "committed", 0, &json!({ "offsets": { "0": offset } })).map(drop)
    };
    let mut client = kafka();
    let commit = client.invocation(0, "commit", 0);
    assert_eq!(client.workload.request(commit), None, "the client has read nothing");
    assert_eq!([-1, 0].map(|offset| listed(&mut client, offset)), [Ok(()), Ok(())]);
    assert_eq!(listed(&mut client, 1), breaks("commits-were-asked-for"));
    assert!(poll(&mut client, 0, 0, &json!([[0, 7]])).is_ok());
    assert_eq!(client.ask(0, "commit", 0)["offsets"], json!({ "0": 0 }));
    assert_eq!([0, 1, 2].map(|offset| listed(&mut client, offset)), [Ok(()), Ok(()), Ok(())]);
    assert_eq!(listed(&mut client, 3), breaks("commits-were-asked-for"));
}

#[test]
fn final_polls_walk_each_log_and_must_return_what_was_acknowledged() {
    let mut client = kafka();
    client.workload.begin_recovery();
    let mut lacks = vec![client.workload.missing_at(0)];
    for (from, messages) in [(0, json!([[0, 7]])), (1, json!([])), (1, json!([[2, 8]]))] {
        assert_eq!(client.ask(0, "poll", 0)["offsets"]["0"], from);
        assert!(client.hear(0, "poll", 0, &json!({ "msgs": { "0": messages } })).is_ok());
        lacks.push(client.workload.missing_at(0));
    }
    let expected = [
        Some("an answer to `poll`"),
        Some("an answer to `poll` for the rest of key 0, after 1 messages"),
        Some("message 8 at offset 2 of key 0: acknowledged, but in no poll"),
        None,
    ];
    assert_eq!(lacks.iter().map(Option::as_deref).collect::<Vec<_>>(), expected);
    assert!(poll(&mut client, 1, 0, &json!([])).is_ok());
    assert_eq!(client.workload.missing_at(1), None, "one node that returns a message is enough");
}

#[test]
fn final_polls_reach_keys_that_are_no_longer_in_use() {
    let mut client = Client::with("kafka", &[("max-writes-per-key", "1")]);
    for message in 1..=40 {
        assert!(send(&mut client, 0, message, 0).is_ok());
    }
    client.workload.begin_recovery();
    // The node has nothing at first, and later only the last key.
    for _ in 0..3 {
        assert!(client.call(0, "poll", 0, &json!({ "msgs": {} })).is_ok());
    }
    for _ in 0..3 {
        assert!(client.call(0, "poll", 0, &json!({ "msgs": { "40": [[0, 40]] } })).is_ok());
    }
    assert!(client.workload.missing_at(0).unwrap().contains("key 0 and 38 more"));
}
