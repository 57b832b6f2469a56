//! What one night's campaign knows of the nights before, and its summary for the morning.

use super::bugs::{LOSES_AT_RESTART, LOSES_ON_SYNC, store, with_open_bug};
use super::{Ran, Sandbox};
use crate::Target;
use serde_json::{Value, json};

const NIGHT: &str = "fuzz --executions 100 --liveness never --seed 1";

/// Runs a campaign, and moves its start back to this day of January 2020. Returns its directory.
fn night_of(sandbox: &Sandbox, code: &[Target], day: u8, flags: &str) -> String {
    let run = sandbox.run_with(code, &format!("{NIGHT} {flags}")).last("run").to_owned();
    let path = format!("{run}/manifest.json");
    let mut manifest: Value = serde_json::from_str(&sandbox.read(&path)).unwrap();
    manifest["start"] = format!("202001{day:02}T010000Z").into();
    sandbox.write(&path, &manifest.to_string());
    run
}

#[test]
fn a_failure_keeps_the_day_on_which_it_was_first_seen_when_old_runs_are_pruned() {
    let sandbox = Sandbox::new();
    let code = store::<LOSES_AT_RESTART>();
    let first = night_of(&sandbox, &code, 1, "");
    night_of(&sandbox, &code, 2, "--keep-runs 1");
    assert!(!sandbox.0.join(first).exists());
    let last = sandbox.run_with(&code, NIGHT);
    last.expect_out(1, "; first seen 2020-01-01\n");
    let run = last.last("run");
    assert!(sandbox.run(&format!("status {run}")).out.contains(", first seen 2020-01-01\n"));
    assert!(sandbox.read(&format!("{run}/report.html")).contains("<li>first seen 2020-01-01</li>"));
    assert_eq!(sandbox.run_with(&code, &format!("keep {run} --bug lost")).code, 0);
    assert!(sandbox.read("corpus/store/lost.bug.toml").contains("since = \"2020-01-01\""));
}

#[test]
fn another_bug_with_the_same_fingerprint_has_no_date() {
    let sandbox = Sandbox::new();
    night_of(&sandbox, &store::<LOSES_AT_RESTART>(), 1, "");
    let told = sandbox.run_with(&store::<LOSES_ON_SYNC>(), &format!("{NIGHT} --json")).json();
    assert_eq!((&told["verdict"], &told["failures"][0]["first_seen"]), (&json!("fail"), &Value::Null));
}

#[test]
fn pruning_spares_the_newest_runs_the_last_report_of_a_failure_and_other_directories() {
    let sandbox = Sandbox::new();
    let failed = night_of(&sandbox, &store::<LOSES_AT_RESTART>(), 1, "");
    sandbox.write(&format!("{failed}/state/big"), "");
    sandbox.write("runs/store/notes/mine", "");
    let sound = store::<0>();
    let [old, recent] = [2, 3].map(|day| night_of(&sandbox, &sound, day, ""));
    sandbox.write("misrule.toml", "[named]\ntarget = 'store'\n");
    let named = night_of(&sandbox, &sound, 1, "named");
    let last = sandbox.run_with(&sound, &format!("{NIGHT} store --keep-runs 2"));
    assert!(last.out.contains("\npruned     1 earlier run\n"), "{last:?}");
    let exists = |path: &str| sandbox.0.join(path).exists();
    assert!(!exists(&old) && !exists(&format!("{failed}/state")));
    for path in [&format!("{failed}/failures"), &recent, &named, last.last("run"), "runs/store/notes/mine"] {
        assert!(exists(path), "{path}");
    }
}

fn junit(sandbox: &Sandbox, code: &[Target], flags: &str) -> (Ran, String) {
    let ran = sandbox.run_with(code, &format!("{NIGHT} --junit out/fuzz.xml {flags}"));
    (ran, sandbox.read("out/fuzz.xml"))
}

#[test]
fn status_the_page_and_junit_list_an_open_bug() {
    let code = store::<LOSES_AT_RESTART>();
    let sandbox = with_open_bug(&code);
    let (ran, xml) = junit(&sandbox, &code, "--allow-known");
    let run = ran.last("run");
    assert!(sandbox.run(&format!("status {run}")).out.contains("\nbug        lost: ongoing, found "));
    assert!(sandbox.read(&format!("{run}/report.html")).contains("<th>lost</th><td>ongoing, found "));
    assert!(xml.contains("name=\"bug lost\" time=\"0.000\"><skipped message=\"ongoing, found "), "{xml}");
}

#[test]
fn junit_has_a_failure_or_an_error_exactly_if_the_exit_code_is_not_0() {
    let code = store::<LOSES_AT_RESTART>();
    let sandbox = with_open_bug(&code);
    let both = store::<{ LOSES_AT_RESTART | LOSES_ON_SYNC }>();
    let shallow = store::<LOSES_ON_SYNC>();
    let blocked = with_open_bug(&shallow);
    for (sandbox, code, flags, exit, counts) in [
        (&sandbox, &code, "--allow-known", 0, "failures=\"0\" errors=\"0\""),
        (&sandbox, &code, "", 1, "failures=\"1\" errors=\"0\""),
        (&sandbox, &both, "--allow-known", 1, "<failure type=\"new\""),
        (&blocked, &shallow, "--allow-known --steps-max 900 --faults none", 2, "tested beyond it"),
    ] {
        let (ran, xml) = junit(sandbox, code, flags);
        assert!(ran.code == exit && xml.contains(counts), "{flags}: {xml} {ran:?}");
    }
}

