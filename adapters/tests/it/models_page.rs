//! The code on docs/tutorials/model.md is code that runs. `sessions` runs the page's commands.

#[path = "../../examples/token-lock/src/main.rs"]
#[expect(dead_code, reason = "the `main` in it is the program's")]
mod program;

use program::token_lock;

const PAGE: &str = include_str!("../../../docs/tutorials/model.md");
const EXAMPLE: &str = include_str!("../../examples/token-lock/src/main.rs");

#[test]
fn follows_its_model() {
    misrule::Campaign::new(token_lock()).contract("reorder").seed(1).steps(20_000).run().assert_ok();
}

#[test]
fn every_block_is_quoted_from_compiled_code() {
    let unindented = |text: &str| text.lines().map(str::trim_start).collect::<Vec<_>>().join("\n");
    let sources =
        [EXAMPLE, include_str!("models_page.rs"), include_str!("../../../fuzzer/cli/src/tests/model.rs")];
    let sources = sources.map(unindented);
    let blocks: Vec<&str> =
        PAGE.split("\n```rust\n").skip(1).filter_map(|rest| rest.split("\n```").next()).collect();
    assert!(blocks.len() > 4, "only {} blocks", blocks.len());
    for block in blocks {
        assert!(
            sources.iter().any(|source| source.contains(&unindented(block))),
            "not in the code:\n{block}"
        );
    }
}

#[test]
fn the_example_is_short() {
    assert!(EXAMPLE.lines().count() <= 157);
}
