//! What earlier releases have stored: their formats, their settings, and their simulated machines.

use super::{Ran, Sandbox, like_a_server};
use crate::Campaign;
use crate::toy::toy;
use crate::toy_builds::{Build, FIRST, lock};
use misrule_files::described::Tie;
use misrule_files::failures::shrunk;
use misrule_files::migrate::needs;
use misrule_world::{Setting, Settings, Target};

const KEPT: &str = "corpus/lock/both.schedule";
const OLD_TRACE: &str = "trace 0123456789abcdef";
const CAVEAT: &str = "recorded by an earlier release";
const FIXED: Build = Build { is_wrong: false, ..FIRST };

fn on_machine(target: Target) -> Target {
    let mut capabilities = *target.capabilities();
    capabilities.has_machine = true;
    target.with_capabilities(capabilities)
}

fn run(sandbox: &Sandbox, build: Build, line: &str) -> Ran {
    sandbox.run_with(&[on_machine(lock(build))], line)
}

fn outcome(sandbox: &Sandbox, build: Build, flags: &str) -> String {
    let told = run(sandbox, build, &format!("regress --json {flags}")).json();
    told["results"][0]["outcome"].as_str().unwrap().to_owned()
}

/// The schedule as an earlier release would have written it, whose machine gave it another trace.
fn aged(text: &str) -> String {
    let line = |line| if str::starts_with(line, "trace ") { OLD_TRACE } else { line };
    let text: String = text.lines().flat_map(|it| [line(it), "\n"]).collect();
    text.replace("schedule 7", "schedule 6").replace("\ncontract", "\nset tokio-rules=3\ncontract")
}

/// A project with one open bug.
fn kept() -> Sandbox {
    let sandbox = Sandbox::new();
    let told = run(&sandbox, FIRST, "fuzz lock --seed 1 --faults none --json").json();
    let line = format!("keep {} --name both", told["failures"][0]["path"].as_str().unwrap());
    assert_eq!(run(&sandbox, FIRST, &line).code, 0);
    sandbox
}

fn trace_of(text: &str) -> Option<&str> {
    text.lines().find(|line| line.starts_with("trace "))
}

#[test]
fn the_number_of_a_machine_is_dropped_in_any_format_and_spelling_but_only_on_a_machine() {
    let sandbox = kept();
    let text = sandbox.read(KEPT);
    for format in ["schedule 2", "schedule 7"] {
        for line in ["set rules=5", "  SET Tokio-Rules = 2 # why"] {
            let old =
                text.replace("schedule 7", format).replace("\ncontract", &format!("\n{line}\ncontract"));
            sandbox.write("a.schedule", &old);
            assert_eq!(run(&sandbox, FIRST, "replay a.schedule").last("verdict"), "fail");
            assert!(sandbox.on(FIRST, "replay a.schedule").err.contains("a.schedule:3:5: unknown setting"));
        }
    }
    sandbox.write("a.schedule", &text.replace("\ncontract", "\nset rules=9\nset old=7\ncontract"));
    assert!(run(&sandbox, FIRST, "replay a.schedule").err.contains("a.schedule:4:5: setting `old`"));
    let own = on_machine(lock(FIRST)).setting(Setting::integer("rules", 1, 2, 2, ""));
    assert!(sandbox.run_with(&[own], "replay a.schedule").err.contains("a.schedule:3:5: setting `rules`"));
}

#[test]
fn an_old_setting_and_an_old_contract_word_get_their_new_names() {
    let sandbox = Sandbox::new();
    let target = [lock(FIRST).setting(Setting::integer("clients", 0, 9, 0, ""))];
    let old =
        "misrule schedule 2\r\ntarget lock 0\r\nset Sessions=2\r\ncontract fifo,clock=drift-10\r\nseed 1\r\n";
    sandbox.write("a.schedule", old);
    assert_eq!(sandbox.run_with(&target, "migrate a.schedule").code, 0);
    let new = old.replace("schedule 2", "schedule 7").replace("Sessions", "clients");
    assert_eq!(sandbox.read("a.schedule"), new.replace("drift-10", "within-10%"));
}

