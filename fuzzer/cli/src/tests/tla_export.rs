//! `export --as tla`. The written module is ordinary TLA+, so `model check` can stand in for TLC here.

use super::Sandbox;
use super::tla_check::{MAP, with_count, write_module};
use serde_json::{Value, json};

/// Finds a failure with a mapping, and exports it to `tlc/`.
fn exported(body: &str, config: &str) -> (Sandbox, Value) {
    let sandbox = with_count("");
    write_module(&sandbox, "Map", body, config);
    let found =
        sandbox.run("fuzz toy --spec Map.tla --set safe=on --faults none --seed 1 --steps 5000 --json");
    assert_eq!(found.code, 1, "{found:?}");
    let path = found.json()["failures"][0]["path"].as_str().unwrap().to_owned();
    let ran = sandbox.run(&format!("export {path} --as tla --out tlc --json"));
    assert_eq!(ran.code, 0, "{ran:?}");
    (sandbox, ran.json())
}

/// The claims that are false after `from` has become `to` in the file.
fn false_claims(sandbox: &Sandbox, file: &str, from: &str, to: &str) -> Vec<String> {
    let text = sandbox.read(file);
    assert!(text.contains(from), "{from}: {text}");
    sandbox.write(file, &text.replace(from, to));
    let ran = sandbox.run("model check tlc/MapBehavior.tla --json");
    assert!(ran.code <= 1, "{ran:?}");
    sandbox.write(file, &text);
    let object = ran.json();
    let violated =
        object["properties"].as_array().unwrap().iter().filter(|claim| claim["verdict"] == "violated");
    violated.map(|claim| claim["name"].as_str().unwrap().to_owned()).collect()
}

const MODULE: &str = "tlc/MapBehavior.tla";

#[test]
fn a_refusal_is_confirmed_and_a_tampered_one_is_not() {
    let (sandbox, object) = exported(MAP, "CONSTANT Max = 2 SPECIFICATION Spec");
    assert_eq!(
        object["files"],
        json!(["Map.tla", "Count.tla", "Misrule.tla", "MapBehavior.tla", "MapBehavior.cfg"])
    );
    let checked = sandbox.run("model check tlc/MapBehavior.tla --json");
    assert_eq!(json!([checked.code, checked.json()["states"]]), json!([0, object["states"]]));
    assert_eq!(false_claims(&sandbox, MODULE, r#""last" :> 0"#, r#""last" :> 1"#), ["MisruleStarts"]);
    assert_eq!(false_claims(&sandbox, MODULE, ":> <<0, 1>>", ":> <<1, 1>>"), ["MisruleFollows"]);
    assert_eq!(false_claims(&sandbox, "tlc/MapBehavior.cfg", "Max = 2", "Max = 3"), ["MisruleStops"]);
}

#[test]
fn deviations_frozen_variables_and_model_values_need_no_next_state_relation() {
    let body = r#"EXTENDS Count, Misrule
CONSTANT Marks
Frozen == {"last"}
Mark == Deviation("mark", count' = [count EXCEPT ![1] = CHOOSE mark \in Marks : TRUE])
Step(s) == IF s.kind = "deliver" THEN Mark \cdot Take(s.node, s.got.args[1]) ELSE Skip
Stay == UNCHANGED <<count, last>>"#;
    let (sandbox, object) =
        exported(body, "CONSTANTS Max = 9 Marks = {m1, m2} INIT Init NEXT Stay INVARIANT Small");
    assert_eq!(object["claims"][2], "The last state violates Small.");
    assert!(object["assumptions"][0].as_str().unwrap().starts_with("Deviations"), "{object}");
    assert_eq!(false_claims(&sandbox, MODULE, "<<m1, 0>>", "<<m1, 0>>"), [""; 0]);
    assert_eq!(false_claims(&sandbox, "tlc/Map.tla", "{\"last\"}", "{}"), ["MisruleFollows"]);
}

#[test]
fn it_needs_a_specification_and_a_new_directory() {
    let sandbox = with_count("");
    write_module(&sandbox, "Map", MAP, "CONSTANT Max = 100 SPECIFICATION Spec");
    let line = format!("export {} --as tla", sandbox.found());
    for flags in ["--out tlc", "--spec Map.tla", "--spec Map.tla --out found"] {
        assert_eq!(sandbox.run(&format!("{line} {flags}")).code, 64, "{flags}");
    }
    // The toy's own checker fails, and the specification accepts every step.
    let ran = sandbox.run(&format!("{line} --spec Map.tla --out tlc"));
    ran.expect_out(0, "cd tlc && java -XX:+UseParallelGC tlc2.TLC MapBehavior\n");
    assert!(!sandbox.read(MODULE).contains("MisruleStops"));
    assert_eq!(sandbox.run("model check tlc/MapBehavior.tla").last("states"), ran.last("states"));
}
