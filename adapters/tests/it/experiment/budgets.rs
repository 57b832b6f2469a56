//! An experiment says before it starts if its budget is too small.

use super::write;
use crate::common::{Folder, json, text};

fn warnings(folder: &Folder, line: &str) -> Vec<String> {
    let output = folder.run(&format!("experiment {line} --dry-run --json"));
    let all: Vec<String> = serde_json::from_value(json(&output)["budget_warnings"].clone()).unwrap();
    assert!(all.iter().all(|warning| text(&output.stderr).contains(warning)), "{output:?}");
    all
}

#[test]
fn a_file_with_the_suggested_budget_gets_no_warning() {
    let folder = Folder::new("budget-of-file");
    let of = |campaigns: u32, executions: u32| {
        let plan = format!(
            "question = 'q'\nseed = 1\ncampaigns = {campaigns}\nexecutions = {executions}\n\
             arm = [{{ strategy = 'mixed' }}, {{ strategy = 'rounds' }}]\n\
             bug = [{{ target = 'two-phase-commit', measure = ['pairs'] }}]"
        );
        write(&folder, "e.toml", &plan);
        warnings(&folder, "e.toml")
    };
    let both = of(4, 800);
    assert!(both[0].ends_with("set `campaigns` to at least 5"), "{both:?}");
    assert!(both[1].contains("`mixed` is hardly guided in its first 800 executions"), "{both:?}");
    assert!(both[1].ends_with(" 3,200 executions"), "{both:?}");
    assert_eq!(of(5, 3_200), [""; 0]);
}

#[test]
#[ignore = "slow"]
#[cfg(target_os = "linux")]
fn a_time_that_ends_before_the_default_is_guided_gets_a_longer_one() {
    let folder = Folder::new("budget-of-target");
    let short = warnings(&folder, "raft --lens predicates --time 1500ms");
    assert!(short[0].contains("`default` is hardly guided in its first 100,000 steps"), "{short:?}");
    assert!(short[0].contains("; give at least --time "), "{short:?}");
    assert_eq!(warnings(&folder, "raft --lens predicates --time 2h"), [""; 0]);
}
