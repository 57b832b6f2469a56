//! TLC wrote the files in `samples/`, for `Relay.tla` with `Node = {a, b}` and for a counter. Only lines
//! with a path or an address are removed. `without-arguments.txt` and `states.json` are from TLC 2.18,
//! and the others from 2.20.

use super::{Behavior, Language, read};
use misrule_world::Rng;

const INVARIANT: &str = include_str!("samples/invariant.txt");
const GRAPH: &str = include_str!("samples/invariant.json");

const OWN_TLA: &str = "always    no-deadlock                      holds
temporal  Served                           violated
     0  (initial state)
          holder = \"nobody\"
          waiting = {}
     1  Receive(1 :> 2) > Ask(\"a\")
          waiting = {\"a\"}
     2  (no named action)
          waiting = {}
        (this is state 0 again; the steps from there repeat forever)
model=Lock.tla states=12 transitions=20 depth=3 verdict=fail
";

const OWN_RUST: &str = "always    one-holder                       violated
     0  (initial state)
          1.holds = true
          in doubt =
     1  Pass { to: 1 }
          2.holds = true
          in doubt is gone
always    other                            violated
     0  (initial state)
model=lock states=12 transitions=20 depth=3 verdict=fail
";

const ITF: &str = r##"{"#meta": {"format": "ITF"}, "vars": ["m::x"], "loop": 0, "states": [
    {"#meta": {"index": 0}, "mbt::actionTaken": "init", "m::x": {"#bigint": "0"}},
    {"#meta": {"index": 1}, "mbt::actionTaken": "grow", "mbt::nondetPicks": {},
     "m::x": {"#bigint": "1"}}]}"##;

fn actions(behavior: &Behavior) -> Vec<&str> {
    behavior.states[1..].iter().map(|state| state.action.as_str()).collect()
}

/// Each state as `name=value` pairs, without white space.
fn values(behavior: &Behavior) -> Vec<String> {
    let state = |state: &super::State| {
        let fields = state.fields.iter().map(|field| format!("{}={};", field.name, field.value));
        fields.collect::<String>().split_whitespace().collect()
    };
    behavior.states.iter().map(state).collect()
}

fn error(text: &str) -> String {
    read(text).unwrap_err().located(text)
}

#[test]
fn each_mode_of_tlc_gives_the_same_states() {
    let whole = read(INVARIANT).unwrap();
    assert_eq!(actions(&whole), ["Pass(a,b)", "Take", "Pass(b,a)", "Take"]);
    assert_eq!((whole.property.as_deref(), whole.notes.len()), (Some("SomeoneWaits"), 0));
    assert!(whole.states[1].field("wire").unwrap().value.ends_with("(<<a, b>> :> {a}) ] }"));
    let older = include_str!("samples/without-arguments.txt");
    for text in [include_str!("samples/difftrace.txt"), include_str!("samples/simulation.txt"), older] {
        assert_eq!(values(&read(text).unwrap()), values(&whole));
    }
    assert_eq!(actions(&read(older).unwrap())[0], "Pass");
    assert_eq!(values(&read(include_str!("samples/one-variable.txt")).unwrap()), ["x=0;", "x=1;", "x=2;"]);
}

#[test]
fn each_error_of_tlc_is_read_with_what_it_names() {
    for (error, property) in [
        ("Deadlock reached.", Some("no-deadlock")),
        ("Action property Grows is violated.", Some("Grows")),
        ("Temporal property Ends was violated.", Some("Ends")),
        ("Temporal properties Ends and Serves were violated.", Some("Ends and Serves")),
        ("Temporal properties were violated.", None),
    ] {
        let text = INVARIANT.replace("Invariant SomeoneWaits is violated.", error);
        assert_eq!(read(&text).unwrap().property.as_deref(), property);
    }
}

#[test]
fn tlc_s_json_has_the_actions_of_its_text() {
    let graph = read(GRAPH).unwrap();
    assert_eq!(actions(&graph), actions(&read(INVARIANT).unwrap()));
    assert_eq!(values(&graph), values(&read(include_str!("samples/states.json")).unwrap()));
}

#[test]
fn a_loop_is_closed_once_and_stuttering_adds_nothing() {
    let looping = [
        include_str!("samples/loop.txt"),
        include_str!("samples/tool-loop.txt"),
        include_str!("samples/loop.json"),
    ];
    for text in looping {
        let behavior = read(text).unwrap();
        assert_eq!((actions(&behavior).len(), actions(&behavior)[7]), (8, "Take"));
        assert_eq!(values(&behavior)[8], values(&behavior)[4]);
        assert_eq!(behavior.notes, ["the behavior ends in a loop, which is followed once"]);
    }
    for text in [include_str!("samples/stuttering.txt"), include_str!("samples/stuttering.json")] {
        assert_eq!(actions(&read(text).unwrap()), ["Pass(a,b)"]);
    }
}

