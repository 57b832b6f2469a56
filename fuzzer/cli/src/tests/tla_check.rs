//! `model check` of a TLA+ module, and `spec check`.

use super::Sandbox;
use super::config::saved_in_many_ways;
use serde_json::{Value, json};

/// What the nodes of the toy do, up to a count of `Max`.
const COUNT: &str = r"EXTENDS Naturals
CONSTANT Max
VARIABLES count, last
Init == count = <<0, 0>> /\ last = 0
Take(n, v) == v <= Max /\ count' = [count EXCEPT ![n] = v] /\ last' = n
Never == last > 2 /\ UNCHANGED <<count, last>>
Next == Never \/ \E n \in 1..2 : Take(n, count[n] + 1)
Spec == Init /\ [][Next]_<<count, last>> /\ WF_count(Next)
Typed == last \in 0..2
Small == count[2] < 2
Ends == <>(count[1] = Max)";

/// A mapping that ignores what a node sends.
pub(super) const MAP: &str = r#"EXTENDS Count, Sequences, Misrule
Step(s) == IF s.kind = "deliver" THEN Take(s.node, s.got.args[1]) ELSE Skip
Agrees(s) == count[s.node] = s.now.count"#;

pub(super) fn write_module(sandbox: &Sandbox, name: &str, body: &str, config: &str) {
    sandbox.write(&format!("{name}.tla"), &format!("---- MODULE {name} ----\n{body}\n====\n"));
    sandbox.write(&format!("{name}.cfg"), config);
}

pub(super) fn with_count(config: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    write_module(&sandbox, "Count", COUNT, &format!("CONSTANT Max = 2 SPECIFICATION Spec {config}"));
    sandbox
}

#[test]
fn a_check_counts_states_and_says_what_it_left_out() {
    let sandbox = with_count("INVARIANT Typed PROPERTY Ends CHECK_DEADLOCK FALSE");
    let ran = sandbox.run("model check Count.tla");
    // Each of the four states in which both nodes have counted is there twice, for `last`.
    let expected = "always    Typed                            holds\n\
                    temporal  Ends                             holds\n\
                    never taken: Never\n\
                    model=Count.tla states=13 transitions=17 depth=4 verdict=pass\n";
    assert_eq!((ran.code, ran.out.as_str(), ran.err.as_str()), (0, expected, ""));
    let object = sandbox.run("model check Count.tla --skip-liveness --json").json();
    assert_eq!(json!([object["states"], object["bound"], object["skipped"]]), json!([13, null, ["Ends"]]));
    assert_eq!(object["actions"][0], json!({ "name": "Never", "taken": 0 }));
    let of_rust = sandbox.run("model check two-phase-commit --size 1 --json").json();
    assert!(of_rust.as_object().unwrap().keys().all(|field| object.get(field).is_some()), "{object}");

    let cut = sandbox.run("model check Count.tla --states-max 5 --json");
    let object = cut.json();
    assert_eq!(
        json!([cut.code, object["states"], object["bound"], object["properties"][0]["verdict"]]),
        json!([2, 5, "states", "undecided"])
    );
}

#[test]
fn a_module_and_its_configuration_may_be_saved_in_any_way() {
    let sandbox = Sandbox::new();
    let module = "---- MODULE Word ----\nCONSTANT Given\nVARIABLE w\nInit == w = \"café\"\n\
                  Next == w' = w\nOther == w # Given\n====\n";
    let config = "CONSTANT Given = \"café\"\nINIT Init NEXT Next INVARIANT Other\n";
    for (name, text) in [("Word.tla", module), ("Word.cfg", config)] {
        for (how, file) in saved_in_many_ways(text) {
            sandbox.write("Word.tla", module);
            sandbox.write("Word.cfg", config);
            std::fs::write(sandbox.0.join(name), file).unwrap();
            let ran = sandbox.run("model check Word.tla");
            assert!(ran.code == 1 && ran.out.contains("w = \"café\""), "{name}, {how}: {ran:?}");
        }
    }
}

