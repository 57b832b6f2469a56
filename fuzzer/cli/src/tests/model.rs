//! `Target::model`: a model of one's own in every command, and who is blamed for a failure.

use super::Sandbox;
use crate::toy::{PingPong, named, toy};
use misrule_models::{Event, Kind, Model, ModelLens, NodeId, Property, Refusal, Step, fields};
use misrule_world::{
    BootError, Checker, Context, Input, Mapping, Report, Seen, Setup, SetupError, System, Target, Violation,
    Vocabulary, Watch, target,
};
use serde_json::{Value, json};

/// The highest count of any node. It rises by one up to `max`.
#[derive(Clone)]
struct Highest {
    max: u32,
    /// Above this, its own property breaks.
    small: u32,
    /// Whether `enabled` lists what `step` refuses.
    is_sloppy: bool,
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct State {
    highest: u32,
}
fields!(State { highest });

impl Model for Highest {
    type State = State;
    type Action = u32;

    fn initial(&self, out: &mut Vec<State>) {
        out.push(State { highest: 0 });
    }

    fn step(&self, state: &mut State, count: &u32) -> Step<State> {
        assert!(self.max > 0, "an error in the model");
        if *count > self.max {
            return Step::Refused(Refusal("too high"));
        }
        state.highest = state.highest.max(*count);
        Step::Taken
    }

    fn enabled(&self, state: &State, out: &mut Vec<u32>) {
        out.extend(Some(state.highest + 1).filter(|next| *next <= self.max || self.is_sloppy));
    }

    fn properties(&self) -> &'static [Property<Self>] {
        &[Property {
            name: "stays-small",
            kind: Kind::Always,
            holds: |model, state| state.highest <= model.small,
        }]
    }

    fn lenses() -> Vec<ModelLens<State>> {
        vec![ModelLens::new("parity", |state: &State| state.highest % 2)]
    }
}

fn up_to(max: u32) -> Highest {
    Highest { max, small: u32::MAX, is_sloppy: false }
}

/// Reports each count, but none above its field.
#[derive(Clone)]
struct Counts(u32);

const ALL: Counts = Counts(u32::MAX);

impl Mapping<PingPong> for Counts {
    type Model = Highest;

    fn events(&mut self, seen: &Seen<'_, PingPong>, out: &mut Vec<Event<u32>>) {
        if let Some(Input::Message { message, .. }) = seen.input {
            out.push(Event::Action(self.0.min(*message)));
        }
    }

    fn project(&self, _: &Seen<'_, PingPong>, _: &mut State, _: Option<NodeId>) {}

    fn compare(&self, seen: &Seen<'_, PingPong>, state: &State, _: bool) -> Option<String> {
        let Some(Input::Message { message, .. }) = seen.input else { return None };
        (*message > state.highest).then(|| format!("highest: {message} arrived"))
    }
}

/// The first failure of a campaign.
fn failure(target: Target, flags: &str) -> Value {
    let line = format!("fuzz --seed 1 --executions 500 --json {flags}");
    let ran = Sandbox::new().run_with(&[target], &line);
    assert_eq!(ran.code, 1, "{ran:?}");
    ran.json()["failures"][0].clone()
}

fn blame(target: Target, flags: &str) -> [String; 2] {
    let failure = failure(target, flags);
    ["checker", "class"].map(|field| failure[field].as_str().unwrap().to_owned())
}

#[test]
fn the_model_alone_blames_implementation_or_mapping() {
    let flags = "--conformance always --set safe=on";
    assert_eq!(blame(toy().model(up_to(2), ALL), flags), ["model", "implementation or mapping"]);
    assert_eq!(blame(toy().model(up_to(99), Counts(2)), flags), ["conformance", "implementation or mapping"]);
}

#[test]
fn a_checker_that_fails_too_blames_the_implementation() {
    let refused = failure(toy().model(up_to(2), ALL), "--conformance always");
    assert_eq!((&refused["checker"], &refused["class"]), (&json!("model"), &json!("implementation")));
    assert_eq!(refused["evidence"], "without the model, `count-bounded` fails 2 deliveries later");
    // The model refuses, or differs, in the very step in which the checker fails.
    for target in [toy().model(up_to(4), ALL), toy().model(up_to(99), Counts(4))] {
        assert_eq!(blame(target, "--conformance always"), ["count", "implementation"]);
    }
}

/// Reports one event for each step, to a model that may only guide.
#[derive(Clone)]
struct Constant {
    event: Event<u32>,
    judges: bool,
}

impl Mapping<PingPong> for Constant {
    type Model = Highest;

    fn events(&mut self, _: &Seen<'_, PingPong>, out: &mut Vec<Event<u32>>) {
        out.push(self.event.clone());
    }