#[test]
fn of_several_counterexamples_the_first_is_read() {
    let twice = read(&format!("{INVARIANT}{}", include_str!("samples/loop.txt"))).unwrap();
    assert_eq!(values(&twice), values(&read(INVARIANT).unwrap()));
    assert!(twice.notes[0].ends_with("this follows the first, which violates SomeoneWaits"));
    assert!(read(OWN_RUST).unwrap().notes[0].ends_with("which violates one-holder"));
}

#[test]
fn the_text_of_model_check_shows_only_changes() {
    let tla = read(OWN_TLA).unwrap();
    assert_eq!(values(&tla)[1], "holder=\"nobody\";waiting={\"a\"};");
    assert_eq!([tla.states[1].action_name(), tla.states[2].action_name()], [Some("Ask"), None]);
    assert_eq!((tla.language, tla.notes.len()), (Some(Language::Tla), 1));
    let rust = read(OWN_RUST).unwrap();
    assert_eq!(values(&rust), ["1.holds=true;indoubt=;", "1.holds=true;2.holds=true;"]);
    assert_eq!((rust.language, rust.states[1].action_name()), (Some(Language::Rust), Some("Pass")));
}

#[test]
fn earlier_releases_printed_only_actions() {
    let text = "always    p   violated\n     1  Send(0)\n     2  Receive(1)\nmodel=m states=3 verdict=fail\n";
    let json = r#"{"model": "m", "properties": [{"name": "p", "verdict": "violated",
        "path": ["Send(0)", "Receive(1)"]}]}"#;
    for behavior in [read(text).unwrap(), read(json).unwrap()] {
        assert_eq!((actions(&behavior), behavior.has_values()), (vec!["Send(0)", "Receive(1)"], false));
    }
}

#[test]
fn only_a_trace_that_is_marked_as_ok_is_no_counterexample() {
    for (meta, is_sound) in [("", false), (r#""status": "violation""#, false), (r#""status": "ok""#, true)] {
        let trace =
            format!(r##"{{"#meta": {{{meta}}}, "vars": ["x"], "states": [{{"x": 0}}, {{"x": 1}}]}}"##);
        assert_eq!(read(&trace).unwrap().is_sound, is_sound, "{meta}");
    }
}

#[test]
fn itf_names_actions_in_a_variable() {
    let behavior = read(ITF).unwrap();
    assert_eq!((actions(&behavior), behavior.notes.len()), (vec!["grow"], 1));
    assert_eq!(values(&behavior)[1], r##"m::x={"#bigint":"1"};"##);
}

#[test]
fn pasting_changes_nothing() {
    for text in [INVARIANT, include_str!("samples/tool-loop.txt"), OWN_TLA, OWN_RUST] {
        let unindented = text.lines().map(str::trim_start).collect::<Vec<_>>().join("\n");
        let changed = ["\r\n", "\r", "\n\t", "  \n\n    "].map(|end| text.replace('\n', end));
        for pasted in changed.into_iter().chain([unindented, format!("It says:\n```\n{text}```\nWhy?")]) {
            assert_eq!(values(&read(&pasted).unwrap()), values(&read(text).unwrap()), "{pasted}");
        }
    }
}

#[test]
fn errors_have_a_position() {
    let cut = |end: &str| &INVARIANT[INVARIANT.find("State 1").unwrap()..INVARIANT.rfind(end).unwrap()];
    assert_eq!(error(cut("    kind")), "24:11: this value is cut off");
    assert_eq!(error(cut("/\\ holds")), "31:1: this state is cut off: it has 3 of 4 variables");
    assert_eq!(error(cut("State 2")), format!("1:1: {}", super::NO_STEP));
    assert!(
        error(&INVARIANT.replace("State 3", "State 4")).ends_with("expected state 3, but this is state 4")
    );
    assert_eq!(error(&GRAPH[..100]), "1:101: the JSON is cut off");
    assert_eq!(error("{\"states\": [\n  {}, 3]}"), "2:7: expected an object");
    assert_eq!(
        error(&OWN_TLA.replace("waiting = {\"a\"}", "...")),
        "7:11: expected an action, or `NAME = VALUE`"
    );
    assert!(error("TLC2 Version 2.20\nNo error has been found.").contains("no behavior"));
    assert!(error("model=m states=1 verdict=pass").contains("no violation"));
    assert!(error("").starts_with("1:1: this is no counterexample"));
    let long = (1..2000).map(|number| format!("State {number}: <A>\nx = 1\n")).collect::<Vec<_>>().concat();
    assert_eq!(error(&long), "2001:1: a behavior to follow has at most 1000 states");
}

#[test]
fn a_cut_or_damaged_file_is_read_or_refused() {
    let mut rng = Rng::new(1);
    for text in [INVARIANT, include_str!("samples/tool-loop.txt"), GRAPH, OWN_TLA, OWN_RUST, ITF] {
        for _ in 0..100 {
            let [a, b] = [(); 2].map(|()| rng.below(text.len() as u32) as usize);
            for damaged in [text[..a].to_owned(), format!("{}é{}", &text[..a], &text[b..])] {
                assert!(read(&damaged).err().is_none_or(|problem| problem.at <= damaged.len()), "{damaged}");
            }
        }
    }
}