#[test]
fn a_counterexample_names_actions_and_changed_variables() {
    let sandbox = with_count("");
    sandbox.write("other/Small.cfg", "CONSTANT Max = 2 INIT Init NEXT Next INVARIANTS Typed Small");
    let ran = sandbox.run("model check Count.tla --config other/Small.cfg");
    let expected = [
        "always    Typed                            undecided",
        "always    Small                            violated",
        "     0  (initial state)",
        "          count = <<0, 0>>",
        "          last = 0",
        "     1  Take(2, 1)",
        "          count = <<0, 1>>",
        "          last = 2",
        "     2  Take(2, 2)",
        "          count = <<0, 2>>",
        "always    no-deadlock                      undecided",
    ];
    assert_eq!(ran.out.lines().take(expected.len()).collect::<Vec<_>>(), expected);
    assert_eq!((ran.code, ran.last("verdict")), (1, "fail"));
    let small = &sandbox.run("model check Count.tla --config other/Small.cfg --json").json()["properties"][1];
    assert_eq!(small["path"], json!(["Take(2, 1)", "Take(2, 2)"]));
    assert_eq!(small["behavior"][2], json!({ "count": "<<0, 2>>", "last": "2" }));
}

#[test]
fn a_deadlock_fails_unless_that_is_turned_off() {
    let sandbox = with_count("");
    let ran = sandbox.run("model check Count.tla --json");
    let deadlock = &ran.json()["properties"][0];
    assert!(
        ran.code == 1 && deadlock["name"] == "no-deadlock" && deadlock["verdict"] == "violated",
        "{ran:?}"
    );
    assert_eq!(deadlock["behavior"][4]["count"], "<<2, 2>>");
    assert_eq!(sandbox.run("model check Count.tla --no-deadlock").code, 0);
}

#[test]
fn a_cycle_is_shown_and_what_is_not_checked_is_no_pass() {
    let sandbox = Sandbox::new();
    let body =
        "VARIABLE on\nNext == on' = ~on\nSpec == on = FALSE /\\ [][Next]_on /\\ WF_on(Next)\nRests == <>[]on";
    write_module(&sandbox, "Blink", body, "SPECIFICATION Spec PROPERTY Rests");
    let ran = sandbox.run("model check Blink.tla");
    ran.expect_out(1, "     2  Next\n          on = FALSE\n        (this is state 0 again");
    assert_eq!(sandbox.run("model check Blink.tla --json").json()["properties"][1]["cycle"], 0);
    let sampled = sandbox.run("model check Blink.tla --simulate 3 --depth 4");
    assert_eq!((sampled.code, sampled.last("behaviors"), sampled.last("states")), (2, "3", "15"));
    assert!(sampled.err.contains("Rests is not checked whole"), "{sampled:?}");
    assert_eq!(sandbox.run("model check Blink.tla --simulate 3 --skip-liveness").code, 0);
}

#[test]
fn a_specification_writes_and_runs_nothing_without_trust() {
    for effect in [r#"JsonSerialize("made", 1)"#, r#"IOExec(<<"touch", "made">>).exitValue = 0"#] {
        let sandbox = Sandbox::new();
        write_module(&sandbox, "Effect", &format!("EXTENDS Json, IOUtils\nASSUME {effect}"), "");
        write_module(&sandbox, "Look", "EXTENDS Json\nASSUME JsonDeserialize(\"made\") = 1", "");
        let is_made = || !sandbox.run("model check Look.tla").err.contains("cannot read made");
        let refused = sandbox.run("model check Effect.tla");
        assert!(refused.code == 65 && refused.err.contains("--trust") && !is_made(), "{refused:?}");
        assert!(sandbox.run("model check Effect.tla --trust").code == 0 && is_made());
    }
}

#[test]
fn a_search_stops_at_its_memory_limit() {
    let sandbox = Sandbox::new();
    let body =
        "EXTENDS Naturals\nVARIABLE x\nInit == \\E n \\in 1..500 : x = n..n + 20000\nNext == UNCHANGED x";
    write_module(&sandbox, "Fat", body, "INIT Init NEXT Next");
    let ran = sandbox.run("model check Fat.tla --memory 64M --workers 1 --json");
    assert_eq!(json!([ran.code, ran.json()["bound"]]), json!([2, "memory"]), "{ran:?}");
}

