//! The specifications and mappings in `adapters/*/tla`: they accept correct executions, and refuse planted
//! bugs on their own.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{Folder, json, text};
use misrule_spec::{Options, attach};
use misrule_testing::{Also, Drive, Driver, open};
use misrule_tla::Sources;
use misrule_world::{Choice, DiskOutcome, Keep, Target, Watch};
use serde_json::Value;
use std::fs;
use std::path::Path;
use std::process::{Command, Output};

const ADAPTERS: &str = env!("CARGO_MANIFEST_DIR");

/// A folder with all our TLA+ files.
fn ours(name: &str) -> Folder {
    let folder = Folder::new(&format!("tla-{name}"));
    for adapter in ["process", "raft", "small-raft", "two-phase-commit"] {
        folder.copy_from(&format!("adapters/{adapter}/tla"));
    }
    folder
}

/// The same with other people's specifications, and the recorded failures in `bug/`.
/// A test that calls this is marked `#[ignore = "needs ../shared"]`.
fn with_shared(name: &str) -> Folder {
    let shared = Path::new(ADAPTERS).join("../../shared/data/tla");
    assert!(shared.is_dir(), "this test needs ../shared/data/tla, which is not in the repository");
    let folder = ours(name);
    let commit = "examples/transaction_commit";
    for (place, file) in [("raft", "etcdraft.tla"), (commit, "TwoPhase.tla"), (commit, "TCommit.tla")] {
        folder.write(file, fs::read(shared.join(place).join(file)).unwrap());
    }
    let mut tar = Command::new("tar");
    tar.arg("-xzf").arg(shared.join("traces.tar.gz")).arg("bug").current_dir(folder.path());
    assert!(tar.status().unwrap().success());
    folder
}

fn edit(folder: &Folder, file: &str, old: &str, new: &str) {
    let text = folder.read(file);
    assert!(text.contains(old), "{file} has no {old}");
    folder.write(file, text.replace(old, new));
}

/// A random campaign that only the specification checks, in every step.
fn fuzz(folder: &Folder, target: &str, module: &str, steps: u32, more: &[&str]) -> Output {
    let flags = "--spec-only --conformance always --strategy random --steps-max 300 --seed 1 --workers 0 \
        --no-minimize --json";
    let line = format!("fuzz {target} --spec {module}.tla --steps {steps} {flags}");
    folder.command(&line).args(more).output().unwrap()
}

/// The campaign passes, and the specification has followed it.
fn accepts(folder: &Folder, target: &str, module: &str, steps: u32, more: &[&str]) -> Value {
    let told = json(&fuzz(folder, target, module, steps, more));
    assert_eq!(told["verdict"], "pass", "{module} {more:?}: {told:#}");
    assert!(told["spec"]["steps"].as_u64() > Some(u64::from(steps) / 2), "{module} {more:?}: {told:#}");
    told
}

/// The specification refuses a step because of this conjunct.
fn refuses(output: &Output, conjunct: &str) {
    let told = json(output);
    assert_eq!(told["failures"][0]["property"], "specification", "{conjunct}: {told:#}");
    assert!(told["failures"][0]["message"].as_str().unwrap().contains(conjunct), "{conjunct}: {told:#}");
}

/// The input is wrong, and standard error says so in these words.
fn is_an_error(output: &Output, words: &str) {
    assert_eq!(output.status.code(), Some(65), "{output:?}");
    assert!(text(&output.stderr).contains(words), "{output:?}");
}

