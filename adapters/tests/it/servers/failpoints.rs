//! Faults inside the code of `racy.c`, whose bug no fault at a system call can show.

use super::{PUT, ROOT, Store};
use crate::common::json;
use serde_json::json;
use std::fs;
use std::process::Command;

pub(super) fn racy(flags: &[&str]) -> Store {
    let store = Store::moody("");
    let program = store.folder.path().join("racy");
    let source = format!("{ROOT}/tests/servers/racy.c");
    let built = Command::new("gcc").args(flags).args([&source, "-pthread", "-o"]).arg(&program).status();
    assert!(built.unwrap().success());
    store.with("node", &program.display())
}

/// A get overlaps a put that meets this failpoint.
fn around(failpoint: &str) -> String {
    let put = "request 1 put k0=8 client=1; timer 1 10ms";
    format!("{PUT}; timer 1 replies; failpoint 1 {failpoint}; {put}; request 1 get k0 client=2; timer 1 1s")
}

#[test]
#[ignore = "slow"]
fn a_failpoint_finds_its_function_by_name_in_any_build() {
    for flags in [&[][..], &["-DOTHER_BUILD", "-no-pie"]] {
        let store = racy(flags);
        store.expect(&around("hold=20ms store_value"), 1, &["linearizable", "held for 20ms in store_value"]);
        store.expect(&around("then=kill store_value"), 1, &["linearizable", "killed in store_value"]);
        store.expect(
            &around("then=stop store_value"),
            0,
            &["stopped in store_value", "the server has stopped"],
        );
        for harmless in ["store_value", "hold=20ms put", "call=2 hold=20ms store_value"] {
            store.expect(&around(harmless), 0, &[]);
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_report_lists_the_functions_of_only_a_few_failpoints() {
    let store = racy(&[]);
    for (others, phrase) in [(0, "a failpoint (n1 in store_value)"), (3, "a failpoint (n1)")] {
        let steps = "failpoint 1 call=8 put; ".repeat(others) + &around("hold=20ms store_value");
        let report = crate::common::text(&store.on_steps("replay", &steps).stdout);
        assert!(report.contains(phrase), "{report}");
    }
    let report = crate::common::text(&store.on_steps("replay", &around("then=kill store_value")).stdout);
    assert!(report.contains("a failpoint (n1 in store_value), a kill (n1)"), "{report}");
}

#[test]
#[ignore = "slow"]
fn a_failpoint_cuts_the_power_and_outlasts_a_restart_but_no_recovery() {
    let store = racy(&[]);
    let steps =
        format!("failpoint 1 then=crash store_value; kill 1; {PUT}; timer 1 1s; restart 1; recover 1");
    store.expect(&steps, 0, &["the node loses power"]);
    let output = store.on_steps("replay --log", "failpoint 1 then=kill serve; recover 1");
    assert!(output.status.success() && !crate::common::text(&output.stdout).contains("is killed"));
}

#[test]
#[ignore = "slow"]
fn a_failpoint_needs_its_function_and_each_fault_that_it_amounts_to() {
    let mut store = racy(&[]);
    let skipped = |store: &Store, failpoint: &str| {
        json(&store.on_steps("replay --json", &format!("failpoint 1 {failpoint}")))["skipped"].take()
    };
    assert_eq!(skipped(&store, "no_such_function"), 1);
    for (word, failpoint) in [
        ("no-pause", "hold=20ms put"),
        ("no-kill", "then=kill put"),
        ("no-crash", "then=crash put"),
        ("no-failpoint", "put"),
    ] {
        assert_eq!(skipped(&store, failpoint), 0);
        store.contract = format!("{},{word}", store.contract);
        assert_eq!(skipped(&store, failpoint), 1, "{word}");
    }
}

#[test]
#[ignore = "slow"]
fn nightly_workers_find_and_minimize_a_failure_that_needs_a_failpoint() {
    let store = racy(&[]).with("load", &10);
    let output = store.fuzz("--workers 2 --executions 400 --faults stall=0,disk=0");
    let path = store.folder.path().join(json(&output)["failures"][0]["path"].as_str().unwrap());
    for name in ["minimized.schedule", "found.schedule"] {
        let schedule = fs::read_to_string(path.with_file_name(name)).unwrap();
        assert!(schedule.contains(" store_value") && !schedule.contains(" ?"), "{schedule}");
    }
    assert_eq!(store.folder.run(&format!("replay {}", path.display())).status.code(), Some(1));
}

#[test]
#[ignore = "slow"]
fn the_minimizer_prefers_a_plain_crash_to_a_failpoint() {
    let store = racy(&["-DNO_SYNC"]);
    let get = "request 1 get k0 client=1; timer 1 replies";
    let steps = format!("{PUT}; timer 1 replies; failpoint 1 then=crash serve; {get}; restart 1; {get}");
    let output = store.on_steps("minimize --out small.schedule", &steps);
    assert!(output.status.success(), "{output:?}");
    let schedule = fs::read_to_string(store.folder.path().join("small.schedule")).unwrap();
    assert!(schedule.contains("\ncrash 1") && !schedule.contains("\nfailpoint"), "{schedule}");
}

#[test]
#[ignore = "slow"]
fn nightly_neither_snapshots_nor_workers_change_a_campaign_of_servers() {
    let store = racy(&[]);
    let [first, others @ ..] = ["--workers 0", "--workers 0 --snapshots off", "--workers 2"].map(|flags| {
        let harmless = "--faults stall=0,disk=0,kill=0,pause=0,crash=0,failpoint=20,stop=20";
        let mut told = json(&store.fuzz(&format!("--executions 100 --steps-max 30 {harmless} {flags}")));
        assert_eq!(told["snapshots"]["branches"] == 0, flags.ends_with("off"), "{told}");
        let keys = ["corpus_digest", "steps", "faults", "calls", "recovery"];
        keys.map(|key| told.get_mut(key).expect(key).take())
    });
    assert_eq!(others, [first.clone(), first]);
}

#[test]
#[ignore = "slow"]
fn go_gets_one_processor_or_two_unless_the_project_decides() {
    let store = Store::moody("").with("goals", &json!({ "one": "has 1", "two": "has 2" }));
    let node = format!("sh -c 'echo has $GOMAXPROCS; exec {}'", store.settings["node"]);
    let store = store.with("node", &node);
    // The search gives the first three executions both kinds of seeds.
    let unreached = |store: &Store| {
        json(&store.fuzz("--executions 3 --steps-max 20 --faults none --workers 0"))["unreached"].take()
    };
    assert_eq!(unreached(&store), json!([]));
    assert_eq!(unreached(&store.with("env", &json!({ "GOMAXPROCS": "1" }))), json!(["two"]));
}

#[test]
#[ignore = "slow"]
fn a_campaign_shows_the_functions_that_never_ran() {
    let store = racy(&[]);
    let told = json(&store.fuzz("--executions 2 --steps-max 20 --faults none --workers 1 --out run"));
    let count = |key| told["functions"].as_array().unwrap().iter().filter_map(|it| it[key].as_u64()).sum();
    let (ran, all): (u64, u64) = (count("ran"), count("functions"));
    assert!(ran >= 4 && ran < all, "{told}");
    let page = fs::read_to_string(store.folder.path().join("run/report.html")).unwrap();
    assert!(page.contains("never_called") && !page.contains("store_value"), "{page}");
}
