//! Verdicts that wait for the servers' own timers.

use super::machine::after;
use super::{ROOT, Store};
use crate::common::{json, text};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::fs;

const RESTORES_LATE: &str = "time.sleep(3700); save('sum', str(int(load('sum') or 0) + int(load('late'))))";

/// A counter that forgets its sum at each start, unless this code brings it back.
fn counter(code: &str) -> Store {
    let moody = format!("exec(open('{ROOT}/tests/servers/moody.py').read())");
    let program = format!(
        "import _thread, os, time\ndef later():\n    {code}\n\
         if os.path.exists('sum'): os.rename('sum', 'late'); _thread.start_new_thread(later, ())\n{moody}"
    );
    let read = json!({ "send": "GET /sum", "value": "/sum" });
    let requests = json!({ "add": { "send": "POST /sum/{delta}" }, "read": read });
    let store = Store::moody("").with("workload", &"g-counter").with("requests", &requests).running(&program);
    let node = format!("{} run.py", store.python);
    store.with("node", &node)
}

/// A sound counter whose reads show 0 for an hour after each restart.
fn slow_reader() -> Store {
    let moody = format!("open('{ROOT}/tests/servers/moody.py').read()");
    let late = "{0 if has_restarted and time.monotonic() < begun + 3600 else load(key) or 0}";
    counter("pass").running(&format!("exec({moody}.replace('{{load(key) or \"null\"}}', '{late}'))"))
}

/// A server that `check.sh` checks, and whose last reply is `true` once it has run for this many seconds.
fn checked(seconds: u32, checker: &str) -> Store {
    let moody = format!("open('{ROOT}/tests/servers/moody.py').read()");
    let late = format!("str(time.monotonic() > begun + {seconds}).lower()");
    let store = counter("pass").running(&format!("exec({moody}.replace('os.urandom(8).hex()', '{late}'))"));
    fs::write(store.folder.path().join("check.sh"), checker).unwrap();
    store
        .with("workload", &"none")
        .with("checker", &"sh check.sh")
        .with("requests", &json!({ "ask": { "send": "GET /0" }, "dump": { "send": "GET /id" } }))
        .with("operations", &json!({ "ask": {}, "dump": { "when": "end" } }))
}

const WAITS_FOR_TRUE: &str = r#"if grep -q '"value": *true'; then echo '{"verdict":"pass"}'
    else echo '{"verdict":"pending","property":"agrees"}'; fi"#;

/// A check that is pending for good after `lost_from` kills, and for an hour after fewer. It notes the kills,
/// a digest of the schedule's steps and its verdict in the file `asked`.
fn after_kills(lost_from: u32) -> Store {
    let checker = format!(
        r#"history=$(cat)
        kills=$(echo "$history" | grep -c '"kill"')
        verdict=pending
        [ $kills = 0 ] && verdict=pass
        [ $kills -lt {lost_from} ] && echo "$history" | grep -q '"value": *true' && verdict=pass
        echo $kills $(echo "$history" | sed '/"recover"/q' | cksum | tr -d ' ') $verdict >>asked
        echo '{{"verdict":"'$verdict'","property":"ships"}}'"#
    );
    checked(3600, &checker)
}

const ONLY_KILLS: &str = "--contract no-stop,no-failpoint --faults kill=2000,crash=0 \
                          --stop-after 0 --no-minimize --no-explain --strategy rounds";

/// What that checker has noted of each execution: the kills, how often it was asked, and its last verdict.
fn asked(store: &Store) -> Vec<(u32, usize, String)> {
    let notes = fs::read_to_string(store.folder.path().join("asked")).unwrap();
    let mut executions = BTreeMap::new();
    for line in notes.lines() {
        let [kills, digest, verdict] = line.split(' ').collect::<Vec<_>>()[..] else { panic!("{line}") };
        let times = executions.get(digest).map_or(0, |(_, times, _)| *times);
        executions.insert(digest, (kills.parse().unwrap(), times + 1, verdict.to_owned()));
    }
    executions.into_values().collect()
}

#[test]
#[ignore = "slow"]
fn data_that_a_timer_brings_back_is_not_lost() {
    let steps = "request 1 add 3 client=1; timer 1 replies; request 1 read client=1; timer 1 replies; \
                 kill 1; recover 1";
    counter(RESTORES_LATE).expect(steps, 0, &["all clocks skip"]);
    // Without that read, the phase first tests whether reads can find a value at all.
    let unread = "request 1 add 1 client=1; timer 1 replies; kill 1; recover 1";
    counter(RESTORES_LATE).expect(unread, 0, &["all clocks skip"]);
    counter("pass").expect(unread, 1, &["lacks the sum 1"]);
    counter("pass").expect(steps, 1, &["writes-survive", "also skipped 36 hours"]);
    // The skip may have caused this exit, so the first verdict stands.
    counter("time.sleep(600); os._exit(1)").expect(steps, 1, &["FAILED  writes-survive"]);
}

