//! `regress` on worker processes, and the CI file of a new project.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{Folder, PROGRAM, ROOT, entries, json, text};
use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::Path;
use std::process::Command;

/// A schedule in which the canary does this to its process: it needs 150 repeats of a count.
pub(crate) fn misbehaving(misdeed: &str, expect: &str) -> String {
    let mut text = format!(
        "misrule schedule 1\ntarget canary-passes 0.1.0\nset misbehaves={misdeed}\ncontract reorder\n\
         seed 1\n{expect}\n\n"
    );
    for count in 1..=150 {
        writeln!(text, "timer 2 resend\ndeliver 2->1 Count {count}").unwrap();
    }
    text
}

#[test]
fn an_update_that_cannot_be_written_is_an_error_and_costs_no_schedule() {
    let folder = Folder::new("regress-full");
    let schedule = "misrule schedule 7\ntarget canary-passes 0.1.0\ncontract reorder\nseed 1\n\
                    expect fail no-panic 0123456789abcdef\n\ntimer 2 resend\n";
    folder.write("fixed.schedule", schedule);
    let output =
        folder.shell("trap '' XFSZ; ulimit -f 0; exec \"$0\" regress fixed.schedule --update --workers 0");
    assert!(output.status.code() == Some(74) && text(&output.stdout).contains("unwritten=1"), "{output:?}");
    assert_eq!(folder.read("fixed.schedule"), schedule);
}

#[test]
#[ignore = "slow"]
fn a_schedule_that_kills_its_process_is_one_result() {
    let folder = Folder::new("regress");
    let put = |name: &str, text: &str| folder.write(format!("corpus/{name}.schedule"), text);
    let misdeeds = [
        ("aborts", "process-survives"),
        ("overflows-stack", "stack-bounded"),
        ("hangs", "execution-ends"),
        ("starts-thread", "no-panic"),
    ];
    for (misdeed, _) in misdeeds {
        put(misdeed, &misbehaving(misdeed, "expect pass"));
    }
    for number in 0..40 {
        put(&format!("good-{number}"), &misbehaving("no", "expect pass"));
    }
    let run = || folder.run("regress --workers 2 --hang-after 3s --json");
    let output = run();
    let object = json(&output);
    assert_eq!((output.status.code(), &object["outcomes"]["passes-as-recorded"]), (Some(1), &40.into()));
    let results = object["results"].as_array().unwrap();
    let texts: BTreeMap<&str, &str> =
        results.iter().map(|one| (one["file"].as_str().unwrap(), one["text"].as_str().unwrap())).collect();
    for (misdeed, property) in misdeeds {
        let text = texts[&*format!("corpus/{misdeed}.schedule")];
        let (_, found) = text.split_once(": fails otherwise: ").unwrap_or_else(|| panic!("{text}"));
        assert!(found.starts_with(property), "{text}");
        let fingerprint = &found[property.len() + 2..][..16];
        put(misdeed, &misbehaving(misdeed, &format!("expect fail {property} {fingerprint}")));
    }
    let output = run();
    let outcomes = &json(&output)["outcomes"];
    assert_eq!((output.status.code(), &outcomes["fails-as-recorded"]), (Some(0), &4.into()), "{outcomes}");
}

#[test]
#[ignore = "slow"]
fn many_short_steps_near_a_bug_are_no_hang() {
    let folder = Folder::new("regress-dawdles");
    folder.expect("fuzz canary-fails --seed 1 --workers 0 --out run", 1);
    folder.expect("keep run --bug counts", 0);
    let path = &entries(folder.path().join("corpus/canary-fails"))
        .into_iter()
        .find(|it| it.extension().is_some_and(|it| it == "schedule"))
        .unwrap();
    let fixed = folder.read(path).replace("target canary-fails", "target canary-passes");
    folder.write(path, fixed.replace("\ncontract ", "\nset misbehaves=dawdles\ncontract "));
    let output = folder.run("regress --fixed counts --workers 1 --hang-after 1s");
    assert!(
        output.status.success() && text(&output.stdout).contains("0 of 300 neighbors fail"),
        "{output:?}"
    );
}

