//! Every way to be wrong on the command line or in a file has its exit code and says where and what.

use super::{Sandbox, other};
use crate::toy::toy;

#[test]
fn unknown_names_exit_with_64_and_a_suggestion() {
    let sandbox = Sandbox::new();
    for (line, says) in [
        ("fuzz tooy", "unknown target `tooy` (did you mean `toy`?)"),
        ("list tooy", "unknown target `tooy` (did you mean `toy`?)"),
        ("check tooy", "unknown target `tooy` (did you mean `toy`?)"),
        ("fuzz toy --strategy fronteir", "unknown strategy `fronteir` (did you mean `frontier`?)"),
        ("fuzz toy --lens happens-befor", "unknown lens `happens-befor` (did you mean `happens-before`?)"),
        ("fuzz toy --lens piars@impl", "unknown lens `piars@impl` (did you mean `pairs@impl`?)"),
        ("fuzz toy --contract reorder+los+dup", "(did you mean `reorder+loss+dup`?)"),
        ("fuzz toy --contract fifo+loss+no-crash", "(did you mean `fifo+loss,no-crash`?)"),
        ("fuzz toy --contract fifoo", "unknown contract word `fifoo` (did you mean `fifo`?)"),
        ("fuzz toy --set buond=3", "unknown setting `buond` (did you mean `bound`?)"),
        ("fuzz toy --set bound=1000", "setting `bound` does not take `1000`; it takes 1..100"),
        ("fuzz toy --set bug=panic", "(did you mean `panics`?)"),
        ("fuzz toy --set bug", "is not KEY=VALUE"),
        ("fuzz toy --faults heavvy", "unknown fault profile `heavvy` (did you mean `heavy`?)"),
        ("check toy --faults dorp=3", "column 1: expected a fault, found `dorp` (did you mean `drop`?)"),
        ("fuzz toy --conformance never", "invalid value 'never'"),
        ("fuzz toy --steps 1,5M", "is not a count"),
        ("fuzz toy --time soon", "is not a time"),
        ("fuzz toy --seed x", "is not a seed"),
        ("fuzz toy --steps-max 0", "must be at least 1"),
        ("fuzz toy --steps 0", "must be at least 1"),
        ("fuzz toy --time 0s", "must be more than 0"),
        ("fuzz toy --steps-max 2M", "at most 1000000 steps"),
        ("fuzz toy --until count-bouned", "unknown property `count-bouned` (did you mean `count-bounded`?)"),
        ("fuzz toy --until f62175", "all 16 lowercase digits of a fingerprint"),
        ("fuzz toy --until F621755ED03AC994", "all 16 lowercase digits of a fingerprint"),
        ("fuzz toy --until panic --stop-after 0", "--stop-after 0 never does"),
        ("fuzz toy --conformance always", "no model follows `toy`"),
        ("fuzz toy --liveness always", "promises no progress"),
        ("fuzz toy --contract fifo,reorder", "either `fifo` or `reorder`"),
        ("fuzz toy --set bound=3 --set bound=4", "setting `bound` is given twice"),
        ("fuzz toy --lens none", "needs a lens"),
        ("fuz toy", "unrecognized subcommand"),
        ("replay", "required"),
        ("model check two-phase-comit", "unknown model `two-phase-comit` (did you mean `two-phase-commit`?)"),
        ("model check two-phase-commit --size 99", "has sizes 1 to 15"),
    ] {
        let ran = sandbox.run(line);
        ran.expect_err(64, says);
        assert!(ran.out.is_empty(), "{line}: {}", ran.out);
    }
    assert!(!sandbox.0.join("runs").exists(), "nothing is made before the command line is understood");
}

#[test]
fn errors_with_json_are_one_object() {
    let ran = Sandbox::new().run("fuzz tooy --json");
    assert_eq!((ran.code, ran.json()["code"].as_u64()), (64, Some(64)));
    assert!(ran.json()["error"].as_str().unwrap().contains("did you mean"));
}

#[test]
fn target_may_be_left_out_only_where_there_is_one() {
    let sandbox = Sandbox::new();
    assert_eq!(sandbox.run("fuzz --executions 1 --set safe=on --quiet").code, 0);
    sandbox.run_with(&[toy(), other("broken")], "fuzz").expect_err(64, "There are: toy, broken");
    sandbox.run_with(&[toy(), other("broken")], "fuzz broken").expect_err(64, "cannot be opened");
}

const GOOD: &str = "misrule schedule 1\ntarget toy 1.0.0\ncontract fifo\nseed 1\n\ndeliver 1->2 Low 1\n";

