//! A campaign says if it cannot inject a fault that the user has asked for.

use super::{Sandbox, like_a_server, toy};

#[test]
fn a_fault_that_cannot_happen_prevents_a_pass() {
    for (is_server, flags, why) in [
        (false, "--contract wipe=1", Some("`wipe` cannot happen, because only servers have that fault")),
        (true, "--faults wipe=200", Some("`wipe` cannot happen, because the contract lacks `wipe=1`")),
        (
            true,
            "--contract no-crash,damage=1",
            Some("`damage` cannot happen, because the contract has `no-crash`"),
        ),
        (
            true,
            "--contract no-pause --faults pause=9",
            Some("`pause` cannot happen, because the contract has `no-pause`"),
        ),
        (true, "--contract wipe=1 --faults wipe=200", None),
        (true, "--contract no-crash --faults damage=0", None),
    ] {
        let target = if is_server { like_a_server(toy()) } else { toy() };
        let line = format!("fuzz toy --set safe=on --seed 1 --executions 1 {flags}");
        let ran = Sandbox::new().run_with(&[target], &line);
        assert_eq!(ran.err.contains("cannot happen"), why.is_some(), "{flags}: {ran:?}");
        assert!(why.is_none_or(|why| ran.code == 2 && ran.err.contains(why)), "{flags}: {ran:?}");
    }
}