/// A schedule whose comment names a planted bug must fail with it, or it guards nothing.
#[test]
fn guards_fail_with_the_bugs_that_they_name() {
    let folder = Folder::new("guards");
    let mut guards = 0;
    for target in entries(format!("{ROOT}/corpus")).into_iter().filter(|path| path.is_dir()) {
        for file in entries(target) {
            let text = std::fs::read_to_string(file).unwrap();
            let Some((_, bug)) = text.split_once("`bug=") else { continue };
            let bug = bug.split('`').next().unwrap();
            guards += 1;
            let text = text.replace("\ncontract ", &format!("\nset bug={bug}\ncontract "));
            folder.write(format!("{guards}-{bug}.schedule"), text);
        }
    }
    assert!(guards >= 6, "only {guards} guards found");
    let object = folder.json("regress . --json");
    assert_eq!(object["outcomes"]["fails-otherwise"], guards, "{object:#}");
}

/// The scripts of a workflow's steps. Enough of YAML for our own file.
fn scripts(workflow: &str) -> Vec<String> {
    let indent = |line: &str| line.len() - line.trim_start().len();
    let lines: Vec<&str> = workflow.lines().collect();
    let starts = lines.iter().enumerate().filter_map(|(at, line)| {
        let (before, script) = line.split_once("run: ")?;
        before.trim_start_matches([' ', '-']).is_empty().then_some((at, script))
    });
    let script = |(at, script): (usize, &str)| match script {
        "|" => lines[at + 1..]
            .iter()
            .take_while(|line| indent(line) > indent(lines[at]))
            .fold(String::new(), |script, line| script + line + "\n"),
        line => line.to_owned(),
    };
    starts.map(script).collect()
}

/// Runs the workflow's steps for two nights, with budgets made short and `cargo run` replaced by the program.
#[test]
fn the_workflow_of_a_new_project_works() {
    let root = Path::new(ROOT);
    let folder = Folder::new("workflow");
    let mut new = folder.command("new project --misrule");
    assert!(new.arg(root).status().unwrap().success());
    let mut scripts = scripts(&folder.read("project/.github/workflows/misrule.yml"));
    // The tests of `new` run these.
    scripts.retain(|script| !script.contains("git clone "));
    assert_eq!(scripts.len(), 8, "{scripts:?}");

    let schedule = include_str!("../../../corpus/canary-passes/starts-again.schedule");
    folder.write("corpus/canary-passes/a.schedule", schedule);
    let shim = format!(
        "[ \"$1\" = build ] && exit\nshift 3\n\
         exec {PROGRAM} $(echo \"$@\" | sed 's/--time 60s/--steps 500/; s/--time 30m/--steps 500/')"
    );
    folder.write_script("cargo", &shim);
    let path = format!("{}:{}", folder.path().display(), std::env::var("PATH").unwrap());
    let run = |script: &str| {
        let mut shell = Command::new("bash");
        shell.args(["-e", "-c", &format!("set -a; . ./variables; {script}")]).current_dir(folder.path());
        shell.env("PATH", &path).env("TARGET", "canary-passes").env("GITHUB_RUN_ID", "1");
        shell.env("RUNNER_TEMP", folder.path()).env("GITHUB_ENV", "variables");
        let output = shell.output().unwrap();
        assert!(output.status.success(), "{script}\n{output:?}");
        text(&output.stdout)
    };
    folder.write("variables", "");
    let commit = "git -c user.name=x -c user.email=x commit -q --allow-empty -m x";
    folder.write_script("target/release/canary-passes", &format!("exec {PROGRAM} \"$@\""));
    run(&format!(
        "git init -q; git remote add origin .; {commit}; {commit}; \
         printf 'BASE=%s\\nGITHUB_SHA=%s\\n' $(git rev-parse HEAD~ HEAD) >variables"
    ));
    for script in &scripts {
        run(script);
    }
    assert!(folder.at("junit.xml").exists() && folder.at("fuzz.xml").exists());
    run(r#"test "$(git rev-parse HEAD)" = "$GITHUB_SHA""#);
    assert!(run(&scripts[3]).contains(" on_base=0\n"), "{scripts:?}");
    let second: Vec<String> = scripts[5..].iter().map(|script| run(script)).collect();
    assert!(second[0].contains(" lost=0 ") && second[1].contains("adds to coverage-corpus"), "{second:?}");
    assert!(!second[1].contains("starts from 0 schedules"), "{second:?}");
}