/// Replays a target's recorded failures. Returns how many there are, and the bugs that the specification
/// accepts.
fn accepted(folder: &Folder, target: &str, module: &str) -> (usize, Vec<String>) {
    let names = fs::read_dir(folder.at("bug")).unwrap().map(|file| file.unwrap().file_name());
    let bug = |name: &str| Some(name.strip_prefix(target)?.strip_suffix(".schedule")?[1..].to_owned());
    let mut bugs: Vec<String> = names.filter_map(|name| bug(name.to_str()?)).collect();
    bugs.sort();
    let mut replay = folder.command(&format!("replay --spec {module}.tla --spec-only --json"));
    let told =
        json(&replay.args(bugs.iter().map(|bug| format!("bug/{target}-{bug}.schedule"))).output().unwrap());
    let files = told["files"].as_array().unwrap();
    assert_eq!(files.len(), bugs.len());
    let is_refused = |file: &Value| file["checker"] == "spec" || file["checker"] == "spec-invariant";
    let missed = bugs.into_iter().zip(files).filter(|(_, file)| !is_refused(file));
    (files.len(), missed.map(|(bug, _)| bug).collect())
}

/// Follows executions in which nodes crash or meet disk errors in the middle of calls. Campaigns draw few of
/// those.
fn survives_cut_steps(folder: &Folder, target: &Target, module: &str, settings: &[(&str, &str)]) {
    let read = |name: &str| fs::read(folder.at(name)).ok();
    let [module, config] = ["tla", "cfg"].map(|ending| format!("{module}.{ending}"));
    let (root, config) = ((&*module, &*read(&module).unwrap()), (&*config, &*read(&config).unwrap()));
    let sources = Sources::gather(root, config, |name| Ok(read(name))).unwrap();
    let options = Options { alone: true, ..Options::default() };
    let target = attach(target, misrule_tla::Spec::load(&sources).unwrap(), &options).unwrap();
    let mut run = open(&target, settings, "fsync-keeps", &[]);
    let cut: Also = |node, rng| match rng.below(8) {
        0 => Choice::Disk { node, outcome: DiskOutcome::SyncFails, at: 1 },
        _ => Choice::CrashAt { node, keep: Keep::prefix(rng.below(3) as u16), at: rng.below(4) as u16 },
    };
    let watch = Watch { conformance: true, ..Watch::default() };
    let drive = Drive { steps: 2_000, watch, also: Some(cut), ..Drive::default() };
    assert_eq!(Driver::default().drive(&mut *run, drive).violation, None, "{module}");
    assert_eq!(run.about().tally.spec.unwrap().out_of_bounds, [], "{module}");
}

/// The counts are TLC's.
#[test]
#[ignore = "slow"]
fn our_specifications_hold_on_small_instances() {
    let folder = ours("model");
    let smaller = "term[n] <= 1 /\\ vote[n] # 2 /\\ role[n] # \"Down\" /\\";
    edit(&folder, "SmallRaft.tla", "term[n] <= 1 /\\", smaller);
    for (module, states) in [("Counter", 125), ("TwoPhaseCommit", 288), ("SmallRaft", 3_277)] {
        let output = folder.expect(&format!("model check {module}.tla --json"), 0);
        assert_eq!(json(&output)["states"], states, "{module}");
    }
}

#[test]
#[ignore = "slow"]
fn our_specifications_accept_correct_executions() {
    let folder = ours("correct");
    accepts(&folder, "two-phase-commit", "TwoPhaseCommitMap", 2_000, &["--faults", "heavy"]);
    accepts(&folder, "small-raft", "SmallRaftMap", 3_000, &[]);
    accepts(&folder, "small-raft", "SmallRaftMap", 3_000, &["--contract", "reorder+loss+dup,fsync-keeps"]);
}

#[test]
#[ignore = "slow"]
fn our_specifications_accept_steps_that_are_cut_short() {
    let folder = ours("cut");
    survives_cut_steps(&folder, &misrule_small_raft::small_raft(), "SmallRaftMap", &[]);
    survives_cut_steps(&folder, &misrule_two_phase_commit::two_phase_commit(), "TwoPhaseCommitMap", &[]);
}

