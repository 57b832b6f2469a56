//! Programs repeat themselves, fail over and race. They are in `tests/maelstrom`.

#![cfg(target_arch = "x86_64")]
#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{Folder, PROGRAM, entries, failure_path, json, text};
use serde_json::Value;
use std::process::Command;

const PROGRAMS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/maelstrom");

/// The setting that starts a Python program, which may have arguments.
fn node(program: &str) -> String {
    format!("node=python3 {PROGRAMS}/{program}")
}

fn fuzz(folder: &Folder, program: &str, arguments: &str) -> Value {
    let mut command =
        folder.command(&format!("fuzz {arguments} --seed 1 --workers 1 --no-minimize --out run --json"));
    json(&command.args(["--set", &node(program)]).output().unwrap())
}

/// misrule on a machine that restricts tracing.
fn confined(folder: &Folder) -> Command {
    folder.compile(format!("{PROGRAMS}/confined.c"), "confined", "-O0");
    let mut command = Command::new(folder.at("confined"));
    command.arg(PROGRAM).current_dir(folder.path());
    command
}

/// The schedule of the first failure fails again and again, with one trace.
fn assert_replays(folder: &Folder, told: &Value) {
    let file = entries(folder.at("run/failures"))[0].join("minimized.schedule");
    let replay = || json(&folder.command("replay --json").arg(&file).output().unwrap());
    let [first, second] = [replay(), replay()];
    assert_eq!(first["fingerprint"], told["failures"][0]["fingerprint"], "{first:#}");
    assert_eq!(first["trace_hash"], second["trace_hash"]);
}

#[test]
#[ignore = "slow"]
fn a_failure_of_random_timeouts_replays() {
    let folder = Folder::new("random");
    let arguments = "echo --set delay=300 --faults none --executions 200 --steps-max 40";
    let told = fuzz(&folder, "random-timeouts.py", arguments);
    assert_eq!(told["failures"][0]["property"], "one-leader", "{told:#}");
    assert_replays(&folder, &told);
}

#[test]
#[ignore = "slow"]
fn handlers_race_and_that_replays() {
    let folder = Folder::new("race");
    let told = fuzz(&folder, "handlers-race.py", "unique-ids --set nodes=1 --executions 200 --steps-max 60");
    assert_eq!(told["failures"][0]["property"], "ids-are-unique", "{told:#}");
    assert_replays(&folder, &told);
}

#[test]
#[ignore = "slow"]
fn nightly_handlers_do_not_race_if_requests_do_not_overlap() {
    let arguments = "unique-ids --set nodes=1 --set overlap=off --executions 200 --steps-max 30";
    let told = fuzz(&Folder::new("overlap"), "handlers-race.py", arguments);
    assert_eq!(told["verdict"], "pass", "{told:#}");
    assert!(told["calls"]["failed"].as_u64() > Some(0), "{told:#}");
}

#[test]
#[ignore = "slow"]
fn without_overlap_a_lost_request_times_out_and_final_reads_wait_their_turn() {
    let folder = Folder::new("serial");
    let header =
        format!("misrule schedule 7\ntarget g-set 0.2.0\nset nodes=2\nset {}\n", node("one-at-a-time.py"));
    let lost = "cut 1->2\nrequest 1 add 1 client=1\nrequest 1 add 2 client=2";
    let slow = "request 1 add 1 client=1\nrecover 1,2";
    for (steps, overlap, verdict) in [(lost, "off", "fail"), (slow, "off", "pass"), (slow, "on", "fail")] {
        let schedule = format!("{header}set overlap={overlap}\ncontract reorder\nseed 1\n\n{steps}\n");
        folder.write("one.schedule", schedule);
        assert_eq!(folder.json("replay one.schedule --json")["verdict"], verdict, "{steps}");
    }
}

#[test]
#[ignore = "slow"]
fn a_timer_races_with_a_handler() {
    let folder = Folder::new("timer-race");
    let told =
        fuzz(&folder, "timer-races.py", "echo --set nodes=1 --faults none --executions 200 --steps-max 100");
    assert_eq!(told["failures"][0]["property"], "node-runs", "{told:#}");
    assert_replays(&folder, &told);
}

#[test]
#[ignore = "slow"]
fn requests_to_a_service_overtake_each_other_unless_links_are_in_order() {
    for (contract, verdict) in [("reorder", "fail"), ("fifo", "pass")] {
        let arguments = format!(
            "echo --set nodes=1 --contract {contract} --strategy rounds --executions 8 --steps-max 60"
        );
        let told = fuzz(&Folder::new("overtake"), "trusts-the-order.py", &arguments);
        assert_eq!(told["verdict"], verdict, "{told:#}");
    }
}

