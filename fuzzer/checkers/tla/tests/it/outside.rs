//! Files, the environment and chance; and traces that a specification reads itself.

use crate::support::{Memory, gather, setup, told};
use misrule_tla::{Error, Explored, Limits, Setup, Spec};
use std::sync::Arc;

const MODULES: &str = "EXTENDS Integers, Sequences, FiniteSets, TLC, Json, IOUtils, CSV, Randomization";

fn with_file(body: &str, config: &str, text: &str) -> (Result<Explored, Error>, Arc<Memory>) {
    let memory = Arc::new(Memory::default());
    memory.0.lock().unwrap().insert("in".to_owned(), text.to_owned());
    let sources = gather(&[("M", &format!("{MODULES}\n{body}"))], config).unwrap();
    let spec = Spec::load_with(&sources, Setup { outside: memory.clone(), ..setup(None) });
    (spec.and_then(|spec| spec.explore(&Limits { deadlock: false, ..Limits::default() })), memory)
}

#[test]
fn json_is_read_and_written() {
    let body = r#"Read == JsonDeserialize("in")
        ASSUME Read = [list |-> <<1, TRUE, "é">>, time |-> 12, none |-> <<>>]
        ASSUME JsonSerialize("out", Read) /\ JsonDeserialize("out") = Read
        ASSUME ndJsonSerialize("lines", <<{1, 2}, (2 :> "\"")>>)
        ASSUME \A k \in 1..2 : CSVWrite("%2$s;%1$s", <<k, "a">>, "table")
        ASSUME atoi(IOEnv.SIZE) = 5 /\ IOExecTemplate(<<"say", "%s!">>, <<"hi">>).stdout = "say hi!""#;
    let (found, memory) = with_file(body, "", r#"{"list": [1, true, "\u00e9"], "time": 12.75, "none": {}}"#);
    found.unwrap();
    let files = memory.0.lock().unwrap();
    assert_eq!([&files["lines"], &files["table"]], ["[1,2]\n{\"2\":\"\\\"\"}\n", "\"a\";1\n\"a\";2\n"]);
}

#[test]
fn an_effect_happens_once_though_a_counterexample_is_computed_again() {
    let body = r#"VARIABLE n Init == n = 0 Next == CSVWrite("%s", <<n>>, "out") /\ n' = n + 1 Low == n < 2"#;
    let (found, memory) = with_file(body, "INIT Init NEXT Next INVARIANT Low", "");
    assert_eq!(
        (told(&found.unwrap()).as_str(), memory.0.lock().unwrap()["out"].as_str()),
        ("Low: 0 1 2", "0\n1\n")
    );
}

#[test]
fn a_constant_is_drawn_once_and_a_huge_set_is_never_built() {
    let body = r"Some == RandomSubset(7, [1..30 -> SUBSET (1..30)])
        ASSUME Cardinality(Some) = 7 /\ Some = Some /\ RandomSubset(5, 1..3) = 1..3
        ASSUME RandomSubset(1, {}) = {}
        ASSUME RandomSetOfSubsets(9, 2, 1..4) \subseteq SUBSET (1..4)
        VARIABLE n Init == n = 0 Next == \E k \in 1..50 : n' = RandomElement(1..4)";
    assert_eq!(told(&with_file(body, "INIT Init NEXT Next", "").0.unwrap()), "5 states");
}

const TRACED: &str = r#"VARIABLES stock, at
Lines == SelectSeq(ndJsonDeserialize("in"), LAMBDA line : "by" \in DOMAIN line)
Is(what) == at <= Len(Lines) /\ Lines[at].op = what /\ at' = at + 1
Add == Is("add") /\ stock' = stock + Lines[at].by
Take == Is("take") /\ Lines[at].by <= stock /\ stock' = stock - Lines[at].by
Spec == stock = 0 /\ at = 1 /\ [][Add \/ Take]_<<stock, at>>
Queued == [](at <= Len(Lines) => [](TLCGet("queue") = 1 \/ at > Len(Lines)))
Deep == TLCGet("stats").diameter = Len(Lines) + 1"#;

#[test]
fn a_trace_is_refused_at_its_line() {
    let trace = |by| {
        format!(
            "{{\"op\":\"add\",\"by\":2}}\r\n\n{{}}\n\
             {{\"op\":\"take\",\"by\":{by}}}\n{{\"op\":\"add\",\"by\":1}}"
        )
    };
    for acceptance in ["PROPERTY Queued", "POSTCONDITION Deep"] {
        let config = format!("SPECIFICATION Spec {acceptance}");
        assert_eq!(told(&with_file(TRACED, &config, &trace(2)).0.unwrap()), "4 states");
        let obstacle =
            with_file(TRACED, &config, &trace(3)).0.unwrap().counterexample.unwrap().obstacle.unwrap();
        assert_eq!(obstacle.line, Some(("in".to_owned(), 4)), "{acceptance}");
        let text = obstacle.refusal.to_string();
        assert!(
            text.contains("Take got furthest") && text.contains("Lines[at].by is 3\n  stock is 2"),
            "{text}"
        );
    }
}

#[test]
fn a_constraint_that_reads_the_trace_is_blamed_at_its_line() {
    let body = r#"VARIABLE n
        Lines == ndJsonDeserialize("in")
        Spec == n = 0 /\ [][n' \in {n + 1, n + 2}]_n
        OfStep == TLCGet("level") <= Len(Lines) /\ n' = Lines[TLCGet("level")].n
        OfState == n > 0 => TLCGet("level") <= Len(Lines) + 1 /\ n = Lines[TLCGet("level") - 1].n
        Deep == TLCGet("stats").diameter = Len(Lines) + 1"#;
    for constraint in ["ACTION_CONSTRAINT OfStep", "CONSTRAINT OfState"] {
        let config = format!("SPECIFICATION Spec POSTCONDITION Deep {constraint}");
        let found = |last| with_file(body, &config, &format!("{{\"n\":2}}\n{{\"n\":{last}}}")).0.unwrap();
        assert_eq!(told(&found(3)), "3 states");
        let obstacle = found(7).counterexample.unwrap().obstacle.unwrap();
        assert_eq!(obstacle.line, Some(("in".to_owned(), 2)), "{constraint}");
        assert!(obstacle.refusal.to_string().contains(".n is 7"), "{}", obstacle.refusal);
    }
    let bounded = format!(
        "{TRACED} Init == stock = 0 /\\ at = 1  \
         Next == Take \\/ (stock' = -1 /\\ at' = at)  Bound == stock >= 0"
    );
    let config = "INIT Init NEXT Next CONSTRAINT Bound POSTCONDITION Deep";
    let found = with_file(&bounded, config, r#"{"op":"take","by":1}"#).0.unwrap();
    assert_eq!(found.counterexample.unwrap().obstacle.unwrap().refusal.definition, "Take");
}

#[test]
fn a_step_that_a_constraint_forbids_does_not_end_the_trace() {
    let body = format!(r#"{TRACED} Small == stock < 5  End == at = Len(Lines) => TLCSet("exit", TRUE)"#);
    let config = "SPECIFICATION Spec PROPERTY Queued ACTION_CONSTRAINT End CONSTRAINT Small";
    for (by, is_refused) in [(1, false), (9, true)] {
        let trace = format!("{{\"op\":\"add\",\"by\":1}}\n{{\"op\":\"add\",\"by\":{by}}}");
        assert_eq!(with_file(&body, config, &trace).0.unwrap().counterexample.is_some(), is_refused);
    }
}

#[test]
fn an_error_names_the_line_that_lacks_the_field_or_none() {
    let body = format!("{TRACED} Last == at > 1 => Lines[at - 1].ok  Coming == at <= 3 => Lines[at].ok");
    let trace = [r#","ok":true"#, "", r#","ok":true"#].map(|ok| format!(r#"{{"op":"add","by":1{ok}}}"#));
    for (check, start) in
        [("CONSTRAINT Last", "at in:2:"), ("CONSTRAINT Coming", "at in:2:"), ("INVARIANT Last", "\"ok\"")]
    {
        let error =
            with_file(&body, &format!("SPECIFICATION Spec {check}"), &trace.join("\n")).0.unwrap_err();
        assert!(error.message.starts_with(start), "{check}: {error}");
    }
}

#[test]
fn a_step_that_breaks_a_property_names_the_false_conjunct() {
    let body = format!(r"{TRACED} Slow == [][at' > at /\ stock' < stock + 5]_stock");
    let found = with_file(&body, "SPECIFICATION Spec PROPERTY Slow", r#"{"op":"add","by":9}"#).0.unwrap();
    let reason = found.counterexample.unwrap().reason.unwrap().to_string();
    assert!(reason.contains("is false: stock' < stock + 5"), "{reason}");
}

#[test]
fn an_empty_or_damaged_trace_is_an_error() {
    for (text, error) in [
        (" \n", "has no line"),
        ("{}\n{\"op\":", "in:2:6: the JSON is cut off"),
        ("{}\n\n{} {}", "in:3:4: this is not"),
        ("{\"op\":\"add\",\"by\":1}\n\n{\"by\":1}", "at in:3: \"op\" is not in the domain"),
        ("{}\n{\"op\":\"add\",\"by\":true}", "at in:2: a number is needed"),
    ] {
        let found = with_file(TRACED, "SPECIFICATION Spec POSTCONDITION Deep", text).0.unwrap_err();
        assert!(found.message.contains(error), "{found}");
    }
}

#[test]
fn what_draws_or_counts_is_evaluated_once_for_each_use() {
    let body = r"VARIABLE n Init == n = 0 Next == n < 3 /\ Bump = TRUE /\ n' = n + 1";
    let body = format!(
        r"Bump == TRUE Count == TLCSet(1, TLCGet(1) + 1) ASSUME TLCSet(1, 0) Thrice == TLCGet(1) = 3 {body}"
    );
    let found = with_file(&body, "CONSTANT Bump <- Count INIT Init NEXT Next POSTCONDITION Thrice", "").0;
    assert_eq!(told(&found.unwrap()), "4 states");
    let rare = r"VARIABLES n, x Init == n = 0 /\ x = 0 Zero == x = 0
        Rare == IF RandomElement(1..20) > 1 THEN 0 ELSE n
        Next == n < 300 /\ n' = n + 1 /\ x' = Rare
        ASSUME Cardinality(RandomSubset(5, RandomSubset(2, 1..100))) = 2";
    assert!(with_file(rare, "INIT Init NEXT Next INVARIANT Zero", "").0.unwrap().counterexample.is_some());
}
