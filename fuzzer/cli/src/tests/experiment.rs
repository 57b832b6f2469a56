//! `experiment TARGET`: its plan, and the repeat that measures a campaign. Running it needs a program.

use super::Sandbox;
use crate::toy::toy;

#[test]
#[cfg(target_os = "linux")]
fn a_target_with_one_lens_or_none_gets_a_neutral_one_to_measure() {
    let sandbox = Sandbox::new();
    sandbox.run("experiment --set safe=on --time 30s --out one");
    let plan = sandbox.read("one/experiment.toml");
    for part in ["\"1000ms\"", "[\"pairs@impl\",\"happens-before\"]", "lens = \"pairs@impl\"", "\"rounds\""] {
        assert!(plan.contains(part), "{part}: {plan}");
    }
    let mut bare = toy();
    bare.lenses.clear();
    let ran = sandbox.run_with(&[bare], "experiment toy --out none");
    assert!(ran.err.contains("`toy` has no lens"), "{ran:?}");
    assert!(sandbox.read("none/experiment.toml").contains("lens = \"shape\""));
}

#[test]
#[cfg(target_os = "linux")]
fn a_plan_in_the_spelling_of_an_earlier_release_is_the_same_plan() {
    let sandbox = Sandbox::new();
    let line = "experiment --set safe=on --dry-run --out r";
    let first = sandbox.run(line);
    let plan = sandbox.read("r/experiment.toml");
    assert!(plan.contains("\nstrategy = ") && plan.contains("\nset.safe = "), "{plan}");
    let former = plan.replace("\nstrategy = ", "\nguidance = ").replace("\nset.safe = ", "\nset.\"safe\" = ");
    sandbox.write("r/experiment.toml", &former);
    let again = sandbox.run(line);
    assert_eq!((again.code, again.err), (first.code, first.err));
    assert!(sandbox.run(&format!("{line} --seed 2")).err.contains("has another plan"));
}

#[test]
fn bad_input_is_one_error_and_an_edited_plan_stays() {
    let sandbox = Sandbox::with("r/experiment.toml", "# mine");
    for (line, code, text) in [
        ("tyo", 65, "unknown target"),
        ("--time 1s", 64, "3 arms need at least 2s"),
        ("--lens pears", 64, "unknown lens"),
        ("--lens none", 64, "names no lens"),
        ("--set save=on", 64, "save"),
        ("r/experiment.toml --time 1m", 64, "are for a target"),
        ("--out r", 64, "has another plan"),
    ] {
        let ran = sandbox.run(&format!("experiment {line}"));
        assert!(ran.code == code && ran.err.contains(text), "{line}: {ran:?}");
    }
    assert_eq!(sandbox.read("r/experiment.toml"), "# mine");
    assert!(!sandbox.0.join("runs").exists());
}

#[test]
fn a_repeat_has_the_same_executions_and_sees_only_other_lenses() {
    let sandbox = Sandbox::new();
    let fuzz = "fuzz toy --set safe=on --seed 1 --executions 30 --steps-max 60 --strategy";
    sandbox.run(&format!("{fuzz} frontier --lens pairs --out guided"));
    let reach = sandbox.run("lens guided --measure pairs,happens-before").json();
    assert_eq!(reach["states"].as_object().unwrap().keys().collect::<Vec<_>>(), ["happens-before"]);

    let watched = sandbox.run(&format!("{fuzz} rounds --lens pairs --out watched --json")).json();
    sandbox.run(&format!("{fuzz} rounds --out r"));
    let reach = sandbox.run("lens r --measure happens-before,pairs").json();
    assert_eq!(watched["cells"]["pairs@impl"], reach["states"]["pairs@impl"].as_object().unwrap().len());

    sandbox.write("r/manifest.json", &sandbox.read("r/manifest.json").replace(": 60", ": 50"));
    assert!(sandbox.run("lens r --measure pairs").err.contains("other executions"));
}

#[test]
#[cfg(target_os = "linux")]
fn a_campaign_gives_the_default_arm_and_no_key_of_it_is_dropped_silently() {
    let sandbox = Sandbox::new();
    let keys = "vary = ['safe=on/off']\nguidance = 'frontier'\nlens = 'shape'\nsteps-max = 50\ntime = '1h'";
    sandbox.write("misrule.toml", &format!("[nightly]\ntarget = 'toy'\n{keys}"));
    let ran = sandbox.run("experiment nightly --dry-run --out r");
    let plan = sandbox.read("r/experiment.toml");
    assert!(plan.contains("\nvary = [\"safe=on/off\"]\n"), "{plan}");
    assert!(plan.contains("name = \"default\"\nstrategy = \"frontier\"\nlens = \"shape\"\n"), "{plan}");
    assert!(ran.err.contains("the arms run without `steps-max` of the campaign `nightly`"), "{ran:?}");

    sandbox.run("experiment toy --dry-run --out plain");
    let plan = sandbox.read("plain/experiment.toml");
    assert!(plan.contains("name = \"default\"\nstrategy = \"mixed\"\n\n"), "{plan}");
    sandbox.write("own.toml", &plan.replace("target = \"toy\"", "target = \"nightly\""));
    let ran = sandbox.run("experiment own.toml --dry-run");
    assert!(ran.err.contains("`vary`") && ran.err.contains("`steps-max`"), "{ran:?}");
}

#[test]
#[cfg(target_os = "linux")]
fn a_plan_has_the_scenarios_and_open_bugs_that_fit_and_names_the_others() {
    let sandbox = Sandbox::new();
    let scenario = |name: &str, stage: &str| format!("[[scenario]]\nname = '{name}'\nstages = ['{stage}']\n");
    sandbox.write("misrule.toml", &(scenario("fits", "crash") + &scenario("foreign", "became-leader")));
    sandbox.write("corpus/toy/too-far.schedule", &sandbox.read(&sandbox.found()));
    let ran = sandbox.run("experiment --dry-run --out open");
    let plan = sandbox.read("open/experiment.toml");
    assert!(plan.contains("\nscenarios.fits = [\"crash\"]\nopen-bugs.too-far = "), "{plan}");
    assert!(ran.err.contains("the scenario `foreign` is left out: misrule.toml:6:"), "{ran:?}");

    let ran = sandbox.run("experiment --set safe=on --dry-run --out closed");
    assert!(!sandbox.read("closed/experiment.toml").contains("open-bugs"));
    assert!(ran.err.contains("no open bug is taken from too-far: the failure does not happen"), "{ran:?}");
}
