//! Every strategy and every signal on every target, as a process.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::Folder;
use serde_json::Value;

fn names(list: &Value, of: &str, name: &str) -> Vec<String> {
    list[of].as_array().unwrap().iter().map(|row| row[name].as_str().unwrap().to_owned()).collect()
}

#[test]
#[ignore = "slow"]
fn nightly_every_strategy_runs_on_every_target_and_is_the_same_twice() {
    let folder = Folder::new("strategies");
    let mut list = folder.json("list --json");
    // What other programs do is not up to misrule.
    list["targets"].as_array_mut().unwrap().retain(|target| target["processes"] == false);
    let (targets, strategies) = (names(&list, "targets", "target"), names(&list, "strategies", "name"));
    assert!(targets.len() >= 5 && strategies.len() >= 5, "{targets:?} {strategies:?}");
    for target in &targets {
        let mut digests = Vec::new();
        // Variants of `frontier` run on one target with snapshots.
        for strategy in strategies.iter().filter(|name| target == "kv" || !name.starts_with("frontier-")) {
            let line =
                format!("fuzz {target} --strategy {strategy} --seed 7 --steps 2000 --stop-after 0 --json");
            let (first, second) = (folder.json(&line), folder.json(&line));
            assert_eq!(first["corpus_digest"], second["corpus_digest"], "{line}");
            assert_eq!(first["steps"], second["steps"], "{line}");
            let done = first["steps"].as_u64().unwrap() >= 2_000 || first["exhausted"] == true;
            assert!(done, "{line}: {} steps", first["steps"]);
            digests.push(first["corpus_digest"].as_str().unwrap().to_owned());
        }
        // Where there is anything to choose, all strategies choose otherwise.
        if target == "omnipaxos" {
            let all = digests.len();
            digests.sort();
            digests.dedup();
            assert_eq!(digests.len(), all, "two strategies do the same");
        }
        let own = list["targets"].as_array().unwrap().iter().find(|own| own["target"] == **target).unwrap();
        for view in ["impl", "model"] {
            if !own["lenses"].as_array().unwrap().contains(&format!("pairs@{view}").into()) {
                continue;
            }
            let lens = format!("role+commit@{view}");
            let line = format!("fuzz {target} --lens {lens} --seed 7 --steps 2000 --stop-after 0 --json");
            assert!(folder.json(&line)["cells"][&lens].as_u64().unwrap() > 0, "{line}");
        }
        // Edges need a build of their own, and goals a target that has some.
        for signal in names(&list, "signals", "name")
            .into_iter()
            .filter(|signal| signal != "edges" && (signal != "goals" || target == "kv"))
        {
            let line = format!(
                "fuzz {target} --strategy frontier --lens {signal} --seed 7 --steps 2000 --stop-after 0 \
                 --json"
            );
            let (first, second) = (folder.json(&line), folder.json(&line));
            assert_eq!(first["corpus_digest"], second["corpus_digest"], "{line}");
            assert!(first["cells"][&signal].as_u64().unwrap() > 0, "{line}: {}", first["cells"]);
        }
    }
}
