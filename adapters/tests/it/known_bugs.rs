//! Known bugs on the built-in targets, with workers.

use crate::common::Folder;
use serde_json::Value;

/// What identifies each failure of a campaign, and its excuse.
fn failures(told: &Value) -> Vec<[&Value; 3]> {
    let all = told["failures"].as_array().into_iter().flatten();
    all.map(|failure| [&failure["id"], &failure["bug"], &failure["count"]]).collect()
}

/// Minimizing lowers the settings of these failures, which are then no needs of their bugs.
#[test]
#[ignore = "slow"]
fn a_kept_failure_is_excused_when_it_is_found_again_by_any_number_of_workers() {
    for bug in ["small-raft --set bug=vote-before-sync", "two-phase-commit --set bug=stale-ack-counted"] {
        let folder = Folder::new("kept-again");
        let fuzz = format!("fuzz {bug} --seed 1 --steps 40000 --json");
        let first = folder.json(&format!("{fuzz} --workers 1"));
        let id = &first["failures"][0]["id"];
        assert!(!first["failures"][0]["shrunk"][0].is_null(), "{first}");
        folder.expect(&format!("keep {} --name open", id.as_str().unwrap()), 0);
        let [alone, shared] = [0, 2].map(|workers| folder.json(&format!("{fuzz} --workers {workers}")));
        assert_eq!(failures(&alone), failures(&shared));
        assert_eq!(failures(&alone)[0][..2], [id, &Value::from("open")], "{alone}");
    }
}
