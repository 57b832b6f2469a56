//! `history`: verdicts, explanation, bad input.

use super::Sandbox;
use super::config::saved_in_many_ways;

const STALE: &str = r#"{"process":0,"type":"invoke","f":"write","value":1}
{"process":0,"type":"ok","f":"write"}
{"process":0,"type":"invoke","f":"write","value":2}
{"process":0,"type":"ok","f":"write"}
{"process":1,"type":"invoke","f":"read"}
{"process":1,"type":"ok","f":"read","value":1}
"#;

#[test]
fn a_stale_read_is_not_linearizable_but_sequential() {
    let sandbox = Sandbox::with("stale.jsonl", STALE);
    let ran = sandbox.run("history stale.jsonl --spec register");
    assert_eq!((ran.code, ran.last("verdict"), ran.last("operations")), (1, "fail", "3"), "{ran:?}");
    assert!(ran.out.starts_with("2 of 3 operations can be explained:\n"), "{}", ran.out);
    assert!(ran.out.contains("> line 5-6         process 1: read -> 1\n"), "{}", ran.out);
    assert!(
        ran.out.contains("> fits nowhere: after the operations above, the answer would be 2\n"),
        "{}",
        ran.out
    );
    let ran = sandbox.run("history stale.jsonl --spec register --sequential");
    assert_eq!((ran.code, ran.last("verdict"), ran.last("partitions")), (0, "pass", "1"), "{ran:?}");
}

#[test]
fn a_history_gives_the_same_verdict_however_it_was_saved() {
    let sandbox = Sandbox::new();
    for (how, file) in saved_in_many_ways(&format!("# café\n{STALE}  // the end\n")) {
        std::fs::write(sandbox.0.join("x.jsonl"), file).unwrap();
        let ran = sandbox.run("history x.jsonl --spec Register");
        assert_eq!((ran.code, ran.last("operations")), (1, "3"), "{how}: {ran:?}");
    }
}

#[test]
fn json_is_one_object() {
    let sandbox = Sandbox::with("stale.jsonl", STALE);
    let value = sandbox.run("history stale.jsonl --spec register --json").json();
    let keys: Vec<&String> = value.as_object().unwrap().keys().collect();
    let expected = ["explanation", "file", "operations", "partitions", "seconds", "spec", "steps", "verdict"];
    assert_eq!(keys, expected);
    assert_eq!(value["explanation"]["misplaced"]["operation"], "process 1: read -> 1");
    assert_eq!(value["explanation"]["allowed"][0], "2");
    assert_eq!(value["explanation"]["order"].as_array().unwrap().len(), 2);
    let pass = sandbox.run("history stale.jsonl --spec register --sequential --json").json();
    assert_eq!((&pass["verdict"], pass["explanation"].is_null()), (&"pass".into(), true));
}

#[test]
fn what_is_not_decided_in_the_budget_is_unknown() {
    let sandbox = Sandbox::with("stale.jsonl", STALE);
    let ran = sandbox.run("history stale.jsonl --spec register --steps 1");
    assert_eq!((ran.code, ran.last("verdict")), (2, "unknown"), "{ran:?}");
}

#[test]
fn bad_histories_exit_with_65_and_a_position() {
    let sandbox = Sandbox::new();
    let ask = r#"{"process":0,"type":"invoke","f":"write","value":1}"#;
    for (text, says) in [
        ("", "x.jsonl:1:1: no operations"),
        ("\u{feff}\r\n# nothing\n", "x.jsonl:1:1: no operations"),
        ("{“process”:0}", "replace the typographic quote “"),
        (&format!("{ask}\n```"), "x.jsonl:2:1: expected a JSON object: expected value"),
        (&format!("[\n{ask}"), "x.jsonl:1:1: this bracket is never closed"),
        ("{:type :info, :process :nemesis, :f :kill}", "x.jsonl:1:1: no operations"),
        ("{:type :invoke, :process 0,\n :f :wrote}", "x.jsonl:2:5: expected read, write, found `wrote`"),
        ("hello", "x.jsonl:1:1: expected a JSON object: expected value; the file is neither JSON, EDN"),
        ("\n{\"process\":0", "x.jsonl:2:12: expected a JSON object: EOF"),
        ("[]", "x.jsonl:1:1: no operations"),
        (r#"{"process":"a","type":"ok","f":"read"}"#, "x.jsonl:1:12: expected the client, a whole number"),
        (r#"{"process":0,"f":"read"}"#, "x.jsonl:1:24: expected a field `type`"),
        (
            r#"{"process":0,"type":"done","f":"read"}"#,
            "x.jsonl:1:21: expected `invoke`, `ok`, `fail` or `info`",
        ),
        (r#"{"process":0,"type":"ok","f":"read"}"#, "x.jsonl:1:12: an answer before its question"),
        (&format!("{ask}\n{ask}"), "x.jsonl:2:12: process 0 has an operation open since line 1"),
        (
            &format!("{ask}\n{}", r#"{"process":0,"type":"ok","f":"read"}"#),
            "x.jsonl:2:30: expected the answer to `write` of line 1",
        ),
        (&ask.replace(":1}", ":1.5}"), "x.jsonl:1:50: expected null, a whole number"),
        (&ask.replace(":1}", ":{}}"), "x.jsonl:1:50: expected null, a whole number"),
        (&ask.replace("value", "vlaue"), "x.jsonl:1:50: unknown field `vlaue`"),
        (&ask.replace("write", "wrote"), "x.jsonl:1:34: expected read, write, found `wrote`"),
    ] {
        sandbox.write("x.jsonl", text);
        sandbox.run("history x.jsonl --spec register").expect_err(65, says);
    }
    std::fs::write(sandbox.0.join("x.jsonl"), b"\n{\"\x81").unwrap();
    assert!(sandbox.run("history x.jsonl --spec kv").err.contains("x.jsonl:2:3: expected UTF-8"));
    sandbox.run("history missing.jsonl --spec kv").expect_err(65, "missing.jsonl");
    sandbox.run("history x.jsonl --spec regster").expect_err(64, "(did you mean `register`?)");
}

#[test]
fn both_counts_of_an_explanation_cover_the_same_keys() {
    let sandbox = Sandbox::new();
    let text = "0 :invoke :write [1 5]\n0 :ok :write [1 5]\n\
                0 :invoke :write [2 6]\n0 :ok :write [2 6]\n\
                0 :invoke :read [2 nil]\n0 :ok :read [2 7]\n";
    sandbox.write("history.txt", text);
    let ran = sandbox.run("history history.txt --spec register --independent");
    assert!(ran.out.starts_with("1 of 2 operations of key 2 can be explained:\n"), "{ran:?}");
    let ran = sandbox.run("history history.txt --spec register --independent --sequential");
    assert!(ran.out.starts_with("2 of 3 operations can be explained:\n"), "{ran:?}");
}
