//! `regress --repair` over builds of one target.

use super::Sandbox;
use crate::toy_builds::{Build, FIRST};

const FILE: &str = "corpus/lock/both.schedule";

/// Changes that keep the bug.
const CHANGED: [Build; 5] = [
    Build { ticks: 5, ..FIRST },
    Build { greets: true, ..FIRST },
    Build { names: ("Request", "tick"), ..FIRST },
    Build { names: ("Ask", "timeout"), ..FIRST },
    Build { names: ("Request", "timeout"), greets: true, ticks: 3, ..FIRST },
];

fn fixed(build: Build) -> Build {
    Build { is_wrong: false, ..build }
}

/// A corpus with the failure of this build, and comments on its first and its last step.
fn kept(build: Build) -> Sandbox {
    let sandbox = Sandbox::new();
    let told = sandbox.on(build, "fuzz lock --seed 1 --faults none --json").json();
    let line = format!("keep {} --name both --comment why", told["failures"][0]["path"].as_str().unwrap());
    assert_eq!(sandbox.on(build, &line).code, 0);
    sandbox.write(FILE, &format!("{} # here\n", sandbox.read(FILE).trim_end()));
    sandbox
}

fn outcome(sandbox: &Sandbox, build: Build, flags: &str) -> (String, u8) {
    let ran = sandbox.on(build, &format!("regress --json {flags}"));
    (ran.json()["results"][0]["outcome"].as_str().unwrap().to_owned(), ran.code)
}

#[test]
fn a_failure_is_repaired_and_written_only_with_update() {
    for build in CHANGED {
        let sandbox = kept(FIRST);
        let before = sandbox.read(FILE);
        assert_ne!(outcome(&sandbox, build, "").1, 0, "{build:?}");
        let ran = sandbox.on(build, "regress --repair");
        assert_eq!((ran.code, ran.last("repairable")), (3, "1"), "{build:?}");
        assert!(ran.out.contains("\n+") && ran.out.contains("@@"), "{ran:?}");
        assert_eq!(sandbox.read(FILE), before);
        assert_eq!(outcome(&sandbox, build, "--repair --update"), ("repaired".to_owned(), 0));
        assert_eq!(outcome(&sandbox, build, "--repair"), ("fails-as-recorded".to_owned(), 0));
        let after = sandbox.read(FILE);
        assert!(after.contains("# why\n") && after.ends_with("# here\n"), "{after}");
    }
}

#[test]
fn a_repaired_guard_still_catches_the_bug() {
    for build in CHANGED {
        let sandbox = kept(FIRST);
        assert_eq!(outcome(&sandbox, fixed(FIRST), "--update").0, "updated");
        assert!(sandbox.read(FILE).contains("# states views "));
        assert_eq!(outcome(&sandbox, fixed(build), "--repair --update"), ("repaired".into(), 0), "{build:?}");
        assert_eq!(outcome(&sandbox, fixed(build), "--repair").0, "passes-as-recorded");
        assert_eq!(outcome(&sandbox, build, "--repair --update"), ("fails-otherwise".into(), 1), "{build:?}");
    }
}

#[test]
fn a_guard_that_fails_once_it_is_fitted_is_a_failure() {
    let sandbox = kept(FIRST);
    outcome(&sandbox, fixed(FIRST), "--update");
    let before = sandbox.read(FILE);
    assert_eq!(outcome(&sandbox, CHANGED[1], "--repair --update"), ("fails-otherwise".to_owned(), 1));
    assert_eq!(sandbox.read(FILE), before);
}

#[test]
fn a_guard_without_a_record_gets_one_or_is_repaired_by_its_lines() {
    let sandbox = kept(FIRST);
    outcome(&sandbox, fixed(FIRST), "--update");
    let recorded = sandbox.read(FILE);
    let bare = &recorded[..recorded.find("# states").unwrap()];
    sandbox.write(FILE, bare);
    assert_eq!(outcome(&sandbox, fixed(FIRST), "--repair --update").0, "passes-as-recorded");
    assert_eq!(sandbox.read(FILE), recorded);
    sandbox.write(FILE, bare);
    let ran = sandbox.on(fixed(CHANGED[1]), "regress --repair");
    assert!(ran.out.contains("no states were recorded"), "{ran:?}");
}