#[test]
fn only_the_trace_hash_of_an_earlier_machine_is_ignored_and_update_records_the_new_one() {
    for flags in ["--update", "--repair --update"] {
        let sandbox = kept();
        let new = sandbox.read(KEPT);
        sandbox.write(KEPT, &aged(&new).replace("schedule 6", "schedule 7"));
        assert_eq!(outcome(&sandbox, FIRST, ""), "diverged");
        sandbox.write(KEPT, &aged(&new).replace("set tokio-rules=3\n", ""));
        assert_eq!(sandbox.on(FIRST, "regress").last("diverged"), "1");
        sandbox.write(KEPT, &aged(&new));
        assert_eq!(outcome(&sandbox, FIRST, ""), "fails-as-recorded");
        assert_eq!(sandbox.read(KEPT), aged(&new));
        assert_eq!(outcome(&sandbox, FIRST, flags), "fails-as-recorded");
        let updated = sandbox.read(KEPT);
        let is_new = |line: &&str| !line.is_empty() && !line.starts_with("# format 6: ");
        assert!(updated.lines().filter(is_new).eq(new.lines().filter(is_new)), "{updated}");
    }
}

#[test]
fn migrate_keeps_each_line_and_leaves_the_new_trace_hash_to_regress() {
    let sandbox = kept();
    let new = sandbox.read(KEPT);
    // The text of a server need not say enough to open it.
    let old = aged(&new).replace("\nset", "\nspec 0123456789abcdef Gone.tla\nset") + "timer 1 gone\n";
    sandbox.write("a.schedule", &old);
    assert_eq!(run(&sandbox, FIRST, "migrate a.schedule").last("migrated"), "1");
    let wanted = old.replace("\nset", "\n# format 6: set").replace("\ntrace", "\n# format 6: trace");
    assert_eq!(sandbox.read("a.schedule"), wanted.replace("schedule 6", "schedule 7"));
    assert_eq!(run(&sandbox, FIRST, "migrate a.schedule").last("current"), "1");

    sandbox.write(KEPT, &aged(&new));
    assert_eq!(run(&sandbox, FIRST, "migrate corpus").last("migrated"), "1");
    assert_eq!(trace_of(&sandbox.read(KEPT)), None);
    assert_eq!(outcome(&sandbox, FIRST, "--update"), "fails-as-recorded");
    assert_eq!(trace_of(&sandbox.read(KEPT)), trace_of(&new));
}

#[test]
fn a_failure_that_is_gone_on_this_machine_says_so() {
    let sandbox = kept();
    assert!(!run(&sandbox, FIXED, "regress").out.contains(CAVEAT));
    sandbox.write(KEPT, &aged(&sandbox.read(KEPT)));
    let ran = run(&sandbox, FIXED, "regress");
    assert!(ran.code == 3 && ran.out.contains("passes now") && ran.out.contains(CAVEAT), "{ran:?}");
    assert!(run(&sandbox, FIXED, &format!("replay {KEPT}")).err.contains(CAVEAT));
    // The steps of an upgrade must not take that for a fix.
    let old = sandbox.read(KEPT);
    for flags in ["--update", "--repair --update"] {
        assert_eq!((outcome(&sandbox, FIXED, flags), sandbox.read(KEPT)), ("passes-now".into(), old.clone()));
    }
}

