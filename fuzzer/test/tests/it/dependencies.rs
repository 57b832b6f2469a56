//! What a user of this crate has to compile.

use std::collections::BTreeSet;
use std::process::Command;

#[test]
fn a_test_compiles_at_most_121_crates_and_no_command_line_tla_or_redis() {
    let tree = "tree --offline --locked --package misrule-test --edges normal,build --prefix none";
    let output =
        Command::new(env!("CARGO")).args(tree.split(' ')).current_dir(env!("CARGO_MANIFEST_DIR")).output();
    let output = output.unwrap();
    assert!(output.status.success(), "{output:?}");
    let text = String::from_utf8(output.stdout).unwrap();
    let crates: BTreeSet<Vec<&str>> = text.lines().map(|line| line.split(' ').take(2).collect()).collect();
    assert!((50..=121).contains(&crates.len()), "{} crates: {crates:?}", crates.len());
    for unwanted in ["clap", "misrule-tla", "misrule-spec", "redis"] {
        assert!(crates.iter().all(|found| found[0] != unwanted), "{unwanted}");
    }
}
