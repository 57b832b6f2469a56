//! `model check` of a TLA+ module, and `spec check`.

use super::Sandbox;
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
                    temporal  Ends                             skipped\n\
                    never taken: Never\n\
                    model=Count.tla states=13 transitions=17 depth=4 verdict=pass\n";
    assert_eq!((ran.code, ran.out.as_str()), (0, expected));
    assert!(ran.err.contains("Ends"), "{ran:?}");
    let object = sandbox.run("model check Count.tla --json").json();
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
    assert_eq!(
        json!([ran.code, deadlock["name"], deadlock["verdict"]]),
        json!([1, "no-deadlock", "violated"])
    );
    assert_eq!(deadlock["behavior"][4]["count"], "<<2, 2>>");
    assert_eq!(sandbox.run("model check Count.tla --no-deadlock").code, 0);
}

#[test]
fn bad_files_and_flags_are_refused() {
    let sandbox = with_count("");
    write_module(&sandbox, "Bad", "VARIABLE x\nInit == x = <<>>\nNext == x' = x[1]", "INIT Init NEXT Next");
    let ran = sandbox.run("model check Bad.tla");
    assert!(ran.code == 65 && ran.err.starts_with("error: Bad.tla:4:"), "{ran:?}");
    for (line, code) in [
        ("check Missing.tla", 65),
        ("check Count.tla --config Missing.cfg", 65),
        ("check Count.tla --size 3", 64),
        ("check two-phase-commit --config Count.cfg", 64),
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