#[test]
#[ignore = "slow"]
fn our_specifications_refuse_planted_bugs() {
    let folder = ours("bugs");
    for (target, module, bug, conjunct) in [
        ("two-phase-commit", "TwoPhaseCommitMap", "commit-on-first-yes", "counted = Manager"),
        ("two-phase-commit", "TwoPhaseCommitMap", "vote-before-sync", "phase["),
        ("small-raft", "SmallRaftMap", "vote-before-sync", "\\in net"),
        ("small-raft", "SmallRaftMap", "vote-twice-after-term-bump", "vote[s.node] = s.now.vote"),
    ] {
        refuses(&fuzz(&folder, target, module, 20_000, &["--set", &format!("bug={bug}")]), conjunct);
    }
}

#[test]
fn a_mapping_names_the_settings_that_it_does_not_cover() {
    let folder = ours("settings");
    for (target, module, setting, words) in [
        ("small-raft", "SmallRaftMap", "membership=on", "does not cover membership=on"),
        ("small-raft", "SmallRaftMap", "nodes=5", "must list the target's nodes"),
        ("two-phase-commit", "TwoPhaseCommitMap", "managers=2", "must list the nodes"),
    ] {
        is_an_error(&fuzz(&folder, target, module, 5_000, &["--set", setting]), words);
    }
}

/// These extend other people's specifications. Without those, only their syntax can be checked.
#[test]
fn our_mappings_to_other_peoples_specifications_parse() {
    let folder = ours("syntax");
    for module in ["Commit", "TwoPhaseWire", "EtcdMap", "RaftMap"] {
        let source = folder.read(format!("{module}.tla"));
        let parsed = misrule_tla::syntax::parse(&source, 0).map(drop);
        assert!(parsed.is_ok(), "{module}: {parsed:?}");
    }
}

#[test]
fn a_replay_of_several_schedules_asks_only_the_specification() {
    let folder = ours("replay");
    // The coordinator gets one vote of three. Only with the bug has it a decision to flush.
    for (bug, last) in [("commit-on-first-yes", "local 1 flush\n"), ("none", "")] {
        let schedule = format!(
            "misrule schedule 2\ntarget two-phase-commit 0.1.0\nset bug={bug}\n\
             contract reorder+loss+dup,ordered,capacity=48\nseed 1\n\n\
             request 1 begin\nlocal 1 flush\ndeliver 1->2 Prepare 1\nlocal 2 flush\n\
             deliver 2->1 VoteYes 1\n{last}"
        );
        folder.write(format!("bug/two-phase-commit-{bug}.schedule"), schedule);
    }
    assert_eq!(accepted(&folder, "two-phase-commit", "TwoPhaseCommitMap"), (2, vec!["none".to_owned()]));
}

#[test]
#[ignore = "needs ../shared"]
fn nightly_recorded_failures_are_refused_without_the_targets_checkers() {
    let folder = with_shared("recorded");
    let cases: [(&str, &str, usize, &[&str]); 5] = [
        ("two-phase-commit", "Commit", 14, &["stale-ack-counted"]),
        (
            "two-phase-commit",
            "TwoPhaseWire",
            14,
            &["group-commit-mixes-outcomes", "heuristic-abort-in-doubt", "stale-ack-counted"],
        ),
        ("two-phase-commit", "TwoPhaseCommitMap", 14, &[]),
        ("small-raft", "EtcdMap", 16, &["stale-read", "vote-not-durable"]),
        ("small-raft", "SmallRaftMap", 16, &["stale-read"]),
    ];
    for (target, module, all, missed) in cases {
        let (count, bugs) = accepted(&folder, target, module);
        assert!(count == all && bugs == missed, "{module}: {count}, {bugs:?}");
    }
    edit(&folder, "TwoPhase.tla", "/\\ tmPrepared = RM", "");
    let replay =
        "replay bug/two-phase-commit-commit-on-first-yes.schedule --spec Commit.tla --spec-only --json";
    assert_eq!(folder.json(replay)["verdict"], "pass");
}