#[test]
#[ignore = "slow"]
fn a_stored_time_and_a_timer_of_days_get_their_turn() {
    let steps = "request 1 add 3 client=1; timer 1 replies; request 1 read client=1; timer 1 replies; \
                 kill 1; recover 1";
    let polls = "end = time.time() + 20 * 3600\n    while time.time() < end: time.sleep(5)\n    ";
    for waits in [polls, "time.sleep(6 * 86400); "] {
        counter(&format!("{waits}os.rename('late', 'sum')")).expect(steps, 0, &["all clocks skip"]);
    }
}

#[test]
#[ignore = "slow"]
fn minutes_pass_before_any_skip_and_a_pass_after_one_gets_a_warning() {
    // Like a job with a lease, the repair begins after 30 seconds, and gives up if it takes too long.
    let leased = "time.sleep(30); begun = time.time(); time.sleep(4); \
                  time.time() < begun + 5 and os.rename('late', 'sum')";
    let steps = "request 1 add 3 client=1; timer 1 replies; request 1 read client=1; timer 1 replies; \
                 kill 1; recover 1";
    let output = counter(leased).on_steps("replay --log", steps);
    assert!(output.status.success() && !text(&output.stdout).contains("clocks skip"), "{output:?}");
    let flags = "--executions 6 --steps-max 20 --faults kill=2000,crash=0 --workers 1";
    let output = slow_reader().fuzz(flags);
    assert!(text(&output.stderr).contains("only after all clocks had skipped"), "{output:?}");
}

#[test]
#[ignore = "slow"]
fn minimizing_does_not_turn_a_loss_into_a_delay() {
    // One restart only delays the sum, and a second one loses it.
    let store = counter(RESTORES_LATE);
    let steps = "request 1 add 3 client=1; timer 1 replies; kill 1; timer 1 1s; kill 1; recover 1";
    let output = store.on_steps("minimize --out small.schedule", steps);
    let small = fs::read_to_string(store.folder.path().join("small.schedule")).unwrap();
    assert_eq!(small.matches("\nstop 1").count(), 2, "{output:?}");
    assert_eq!(json(&store.folder.run("replay --json small.schedule"))["property"], "writes-survive");
}

#[test]
#[ignore = "slow"]
fn minimizing_waits_out_only_the_last_loss_and_starts_at_the_request_that_it_names() {
    let requests = json!({ "put": { "send": "PUT /1/{id}" }, "dump": { "send": "GET /1" } });
    let operations = json!({ "put": { "args": { "id": "unique" } }, "dump": { "when": "end" } });
    let store = Store::moody("").with("workload", &"none").with("checker", &"sh check.sh");
    let store = store.with("requests", &requests).with("operations", &operations).with("patience", &4);
    // The last order before a kill never ships.
    let checker = r#"history=$(cat)
        id=$(echo "$history" | sed '/"kill"/q' | grep -o '"id":[0-9]*' | tail -n 1 | cut -d : -f 2)
        echo "$history" | grep -q '"kill"' && [ "$id" ] || { echo '{"verdict":"pass"}'; exit; }
        echo >>asked
        echo '{"verdict":"pending","property":"ships","message":"order '$id' is missing"}'"#;
    fs::write(store.folder.path().join("check.sh"), checker).unwrap();
    let puts = "request 1 put client=1; timer 1 replies; ".repeat(15);
    let steps = format!("{puts}kill 1; {puts}recover 1");
    let asked = || fs::read_to_string(store.folder.path().join("asked")).unwrap().len();
    assert_eq!(store.verdict(&steps), "ships");
    let whole_phase = asked();
    let told = json(&store.on_steps("minimize --json --out small.schedule", &steps));
    assert!(told["minimal"] == true && told["executions"].as_u64() < Some(20), "{told}");
    assert!(asked() < 8 * whole_phase, "{} against {whole_phase}", asked());
}

#[test]
#[ignore = "slow"]
fn service_that_returns_only_after_a_skip_is_neither_a_pass_nor_a_failure() {
    let store = after(Store::moody(""), "if again: time.sleep(600)");
    store.expect("kill 1; recover 1", 2, &["only in the overtime"]);
}

/// n2 connects to n1, and again only when its connection breaks. n1 runs `server`, whose `accept()` waits for
/// that connection and adds it to `held`.
fn linked(store: Store, keeps_alive: bool, server: &str) -> Store {
    let keeps_alive = u8::from(keeps_alive);
    let program = format!(
        "import _thread, socket, time
while socket.gethostname() != 'n1':
    with socket.socket() as link:
        link.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, {keeps_alive})
        try: link.connect(('n1', 81)); link.recv(1)
        except OSError: time.sleep(1)
held = []
def accept(): held.append(socket.create_server(('', 81)).accept())
moody = open('{ROOT}/tests/servers/moody.py').read()
{server}"
    );
    let node = format!("{} run.py", store.python);
    let roles = json!({ "first": {}, "second": { "kind": "app", "client": "" } });
    store.running(&program).with("nodes", &"").with("node", &node).with("roles", &roles)
}

const AFTER_KEEPALIVES: [&str; 1] = ["keepalives had reset half-open connections"];

