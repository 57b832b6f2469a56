//! Commands that go on from earlier work, or rewrite it, lose none of it.

use crate::common::{Folder, entries, json, text};

#[test]
#[ignore = "slow"]
fn a_broken_build_does_not_minimize_a_corpus_unless_it_is_forced() {
    let folder = Folder::new("broken-build");
    let sound = include_str!("../maelstrom/echoes-unless-broken.py");
    folder.write("node.py", sound);
    folder.write("misrule.toml", "[n]\ntarget = 'echo'\nset = { node = 'python3 node.py', nodes = 1 }");
    folder.expect("fuzz n --seed 1 --executions 8 --steps-max 20 --workers 1 --corpus seeds", 0);
    let line = "corpus minimize seeds --workers 1";
    folder.expect(line, 0);
    let files = || entries(folder.at("seeds"));
    let before = files();
    folder.write("node.py", sound.replace("\"BROKEN\" in os.environ", "True"));
    let refused = folder.run(line);
    assert_eq!((refused.status.code(), files()), (Some(65), before.clone()), "{refused:?}");
    assert!(text(&refused.stderr).contains("--force"), "{refused:?}");
    let forced = folder.run(&format!("{line} --force"));
    assert!(forced.status.success() && files() != before, "{forced:?}");
}

#[test]
#[ignore = "slow"]
fn raising_a_budget_again_and_again_gives_the_campaign_of_the_last_one() {
    for (flag, budgets) in [("--steps", [3_000, 20_000, 40_000, 90_000]), ("--executions", [1, 30, 200, 500])]
    {
        let folder = Folder::new("raised");
        let start = "fuzz two-phase-commit --seed 1 --steps-max 300 --workers 1 --json";
        let whole = folder.json(&format!("{start} {flag} {}", budgets[3]));
        let mut last = folder.run(&format!("{start} {flag} {} --out parts", budgets[0]));
        for budget in &budgets[1..] {
            last = folder.run(&format!("fuzz --resume parts --workers 1 --json {flag} {budget}"));
            assert!(!text(&last.stderr).contains("warning"), "{last:?}");
        }
        for part in ["corpus_digest", "executions", "steps"] {
            assert_eq!(json(&last)[part], whole[part], "{flag}: {part}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_campaign_that_ended_at_a_failure_resumes_past_it() {
    let folder = Folder::new("past-a-failure");
    let start = "fuzz small-raft --set bug=vote-ignores-log --seed 1 --executions 400 --no-minimize \
        --workers 1 --json";
    let whole = folder.json(&format!("{start} --stop-after 0"));
    let first = folder.json(&format!("{start} --out parts"));
    assert!(first["executions"].as_u64() < whole["executions"].as_u64(), "{first}");
    let last = folder.run("fuzz --resume parts --workers 1 --json --stop-after 0");
    assert!(!text(&last.stderr).contains("deterministic"), "{last:?}");
    // The task that found the failure ended there, so the executions after it are other ones.
    for part in ["verdict", "executions"] {
        assert_eq!(json(&last)[part], whole[part], "{part}");
    }
}

#[test]
fn each_subdirectory_of_a_corpus_keeps_its_coverage() {
    let folder = Folder::new("subdirectories");
    let points = |name: &str| folder.json(&format!("corpus coverage seeds/{name} --json"))["points"].as_u64();
    for name in ["a", "b"] {
        folder.run(&format!(
            "fuzz two-phase-commit --seed 1 --executions 5 --steps-max 50 --corpus seeds/{name}"
        ));
    }
    let before = ["a", "b"].map(points);
    assert!(before[0] > Some(0));
    folder.expect("corpus minimize seeds", 0);
    assert_eq!(["a", "b"].map(points), before);
}

#[test]
#[ignore = "slow"]
fn two_bugs_with_one_fingerprint_are_both_new_and_both_kept() {
    let bugs = ["duplicate-vote-counts-twice", "presume-commit-in-doubt"];
    for bugs in [bugs, [bugs[1], bugs[0]]] {
        let folder = Folder::new("lookalikes");
        let kept = bugs.map(|bug| {
            let fuzz = format!("fuzz two-phase-commit --set bug={bug} --seed 5 --steps 5e5 --json");
            let told = folder.json(&fuzz);
            let new = told["failures"].as_array().unwrap().iter().find(|it| it["known"] == false).unwrap();
            let keep = || folder.run(&format!("keep --json {}", new["path"].as_str().unwrap()));
            let kept = json(&keep());
            assert_eq!(keep().status.code(), Some(64), "the same schedule is kept once");
            kept["file"].as_str().unwrap().to_owned()
        });
        assert_eq!(kept[0].replace(".schedule", "-2.schedule"), kept[1]);
    }
}

#[test]
fn a_run_with_checkpoints_and_a_corpus_is_pruned_and_junit_joins_the_output() {
    let folder = Folder::new("pruned");
    let fuzz = "fuzz two-phase-commit --seed 1 --steps 300 --workers 1 --keep-runs 1";
    folder.expect(fuzz, 0);
    folder.shell(&format!("(echo first; \"$0\" {fuzz} --junit /dev/stdout; echo last) >log"));
    let log = folder.read("log");
    assert!(log.starts_with("first\n") && log.contains("</testsuite") && log.ends_with("last\n"), "{log}");
    assert_eq!(entries(folder.at("runs/two-phase-commit")).len(), 2, "one run and `latest`");
}
