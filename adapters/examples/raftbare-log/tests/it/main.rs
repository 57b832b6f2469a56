//! Runs the `#[test]` of docs/tutorial.md, with the corpus that the tutorial has made by then.

#[path = "../../src/main.rs"]
#[expect(dead_code, reason = "the program's `main`")]
mod program;

use program::raftbare_log;

/// Stands in for the crate, so that the test's files go to `target/` instead of this package.
mod misrule {
    pub(crate) struct Campaign;

    impl Campaign {
        #[expect(clippy::new_ret_no_self, reason = "it stands in for the real `new`")]
        pub(crate) fn new(target: ::misrule::Target) -> ::misrule::Campaign {
            let files = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("tutorial");
            // A saved schedule would end the test before it searches.
            _ = std::fs::remove_dir_all(&files);
            ::misrule::Campaign::new(target).out(files.join("run")).regressions(files.join("regressions"))
        }
    }
}

#[ignore = "slow"]
#[should_panic(expected = "FAILED")]
#[test]
fn keeps_committed_entries() {
    misrule::Campaign::new(raftbare_log()).seed(1).steps(1_000_000).run().assert_ok();
}