#[test]
fn a_trace_is_followed_with_the_mapping_of_campaigns() {
    let sandbox = with_mapping(MAP, 2);
    let step = |count| {
        format!(r#"{{"kind":"deliver","node":2,"got":{{"args":[{count}]}},"view":{{"count":{count}}}}}"#)
    };
    let check = |text: &str| {
        sandbox.write("run.ndjson", text);
        sandbox.run("model check Map.tla --trace run.ndjson")
    };
    for end in ["\n", "\r\n\r\n", "\r"] {
        let ran = check(&format!("\u{feff}{}{end}{}", step(1), step(2)));
        assert_eq!((ran.code, ran.last("steps")), (0, "2"), "{ran:?}");
    }
    let refused = check(&format!("{}\n\n{}\n", step(1), step(3)));
    assert!(refused.code == 1 && refused.out.starts_with("run.ndjson:3: "), "{refused:?}");
    assert!(refused.out.contains("in Take, is false: v <= Max\n  v is 3"), "{refused:?}");
    assert_eq!(check(r#"{"view":{"count":0}}"#).code, 2, "no action was taken");
    for (text, error) in [
        (" \n", "run.ndjson: the trace has no step"),
        (&format!("{}\n{}", step(1), &step(2)[..20]), "run.ndjson:2:20: the JSON is cut off"),
        ("[1]", "run.ndjson:1:1: a step must be a JSON object"),
        (r#"{"node":0}"#, "run.ndjson:1:1: \"node\" must be"),
        (r#"{"kind":"deliver"}"#, "run.ndjson:1: this step cannot be followed: Map.tla:3:"),
    ] {
        check(text).expect_err(65, error);
    }
}

#[test]
fn a_check_of_nothing_is_no_pass() {
    let sandbox = with_count("");
    write_module(&sandbox, "Void", "VARIABLE x\nInit == x \\in {}\nNext == x' = x", "INIT Init NEXT Next");
    assert_eq!(sandbox.run("model check Void.tla").code, 2);
    for line in [r#"{"event":{"name":"Take"}}"#, r#"{"kind":"local","evnt":"Take"}"#] {
        sandbox.write("run.ndjson", &format!("{}\n{line}", r#"{"event":"Take","args":[1,1]}"#));
        sandbox.run("model check Count.tla --trace run.ndjson").expect_err(65, "run.ndjson:2:1: ");
    }
}

#[test]
fn a_pass_that_says_little_has_a_warning() {
    let sandbox = Sandbox::with("run.ndjson", "1\n2\n");
    let body = r#"EXTENDS Naturals, Sequences, TLC, Json
VARIABLE n
Init == n = 0
Next == n < 2 /\ n' = ndJsonDeserialize("run.ndjson")[n + 1]
Start == n = 0
Small == n < 3
Ends == TLCGet("diameter") = 3"#;
    for (config, warnings) in [
        ("", &["nothing to check", "gets stuck"][..]),
        ("INVARIANT Small", &["gets stuck"]),
        ("PROPERTY Start POSTCONDITION Ends", &["Start is only about the initial states"]),
        ("POSTCONDITION Ends", &[]),
    ] {
        write_module(&sandbox, "Read", body, &format!("INIT Init NEXT Next {config}"));
        let ran = sandbox.run("model check Read.tla --no-deadlock");
        assert_eq!((ran.code, ran.err.lines().count()), (0, warnings.len()), "{ran:?}");
        assert!(warnings.iter().all(|warning| ran.err.contains(warning)), "{ran:?}");
    }
}

#[test]
fn bad_files_and_flags_are_refused() {
    let sandbox = with_count("");
    write_module(&sandbox, "Bad", "VARIABLE x\nInit == x = <<>>\nNext == x' = x[1]", "INIT Init NEXT Next");
    let ran = sandbox.run("model check Bad.tla");
    assert!(ran.code == 65 && ran.err.starts_with("error: Bad.tla:4:"), "{ran:?}");
    sandbox.run("model check Count").expect_err(64, "the TLA+ module is `Count.tla`");
    for (line, code) in [
        ("check Missing.tla", 65),
        ("check Count.tla --config Missing.cfg", 65),
        ("check Count.tla --size 3", 64),
        ("check two-phase-commit --config Count.cfg", 64),
        ("check two-phase-commit --trust", 64),
        ("check Count.tla --depth 5", 64),
        ("check Count.tla --workers 0", 64),
        ("check Count.tla --trace missing.ndjson", 65),
        ("graph Count.tla", 64),
    ] {
        assert_eq!(sandbox.run(&format!("model {line}")).code, code, "{line}");
    }
}

const SPEC_CHECK: &str =
    "spec check toy --spec Map.tla --set safe=on --faults none --executions 3 --steps 30";

fn with_mapping(body: &str, max: u32) -> Sandbox {
    let sandbox = with_count("");
    write_module(&sandbox, "Map", body, &format!("CONSTANT Max = {max} SPECIFICATION Spec"));
    sandbox
}

/// The lies of one kind that were tried, and those that went unnoticed.
fn lies(object: &Value, verb: &str, subject: &str) -> [u64; 2] {
    let mut kinds = object["kinds"].as_array().unwrap().iter();
    let kind = kinds.find(|kind| kind["verb"] == verb && kind["subject"] == subject);
    ["tried", "unnoticed"]
        .map(|field| kind.unwrap_or_else(|| panic!("{subject}: {object}"))[field].as_u64().unwrap())
}

#[test]
fn a_mended_mapping_notices_what_a_loose_one_misses() {
    let line = format!("{SPEC_CHECK} --tries 5 --json");
    let sandbox = with_mapping(MAP, 100);
    let loose = sandbox.run(&line);
    let object = loose.json();
    assert_eq!(json!([loose.code, object["followed"]]), json!([0, object["steps"]]));
    assert_eq!(lies(&object, "change", "now.count"), [5, 0]);
    assert_eq!(lies(&object, "change", "got Low.args[1]"), [5, 0]);
    for (verb, subject) in [("add", "sent Low"), ("drop", "sent Low"), ("change", "sent Low.to")] {
        assert_eq!(lies(&object, verb, subject), [5, 5], "{verb} {subject}");
    }
    assert_eq!(sandbox.run(&line).out, loose.out);
    assert_ne!(sandbox.run(&format!("{line} --seed 2")).json()["kinds"], object["kinds"]);
    let text = sandbox.run(SPEC_CHECK).out;
    let (noticed, missed) = text.split_once("not always noticed").unwrap();
    assert!(noticed.contains("  change now.count (20)\n") && missed.contains("  add sent Low "), "{text}");

    let mended = format!(r"{MAP} /\ Len(s.sent) = 1 /\ s.sent[1].to = 3 - s.node");
    let object = with_mapping(&mended, 100).run(&line).json();
    for (verb, subject) in [("add", "sent Low"), ("drop", "sent Low"), ("change", "sent Low.to")] {
        assert_eq!(lies(&object, verb, subject), [5, 0], "{verb} {subject}");
    }
}

#[test]
fn a_false_view_is_also_in_views() {
    let sandbox = with_mapping(&MAP.replace("s.now", "s.views[s.node]"), 100);
    assert_eq!(lies(&sandbox.run(&format!("{SPEC_CHECK} --json")).json(), "change", "now.count"), [20, 0]);
}

#[test]
fn samples_are_printed_also_if_the_mapping_refuses_or_errs_at_once() {
    let sample = "[kind |-> \"deliver\", node |-> 2, name |-> \"Low\"";
    let refused = with_mapping(MAP, 0).run(SPEC_CHECK);
    assert_eq!((refused.code, refused.last("verdict")), (1, "fail"));
    for part in [sample, "refused: 3 of 3 executions", "is false: v <= Max"] {
        assert!(refused.out.contains(part), "{part}: {refused:?}");
    }
    let sandbox = with_mapping(&MAP.replace("s.now.count", "s.now.typo"), 100);
    let erring = sandbox.run(SPEC_CHECK);
    assert!(erring.code == 65 && erring.err.starts_with("error: Map.tla:4:"), "{erring:?}");
    // The mapping never mentions `sent`.
    assert!(erring.out.contains(sample) && erring.out.contains("sent |-> <<["), "{erring:?}");
    let object = sandbox.run(&format!("{SPEC_CHECK} --json")).json();
    assert_eq!(json!([object["code"], object["stopped"][0]["reason"]]), json!([65, "error"]));
    assert!(object["samples"].as_array().unwrap().len() >= 3, "{object}");
}

#[test]
fn an_inconclusive_execution_is_no_pass() {
    let body = "EXTENDS Count, Misrule\nStep(s) == \\E v \\in 1..300 : Take(1, v)";
    let ran = with_mapping(body, 300).run(&format!("{SPEC_CHECK} --no-samples"));
    assert_eq!((ran.code, ran.last("verdict"), ran.last("falsified")), (2, "unknown", "0"));
    assert!(ran.out.starts_with("inconclusive: 3 of 3 executions"), "{ran:?}");
}