#[test]
fn what_cannot_be_repaired_is_said_and_stays() {
    let (sandbox, never) = (kept(FIRST), Build { ticks: 0, ..FIRST });
    for update in ["", "--update"] {
        sandbox.on(fixed(FIRST), &format!("regress {update}"));
        let before = sandbox.read(FILE);
        sandbox.on(never, "regress --repair --update --time 200ms").expect_out(3, "cannot be repaired");
        assert_eq!(sandbox.read(FILE), before);
    }
    sandbox.write(FILE, &sandbox.read(FILE).replace("deliver", "delivr"));
    assert_eq!(outcome(&sandbox, FIRST, "--repair --update"), ("unreadable".to_owned(), 65));
}

#[test]
fn a_failed_repair_says_so_before_the_error_in_the_file() {
    let sandbox = kept(FIRST);
    for word in ["deliver", "delivr"] {
        sandbox.write(FILE, &sandbox.read(FILE).replace("deliver", word));
        let ran = sandbox.on(fixed(CHANGED[2]), "regress --repair --time 100ms");
        assert!(ran.code == 65 && ran.out.starts_with(&format!("{FILE}: cannot be repaired: ")), "{ran:?}");
        assert!(ran.out.contains(&format!("Without a repair: {FILE}:")), "{ran:?}");
    }
}

#[test]
fn a_panic_that_has_moved_to_another_line_is_the_same_failure() {
    let (first, second) = (Build { panics: Some(false), ..FIRST }, Build { panics: Some(true), ..FIRST });
    let sandbox = kept(first);
    assert_eq!(outcome(&sandbox, second, "").0, "fails-otherwise");
    sandbox.on(second, "regress --repair --update").expect_out(0, "the panic has moved");
    assert_eq!(outcome(&sandbox, second, "").0, "fails-as-recorded");
}

#[test]
fn without_a_bug_only_a_quote_of_its_message_identifies_a_panic() {
    let (first, second) = (Build { panics: Some(false), ..FIRST }, Build { panics: Some(true), ..FIRST });
    let sandbox = kept(first);
    std::fs::remove_file(sandbox.0.join("corpus/lock/both.bug.toml")).unwrap();
    assert_eq!(outcome(&sandbox, second, "--repair --update").0, "fails-otherwise");
    let told = sandbox.on(first, &format!("replay {FILE} --json")).json();
    sandbox.write(FILE, &format!("{}# {}\n", sandbox.read(FILE), told["message"].as_str().unwrap()));
    for build in [second, first] {
        assert_eq!(outcome(&sandbox, build, "--repair --update").0, "repaired");
    }
}

#[test]
fn a_setting_that_is_gone_is_left_out() {
    let sandbox = kept(FIRST);
    sandbox.write(FILE, &sandbox.read(FILE).replace("contract", "set old=on\ncontract"));
    sandbox.on(CHANGED[1], "regress --repair --update").expect_out(0, "\n-set old=on");
}

#[test]
#[ignore = "slow"]
fn only_a_complete_search_makes_a_guard() {
    let sandbox = kept(FIRST);
    sandbox.on(fixed(FIRST), "regress --repair --update --time 1ms").expect_out(3, "--time ended the search");
    assert_eq!(outcome(&sandbox, fixed(FIRST), "--repair --update --time 1h").0, "updated");
}

#[test]
fn another_failure_is_never_repaired_away() {
    let sandbox = kept(FIRST);
    let before = sandbox.read(FILE);
    let panics = Build { panics: Some(true), ..CHANGED[2] };
    let ran = sandbox.on(panics, "regress --repair --update");
    assert!(ran.code == 1 && ran.out.contains("no-panic") && ran.out.contains("\n+deliver"), "{ran:?}");
    assert_eq!(sandbox.read(FILE), before);
    // A panic in the same file, but before the last step.
    let sandbox = kept(Build { panics: Some(false), ..FIRST });
    sandbox.write(FILE, &(sandbox.read(FILE) + "timer 1 tick\n"));
    assert_eq!(outcome(&sandbox, panics, "--repair --update"), ("fails-otherwise".to_owned(), 1));
}