#[test]
#[ignore = "slow"]
fn a_campaign_with_a_budget_is_the_same_with_any_number_of_workers_and_ends_minimal() {
    let [one, three] = [1, 3].map(|workers| {
        let folder = Folder::new("workers");
        let arguments = "unique-ids --set nodes=1 --executions 200 --steps-max 60 --seed 1 --out run --json";
        let mut command = folder.command(&format!("fuzz {arguments} --workers {workers}"));
        let told = json(&command.args(["--set", &node("handlers-race.py")]).output().unwrap());
        assert_eq!(told["failures"][0]["minimal"], true, "{told:#}");
        let schedule = folder.read(failure_path(&told));
        let again = |command| folder.command(command).arg(failure_path(&told)).output().unwrap();
        let hash = json(&again("replay --json"))["trace_hash"].clone();
        assert!(schedule.contains(hash.as_str().unwrap()), "{hash}: {schedule}");
        let report = text(&again("replay").stdout);
        assert!(report.contains("will draw hold") && report.contains("threads that race (n1)"), "{report}");
        for command in ["show", "export --as text"] {
            let shown = again(command);
            assert!(text(&shown.stdout).contains("ids-are-unique"), "{command}: {shown:?}");
        }
        (told["corpus_digest"].clone(), told["steps"].as_u64().unwrap(), schedule)
    });
    assert_eq!(one, three);
}

#[test]
#[ignore = "slow"]
fn most_executions_fail_over_whatever_the_timeouts_are() {
    for second in ["0.05", "1"] {
        let arguments = "lin-kv --strategy rounds --executions 8 --steps-max 500";
        let told = fuzz(&Folder::new("failover"), &format!("failover.py none {second}"), arguments);
        assert!(told["verdict"] == "pass" && told["sometimes"][0]["name"] == "failover", "{told:#}");
        assert!(told["sometimes"][0]["executions"].as_u64() > Some(4), "{told:#}");
        assert!(told["simulated"]["succeeded_after_fault"].as_u64() > Some(20), "{told:#}");
    }
}

#[test]
#[ignore = "slow"]
fn requests_are_deleted_although_that_changes_the_messages_that_time_waits_for() {
    let folder = Folder::new("paced");
    let mut lines = vec![format!(
        "misrule schedule 7\ntarget echo 0.2.0\nset delay=10\nset nodes=2\nset {}\n\
         contract reorder\nseed 1\n",
        node("ticks-tell-requests.py")
    )];
    for request in 1..=5 {
        lines.push(format!("request 1 echo {request} client=1"));
        lines.extend((1..=5).map(|count| format!("timer 1 wait\ndeliver 1->2 tick{request} {count}")));
    }
    folder.write("ticks.schedule", lines.join("\n") + "\n");
    let told = folder.json("minimize ticks.schedule --json");
    assert_eq!((&told["minimal"], &told["steps_minimized"]), (&true.into(), &50.into()), "{told:#}");
}

#[test]
#[ignore = "slow"]
fn nightly_pauses_and_delays_outlast_the_timeouts_unless_faults_are_off() {
    for (faults, unreached) in [("default", 0), ("none", 2)] {
        let arguments = format!(
            "unique-ids --set delay=100 --strategy rounds --executions 64 --steps-max 300 --faults {faults}"
        );
        let told = fuzz(&Folder::new("pauses"), "habits.py ticks", &arguments);
        assert_eq!(told["sometimes"].as_array().unwrap().len(), 2, "{told:#}");
        assert_eq!(told["unreached"].as_array().unwrap().len(), unreached, "{told:#}");
    }
}

#[test]
#[ignore = "slow"]
fn nodes_start_once_for_a_seed_unless_one_changes_a_file() {
    for (habit, start, starts) in [("starts", "copy", 2), ("starts", "fresh", 6), ("writes", "copy", 6)] {
        let arguments = format!(
            "unique-ids --set nodes=2 --set start={start} --strategy rounds --shards 1 --executions 3 \
             --steps-max 20"
        );
        let told = fuzz(&Folder::new("starts"), &format!("habits.py {habit}"), &arguments);
        assert_eq!(told["verdict"], "pass", "{told:#}");
        assert_eq!(told["sometimes"].as_array().unwrap().len(), starts, "{told:#}");
    }
}

