//! `regress` and `keep`.

use super::{Ran, Sandbox};
use crate::toy::{named, toy};
use std::process::Command;

/// Fills a corpus with a schedule for each outcome.
fn corpus() -> Sandbox {
    let sandbox = Sandbox::new();
    let text = sandbox.read(&sandbox.found());
    let line = |start: &str| text.lines().find(|line| line.starts_with(start)).unwrap();
    let (expect, contract) = (line("expect"), line("contract"));
    let untraced = text.replace(&format!("{}\n", line("trace")), "");
    let safe = untraced.replace(contract, &format!("set safe=on\n{contract}"));
    let last = text.trim_end().lines().last().unwrap();
    for (name, text) in [
        ("fails", text.clone()),
        ("deeper/down/passes", safe.replace(expect, "expect pass")),
        ("fixed", format!("{}# why\n", text.replace(contract, &format!("set safe=on\n{contract}")))),
        ("fails-otherwise", text.replace(expect, "expect fail no-panic 0123456789abcdef")),
        ("fails-now", text.replace(expect, "expect pass")),
        ("drifted", untraced.replace(last, "restart 1")),
        ("diverged", text.replace(line("trace"), "trace 0123456789abcdef")),
        ("un<read>&\"able\"", text.replace(last, "deliver 1->2 Lo 1")),
    ] {
        sandbox.write(&format!("corpus/toy/{name}.schedule"), &text);
    }
    sandbox
}

#[test]
fn each_outcome_is_told_in_one_line() {
    let sandbox = corpus();
    let ran = sandbox.run("regress");
    ran.expect(65);
    let lines: Vec<&str> = ran.out.lines().collect();
    for (line, (file, text)) in lines.iter().zip([
        ("diverged.schedule: ", "the header records 0123456789abcdef"),
        ("drifted.schedule:", ": drift: `restart 1`: "),
        ("fails-now.schedule: ", "fails otherwise: count-bounded ("),
        ("fails-otherwise.schedule: ", "; `fail no-panic 0123456789abcdef` is recorded"),
        ("fixed.schedule: ", "passes now, but `expect fail count-bounded "),
        ("un<read>&\"able\".schedule:", "did you mean `Low`?"),
    ]) {
        assert!(line.starts_with(&format!("corpus/toy/{file}")) && line.contains(text), "{line}");
    }
    assert!(lines[1].contains("; from step 5 on, 1 of 5 choices did not fit"), "{}", lines[1]);
    let summary = "schedules=8 diverged=1 drifted=1 fails_as_recorded=1 fails_otherwise=2 \
                   passes_as_recorded=1 passes_now=1 unreadable=1 seconds=";
    assert!(lines.len() == 7 && lines[6].starts_with(summary), "{ran:?}");
    let object = sandbox.run("regress corpus/toy --json").json();
    assert_eq!((&object["schedules"], &object["outcomes"]["passes-now"]), (&8.into(), &1.into()), "{object}");
    for (name, code) in [("fails", 0), ("deeper", 0), ("fails-now", 1), ("drifted", 3), ("fixed", 3)] {
        let path = format!("corpus/toy/{name}{}", if name == "deeper" { "" } else { ".schedule" });
        assert_eq!(sandbox.run(&format!("regress {path}")).code, code, "{name}");
    }
    sandbox.run("regress runs").expect_err(65, "no schedule below runs; ");
}

#[test]
fn a_fixed_bug_becomes_a_guard() {
    let sandbox = corpus();
    let fixed = "corpus/toy/fixed.schedule";
    let ran = sandbox.run(&format!("regress {fixed} --update"));
    assert_eq!((ran.code, ran.last("updated")), (0, "1"), "{ran:?}");
    let text = sandbox.read(fixed);
    assert!(text.contains("\nexpect pass\n") && text.contains("\n# why\n# states "), "{text}");
    let ran = sandbox.run(&format!("regress {fixed}"));
    assert_eq!((ran.code, ran.out.lines().count()), (0, 1), "{ran:?}");
    let before = sandbox.read("corpus/toy/fails-now.schedule");
    assert_eq!(sandbox.run("regress --update").code, 65);
    assert_eq!(sandbox.read("corpus/toy/fails-now.schedule"), before, "new failures are never recorded");
}

