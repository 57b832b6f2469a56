//! No command loses a file or a rule, repeats a password, or reads a large file for long.

use super::Sandbox;
use super::bugs::{LOSES_AT_RESTART, store, with_open_bug};
use crate::session::Session;
use crate::toy::toy;
use misrule_files::schedules;
use std::fs;
use std::io::{Read, sink};
use std::os::unix::fs::{FileTypeExt, symlink};
use std::path::Path;
use std::process::Command;

const BUG: &str = "corpus/store/lost.bug.toml";

#[test]
fn junit_goes_through_links_and_into_pipes_and_replaces_only_reports() {
    let of_pytest = r#"<testsuites name="pytest tests"><testsuite name="pytest" tests="0"/></testsuites>"#;
    let sandbox = Sandbox::with("notes.xml", of_pytest);
    sandbox.run(&format!("keep {}", sandbox.found())).expect(0);
    symlink("reports/real.xml", sandbox.0.join("link.xml")).unwrap();
    let pipe = sandbox.0.join("pipe.xml");
    assert!(Command::new("mkfifo").arg(&pipe).status().unwrap().success());
    let mut reader = fs::File::options().read(true).write(true).open(&pipe).unwrap();
    for command in ["regress", "fuzz toy --executions 1 --seed 1 --allow-known"] {
        sandbox.run(&format!("{command} --junit notes.xml")).expect_err(64, "no earlier report");
        for file in ["link.xml", "pipe.xml"] {
            assert!(sandbox.run(&format!("{command} --junit {file}")).code < 64);
        }
        assert!(sandbox.0.join("link.xml").is_symlink() && pipe.metadata().unwrap().file_type().is_fifo());
        let mut piped = [0; 4096];
        let length = reader.read(&mut piped).unwrap();
        assert!(String::from_utf8_lossy(&piped[..length]).contains("<testsuite"));
        assert!(sandbox.read("reports/real.xml").contains("<testsuite"));
    }
    assert_eq!(sandbox.read("notes.xml"), of_pytest);
}

#[test]
fn a_file_or_a_link_of_the_user_named_latest_stays() {
    let sandbox = Sandbox::with("runs/toy/latest", "mine");
    let latest = sandbox.0.join("runs/toy/latest");
    let fuzz = || sandbox.run("fuzz toy --executions 1").last("run").to_owned();
    fuzz();
    assert_eq!(sandbox.read("runs/toy/latest"), "mine");
    fs::remove_file(&latest).unwrap();
    symlink("for-the-paper", &latest).unwrap();
    fuzz();
    assert_eq!(latest.read_link().unwrap(), Path::new("for-the-paper"));
    fs::remove_file(&latest).unwrap();
    let [_, last] = [fuzz(), fuzz()];
    assert!(Path::new(&last).ends_with(latest.read_link().unwrap()));
}

#[test]
fn minimize_leaves_a_copy_of_a_minimized_schedule_alone() {
    let sandbox = Sandbox::new();
    let noted = sandbox.read(&sandbox.found()) + "# my notes\n";
    sandbox.write("minimized.schedule", &noted);
    sandbox.run("minimize minimized.schedule").expect_out(0, "out=minimized.minimized.schedule");
    assert_eq!(sandbox.read("minimized.schedule"), noted);
}

#[test]
fn a_schedule_that_was_edited_meanwhile_is_not_rewritten() {
    let sandbox = Sandbox::new();
    let path = sandbox.0.join(sandbox.found());
    let targets = [toy()];
    let (mut out, mut err) = (sink(), sink());
    let session = Session::silent(&targets, &mut out, &mut err);
    let mut loaded = schedules::load(&session, &path, None).unwrap();
    for seed in [7, 8] {
        loaded.file.header.seed = seed;
        loaded.rewrite(&session, &path).unwrap();
    }
    let edited = fs::read_to_string(&path).unwrap() + "# my notes\n";
    fs::write(&path, &edited).unwrap();
    assert_eq!(loaded.rewrite(&session, &path).unwrap_err().code(), 74);
    assert_eq!(fs::read_to_string(&path).unwrap(), edited);
}

