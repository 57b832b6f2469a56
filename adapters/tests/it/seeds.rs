//! The coverage corpus where processes matter: workers, kills, a full disk, and a changed executable.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{Folder, PROGRAM, entries, failure_path, json, signal, text, until};
use rustix::process::Signal;
use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs;
use std::io::Write;
use std::process::Stdio;

const FUZZ: &str = "fuzz two-phase-commit --strategy frontier --steps-max 200";

fn names(folder: &Folder, directory: &str) -> BTreeSet<OsString> {
    let files = fs::read_dir(folder.at(directory)).into_iter().flatten();
    files.map(|file| file.unwrap().file_name()).collect()
}

#[test]
#[ignore = "slow"]
fn workers_and_resuming_change_neither_results_nor_files() {
    let folder = Folder::new("seeds-workers");
    let grown = |name: &str, flags: &str| {
        folder.run(&format!("{FUZZ} --seed 1 --steps 3000 --corpus {name}"));
        folder.json(&format!("{FUZZ} --seed 2 --corpus {name} --json {flags}"))
    };
    let alone = grown("a", "--workers 0 --steps 25000");
    assert!(
        alone["corpus"]["replayed"].as_u64() > Some(0) && alone["corpus"]["added"].as_u64() > Some(0),
        "{alone}"
    );
    assert_eq!(grown("b", "--workers 2 --steps 25000")["corpus_digest"], alone["corpus_digest"]);
    assert_eq!(names(&folder, "a"), names(&folder, "b"));
    // Its directory has grown since it began.
    let begun = grown("c", "--workers 1 --steps 12500 --out run");
    let resumed = folder.json("fuzz --resume run --steps 25000 --json");
    assert_eq!(resumed["corpus"]["seeds"], begun["corpus"]["seeds"], "{resumed}");
    assert!(resumed["steps"].as_u64() >= Some(25_000), "{resumed}");
}

#[test]
#[ignore = "slow"]
fn a_campaign_says_if_it_had_no_time_for_its_whole_corpus() {
    let folder = Folder::new("seeds-time");
    folder.run(&format!("{FUZZ} --seed 1 --steps 3000 --corpus seeds --workers 0"));
    let one = folder.read(entries(folder.at("seeds")).remove(0));
    let (header, _) = one.split_once("\n\n").unwrap();
    for restarts in 1..=300 {
        let steps = "crash 2\nrestart 2\n".repeat(restarts);
        folder.write(format!("seeds/{restarts}.schedule"), format!("{header}\n\n{steps}"));
    }
    for (budget, skips) in [("--time 1ms", true), ("--steps 1", false)] {
        let said = text(&folder.run(&format!("{FUZZ} --seed 2 --corpus seeds --workers 0 {budget}")).stderr);
        assert_eq!(said.contains("there was time to replay only"), skips, "{said}");
    }
}

#[test]
fn changed_code_is_offered_a_campaign_from_the_old_coverage() {
    let folder = Folder::new("seeds-offer");
    let first =
        folder.json(&format!("{FUZZ} --seed 1 --set managers=2 --steps 3000 --workers 1 --out run --json"));
    let changed = folder.at("changed");
    fs::copy(PROGRAM, &changed).unwrap();
    fs::File::options().append(true).open(&changed).unwrap().write_all(b"other code").unwrap();
    let shell = |line: &str| folder.shell(&format!("./{line}"));
    let refused = shell("changed fuzz --resume run");
    assert_eq!(refused.status.code(), Some(64), "{refused:?}");
    let second = json(&shell(&format!("{} --json", text(&refused.stderr).lines().last().unwrap().trim())));
    let cells: u64 = first["cells"].as_object().unwrap().values().map(|count| count.as_u64().unwrap()).sum();
    assert!(second["corpus"]["points"] == cells && second["settings"] == first["settings"], "{second}");
    assert_eq!(second["guidance"], "frontier");
}

#[test]
fn a_kill_leaves_a_usable_directory() {
    let folder = Folder::new("seeds-kill");
    let spawn = |line: &str| folder.spawn(line, Stdio::null(), Stdio::null());
    let mut campaign = spawn(&format!("{FUZZ} --seed 1 --workers 1 --corpus seeds"));
    assert!(until(|| names(&folder, "seeds").len() > 40));
    campaign.kill().unwrap();
    campaign.wait().unwrap();
    let coverage = || folder.json("corpus coverage seeds --json");
    let (before, files) = (coverage(), names(&folder, "seeds"));
    assert!(before["unused"][0].is_null() && before["lost"] == 0, "{before}");
    let mut minimizing = spawn("corpus minimize seeds");
    assert!(until(|| names(&folder, "seeds") != files));
    minimizing.kill().unwrap();
    minimizing.wait().unwrap();
    assert_eq!(coverage()["points"], before["points"]);
}

