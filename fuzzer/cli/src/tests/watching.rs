//! `status` and `plot`: what they say of a run directory.

use super::Sandbox;
use misrule_files::progress::{Recorder, STATS, STATUS};
use misrule_files::status::Status;
use std::fs::{self, File};
use std::time::SystemTime;

/// A run directory of a campaign that has found a state a second for a minute.
fn minute() -> Sandbox {
    let sandbox = Sandbox::new();
    let mut recorder = Recorder::open(&sandbox.0).unwrap();
    for second in 0..=60_u32 {
        let warnings = vec!["the lens is full".to_owned()];
        let (seconds, cells) = (f64::from(second), second.into());
        recorder
            .record(&Status { target: "kv".to_owned(), seconds, cells, warnings, ..Status::default() })
            .unwrap();
    }
    sandbox
}

#[test]
fn status_tells_whether_a_campaign_runs() {
    let sandbox = minute();
    let ran = sandbox.run("status .");
    assert_eq!((ran.code, ran.last("running"), ran.last("states")), (0, "true", "60"), "{ran:?}");
    assert!(ran.out.starts_with("campaign   kv for 1 min, no limit\n"), "{}", ran.out);
    assert!(
        ran.out.contains("\nIs it worth continuing? Yes: it has run for only 1 min.")
            && ran.err.contains("warning: the lens is full"),
        "{ran:?}"
    );
    let file = File::options().write(true).open(sandbox.0.join(STATUS)).unwrap();
    file.set_modified(SystemTime::UNIX_EPOCH).unwrap();
    let ran = sandbox.run("status .");
    assert_eq!(ran.last("running"), "false");
    assert!(ran.out.contains("\nNot running: its last update is "), "{}", ran.out);
    let json = sandbox.run("status . --json").json();
    assert_eq!((&json["running"], &json["cells"]), (&false.into(), &60.into()));
}

#[test]
fn a_campaign_leaves_a_page_that_says_what_to_do() {
    let sandbox = Sandbox::new();
    let ran = sandbox.run("fuzz toy --seed 1 --out r");
    assert!(ran.out.contains("\nreport     r/report.html\n"), "{}", ran.out);
    let page = sandbox.read("r/report.html");
    let (_, replay) = page.split_once("<code class=\"command\">misrule ").unwrap();
    assert_eq!(sandbox.run(replay.split('<').next().unwrap()).last("verdict"), "fail");
    let link = page.split("<a href=\"").nth(1).unwrap().split('"').next().unwrap();
    assert!(sandbox.0.join("r").join(link).exists(), "{link}");
    for part in ["<h1>1 failure", "count-bounded</a>", "a node counts 5, more than 4", "<caption>Faults"] {
        assert!(page.contains(part), "no {part} in {page}");
    }
    assert_eq!(sandbox.run("plot r").last("page"), "r/report.html");
    assert_eq!(sandbox.read("r/report.html"), page, "the same files give the same page");
}

#[test]
fn a_page_says_what_is_missing_or_damaged() {
    let sandbox = minute();
    fs::create_dir_all(sandbox.0.join("failures/0001-safe-c605f74c")).unwrap();
    let text = sandbox.read(STATS);
    sandbox.write(STATS, &text.replacen("\"cells\":7,", "\"cells\":-7,", 1));
    sandbox.write("manifest.json", r#"{"target": "<img src=x>", "seed": []}"#);
    let page = |says: &[&str]| {
        let ran = sandbox.run("plot .");
        assert_eq!((ran.code, ran.last("page")), (0, "./report.html"), "{ran:?}");
        let page = sandbox.read("report.html");
        for part in says.iter().chain(&["<h3>safe</h3>"]) {
            assert!(page.contains(part), "no {part} in {page}");
        }
        assert!(!page.contains("<img"), "{page}");
    };
    page(&["has 1 damaged line", "campaign.toml: ", "The lens is full."]);
    sandbox.write(STATUS, "{");
    fs::remove_file(sandbox.0.join(STATS)).unwrap();
    sandbox.write("manifest.json", "\0");
    page(&["status.json: EOF", "stats.jsonl: No such file", "manifest.json: expected value"]);
}

#[test]
fn a_folder_without_a_campaign_is_named() {
    let sandbox = Sandbox::new();
    for (line, file) in [("status .", STATUS), ("plot .", "failures"), ("plot gone", "gone/failures")] {
        let ran = sandbox.run(line);
        assert!(ran.code == 65 && ran.err.contains("cannot read ") && ran.err.contains(file), "{ran:?}");
    }
}