    fn project(&self, _: &Seen<'_, PingPong>, _: &mut State, _: Option<NodeId>) {}

    fn judges(&self) -> bool {
        self.judges
    }
}

#[test]
fn a_model_that_cannot_see_the_property_blames_nobody() {
    let stalls = "--set safe=on --set promises=on --set bug=silent --liveness always --steps-max 20";
    for (event, judges, flags, evidence) in [
        (Event::Action(1), true, "", "may not check `count-bounded`"),
        (Event::Action(1), true, stalls, "does not check progress"),
        (Event::Deviation("unmodeled"), true, "", "the model skips"),
        (Event::Action(100), false, "", "no model here"),
    ] {
        let failure = failure(toy().model(up_to(99), Constant { event, judges }), flags);
        assert_eq!(failure["class"], "not sure", "{failure}");
        assert!(failure["evidence"].as_str().unwrap().contains(evidence), "{failure}");
    }
}

#[test]
fn until_stops_at_every_name_that_a_report_prints() {
    let mut undeclared = toy();
    undeclared.properties.clear();
    let by_model = "--set safe=on --conformance always";
    for (target, flags, alias) in [
        (toy().model(up_to(2), ALL), by_model, Some("conformance")),
        (toy().model(up_to(99), Counts(2)), by_model, None),
        (undeclared, "", None),
    ] {
        let first = failure(target.clone(), flags);
        let text = |field: &str| first[field].as_str().unwrap();
        let directory = text("path").rsplit('/').nth(1).unwrap();
        let names = [text("property"), text("checker"), &text("fingerprint")[..8], directory];
        for name in names.into_iter().chain(alias) {
            let line = format!("fuzz --seed 1 --executions 99 --no-minimize --json {flags} --until {name}");
            let summary = Sandbox::new().run_with(std::slice::from_ref(&target), &line).json();
            assert!(summary["executions"].as_u64().is_some_and(|count| count < 99), "{name}: {summary}");
            assert_eq!(summary["problems"], json!([]));
        }
    }
}

#[test]
fn until_notices_names_that_never_stop_it() {
    let modelled = || toy().model(up_to(2), ALL);
    for (target, flags, code, text) in [
        (toy(), "count_buonded", 64, "did you mean `count-bounded`?"),
        (toy(), "conformance", 2, "no model follows"),
        (toy(), "specification", 2, "needs --spec"),
        (toy(), "recovers-after-heal", 2, "promises no progress"),
        (toy(), "progress --set promises=on --liveness never", 2, "turns that check off"),
        (modelled(), "stays-small --conformance off", 2, "turns the model off"),
        (toy(), "model --until panic", 2, "--until model cannot stop"),
        (toy(), "nothing", 64, "unknown property"),
        (toy().model(up_to(99), ALL), "nothing --strict", 2, "does not declare this name"),
        (modelled(), "too-hihg --conformance always", 1, "did you mean `too-high`?"),
    ] {
        let line = format!("fuzz --set safe=on --seed 1 --executions 9 --steps-max 50 --until {flags}");
        let ran = Sandbox::new().run_with(&[target], &line);
        assert!(ran.code == code && ran.err.contains(text), "{flags}: {ran:?}");
    }
}

#[test]
fn the_properties_of_the_model_can_be_waited_for() {
    let target = toy().model(Highest { small: 2, ..up_to(99) }, ALL);
    let listed = Sandbox::new().run_with(std::slice::from_ref(&target), "list toy --json").json();
    assert_eq!(listed["targets"][0]["has_model"], true);
    assert_eq!(listed["targets"][0]["lenses"], json!(["pairs@impl", "parity@model"]));
    assert_eq!(blame(target, "--set safe=on --until stays-small"), ["model-property", "protocol"]);
}

#[test]
fn list_explains_the_names_of_a_model_and_denies_no_disk() {
    let list = |target| Sandbox::new().run_with(&[target], "list toy").out;
    let text = list(toy().model(up_to(99), ALL));
    let (_, names) = text.split_once("(--until NAME)").unwrap();
    assert!(names.contains("\n  model           any step that the model refuses\n"), "{text}");
    assert_eq!(names.matches("conformance").count(), 1, "{text}");
    // Any node may call `cx.disk()`, whatever its target declares.
    assert!(!text.lines().any(|line| line.split_whitespace().eq(["disk", "no"])), "{text}");
    assert!(!list(toy()).contains("the model refuses"));
}

/// One node that does nothing.
struct Idle(Vocabulary);

#[derive(Clone, Default)]
struct Nothing {
    fired: bool,
}
fields!(Nothing { fired });

impl System for Idle {
    type Node = ();
    type Message = ();
    type View = Nothing;

    fn vocabulary(&self) -> &Vocabulary {
        &self.0
    }

    fn boot(&self, cx: &mut Context<()>) -> Result<(), BootError> {
        cx.set_timer(0);
        Ok(())
    }

    fn handle(&self, (): &mut (), _: Input<()>, _: &mut Context<()>) {}

    fn view(&self, (): &(), _: &mut Nothing) {}