#[test]
#[ignore = "needs ../shared"]
fn other_peoples_specifications_accept_correct_executions() {
    let folder = with_shared("foreign");
    accepts(&folder, "two-phase-commit", "Commit", 500, &[]);
    accepts(&folder, "two-phase-commit", "TwoPhaseWire", 1_000, &[]);
    accepts(&folder, "small-raft", "EtcdMap", 2_000, &[]);
}

#[test]
#[ignore = "needs ../shared"]
fn the_crate_raft_follows_etcdraft() {
    let folder = with_shared("raft");
    accepts(&folder, "raft", "RaftMap", 2_000, &[]);
    let unusual = ["--set=flush=later", "--set=pre-vote=on", "--set=check-quorum=on", "--contract=ordered"];
    accepts(&folder, "raft", "RaftMap", 2_000, &unusual);
    for flush in ["at-once", "later"] {
        survives_cut_steps(&folder, &misrule_raft::raft(), "RaftMap", &[("flush", flush)]);
    }
    let with = |steps, setting| fuzz(&folder, "raft", "RaftMap", steps, &["--set", setting]);
    refuses(&with(5_000, "bug=vote-not-synced"), "state[m.from] = Leader");
    is_an_error(&with(20_000, "membership=single"), "needs membership=off");
}

#[test]
#[ignore = "slow"]
fn a_python_node_follows_its_specification() {
    let folder = ours("python");
    fs::copy(folder.at("Counter.cfg"), folder.at("CounterMap.cfg")).unwrap();
    accepts(&folder, "g-counter", "CounterMap", 100, &["--faults=none", "--set=node=python3 counter.py"]);
    // A newer count overtakes an old one. The tutorial's session finds that by fuzzing.
    for (bug, module, verdict) in
        [("", "Counter", "pass"), ("--bug", "Counter", "fail"), ("--bug", "CounterMap", "fail")]
    {
        let schedule = format!(
            "misrule schedule 2\ntarget g-counter 0.1.0\nset node=python3 counter.py {bug}\n\
             contract reorder,explicit-sync,capacity=1000,no-crash\nseed 1\n\n\
             request 2 add 1 client=1\nrequest 2 add 1 client=1\ndeliver 2->3 count 2\ndeliver 2->3 count 1\n"
        );
        folder.write("late.schedule", schedule);
        let told = folder.json(&format!("replay late.schedule --spec {module}.tla --json"));
        assert_eq!(told["verdict"], verdict, "{told:#}");
        let is_explained = told["message"].as_str().is_some_and(|text| text.contains("count >= known[n][m]"));
        assert_eq!(is_explained, verdict == "fail", "{told:#}");
    }
}

/// The node ticks every millisecond, so many ticks race with the end of a step.
#[test]
#[ignore = "slow"]
fn a_step_has_all_or_nothing_of_what_a_timer_did() {
    let folder = Folder::new("tla-timer");
    let module = r"---- MODULE Ticks ----
EXTENDS Naturals, Sequences
VARIABLE count
Init == count = <<0, 0>>
Tick(n) == count' = [count EXCEPT ![n] = @ + 1]
Next == \E n \in 1..2 : Tick(n)
Agrees(s) == /\ count[s.node] = s.now.count
             /\ Len(s.sent) = Len(s.events)
====";
    folder.write("Ticks.tla", module);
    folder.write("Ticks.cfg", "INIT Init NEXT Next");
    let node = |how| format!("--set=node=python3 {ADAPTERS}/tests/shows.py {how}");
    accepts(&folder, "echo", "Ticks", 100, &["--set=nodes=2", "--faults=none", &node("timer")]);

    let output = fuzz(&folder, "echo", "Ticks", 100, &["--set=nodes=2", &node("repr")]);
    is_an_error(&output, "wrote a line to standard error that is not JSON");
    let without =
        folder.command("fuzz echo --seed 1 --steps 20 --steps-max 20").arg(node("repr")).output().unwrap();
    assert!(without.status.success(), "{without:?}");
}