#[test]
fn an_old_guard_that_has_drifted_or_misses_its_states_is_no_pass() {
    let sandbox = kept();
    assert_eq!(outcome(&sandbox, FIXED, "--update"), "updated");
    let guard = aged(&sandbox.read(KEPT));
    sandbox.write(KEPT, &guard);
    assert_eq!(outcome(&sandbox, FIXED, ""), "passes-as-recorded");
    let slower = Build { ticks: 5, ..FIXED };
    assert_eq!(outcome(&sandbox, slower, "--update"), "drifted");
    assert_eq!(outcome(&sandbox, slower, "--repair --update"), "repaired");
    assert_eq!(outcome(&sandbox, Build { ticks: 5, ..FIRST }, ""), "fails-otherwise");

    sandbox.write(KEPT, &format!("{guard}# states views 00000000\n"));
    assert_eq!(outcome(&sandbox, FIXED, "--update"), "drifted");

    sandbox.write(KEPT, &guard[..guard.find("# states").unwrap()]);
    assert!(run(&sandbox, FIXED, "regress").out.contains("records no states"));

    // Without its hash, it must not be taken for a guard that somebody has just written.
    for line in ["migrate corpus --dry-run", "migrate corpus"] {
        sandbox.write(KEPT, &guard[..guard.find("# states").unwrap()]);
        run(&sandbox, FIXED, line);
        let never = Build { ticks: 0, ..FIXED };
        assert_eq!(outcome(&sandbox, never, "--repair --update --time 100ms"), "drifted");
    }
}

#[test]
fn an_old_guard_of_a_server_runs_with_the_projects_settings_and_is_rewritten() {
    let sandbox = Sandbox::new();
    let server = [on_machine(like_a_server(toy()))];
    sandbox.write("misrule.toml", "[s]\ntarget = 'toy'\nset = { promises = 'on', safe = 'on' }\n");
    let header = "misrule schedule 6\ntarget toy 1.0.0\nset rules=3\ncontract reorder\nseed 0\nexpect pass\n";
    sandbox.write("corpus/toy/a.schedule", &format!("{header}# misrule.toml: [s] except rules\n"));
    let ran = sandbox.run_with(&server, "regress --update --neighbors 0");
    assert_eq!((ran.code, ran.last("passes_as_recorded")), (0, "1"), "{ran:?}");
    let new = sandbox.read("corpus/toy/a.schedule");
    assert!(
        new.starts_with("misrule schedule 7\ntarget toy 1.0.0\nset promises=on\nset safe=on\ncontract"),
        "{new}"
    );
}

#[test]
fn bugs_and_comments_may_name_the_number_of_a_machine() {
    let sandbox = kept();
    let bug = "corpus/lock/both.bug.toml";
    let rule = "\nunless = ['set rules']\nneeds = ['set tokio-rules', ";
    sandbox.write(bug, &sandbox.read(bug).replace("\nneeds = [", rule));
    let ran = run(&sandbox, FIRST, "fuzz lock --seed 1 --faults none --executions 100 --json");
    assert!(ran.json()["failures"][0]["bug"] == "both" && !ran.err.contains("rules"), "{ran:?}");

    let target = on_machine(lock(FIRST));
    let tie = Tie::read("# misrule.toml: [a] except Rules old", &target).unwrap().unwrap();
    assert_eq!(tie.to_string(), "# misrule.toml: [a] except old");
    let defaults = Settings::resolve(&target.settings, &[]).unwrap();
    let comment = "# Settings before minimizing: rules=5 old=on";
    assert!(shrunk::as_found(&target, &defaults, comment.lines()).is_on("old"));
}

#[test]
fn a_bug_may_name_the_fault_of_a_server_as_a_request_unless_that_is_an_operation() {
    let parsed = |needs: [&str; 4]| needs.map(|need| need.parse().unwrap());
    let stored = parsed(["request kill", "request clock-ahead", "request clock-back", "request put"]);
    let server = like_a_server(toy());
    assert_eq!(
        needs(&server, &stored, |_| false),
        parsed(["kill", "clock-jump", "clock-jump", "request put"])
    );
    assert_eq!(needs(&server, &stored, |_| true), stored);
    assert_eq!(needs(&toy(), &stored, |_| false), stored);
}

