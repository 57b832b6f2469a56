//! Each campaign leaves one row, also if the experiment resumes.

use super::{TINY, key, lines, write};
use crate::common::{Folder, json, text};
use std::collections::BTreeSet;

#[test]
#[ignore = "slow"]
fn every_campaign_leaves_a_row() {
    let folder = Folder::new("experiment");
    write(&folder, "tiny.toml", TINY);
    let output = folder.run("experiment tiny.toml --json --workers 1");
    let told = json(&output);
    assert_eq!((output.status.code(), told["verdict"].as_str()), (Some(0), Some("complete")), "{output:?}");
    let rows = lines(&folder, "runs/experiment/tiny/results.jsonl");
    assert_eq!(rows.iter().map(key).collect::<BTreeSet<_>>().len(), 12);
    // One worker: the order is the plan's, the first campaign of each cell first.
    assert_eq!(rows[..4].iter().map(|row| row["campaign"].as_u64().unwrap()).collect::<Vec<_>>(), [1; 4]);
    for row in &rows {
        assert_eq!((&row["end"], &row["registration"]), (&"found".into(), &told["registration"]), "{row}");
        assert!(row["seconds"].as_f64().unwrap() < 20.0 && row["steps"].as_u64().unwrap() > 0, "{row}");
        assert!(row["cpu_seconds"].as_f64().is_some_and(|seconds| seconds > 0.0), "{row}");
    }
    // A row's command shows what the row has.
    let row = &rows[3];
    let command = row["command"].as_str().unwrap().strip_prefix("misrule ").unwrap();
    let again = folder.json(&format!("{command} --json --out again"));
    assert_eq!(again["failures"][0]["steps_found"], row["steps"], "{row}");
}

#[test]
#[ignore = "slow"]
#[cfg(target_os = "linux")]
fn nightly_a_target_needs_no_file_and_its_plan_resumes() {
    let folder = Folder::new("granularities");
    let told = folder.json("experiment two-phase-commit --lens predicates --time 4s --json");
    let rows = lines(&folder, &format!("{}/results.jsonl", told["out"].as_str().unwrap()));
    assert_eq!(rows.len(), 30);
    for row in rows.iter().filter(|row| row["executions"] != 0) {
        let states = &row["reach"]["states"];
        assert!(states["pairs@model"].as_object().is_some_and(|it| !it.is_empty()), "{}", row["reason"]);
        assert_eq!(states["predicates@model"].is_object(), row["arm"] == "unguided");
    }
    assert!(told["granularity"]["next"].is_string() && told["granularity"]["recommended"].is_null());
    let again = folder.json(&format!("experiment {} --json", told["file"].as_str().unwrap()));
    assert_eq!(again["granularity"], told["granularity"]);
}

#[test]
#[ignore = "slow"]
fn until_may_name_a_checker() {
    let folder = Folder::new("until");
    write(&folder, "tiny.toml", &TINY.replace("tier = ", "until = \"model\"\ntier = "));
    folder.run("experiment tiny.toml --out r --tier seconds");
    let rows = lines(&folder, "r/results.jsonl");
    assert_eq!(rows.iter().map(|row| &row["end"]).collect::<Vec<_>>(), ["found"; 6], "{rows:?}");
}

#[test]
#[ignore = "slow"]
fn what_has_a_row_is_not_run_again() {
    let folder = Folder::new("resume");
    write(&folder, "tiny.toml", TINY);
    let line = "experiment tiny.toml --out r --json";
    assert_eq!(folder.json(&format!("{line} --tier seconds"))["cells"].as_array().unwrap().len(), 2);
    let first = lines(&folder, "r/results.jsonl");
    assert_eq!(first.len(), 6);
    // As if it had been killed while it wrote.
    let rows = folder.read("r/results.jsonl");
    folder.write("r/results.jsonl", &rows[..rows.len() - 5]);
    assert_eq!(folder.json(line)["campaigns_left"], 0);
    let all = lines(&folder, "r/results.jsonl");
    assert_eq!((all.len(), &all[..5]), (12, &first[..5]), "rows stay as they are");
    assert_eq!(all.iter().map(key).collect::<BTreeSet<_>>().len(), 12);
    // More campaigns, one more arm: only what is new runs, under a registration of its own.
    let more = TINY.replace("campaigns = 3", "campaigns = 4")
        + "\n[[arm]]\nname = \"again\"\nguidance = \"random\"\n";
    write(&folder, "tiny.toml", &more);
    let told = folder.json(line);
    let extended = lines(&folder, "r/results.jsonl");
    assert_eq!((extended.len(), &extended[..12]), (24, &all[..]));
    assert_ne!(told["registration"], all[0]["registration"]);
    assert!(extended[12..].iter().all(|row| row["registration"] == told["registration"]));
    assert_eq!(lines(&folder, "r/environment.jsonl").len(), 3);
}

#[test]
#[ignore = "slow"]
fn a_file_that_is_no_extension_is_refused() {
    let folder = Folder::new("refusal");
    write(&folder, "tiny.toml", TINY);
    let line = "experiment tiny.toml --out r --tier seconds";
    folder.expect(line, 0);
    for (from, to, expected) in [
        ("campaigns = 3", "campaigns = 2", "`campaigns` was 3 and is 2"),
        ("seed = 7", "seed = 8", "`seed` has changed"),
        ("Which", "Who", "`question` has changed"),
        (
            "20s",
            "21s",
            "bug `canary-fails`: `budget` was {\"milliseconds\":20000} and is {\"milliseconds\":21000}",
        ),
        ("\n[[arm]]\nguidance = \"frontier\"\n", "", "arm `frontier` is gone"),
        ("\"frontier\"", "\"frontier\"\nprogram = \"other\"", "`program` was null and is \"other\""),
    ] {
        write(&folder, "tiny.toml", &TINY.replace(from, to));
        let error = text(&folder.expect_err(line, 65, expected).stderr);
        assert!(error.contains("name another directory with --out"), "{error}");
    }
    assert_eq!(lines(&folder, "r/results.jsonl").len(), 6);
}