#[test]
fn bad_schedules_exit_with_65_and_a_position() {
    let sandbox = Sandbox::new();
    for (text, says) in [
        ("", "x.schedule:1:1: "),
        ("hello\n", "x.schedule:1:1: not a misrule schedule"),
        (&GOOD.replace("schedule 1", "schedule 9"), "x.schedule:1:18: format 9 is newer"),
        (&GOOD.replace("toy", "tooy"), "x.schedule:2:8: unknown target `tooy` (did you mean `toy`?)"),
        (&GOOD.replace("fifo", "fiffo"), "x.schedule:3:10: "),
        (&GOOD.replace("contract", "set buond=1\ncontract"), "x.schedule:3:5: unknown setting `buond`"),
        (&GOOD.replace("contract", "set bound=0\ncontract"), "x.schedule:3:5: setting `bound` does not take"),
        (
            &GOOD.replace("Low", "Lwo"),
            "x.schedule:6:14: expected a message kind, found `Lwo` (did you mean `Low`?)",
        ),
        (&GOOD.replace("deliver", "dleiver"), "x.schedule:6:1: "),
        (&GOOD.replace("1->2", "1->9"), "x.schedule:6:"),
        (&GOOD[..30], "x.schedule:2:"),
    ] {
        sandbox.write("x.schedule", text);
        for command in ["replay", "show", "minimize"] {
            sandbox.run(&format!("{command} x.schedule")).expect_err(65, says);
        }
    }
    std::fs::write(sandbox.0.join("x.schedule"), b"misrule \x81").unwrap();
    assert!(sandbox.run("replay x.schedule").err.contains("x.schedule:1:9: "));
    sandbox.run("replay missing.schedule").expect_err(65, "missing.schedule");
    sandbox.write("x.schedule", GOOD);
    assert_eq!(sandbox.run("replay x.schedule").code, 0);
    assert_eq!(sandbox.run("show x.schedule --why 99").code, 64);
}

#[test]
fn profiles_come_from_files_and_are_told() {
    let sandbox = Sandbox::with("one.profile", "# calm\ndrop = 0\nduplicate = 400\n");
    sandbox.write("two.profile", "[a]\ncrash = 0\n[b]\ncut = 7\n");
    let run = |faults: &str| {
        let out = format!("out-{}", faults.replace(':', "-"));
        sandbox.run(&format!(
            "fuzz toy --set safe=on --seed 1 --executions 3 --quiet --out {out} --faults {faults}"
        ))
    };
    for (faults, shown) in [
        ("one.profile", "faults      drop=0,duplicate=400 (one.profile)\n"),
        ("two.profile:b", "faults      cut=7 (two.profile:b)\n"),
        ("swarm", "faults      swarm\n"),
        ("drop=0,swizzle=90", "faults      drop=0,swizzle=90\n"),
    ] {
        run(faults).expect_out(0, shown);
        let manifest = sandbox.read(&format!("out-{}/manifest.json", faults.replace(':', "-")));
        let profile = shown.split_whitespace().nth(1).unwrap();
        assert!(manifest.contains(&format!("\"faults\": \"{profile}\"")), "{manifest}");
    }
    let ran = sandbox.run("fuzz toy --set safe=on --executions 3 --faults one.profile --json");
    assert_eq!(ran.json()["fault_profile"], "drop=0,duplicate=400");
    sandbox.write("bad.profile", "drop = 0\nduplicate 400\n");
    for (faults, code, says) in [
        ("bad.profile", 65, "bad.profile:2:1: expected a fault like `drop=40`, found `duplicate 400`"),
        ("none.profile", 65, "none.profile: No such file"),
        ("two.profile", 64, "which profile of two.profile? There are: a, b"),
        ("two.profile:aa", 64, "unknown fault profile `aa` (did you mean `a`?)"),
    ] {
        run(faults).expect_err(code, says);
    }
}

#[test]
fn a_bad_corpus_ends_fuzzing_before_it_begins() {
    let sandbox = Sandbox::with("corpus/toy/b.schedule", &GOOD.replace("deliver", "dleiver"));
    sandbox.write("corpus/toy/a.schedule", GOOD);
    sandbox.write("corpus/toy/README", "not a schedule");
    sandbox.run("fuzz toy").expect_err(65, "corpus/toy/b.schedule:6:1: ");
    assert!(!sandbox.0.join("runs").exists());
    sandbox.write("corpus/other/a.schedule", GOOD);
    let ran = sandbox.run_with(&[toy(), crate::toy::named("other")], "fuzz other");
    ran.expect_err(65, "corpus/other/a.schedule:2:8: a schedule of target `toy`");
}

#[test]
fn an_output_folder_must_be_new_and_writable() {
    let sandbox = Sandbox::with("out/x", "");
    sandbox.run("fuzz toy --out out").expect_err(64, "output folder out: it exists");
    let ran = sandbox.run("fuzz toy --out out/x/y");
    ran.expect_err(64, "output folder out/x/y: ");
    assert!(ran.out.is_empty());
}

#[test]
fn an_unwritable_junit_file_is_refused_before_the_work() {
    let sandbox = Sandbox::with("corpus/README.md", "");
    for command in ["fuzz toy", "regress"] {
        for file in ["corpus", "corpus/README.md/new/junit.xml"] {
            let ran = sandbox.run(&format!("{command} --junit {file}"));
            assert!(ran.err.contains(&format!("cannot write {file}: ")), "{command}: {}", ran.err);
            assert_eq!((ran.code, &*ran.out), (74, ""), "{command}");
        }
    }
    sandbox.run("fuzz toy --out new/run --junit new/run/junit.xml");
    assert!(sandbox.read("new/run/junit.xml").contains("<testsuite"));
}

#[test]
fn help_and_version_are_no_errors() {
    let sandbox = Sandbox::new();
    let ran = sandbox.run("--version");
    ran.expect(0);
    assert!(ran.out.contains(&crate::build::commit()) && ran.out.contains("libafl 0.16.1"), "{}", ran.out);
    let ran = sandbox.run("--help");
    ran.expect_out(0, "130  interrupted");
    let commands =
        "list fuzz replay minimize show check crash-states audit model history experiment report lens";
    for command in commands.split(' ') {
        let ran = sandbox.run(&format!("{command} --help"));
        ran.expect_out(0, "Examples:");
        assert!(!ran.out.contains("--fresh"));
    }
}