#[test]
fn an_old_coverage_corpus_shows_no_change_of_behavior_and_keeps_its_files() {
    let sandbox = Sandbox::new();
    let fuzz = "fuzz lock --seed 1 --executions 60 --corpus seeds --json";
    run(&sandbox, FIXED, fuzz);
    run(&sandbox, FIXED, "corpus minimize seeds");
    let names = || sandbox.files("seeds").into_keys();
    let count = names().len();
    let mut old = Vec::new();
    for (name, text) in sandbox.files("seeds") {
        let path = format!("seeds/{name}");
        let (steps, digests) = text.split_once("# digests/1 ").unwrap();
        let aged =
            aged(&format!("{steps}# varied tokio-rules\n# digests/1 {}\n", "0".repeat(digests.trim().len())));
        let renamed = misrule_campaign::corpus::coverage::renamed(path.as_ref(), &text, &aged).unwrap();
        std::fs::remove_file(sandbox.0.join(&path)).unwrap();
        old.push((renamed.display().to_string(), aged));
    }
    let restore = |edit: &dyn Fn(&str) -> String| {
        std::fs::remove_dir_all(sandbox.0.join("seeds")).unwrap();
        for (path, text) in &old {
            sandbox.write(path, &edit(text));
        }
    };
    let behavior = || run(&sandbox, FIXED, fuzz).json()["corpus"]["diff"].take();
    restore(&|text| text.replace("schedule 6", "schedule 7"));
    assert!(behavior()["changes"][0].is_object());
    restore(&str::to_owned);
    assert_eq!(behavior()["compared"], 0);

    restore(&str::to_owned);
    assert_eq!(run(&sandbox, FIXED, "migrate seeds").last("migrated"), count.to_string());
    for (name, text) in sandbox.files("seeds") {
        assert!(misrule_campaign::corpus::coverage::renamed(name.as_ref(), &text, "").is_some(), "{name}");
    }
    assert_eq!(run(&sandbox, FIXED, "corpus minimize seeds").code, 0);
    assert_eq!(names().len(), count);
    assert!(sandbox.files("seeds").values().all(|text| !text.contains("# format")));
}

const SAVED: &str = "saved/toy/old.schedule";

/// The executions and the failures of a test that first replays what is saved.
fn tested(sandbox: &Sandbox, target: Target) -> (u64, usize) {
    let result = Campaign::new(target).regressions(sandbox.0.join("saved")).executions(1).run();
    (result.executions(), result.failures().len())
}

fn with_new_default() -> Target {
    toy().setting(Setting::switch("new", true, "")).formerly("new", "off")
}

#[test]
fn a_test_replays_the_schedules_that_an_earlier_release_has_saved() {
    let sandbox = Sandbox::new();
    sandbox.write(SAVED, &aged(&sandbox.read(&sandbox.found())));
    assert_eq!(tested(&sandbox, on_machine(toy())), (0, 1));
}

#[test]
fn a_former_default_excuses_only_files_that_do_not_state_it() {
    let sandbox = Sandbox::new();
    let old = sandbox.read(&sandbox.found());
    for (text, executions) in [(old.clone(), 0), (old.replace("\ncontract", "\nset new=off\ncontract"), 1)] {
        sandbox.write(SAVED, &text);
        assert_eq!(tested(&sandbox, with_new_default()).0, executions);
    }
}

#[test]
fn a_repaired_or_migrated_file_still_implies_a_former_default() {
    let sandbox = Sandbox::new();
    let text = sandbox.read(&sandbox.found());
    for (command, old) in [
        ("regress --repair --update", text.replace(trace_of(&text).unwrap(), OLD_TRACE)),
        ("migrate", text.replace("misrule schedule 7", "misrule schedule 1")),
    ] {
        sandbox.write(SAVED, &old);
        sandbox.run_with(&[with_new_default()], &format!("{command} {SAVED}"));
        assert_ne!(sandbox.read(SAVED), old);
        assert_eq!(tested(&sandbox, with_new_default()), (0, 1), "{command}");
    }
}