    fn kind(&self, (): &()) -> u8 {
        0
    }
}

/// Fails at the first step, under this name.
struct Impostor(&'static str);

impl Checker<Idle> for Impostor {
    fn reset(&mut self, _: &Seen<'_, Idle>, _: &mut Report) {}

    fn after(&mut self, _: &Seen<'_, Idle>, report: &mut Report) {
        report.violation = Some(Violation::new(self.0, "mine", "it fails"));
    }
}

fn idle(checker: &'static str) -> Target {
    target("idle", move |_| {
        Ok((Idle(Vocabulary { nodes: 1, timers: vec!["tick"], ..Vocabulary::default() }), Impostor(checker)))
    })
}

#[test]
fn the_name_of_a_checker_does_not_change_the_blame() {
    let plain = failure(idle("own"), "");
    for name in ["checker", "model", "conformance", "model-property", "panic"] {
        let named = failure(idle(name), "");
        assert_eq!((&named["class"], &named["evidence"]), (&plain["class"], &plain["evidence"]), "{name}");
    }
}

#[test]
#[should_panic(expected = "but its mapping is for")]
fn a_mapping_for_another_system_is_refused() {
    let _ = idle("own").model(up_to(2), ALL);
}

#[test]
fn lenses_keep_their_positions_beside_any_checker() {
    // The toy's checker refuses lenses that it does not know.
    let target = toy().model(up_to(99), ALL);
    let keys = |lenses: &[&str]| {
        let mut run = target.open(&target.setup(&[], "", lenses).unwrap()).unwrap();
        let mut report = Report::default();
        run.reset(1, Watch { keys: true, model: true, ..Watch::default() }, &mut report);
        report.keys.sort_unstable();
        report.keys.iter().map(|key| (key.lens, key.code)).collect::<Vec<_>>()
    };
    let (own, model) = (keys(&["pairs@impl"])[0].1, keys(&["parity@model"])[0].1);
    assert_ne!(own, model);
    assert_eq!(keys(&["pairs@impl", "parity@model"]), [(0, own), (1, model)]);
    assert_eq!(keys(&["parity@model", "pairs@impl"]), [(0, model), (1, own)]);
    assert!(target.open(&target.setup(&[], "", &["state@model"]).unwrap()).is_err());
}

#[test]
fn a_model_can_exclude_settings() {
    let targets = [toy().model(up_to(2), ALL).modelled(|settings| !settings.is_on("safe"))];
    let code = |line: &str| Sandbox::new().run_with(&targets, &format!("{line} --set safe=on")).code;
    assert_eq!(code("fuzz --executions 20 --steps-max 50"), 0);
    for line in ["fuzz --conformance always", "fuzz --lens parity@model", "model check"] {
        assert_eq!(code(line), 64, "{line}");
    }
}

fn bounded(setup: &Setup) -> Result<Highest, SetupError> {
    match setup.settings.integer("bound") as u32 {
        13 => Err(SetupError("no model for 13".to_owned())),
        bound => Ok(Highest { small: 6, ..up_to(bound) }),
    }
}

#[test]
fn model_commands_take_the_settings_of_the_target() {
    let (sandbox, targets) = (Sandbox::new(), [toy().model(bounded, ALL)]);
    let run = |line: &str| sandbox.run_with(&targets, line);
    assert_eq!(
        run("model list --json").json()["target_models"],
        json!([{ "model": "toy", "target": "toy" }])
    );
    assert_eq!(run("model check").last("states"), "5");
    let broken = run("model check toy --set bound=9 --json");
    assert_eq!((broken.code, &broken.json()["settings"]["bound"]), (1, &json!("9")));
    assert_eq!(broken.json()["properties"][0]["path"], json!(["1", "2", "3", "4", "5", "6", "7"]));

    let inline = run("model graph --set bound=2 --json").json();
    let written = run("model graph --set bound=2 --json --out states.dot").json();
    assert_eq!((&written["path"], &written["dot"]), (&json!("states.dot"), &Value::Null));
    assert_eq!(inline["dot"], sandbox.read("states.dot"));
    assert_eq!(sandbox.read("states.dot").matches(" -> ").count(), 2);

    for (line, message) in [
        ("model check --set bound=13", "no model for 13"),
        ("model check toy --size 2", "use --set"),
        ("model check raft --set bound=2", "takes --size"),
        ("model check tyo", "known: toy, two-phase-commit"),
        ("explore toy --size 2", "--size needs --model"),
    ] {
        let ran = run(line);
        assert!(ran.code == 64 && ran.err.contains(message), "{line}: {ran:?}");
    }
    assert!(sandbox.run("model check toy").err.contains("`Target::model`"));
}

#[test]
fn a_built_in_model_does_not_hide_a_target_of_its_name() {
    let targets = [named("two-phase-commit").model(up_to(2), ALL)];
    let built_in = Sandbox::new().run_with(&targets, "model check two-phase-commit");
    assert_eq!(built_in.last("states"), "288");
    assert!(built_in.err.contains("`target:two-phase-commit`"), "{built_in:?}");
    for line in ["model check target:two-phase-commit", "model check"] {
        assert_eq!(Sandbox::new().run_with(&targets, line).last("states"), "3");
    }
}

#[test]
fn a_defect_in_a_model_is_not_an_internal_error() {
    for (max, message) in [(2, "its `enabled` and `step` differ"), (0, "the model panicked")] {
        let target = toy().model(Highest { is_sloppy: true, ..up_to(max) }, ALL);
        let ran = Sandbox::new().run_with(&[target], "model check");
        assert!(ran.code == 65 && ran.err.contains(message), "{ran:?}");
    }
}
