//! What is no failure of a target ends every command with an error, and a step that hangs ends `check`.

use crate::common::{Folder, json, text};
use misrule::Campaign;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::Stdio;

const SETTING: &str = "misbehaves=calls-unsupported";
const TEXT: &str = "a node calls `fork` at its bound, which is not simulated";

/// The canary comes to its bound in the last of these steps.
const STEPS: [&str; 5] = ["1->2 Count 1", "2->1 Count 1", "1->2 Count 2", "2->1 Count 2", "1->2 Count 3"];

fn write(folder: &Folder, file: &str, expect: &str, steps: &[&str]) {
    let (version, contract) = (env!("CARGO_PKG_VERSION"), "reorder+loss+dup");
    let header =
        format!("target canary-fails {version}\nset {SETTING}\ncontract {contract}\nseed 1\n{expect}");
    let text = format!("misrule schedule 2\n{header}\ndeliver {}\n", steps.join("\ndeliver "));
    folder.write(file, text);
}

#[test]
fn an_unsupported_call_ends_every_command_with_an_error() {
    let folder = Folder::new("unsupported");
    write(&folder, "a.schedule", "", &STEPS);
    write(&folder, "ends.schedule", "expect fail execution-ends 0123456789abcdef", &STEPS);
    for line in [
        &format!("fuzz canary-fails --set {SETTING} --workers 0 --out alone"),
        &format!("fuzz canary-fails --set {SETTING} --workers 1 --out pool"),
        &format!("check canary-fails --set {SETTING}"),
        &format!("audit canary-fails --set {SETTING} --out audit"),
        "replay a.schedule",
        "replay ends.schedule",
        "regress a.schedule --workers 0",
        "regress a.schedule --workers 1 --update",
        "minimize a.schedule",
        "show a.schedule",
        "explore a.schedule",
    ] {
        let output = folder.expect(line, 65);
        assert!(text(&output.stderr).ends_with(&format!("error: {TEXT}\n")), "{line}: {output:?}");
    }
    for run in ["alone", "pool", "audit"] {
        let failures = std::fs::read_dir(folder.at(run).join("failures"));
        assert_eq!(failures.into_iter().flatten().count(), 0, "{run}");
    }
    assert!(!folder.at("a.minimized.schedule").exists());

    let campaign = Campaign::new(misrule_canary::targets().remove(0)).set("misbehaves", "calls-unsupported");
    let error = campaign.regressions(folder.at("saved")).try_run().err().unwrap();
    assert_eq!((error.code(), error.to_string().as_str()), (65, TEXT));
}

#[test]
fn a_click_that_leads_to_an_unsupported_call_ends_explore() {
    let folder = Folder::new("unsupported-click");
    write(&folder, "a.schedule", "", &STEPS[..4]);
    let mut child = folder.spawn("explore a.schedule", Stdio::piped(), Stdio::piped());
    let mut url = String::new();
    BufReader::new(child.stdout.take().unwrap()).read_line(&mut url).unwrap();
    let (host, path) = url.trim().strip_prefix("http://").unwrap().split_once('/').unwrap();
    let mut stream = TcpStream::connect(host).unwrap();
    write!(stream, "POST /{path} HTTP/1.1\r\nHost: {host}\r\nContent-Length: 3\r\n\r\n4 0").unwrap();
    let _ = stream.read_to_end(&mut Vec::new());
    let output = child.wait_with_output().unwrap();
    assert_eq!((output.status.code(), text(&output.stderr)), (Some(65), format!("error: {TEXT}\n")));
}

#[test]
#[ignore = "slow"]
fn check_names_the_step_that_hangs() {
    let folder = Folder::new("check-hangs");
    let line = "check canary-passes --set misbehaves=hangs --faults none --steps 20000 --hang-after 500ms";
    let (words, object) = (folder.run(line), folder.run(&format!("{line} --json")));
    assert_eq!((words.status.code(), object.status.code()), (Some(1), Some(1)), "{words:?}");
    let hang = &json(&object)["hang"];
    let last = hang["choices"].as_array().unwrap().last().unwrap().as_str().unwrap();
    let first =
        format!("FAILED  execution-ends: step {} (`{last}`) has not ended after 0.5 s\n", hang["step"]);
    assert!(last.starts_with("deliver") && text(&words.stdout).starts_with(&first), "{words:?}");
}