/// What `junit-10.xsd` of Jenkins asks for, as far as we write it.
const JUNIT: &str = r#"
import sys, xml.etree.ElementTree as tree
root = tree.parse(sys.argv[1]).getroot()
TOTALS = {"name", "tests", "failures", "errors", "time"}
def check(element, tag, attributes):
    assert element.tag == tag and set(element.keys()) == attributes, tree.tostring(element)
    float(element.get("time", 0))
def count(element, tag):
    return str(len(list(element.iter(tag))))
check(root, "testsuites", TOTALS)
for suite in [root, *root]:
    check(suite, suite.tag, TOTALS)
    found = [count(suite, tag) for tag in ("testcase", "failure", "error")]
    assert found == [suite.get(key) for key in ("tests", "failures", "errors")], found
for suite in root:
    assert suite.tag == "testsuite"
    for test in suite:
        check(test, "testcase", {"classname", "name", "time"})
        for result in test:
            check(result, result.tag, {"type", "message"})
            assert result.tag in ("failure", "error")
        print(suite.get("name"), test.get("name"), *(result.get("type") for result in test))
"#;

#[test]
fn junit_xml_has_the_form_that_ci_systems_read() {
    let sandbox = corpus();
    assert_eq!(sandbox.run("regress --junit new/junit.xml").code, 65);
    let path = sandbox.0.join("new/junit.xml");
    let checked = Command::new("python3").args(["-c", JUNIT]).arg(path).output().unwrap();
    let out = String::from_utf8(checked.stdout).unwrap();
    assert!(checked.status.success(), "{}", String::from_utf8_lossy(&checked.stderr));
    assert!(out.starts_with("corpus/toy/deeper/down passes.schedule\n"), "{out}");
    assert!(out.ends_with("corpus/toy un<read>&\"able\".schedule unreadable\n"), "{out}");
    assert_eq!(out.lines().count(), 8, "{out}");
}

/// Finds the toy's failure and returns its id.
fn fuzzed(sandbox: &Sandbox, target: &str) -> String {
    let ran = sandbox.run_with(&[toy(), named("twin")], &format!("fuzz {target} --seed 1 --json"));
    ran.json()["failures"][0]["fingerprint"].as_str().unwrap()[..6].to_owned()
}

#[test]
fn keep_copies_a_failure_that_then_behaves_as_recorded() {
    let sandbox = Sandbox::new();
    let id = fuzzed(&sandbox, "toy");
    fuzzed(&sandbox, "toy");
    let ran = sandbox.run(&format!("keep {id}"));
    assert_eq!((ran.code, ran.last("property")), (0, "count-bounded"), "{ran:?}");
    assert_eq!(ran.err, "");
    let text = sandbox.read(ran.last("file"));
    assert!(text.contains("\n# a node counts 5, more than 4\n"), "{text}");
    assert_eq!(sandbox.run("regress").last("fails_as_recorded"), "1");

    let again = sandbox.run(&format!("keep {id} --comment other"));
    again.expect_err(64, "exists; choose another name with --name");
    assert_eq!(sandbox.read(ran.last("file")), text, "never overwritten");
    let ran = sandbox.run(&format!("keep {id} --name twice --comment Counts_too_far."));
    assert_eq!(ran.last("file"), "corpus/toy/twice.schedule");
    assert!(ran.err.contains(".schedule already has this schedule"), "{ran:?}");
    assert!(sandbox.read("corpus/toy/twice.schedule").contains("\n# Counts_too_far.\n"));
    let refused = |ran: Ran, text: &str| ran.expect_err(64, text);
    refused(sandbox.run(&format!("keep {id} --name ../x")), "use letters, digits");
    sandbox.run("keep runs/toy").expect_err(65, "a run's failures/");
    refused(sandbox.run("keep 0123"), "unknown failure `0123`; known: 0001-count-bounded-");
}

#[test]
fn a_name_means_the_newest_failure() {
    let sandbox = Sandbox::new();
    let older = sandbox.run("fuzz toy --seed 1 --out runs/toy/20000101T000000Z-0000 --json").json();
    let id = fuzzed(&sandbox, "twin");
    assert!(older["failures"][0]["fingerprint"].as_str().unwrap().starts_with(&id));
    let kept = sandbox.run_with(&[toy(), named("twin")], &format!("keep {id} --json")).json();
    assert!(kept["file"].as_str().unwrap().starts_with("corpus/twin/"), "{kept}");
    let path = older["failures"][0]["path"].as_str().unwrap();
    assert_eq!(sandbox.run(&format!("keep {path} --json")).json()["property"], "count-bounded");
}
