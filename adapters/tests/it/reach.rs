//! The search can draw each step of each known failure, and a campaign names the faults that it never
//! injected.

use crate::common::{Folder, text};
use misrule_testing::assert_drawable;

#[test]
#[ignore = "slow"]
fn each_step_of_a_known_failure_can_be_drawn() {
    assert_drawable(&misrule_kv::kv());
    assert_drawable(&misrule_omnipaxos::omnipaxos());
    assert_drawable(&misrule_raft::raft());
    assert_drawable(&misrule_redb::redb());
    assert_drawable(&misrule_small_raft::small_raft());
    assert_drawable(&misrule_two_phase_commit::two_phase_commit());
}

#[test]
fn a_campaign_names_the_faults_that_were_allowed_and_never_happened() {
    let folder = Folder::new("untested");
    let fuzz = "fuzz two-phase-commit --seed 1 --steps 20000 --workers 0";
    for (flags, untested) in [
        ("", "[]"),
        // A record log has no short writes.
        ("--contract fsync-keeps,media=short-write", r#"["short-write"]"#),
        ("--contract fsync-keeps --strategy random", r#"["crash-point","sync-fails"]"#),
        ("--contract fsync-keeps --strategy random --faults none", "[]"),
    ] {
        let summary = folder.json(&format!("{fuzz} {flags} --json"));
        assert_eq!(summary["faults_untested"].to_string(), untested, "{flags}");
    }
    let summary = text(&folder.run(&format!("{fuzz} --strategy random")).stdout);
    assert!(summary.contains("\nuntested   crash-point (allowed, but never happened)\n"), "{summary}");
}