#[test]
fn commands_that_add_to_one_bug_at_once_all_have_their_effect() {
    let sandbox = Sandbox::new();
    let found = sandbox.found();
    let names = ["a", "b", "c", "d"];
    std::thread::scope(|scope| {
        for name in names {
            let line = format!("keep {found} --name {name} --bug one");
            let sandbox = &sandbox;
            scope.spawn(move || sandbox.run(&line).expect(0));
        }
    });
    let bug = sandbox.read("corpus/toy/one.bug.toml");
    assert!(names.iter().all(|name| bug.contains(&format!("\"{name}.schedule\""))), "{bug}");
}

#[test]
fn the_same_command_finishes_a_keep_that_was_killed() {
    for flags in ["", "/failures/NAME", "/failures/NAME --name mine --comment why"] {
        let sandbox = Sandbox::new();
        let found = sandbox.found();
        let line = format!("keep found{}", flags.replace("NAME", found.split('/').nth(2).unwrap()));
        sandbox.run(&line).expect(0);
        let whole = sandbox.files("corpus/toy");
        let bug = whole.keys().find(|name| name.contains(".bug.")).unwrap();
        fs::remove_file(sandbox.0.join("corpus/toy").join(bug)).unwrap();
        sandbox.run(&line).expect(0);
        assert_eq!(sandbox.files("corpus/toy"), whole);
    }
}

#[test]
fn only_a_bug_that_the_user_names_gets_another_link() {
    let code = store::<LOSES_AT_RESTART>();
    let sandbox = with_open_bug(&code);
    sandbox.write("again.schedule", &sandbox.read("corpus/store/lost.schedule"));
    sandbox.run_with(&code, "keep again.schedule --link T-2").expect_err(0, "keeps its link T-1");
    assert!(sandbox.read(BUG).contains("T-1"));
    for (line, link) in [("again.schedule --name b --bug lost", "T-3"), ("corpus/store/lost.schedule", "T-4")]
    {
        sandbox.run_with(&code, &format!("keep {line} --link {link}")).expect(0);
        assert!(sandbox.read(BUG).contains(link));
    }
}

#[test]
fn printed_commands_quote_the_name_of_a_bug() {
    let code = store::<LOSES_AT_RESTART>();
    let sandbox = with_open_bug(&code);
    let text = sandbox.read(BUG);
    fs::remove_file(sandbox.0.join(BUG)).unwrap();
    for (state, code) in [("\"open\"", store::<0>()), ("\"fixed\"", code)] {
        sandbox.write("corpus/store/a b;c.bug.toml", &text.replace("\"open\"", state));
        let ran = sandbox.run_with(&code, "fuzz --executions 1 --seed 1");
        assert!((ran.out.clone() + &ran.err).contains("regress --fixed 'a b;c'"), "{ran:?}");
    }
}

#[test]
fn no_error_repeats_a_password() {
    let sandbox = Sandbox::new();
    // No command takes a URL in these places, so none connects.
    let lines =
        ["URL", "fuzz URL", "fuzz toy URL", "fuzz toy --seed URL", "replay URL", "regress URL", "plot URL"];
    for url in
        ["redis://:hunter2@db/a", "x://me:a@b/hunter2@db", "redis:/me:hunter2@db/a", "x://db?pass=hunter2"]
    {
        for line in lines {
            let ran = sandbox.run(&format!("{} --json", line.replace("URL", url)));
            assert!(ran.code >= 64 && !format!("{ran:?}").contains("hunter2"), "{ran:?}");
        }
    }
    let harmless = "GET http://n1/users/@me?x=1 gets Decide@9; write redis://:PASSWORD@HOST/CAMPAIGN";
    assert_eq!(crate::config::without_passwords(harmless, &[]), harmless);
}

#[test]
fn a_large_file_is_refused_before_it_is_parsed() {
    let large = format!("a = [{}]", "1,".repeat(1 << 19));
    for (file, line) in [("misrule.toml", "fuzz toy"), ("corpus/toy/a.bug.toml", "fuzz toy")] {
        Sandbox::with(file, &large).run(line).expect_err(65, &format!("{file}: larger than 1 MiB"));
    }
    let sandbox = Sandbox::new();
    fs::File::create(sandbox.0.join("a.json")).unwrap().set_len(17 << 20).unwrap();
    sandbox.run("fuzz toy --follow a.json").expect_err(65, "a.json: larger than 16 MiB");
    let list = format!("[{}]", "'a=1',".repeat(1_001));
    sandbox.write("misrule.toml", &format!("[a]\nset = {list}"));
    sandbox.run("fuzz a").expect_err(65, "at most 1000 values");
}