#[test]
fn an_open_bug_neither_dates_nor_replaces_another_failure_of_its_property() {
    let known = store::<LOSES_AT_RESTART>();
    let sandbox = with_open_bug(&known);
    night_of(&sandbox, &known, 1, "--allow-known");
    let both = store::<{ LOSES_AT_RESTART | LOSES_ON_SYNC }>();
    let rare = night_of(&sandbox, &both, 2, "--allow-known");
    let status = sandbox.run(&format!("status {rare} --json")).out;
    assert!(status.contains("\"known\": false") && status.matches("2020-01-01").count() <= 1, "{status}");
    night_of(&sandbox, &known, 3, "--allow-known --keep-runs 1");
    assert!(sandbox.0.join(rare).join("failures").exists());
}

#[test]
fn pruning_spares_a_failure_without_a_record_and_the_coverage_corpus() {
    let sandbox = Sandbox::new();
    let sound = store::<0>();
    let [killed, covered] = [1, 2].map(|day| night_of(&sandbox, &sound, day, ""));
    let pending = format!("{killed}/failures/pending-1/found.schedule");
    sandbox.write(&pending, "");
    let newest = night_of(&sandbox, &sound, 3, "");
    night_of(&sandbox, &sound, 4, "--keep-runs 1 --out elsewhere");
    assert!(sandbox.0.join(newest).exists());
    night_of(&sandbox, &sound, 5, &format!("--keep-runs 1 --corpus {covered}/corpus"));
    assert!(sandbox.0.join(pending).exists() && sandbox.0.join(covered).join("corpus").exists());
}

#[test]
fn pruning_deletes_only_what_this_campaign_has_named_and_written() {
    let sandbox = Sandbox::new();
    let code = store::<LOSES_AT_RESTART>();
    let mut spared = vec![
        night_of(&sandbox, &code, 1, "--out runs/store/for-the-paper") + "/manifest.json",
        night_of(&sandbox, &store::<0>(), 1, "--faults none") + "/manifest.json",
    ];
    for file in
        ["notes.md", "failures/notes.md", "FAILURE/notes.md", "corpus/mine.schedule", "state/notes.md"]
    {
        let run = night_of(&sandbox, &code, 2, "");
        let failure = std::fs::read_dir(sandbox.0.join(&run).join("failures")).unwrap().next().unwrap();
        let failure = format!("failures/{}", failure.unwrap().file_name().display());
        let path = format!("{run}/{}", file.replace("FAILURE", &failure));
        sandbox.write(&path, "mine");
        spared.extend([path, format!("{run}/{failure}/failure.html")]);
    }
    let plain = night_of(&sandbox, &code, 3, "");
    sandbox.run_with(&code, &format!("{NIGHT} --keep-runs 1")).expect_out(1, "\npruned     1 earlier run\n");
    assert!(!sandbox.0.join(plain).exists());
    for path in spared {
        assert!(sandbox.0.join(&path).exists(), "{path}");
    }
}

#[test]
fn a_failure_is_a_repeat_only_with_the_same_message_schedule_and_log() {
    let code = store::<LOSES_AT_RESTART>();
    for (file, old, new) in [
        ("failure.json", "\"message\": \"", "\"message\": \"another "),
        ("minimized.schedule", "\ncrash ", "\ntimer 1 Pull\ncrash "),
        ("log.txt", "", "KeyError\n"),
    ] {
        let sandbox = Sandbox::new();
        let told = sandbox.run_with(&code, &format!("{NIGHT} --json")).json();
        let path = told["failures"][0]["path"].as_str().unwrap().replace("minimized.schedule", file);
        sandbox.write(&path, &sandbox.read(&path).replacen(old, new, 1));
        night_of(&sandbox, &code, 2, "--keep-runs 1");
        assert!(sandbox.0.join(path).exists(), "{file}");
    }
}

#[test]
fn pruning_finishes_one_that_was_killed_and_spares_a_run_that_is_starting() {
    let sandbox = Sandbox::new();
    let sound = store::<0>();
    let starting = night_of(&sandbox, &sound, 1, "");
    let manifest = format!("{starting}/manifest.json");
    sandbox.write(&manifest, &sandbox.read(&manifest).replace("\"end\"", "\"later\""));
    _ = std::fs::remove_file(sandbox.0.join(&starting).join("status.json"));
    let torn = "runs/store/20200101T010000Z-abcd.pruned";
    sandbox.write(&format!("{torn}/failures/0001-a-01234567/log.txt"), "");
    night_of(&sandbox, &sound, 2, "--keep-runs 1");
    assert!(sandbox.0.join(starting).exists() && !sandbox.0.join(torn).exists());
}
