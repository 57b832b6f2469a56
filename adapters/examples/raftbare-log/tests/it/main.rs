//! A campaign searches past the failure that docs/tutorial.md keeps in the corpus.

#[path = "../../src/main.rs"]
#[expect(dead_code, reason = "the program's `main`")]
mod program;

use program::raftbare_log;

#[ignore = "slow"]
#[test]
fn a_known_failure_does_not_end_the_search() {
    let result = misrule::Campaign::new(raftbare_log()).seed(3).steps(60_000).minimize(false).run();
    let found: Vec<_> = result.failures().iter().map(|failure| (&*failure.property, failure.known)).collect();
    assert_eq!(found, [("leader-has-committed", true)], "{result}");
    assert!(result.steps() >= 60_000, "{result}");
}
