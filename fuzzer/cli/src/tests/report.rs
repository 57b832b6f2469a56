//! `report`: the layout of its text.

use super::Sandbox;

#[test]
fn the_rates_over_all_bugs_come_last() {
    let sandbox = Sandbox::new();
    let plan = "question = 'q'\nseed = 1\ncampaigns = 2\nbudget = '9s'\n\
                [[bug]]\ntarget = 't'\n[[arm]]\nguidance = ['a', 'b']";
    let rows = "bug,arm,campaign,end,seconds,executions,steps\nt,a,1,found,1,1,1\nt,b,1,found,2,2,2\n";
    sandbox.write("x.toml", plan);
    sandbox.write("x.csv", rows);
    let out = sandbox.run("report x.csv").out;
    let (details, result) = out.split_once("\nResult over all bugs\n").unwrap();
    assert!(details.contains("\nin t ") && details.contains("campaigns are missing"), "{out}");
    let first_words: Vec<&str> = result.lines().filter_map(|line| line.split_whitespace().next()).collect();
    assert!(first_words.ends_with(&["bugs", "all", "all", "comparisons=1"]), "{out}");
}

#[test]
fn the_run_of_one_campaign_is_sent_to_plot() {
    let sandbox = Sandbox::new();
    sandbox.run("fuzz toy --set safe=on --seed 1 --executions 1 --out run");
    let ran = sandbox.run("report run");
    assert!(ran.code == 65 && ran.err.contains("use `misrule plot run`"), "{ran:?}");
}

#[test]
fn a_report_replaces_only_an_earlier_one() {
    let plan = "question = 'q'\nseed = 1\ncampaigns = 2\nbudget = '9s'\n\
                [[bug]]\ntarget = 't'\n[[arm]]\nstrategy = ['a', 'b']";
    let sandbox = Sandbox::with("x.toml", plan);
    sandbox.write("x.csv", "bug,arm,campaign,end,seconds,executions,steps\nt,a,1,found,1,1,1\n");
    for _ in 0..2 {
        sandbox.run("report x.csv --out ours").expect(0);
    }
    for name in sandbox.files("ours").keys() {
        sandbox.write(&format!("{name}.d/{name}"), "mine");
        sandbox.run(&format!("report x.csv --out {name}.d")).expect_err(64, "no earlier report");
        assert_eq!(Vec::from_iter(sandbox.files(&format!("{name}.d")).into_values()), ["mine"]);
    }
}

#[test]
fn lists_that_multiply_to_too_many_arms_are_refused() {
    let list = format!("[{}]", "'a',".repeat(1_000));
    let plan = format!(
        "question = 'q'\nseed = 1\ncampaigns = 2\nbudget = '9s'\n[[bug]]\ntarget = 't'\n\
         [[arm]]\nstrategy = {list}\nlens = {list}\ncontract = {list}"
    );
    Sandbox::with("x.toml", &plan).run("experiment x.toml").expect_err(65, "x.toml:7:1: with these arms");
}
