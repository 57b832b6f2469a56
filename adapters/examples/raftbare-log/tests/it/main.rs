//! A campaign searches past the failure that docs/tutorial.md keeps in the corpus, and finds another.

#[path = "../../src/main.rs"]
#[expect(dead_code, reason = "the program's `main`")]
mod program;

use program::raftbare_log;

#[ignore = "slow"]
#[test]
fn keeps_committed_entries() {
    let result = misrule::Campaign::new(raftbare_log()).seed(1).steps(1_000_000).run();
    let new = result.failures().iter().find(|failure| !failure.known);
    assert_eq!(new.map(|failure| &*failure.property), Some("logs-match"), "{result}");
}
