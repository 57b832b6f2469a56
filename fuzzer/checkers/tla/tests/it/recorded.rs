//! Recorded executions of small-raft and two-phase-commit against other people's specifications.

use crate::support::{files, from_json, shared};
use misrule_tla::{Follower, Following, Sources, Spec, Stop};
use serde_json::Value as Json;
use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;
use std::rc::Rc;

/// What following some executions gave.
#[derive(Default)]
struct Outcome {
    accepted: Vec<String>,
    refused: usize,
    /// The keys of each view.
    keys: Vec<BTreeSet<u64>>,
}

/// Follows the executions whose path starts with `prefix`. `edit` changes the text of any module.
fn follow(mapping: &str, prefix: &str, views: &[&str], edit: impl Fn(String) -> String) -> Outcome {
    let data = shared("");
    let traces = tempfile::tempdir().unwrap();
    assert!(
        Command::new("tar")
            .arg("xzf")
            .arg(data.join("traces.tar.gz"))
            .current_dir(&traces)
            .status()
            .unwrap()
            .success()
    );
    let read = |name: &str| {
        let directories = ["mappings", "raft", "examples/transaction_commit"];
        let text = directories
            .iter()
            .find_map(|directory| std::fs::read_to_string(data.join(directory).join(name)).ok());
        text.map(|text| edit(text).into_bytes())
    };
    let [module, config] = ["tla", "cfg"].map(|extension| format!("{mapping}.{extension}"));
    let sources =
        Sources::gather((&module, &read(&module).unwrap()), (&config, &read(&config).unwrap()), |name| {
            Ok(read(name))
        })
        .unwrap();
    let spec = Rc::new(Spec::load(&sources).unwrap());
    let following =
        Following { views: views.iter().map(ToString::to_string).collect(), ..Following::default() };
    let mut follower = Follower::new(Rc::clone(&spec), &following).unwrap();
    let mut outcome = Outcome { keys: vec![BTreeSet::new(); views.len()], ..Outcome::default() };
    for path in files(traces.path(), "jsonl") {
        let name = path.strip_prefix(&traces).unwrap().with_extension("").display().to_string();
        if name.starts_with(prefix) {
            match execution(&spec, &mut follower, &path, &mut outcome.keys) {
                Ok(()) => outcome.accepted.push(name),
                Err(Stop::Refused(_) | Stop::Invariant(_)) => outcome.refused += 1,
                Err(other) => panic!("{name}: {other:?}"),
            }
        }
    }
    outcome
}

fn execution(
    spec: &Spec,
    follower: &mut Follower,
    path: &Path,
    keys: &mut [BTreeSet<u64>],
) -> Result<(), Stop> {
    follower.reset();
    for line in std::fs::read_to_string(path).unwrap().lines() {
        let mut record: Json = serde_json::from_str(line).unwrap();
        // A step of the network has no node.
        let Some(node) = record["node"].as_u64() else { continue };
        record["now"] = record["views"][node as usize - 1].clone();
        follower.step(&from_json(spec, &record))?;
        for (view, keys) in keys.iter_mut().enumerate() {
            keys.insert(follower.view_key(view).unwrap());
        }
    }
    follower.finish()
}

/// Slow.
#[test]
#[ignore = "needs ../shared"]
fn etcdraft_accepts_all_with_the_states_that_tlc_counted() {
    let outcome = follow("EtcdMap", "tr/small-raft", &["vars", "ViewRelations"], |text| text);
    assert_eq!((outcome.accepted.len(), outcome.keys[0].len(), outcome.keys[1].len()), (40, 13_622, 794));
}

#[test]
#[ignore = "needs ../shared"]
fn etcdraft_refuses_most_bugs() {
    let outcome = follow("EtcdMap", "bug/small-raft", &[], |text| text);
    assert_eq!((outcome.refused, outcome.accepted.len()), (14, 2), "{:?}", outcome.accepted);
}

/// Slow.
#[test]
#[ignore = "needs ../shared"]
fn ongaros_raft_refuses_all() {
    let frozen = |text: String| text.replace("Stay == ", "Frozen == {\"allLogs\"}\nStay == ");
    let outcome = follow("OngaroMap", "tr/small-raft", &[], frozen);
    assert_eq!((outcome.refused, outcome.accepted.len()), (40, 0));
}

#[test]
#[ignore = "needs ../shared"]
fn the_verdict_on_a_bug_comes_from_the_guard_of_the_specification() {
    let bug = "bug/two-phase-commit-commit-on-first-yes";
    let with = follow("Commit", bug, &[], |text| text);
    let without = follow("Commit", bug, &[], |text| text.replace("/\\ tmPrepared = RM", ""));
    assert_eq!((with.refused, without.accepted), (1, vec![bug.to_owned()]));
}