#[test]
#[ignore = "slow"]
fn a_stall_that_a_keepalive_ends_is_a_failure_only_of_replicas() {
    let steps = "crash 1; recover 1,2";
    let stalls = |keeps_alive| linked(Store::moody(""), keeps_alive, "accept(); exec(moody)");
    stalls(true).expect(steps, 2, &AFTER_KEEPALIVES);
    let tested = stalls(true).with("tests", &"bash -c 'echo GET /0 >/dev/tcp/n1/80'");
    tested.with("client", &"").with("requests", &"").expect("crash 1; recover 1,2,3", 2, &AFTER_KEEPALIVES);
    let failure = ["FAILED  recovers-after-heal"];
    stalls(false).expect(steps, 1, &failure);
    let replicas = json!({ "first": {}, "second": { "client": "" } });
    stalls(true).with("roles", &replicas).expect(steps, 1, &failure);
}

#[test]
#[ignore = "slow"]
fn data_that_comes_only_after_a_keepalive_is_no_pass() {
    let server = "_thread.start_new_thread(accept, ())
exec(moody.replace('os.urandom(8).hex()', 'str(bool(held)).lower()'))";
    let late = |keeps_alive| linked(checked(0, WAITS_FOR_TRUE), keeps_alive, server);
    late(true).expect("timer 1 3s; crash 1; recover 1,2", 2, &AFTER_KEEPALIVES);
    late(false).expect("timer 1 3s; crash 1; recover 1,2", 1, &["FAILED  agrees"]);
    late(true).expect("timer 1 3s; kill 1; recover 1,2", 0, &[]);
}

#[test]
#[ignore = "slow"]
fn a_pending_property_gets_skips_unless_all_servers_are_replicas() {
    let late = || checked(3600, WAITS_FOR_TRUE);
    late().expect("recover 1", 0, &["all clocks skip"]);
    late().with("nodes", &2).with("kind", &"app").expect("recover 1,2", 0, &["all clocks skip"]);
    let with_role =
        |role: Value| late().with("nodes", &"").with("roles", &json!({ "first": {}, "second": role }));
    let worker =
        json!({ "node": format!("{} -c 'import time; time.sleep(99999)'", late().python), "client": "" });
    with_role(worker).expect("recover 1,2", 0, &["all clocks skip"]);

    // After a skip, the data in which replicas differ may have expired.
    late().with("nodes", &2).expect("recover 1,2", 1, &["FAILED  agrees", "count as replicas"]);
    let replica = json!({ "node": format!("{} --follow first", late().settings["node"]) });
    assert_eq!(with_role(replica).verdict("recover 1,2"), "agrees");
    checked(60, WAITS_FOR_TRUE).with("nodes", &2).expect("recover 1,2", 2, &["data may have expired"]);
}

#[test]
#[ignore = "slow"]
fn a_failure_in_the_overtime_counts_unless_a_skip_may_have_caused_it() {
    let fails_late = WAITS_FOR_TRUE.replace(r#""pass""#, r#""fail","property":"once""#);
    assert_eq!([60, 3600].map(|time| checked(time, &fails_late).verdict("recover 1")), ["once", "agrees"]);
}

#[test]
#[ignore = "slow"]
fn a_failure_that_is_only_counted_gets_no_overtime() {
    let store = after_kills(1);
    let told = json(&store.fuzz(&format!("{ONLY_KILLS} --executions 10 --steps-max 14")));
    let times: Vec<usize> = asked(&store).iter().filter(|it| it.0 > 0).map(|it| it.1).collect();
    assert!(times.len() > 4 && told["failures"][0]["count"] == times.len(), "{times:?} {told}");
    // The first, second, fourth and eighth wait in full.
    let least = times.iter().min().unwrap();
    assert_eq!(times.iter().filter(|it| *it > least).count(), times.len().ilog2() as usize + 1, "{times:?}");
}

#[test]
#[ignore = "slow"]
fn nightly_late_data_is_not_counted_as_a_known_loss_before_or_after_a_resume() {
    let store = after_kills(2);
    store.fuzz(&format!("{ONLY_KILLS} --executions 8 --steps-max 28 --out run"));
    // The campaign must remember that an overtime has withdrawn a verdict.
    let told = json(&store.folder.run("fuzz --resume run --executions 16 --json"));
    let all = asked(&store);
    let lost = all.iter().filter(|it| it.0 >= 2).count();
    assert!(lost > 2 && all.iter().filter(|it| it.0 == 1).count() > 2, "{all:?}");
    assert_eq!(told["failures"][0]["count"], lost, "{all:?}");
}

#[test]
#[ignore = "slow"]
fn a_campaign_that_ends_in_an_overtime_says_so() {
    // The overtime begins after 100 simulated seconds.
    let hangs_late = r#"grep -qE '"time": *[2-9][0-9]{5}' && sleep 50
        echo '{"verdict":"pending","property":"ships"}'"#;
    let output = checked(0, hangs_late).with("patience", &20).fuzz("--steps-max 2 --faults none --time 7s");
    assert!(output.status.code() == Some(2) && text(&output.stderr).contains("seemed to fail"), "{output:?}");
}
