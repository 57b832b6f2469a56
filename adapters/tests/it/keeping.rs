//! `keep` and `regress --fixed` on a target that ends its process in an execution near the kept one.

use crate::common::{Folder, text};
use std::fs;

#[test]
#[ignore = "slow"]
fn a_neighbor_that_aborts_ends_neither_keep_nor_the_test_of_a_fix() {
    let folder = Folder::new("keeping");
    let header = "misrule schedule 2\ntarget canary-fails 0.1.0\nset misbehaves=aborts\n\
        contract reorder+loss+dup\nseed 1\nexpect fail count-bounded 6eb5147f15396ace\n";
    let zeros = "timer 1 resend\n".repeat(30);
    let counts = "deliver 1->2 Count 1\ndeliver 2->1 Count 1\ndeliver 1->2 Count 32\ndeliver 2->1 Count 2\n";
    let four = |sent| format!("timer 1 resend\ndeliver 1->2 Count {sent}\n");
    // One more repeat would abort, and only an old zero keeps each later four from being one.
    let repeats: String = (34..184).map(four).collect();
    let turns =
        (2..32).map(|zero| format!("deliver 1->2 Count {zero}\n") + &four(zero + 182)).collect::<String>();
    let schedule = format!("{header}{zeros}{counts}{repeats}{turns}deliver 1->2 Count 33\n");
    folder.write("a.schedule", schedule);
    folder.expect_err("keep a.schedule --name bound", 0, "lack further symptoms");
    let read = |name| fs::read_to_string(folder.at("corpus/canary-fails").join(name)).unwrap();
    assert!(read("bound.bug.toml").contains("count-bounded"));

    let fixed = read("bound.schedule").replace("canary-fails", "canary-passes");
    folder.write("corpus/canary-fails/bound.schedule", fixed);
    let tested = folder.run("regress --fixed bound");
    assert!(text(&tested.stdout).contains("a neighbor ends its process"), "{tested:?}");
    assert_eq!(tested.status.code(), Some(2));
    assert!(read("bound.bug.toml").contains("state = \"open\""));
}
