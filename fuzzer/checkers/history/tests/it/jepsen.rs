//! Jepsen's formats: what is read, what is refused, what is written.

#![allow(clippy::unwrap_used, reason = "a test may panic")]

use crate::common::{Draw, small_history};
use misrule_history::jepsen::{Format, Recorded, find_pair, split_pairs, to_edn, value};
use misrule_history::specifications::Named;
use misrule_history::{History, Limits, Order, Outcome, Value, Verdict};

const EDN: &str = r#"; a comment
#jepsen.history.Op{:index 0, :time 1, :type :invoke, :process 0, :f :cas, :value [nil "a\"é"]}
{:type :info, :process :nemesis, :f [:start 1], :value {"n1" #{"n2"}, :rate 1/2, :x ##NaN}}
{:type :fail, :process 0, :f :cas, :value [nil "a\"é"], #_ #_ :value 1
 :error [#object[java.net.Socket 0x1f "Socket[addr=}"] #"[\"(" \] \" \\ \é \newline #'a/b #<Foo [x) <y> a->b>]
 :exception #error {:cause "a
b" :via [{:type java.io.IOException :at [a.B$c invoke "B.java" -2]}] :data #:a{:b ^:m c #inst "2020" 1.5M}}}
{:type :invoke :process 1 :f :read}{:type :ok :process 1 :f :read :value 7N}
"#;

const TEXT: &str = "0\t:invoke\t:cas\t[nil \"a\\\"é\"]\n:nemesis\t:info\t:start\t{\"n1\" #{\"n2\"}}\n\
                    0\t:fail\t:cas\t[nil \"a\\\"é\"]\tERROR: can't \"serialize\n  Hint: retry ]\n\
                    1 :invoke :read nil\n1\t:ok\t:read\t7\n";

const JSON: &str = r#"[{"type":"invoke","process":0,"f":"cas","value":[null,"a\"é"],"time":1.5},
{"type":"info","process":"nemesis","f":"start","value":{"n1":["n2"]}},
{
  "type": "fail", "process": 0, "f": "cas", "error": {"code": 22}
},
{"type":"invoke","process":1,"f":"read"},{"type":"ok","process":1,"f":"read","value":7}]"#;

fn history(text: &str) -> History {
    Recorded::read(text, None).unwrap_or_else(|error| panic!("{error}\n{text}")).history
}

#[test]
fn every_format_gives_the_same_operations() {
    let (vector, list) = (format!("[{EDN}]"), format!("(\n{EDN})"));
    let lines = JSON[1..JSON.len() - 1].replace("},\n", "}\n");
    for (text, format) in [
        (EDN, Format::Edn),
        (&vector, Format::Edn),
        (&list, Format::Edn),
        (TEXT, Format::Text),
        (JSON, Format::Json),
        (&lines, Format::Json),
    ] {
        for text in [text.to_owned(), format!("# a title\r\n{}", text.replace('\n', "\r\n"))] {
            let recorded = Recorded::read(&text, None).unwrap_or_else(|error| panic!("{error}\n{text}"));
            let operations = recorded.history.operations();
            let shown: Vec<String> = operations.iter().map(ToString::to_string).collect();
            assert_eq!(shown, [r#"process 0: cas [null,"a\"é"] -> fail"#, "process 1: read -> 7"], "{text}");
            assert!(matches!(operations[0].outcome, Outcome::Failed { error: Some(_) }));
            assert_eq!(recorded.format, format);
        }
    }
}

#[test]
fn events_are_numbered_by_line_unless_they_share_one() {
    for (text, is_by_line, event, position) in
        [(TEXT, true, 6, (6, 13)), (EDN, false, 5, (8, 74)), (JSON, false, 5, (6, 86))]
    {
        let recorded = Recorded::read(text, None).unwrap();
        assert_eq!(
            (recorded.is_by_line, recorded.history.operations()[1].returned),
            (is_by_line, Some(event))
        );
        assert_eq!(recorded.position(event, "value"), position);
    }
}

#[test]
fn values_are_equal_if_they_are_in_clojure() {
    for (a, b) in [
        ("{:a 1, :b [2]}", "{:b (2) :a 1}"),
        ("#{1 2}", "#{2 1}"),
        (":x", "\"x\""),
        ("nil", "null"),
        ("+5", "5N"),
    ] {
        assert_eq!(value(a).unwrap(), value(b).unwrap());
    }
    for (a, b) in [
        ("1", "1.0"),
        ("#{1}", "[1]"),
        ("{1 2}", "{1 \"2\"}"),
        ("#uuid \"a\"", "#uuid \"b\""),
        ("1", "\"1\""),
    ] {
        assert_ne!(value(a).unwrap(), value(b).unwrap());
    }
    assert_eq!([value(""), value("1 2"), value("[1"), value("]")], [None, None, None, None]);
}

#[test]
fn errors_have_a_position() {
    let ask = "{:type :invoke, :process 0, :f :read, :index 5}";
    for (text, says) in [
        (format!("[{ask}"), "line 1, column 1: this bracket is never closed"),
        (format!("{ask}\n{{:type :ok"), "line 2, column 1: this event is never closed"),
        (format!("{ask}\n{{:error [\"a]}}"), "line 2, column 10: this string is never closed"),
        (format!("{ask}\n{{:error [1}}"), "line 2, column 11: expected `]`, found `}`"),
        (format!("{ask}\n{{:type}}"), "line 2, column 7: expected a value, found `}`"),
        (format!("{ask}\n{{:type :ok\n{ask}"), "line 3, column 1: expected a keyword or `}`"),
        (format!("{ask} 5"), "line 1, column 49: expected an event"),
        (format!("\n{ask}\n{ask}"), "line 3, column 26: process 0 has an operation open since line 2"),
        (
            format!("{ask}\n{{:type :ok :process 0 :f :cas}}"),
            "line 2, column 26: expected the answer to `read` of line 1",
        ),
        (format!("{ask}\n{{:type :ok :process 0 :index 4}}"), "line 2, column 30: index 4 follows index 5"),
        (ask.replace(":invoke", ":ok"), "line 1, column 22: an answer before its question"),
        (ask.replace(":invoke", ":done"), "line 1, column 8: expected `invoke`, `ok`"),
        (ask.replace('0', ":a"), "line 1, column 26: expected the client"),
        (ask.replace(":index", ":f"), "line 1, column 42: field `f` occurs twice"),
        (ask.replace(":f ", ":g "), "line 1, column 1: expected a field `f`"),
        (
            ask.replace(":index 5", &format!(":value {}{}", "[".repeat(9_999), "]".repeat(9_999))),
            "nested more than",
        ),
        ("0\t:invoke\t:read\tnil\nhello".to_owned(), "line 2, column 1: expected an event"),
        ("0\t:invoke\t:read".to_owned(), "line 1, column 16: expected a value, found the end"),
        (
            "[{\"type\":\"ok\",\n \"é\" 1}]".to_owned(),
            "line 2, column 6: expected a JSON object: expected `:`",
        ),
        (r#"{"process":0,"type":"invoke","f":"put","kye":1,"value":1}"#.to_owned(), "unknown field `kye`"),
        (r#"{"process":0,"type":"invoke","f":"write","input":1}"#.to_owned(), "unknown field `input`"),
    ] {
        let error = Recorded::read(&text, None).unwrap_err().to_string();
        assert!(error.contains(says), "{says}: {error}");
    }
}

#[test]
fn damaged_texts_cause_no_panic() {
    let mut draw = Draw::new(1);
    let pieces =
        ["\"", "{", "}", "[", ")", "#", "#_", "#<", "^", "\\", "é", "\0", "\n", ";", "\u{a0}", "#a", ""];
    for text in [EDN, TEXT, JSON] {
        for (at, c) in text.char_indices() {
            let piece = pieces[draw.below(pieces.len() as u64) as usize];
            for damaged in [
                format!("{}{piece}", &text[..at]),
                format!("{}{piece}{}", &text[..at], &text[at + c.len_utf8()..]),
            ] {
                match Recorded::read(&damaged, None) {
                    Ok(recorded) => {
                        let mut lines = recorded
                            .history
                            .operations()
                            .iter()
                            .map(|it| recorded.position(it.invoked, "value").0);
                        assert!(lines.all(|line| line <= damaged.lines().count()));
                    }
                    Err(error) => assert!(error.line <= damaged.split('\n').count(), "{error}"),
                }
            }
        }
    }
}

#[test]
fn pairs_are_told_from_values_that_are_lists() {
    let has_pairs = |calls: &[&str]| {
        let lines: Vec<String> =
            calls.iter().zip(0..).map(|(call, process)| format!("{process} :invoke {call}")).collect();
        find_pair(&history(&lines.join("\n"))).is_some()
    };
    assert!(has_pairs(&[":write [1 2]", ":read [1 nil]"]));
    assert!(has_pairs(&[":write [1 2]", ":cas [1 [2 3]]"]));
    assert!(has_pairs(&[":txn [1 [[:read :x nil]]]"]));
    assert!(!has_pairs(&[":write [1 2]", ":read nil", ":cas [nil [2 3]]"]));
    assert!(!has_pairs(&[":cas [1 2]"]));
    assert!(!has_pairs(&[":txn [[:r :x nil] [:w :x 1]]"]));
    let misfit = split_pairs(&mut history("0 :invoke :read [1 nil]\n0 :ok :read [2 5]")).unwrap_err();
    assert_eq!(misfit.to_string(), "event 2: `read` answers a pair of the key 1 and a value, found [2,5]");
}

#[test]
fn exported_histories_keep_their_verdict() {
    let verdict = |named: Named, history: &History| {
        let limits = Limits { stop_after_steps: 100_000, expired: &mut || false };
        named.check(history, Order::RealTime, limits).unwrap().verdict
    };
    for named in Named::ALL {
        let mut failures = 0;
        for seed in 0..200 {
            let original = small_history(&mut Draw::new(seed), named);
            let exported = to_edn(&original, Some(named));
            let mut again = history(&exported.text);
            if exported.is_independent {
                split_pairs(&mut again).unwrap();
            }
            let expected = verdict(named, &original);
            assert_eq!(
                verdict(exported.specification.unwrap(), &again),
                expected,
                "{seed}:\n{}",
                exported.text
            );
            failures += u32::from(expected == Verdict::Fail);
        }
        assert!(failures > 10, "{named:?}: {failures}");
    }
}

#[test]
fn an_export_follows_jepsens_conventions() {
    let mut store = History::new();
    let cas = Value::List(vec![1.into(), 2.into()]);
    for (function, key, argument, outcome) in [
        ("put", 0, 1.into(), Outcome::Unknown),
        ("cas", 0, cas, Outcome::Ok(Value::Bool(true))),
        ("get", 1, Value::Nil, Outcome::Ok(Value::Nil)),
    ] {
        store.invoke(0, function, Some(key.into()), argument).unwrap();
        store.complete(0, outcome).unwrap();
    }
    let expected = "\
{:index 0, :type :invoke, :process 1, :f :write, :value [1 :unset]}
{:index 1, :type :ok, :process 1, :f :write, :value [1 :unset]}
{:index 2, :type :invoke, :process 0, :f :write, :value [0 1]}
{:index 3, :type :invoke, :process 2, :f :cas, :value [0 [1 2]]}
{:index 4, :type :ok, :process 2, :f :cas, :value [0 [1 2]]}
{:index 5, :type :invoke, :process 2, :f :read, :value [1 nil]}
{:index 6, :type :ok, :process 2, :f :read, :value [1 :unset]}
{:index 7, :type :info, :process 0, :f :write, :value [0 1]}
";
    assert_eq!(to_edn(&store, Some(Named::KeyValue)).text, expected);
    let transaction = "\
{:index 0, :type :invoke, :process 0, :f :txn, :value [[:append 1 2] [:r 1 nil]]}
{:index 1, :type :ok, :process 0, :f :txn, :value [[:append 1 2] [:r 1 [2]]]}
";
    assert_eq!(to_edn(&history(transaction), None).text, transaction);
}
