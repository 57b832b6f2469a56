//! Experiments on a target that ends its process.

#![cfg(target_os = "linux")]

use crate::common::{Folder, text};

#[test]
fn an_abort_or_a_stack_overflow_of_the_target_is_a_find() {
    for (misdeed, property) in [("aborts", "process-survives"), ("overflows-stack", "stack-bounded")] {
        let folder = Folder::new("crashes");
        let plan = format!(
            "question = '?'\nseed = 1\ncampaigns = 2\ncpu-budget = '20s'\n[[arm]]\nguidance = 'rounds'\n\
             [[bug]]\ntarget = 'canary-passes'\nset = {{ misbehaves = '{misdeed}' }}"
        );
        folder.write("plan.toml", plan);
        let output = folder.run("experiment plan.toml --out r");
        assert!(text(&output.stdout).contains("found=2 censored=0 lost=0"), "{output:?}");
        let rows = folder.read("r/results.jsonl");
        assert_eq!(rows.matches(property).count(), 2, "{rows}");
        folder.expect("report r", 0);
    }
}

#[test]
fn a_crash_that_is_not_the_bug_loses_the_campaign() {
    let folder = Folder::new("crashes");
    let plan = "question = '?'\nseed = 1\ncampaigns = 2\nexecutions = 24\n[[arm]]\nguidance = 'rounds'\n\
        [[bug]]\ntarget = 'canary-passes'\nset = { misbehaves = 'aborts' }\nuntil = 'no-panic'";
    folder.write("plan.toml", plan);
    let output = folder.expect("experiment plan.toml --out r", 2);
    assert!(text(&output.stdout).contains("found=0 censored=0 lost=2"), "{output:?}");
}