#[test]
#[ignore = "slow"]
fn the_summary_and_the_report_name_the_call_that_cost_the_simulated_clock() {
    let folder = Folder::new("connects");
    // On a restricted machine, a lesser reason comes first.
    let restricted = Folder::new("connects-confined");
    for (mut command, flag) in
        [(folder.command(""), ""), (folder.command(""), "--no-minimize"), (confined(&restricted), "")]
    {
        let line = format!("fuzz unique-ids --set nodes=1 --seed 1 --workers 1 --steps-max 20 {flag} --set");
        command.args(line.split_whitespace());
        let output = text(&command.arg(node("habits.py connects")).output().unwrap().stdout);
        let output = output.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(output.contains("replay is not exact: a node called `connect`"), "{output}");
        assert_eq!(output.matches("a node called `connect`").count(), 2, "{output}");
    }
    let schedule = format!(
        "misrule schedule 7\ntarget unique-ids 0.2.0\nset {}\ncontract reorder\nseed 1\n\n\
         request 1 generate client=1\n",
        node("habits.py connects")
    );
    folder.write("passes.schedule", schedule);
    folder.expect_err("replay passes.schedule", 0, "not exact");
}

#[test]
#[ignore = "slow"]
fn each_client_counts_its_requests() {
    let folder = Folder::new("numbers");
    let header =
        format!("misrule schedule 7\ntarget echo 0.2.0\nset {}\n", node("knows-requests-by-msg-id.py"));
    let steps = "contract reorder\nseed 1\n\nrequest 1 echo 1 client=1\nrequest 1 echo 2 client=2\n";
    folder.write("two.schedule", header + steps);
    assert_eq!(folder.json("replay two.schedule --json")["verdict"], "fail");
}

#[test]
#[ignore = "slow"]
fn nodes_see_each_client_ask_only_one_of_them() {
    for names in ["n0", "n1"] {
        let arguments = format!("unique-ids --set nodes=2 --set names={names} --executions 2 --steps-max 60");
        let told = fuzz(&Folder::new("callers"), "ids-by-client.py", &arguments);
        assert_eq!(told["verdict"], "pass", "{told:#}");
        assert!(told["calls"]["answered"].as_u64() > Some(20), "{told:#}");
    }
}

#[test]
#[ignore = "slow"]
fn standard_error_is_a_pipe() {
    for time in ["simulated", "real"] {
        let arguments = format!("echo --set nodes=1 --set time={time} --executions 1 --steps-max 20");
        let told = fuzz(&Folder::new("pipe"), "log-is-a-pipe.py", &arguments);
        assert_eq!(told["verdict"], "pass", "{told:#}");
    }
}

#[test]
#[ignore = "slow"]
fn the_report_of_a_lost_update_has_both_writes() {
    let folder = Folder::new("lost");
    let header =
        format!("misrule schedule 7\ntarget g-counter 0.2.0\nset nodes=2\nset {}\n", node("lost-update.py"));
    let steps =
        "contract reorder\nseed 1\n\nrequest 1 add 3 client=1\nrequest 2 add 1 client=2\nrecover 1,2\n";
    folder.write("adds.schedule", header + steps);
    let report =
        text(&folder.run("replay adds.schedule").stdout).split_whitespace().collect::<Vec<_>>().join(" ");
    for words in ["add 3", "add 1", r#"write key="sum" value=3"#, r#"write key="sum" value=1"#, "add_ok"] {
        assert!(report.contains(words), "{words}: {report}");
    }
}

#[test]
#[ignore = "slow"]
fn a_check_names_the_call_whose_result_differs() {
    let check = |program: &str| {
        let folder = Folder::new("check");
        let mut command =
            folder.command("check unique-ids --set nodes=1 --executions 1 --steps 20 --json --set");
        json(&command.arg(node(program)).output().unwrap())
    };
    let told = check("reads-the-machine.py");
    let hint = told["difference"]["hint"].as_str().unwrap();
    assert!(hint.lines().next().unwrap().contains("read(uuid)"), "{told:#}");
    assert_eq!(check("../../../benches/process/repeat/unique.py")["verdict"], "pass");
}

#[test]
#[ignore = "slow"]
fn a_restricted_machine_loses_only_the_addresses() {
    let folder = Folder::new("confined");
    let mut command = confined(&folder);
    command.args(["fuzz", "g-counter", "--set", &node("gossip-every-5-seconds.py")]);
    command.args("--executions 1 --steps-max 50 --seed 1 --workers 1 --json".split(' '));
    let told = json(&command.output().unwrap());
    assert_eq!((&told["verdict"], &told["real_time"]), (&"pass".into(), &false.into()), "{told:#}");
    assert!(told["inexact"][0]["name"].as_str().unwrap().contains("addresses are random"), "{told:#}");
}