#[test]
fn a_full_disk_is_named_and_costs_no_coverage() {
    let folder = Folder::new("seeds-full");
    folder.run(&format!("{FUZZ} --seed 1 --steps 3000 --corpus seeds"));
    let points = || folder.json("corpus coverage seeds --json")["points"].clone();
    let before = points();
    let output = folder.shell("trap '' XFSZ; ulimit -f 0; exec \"$0\" corpus minimize seeds");
    assert_eq!(output.status.code(), Some(74), "{output:?}");
    assert!(text(&output.stderr).contains("cannot write seeds/"), "{output:?}");
    assert_eq!(points(), before);
    let line = format!("{FUZZ} --seed 1 --steps 3000 --corpus /proc/misrule");
    let output = folder.expect_err(&line, 74, "new schedules were not added to /proc/misrule");
    assert!(text(&output.stdout).contains("verdict=pass"), "{output:?}");
}

#[test]
fn a_seed_that_kills_its_process_is_one_failure() {
    let folder = Folder::new("seeds-fatal");
    // A campaign reads a large corpus only after it has searched without it, so the schedule must be short.
    let fuzz = "fuzz canary-passes --set misbehaves=aborts --steps-max 1500 --workers 1 --json";
    let found = folder.json(&format!("{fuzz} --seed 1"));
    let schedule = folder.read(failure_path(&found));
    let lines: Vec<&str> = schedule.lines().filter(|line| !line.starts_with("expect ")).collect();
    folder.write("seeds/fatal.schedule", lines.join("\n") + "\n");
    let told = folder.json("corpus minimize seeds --json");
    assert!(told["failing"][0].as_str().is_some_and(|line| line.contains("fatal.schedule")), "{told}");
    let again = folder.json(&format!("{fuzz} --seed 2 --corpus seeds"));
    let saved = folder.read(failure_path(&again));
    assert_eq!(saved, schedule);
}

#[test]
#[ignore = "slow"]
fn nightly_a_failing_seed_ends_the_campaign_before_a_large_corpus_is_replayed() {
    let folder = Folder::new("seeds-first");
    let fuzz = "fuzz two-phase-commit --no-explain --json --corpus seeds";
    folder.run(&format!("{fuzz} --strategy frontier --seed 1 --steps 20000"));
    // Each copy has other draws, and so is another seed.
    for file in names(&folder, "seeds") {
        let text = fs::read_to_string(folder.at("seeds").join(&file)).unwrap();
        let seed = text.lines().find(|line| line.starts_with("seed ")).unwrap();
        for copy in 0..15 {
            let copied = text.replace(seed, &format!("seed {copy}"));
            folder.write(format!("seeds/{copy}-{}", file.display()), copied);
        }
    }
    let before = names(&folder, "seeds");
    let [alone, shared] = [0, 2].map(|workers| {
        for added in names(&folder, "seeds").difference(&before) {
            fs::remove_file(folder.at("seeds").join(added)).unwrap();
        }
        folder.json(&format!("{fuzz} --seed 2 --set bug=ignore-no-vote --workers {workers} --lens shape"))
    });
    for told in [&alone, &shared] {
        let [replayed, seeds] = ["replayed", "seeds"].map(|key| told["corpus"][key].as_u64().unwrap());
        assert!(told["verdict"] == "fail" && told["executions"] == 0 && replayed < seeds, "{told}");
    }
    assert_eq!(alone["failures"][0]["id"], shared["failures"][0]["id"]);
}

#[test]
fn a_recorded_failure_does_not_keep_the_seeds_from_being_read() {
    let folder = Folder::new("seeds-recorded");
    let found = folder.json("fuzz canary-passes --set misbehaves=aborts --workers 1 --json --seed 1");
    folder.expect(&format!("keep {}", failure_path(&found)), 0);
    let fuzz = "fuzz canary-passes --workers 1 --json --seed 1 --steps 500 --corpus seeds";
    folder.run(fuzz);
    let warm = folder.json(fuzz);
    assert!(warm["corpus"]["replayed"].as_u64() > Some(0) && warm["verdict"] == "pass", "{warm}");
}

#[test]
fn a_campaign_that_is_interrupted_at_its_start_replays_its_seeds_on_resume() {
    let folder = Folder::new("seeds-interrupted");
    folder.run(&format!("{FUZZ} --seed 1 --steps 3000 --corpus seeds"));
    let seeds = names(&folder, "seeds").len();
    let line = format!("{FUZZ} --seed 2 --corpus seeds --workers 1 --out run");
    let mut child = folder.spawn(&line, Stdio::null(), Stdio::null());
    assert!(until(|| folder.at("run/campaign.toml").exists()));
    signal(&child, Signal::INT);
    child.wait().unwrap();
    let resumed = folder.json("fuzz --resume run --steps 1000 --json");
    assert_eq!(resumed["corpus"]["replayed"], seeds, "{resumed}");
}
