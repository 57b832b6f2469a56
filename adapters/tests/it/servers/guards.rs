//! Regression tests of servers, and the commands that take a server from misrule.toml.

use super::ROOT;
use crate::common::{Folder, json, text, until};
use serde_json::Value;
use std::fs;
use std::process::{Command, Output, Stdio};

const GUARD: &str = "corpus/server/a.schedule";
const PUT: &str = "request 1 put k0=7 client=1; timer 1 replies";

/// A project whose campaigns `other` and `s` run `guarded.py`.
struct Project {
    folder: Folder,
    python: String,
}

impl Project {
    fn new(name: &str) -> Self {
        let asked =
            Command::new("python3").args(["-c", "import sys; print(sys.executable, end='')"]).output();
        let project = Self { folder: Folder::new(name), python: text(&asked.unwrap().stdout) };
        fs::create_dir_all(project.folder.path().join("corpus/server")).unwrap();
        fs::copy(format!("{ROOT}/tests/servers/guarded.py"), project.folder.path().join("s.py")).unwrap();
        project.describe(1, "");
        project
    }

    fn describe(&self, nodes: u8, flags: &str) {
        let campaign = |name, flags| {
            format!(
                "[{name}]\ntarget = 'server'\n[{name}.set]\nnodes = {nodes}\nnode = '{} -S s.py {name}'\n\
                 flags = '{flags}'\nclient = 'http:80'\nrequests.get.send = 'GET /{{key}}'\n\
                 requests.put.send = 'PUT /{{key}}/{{value}}'\n",
                self.python
            )
        };
        self.write("misrule.toml", &(campaign("other", "") + &campaign("s", flags) + "[untargeted]\n"));
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.folder.path().join(name), text).unwrap();
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.folder.path().join(name)).unwrap()
    }

    /// Writes a guard whose recorded command is gone.
    fn guard(&self, steps: &str) {
        let header = "misrule schedule 2\ntarget server 0.1.0\nset node=gone\ncontract tcp,ordered\nseed 1";
        self.write(
            GUARD,
            &format!("{header}\nexpect pass\n# misrule.toml: [s]\n{}\n", steps.replace("; ", "\n")),
        );
    }

    /// A command in a directory below the project's.
    fn command(&self, line: &str) -> Command {
        let mut command = self.folder.command(line);
        command.current_dir(self.folder.path().join("corpus"));
        command
    }

    fn run(&self, line: &str) -> Output {
        self.command(line).output().unwrap()
    }

    #[track_caller]
    fn regress(&self, flags: &str, outcome: &str) -> Value {
        let all = json(&self.run(&format!("regress --workers 1 --json {flags}")));
        assert_eq!(all["results"][0]["outcome"], outcome, "{all}");
        all["results"][0].clone()
    }
}

#[test]
#[ignore = "slow"]
fn a_guard_tests_the_described_server_and_reads_its_data_back() {
    let project = Project::new("described");
    project.guard(&format!("{PUT}; crash 1"));
    project.regress("--neighbors 0 --update", "passes-as-recorded");
    project.describe(1, "lazy");
    let failed = project.regress("", "fails-otherwise");
    let replay = |file: &str| project.run(&format!("replay --no-trace {file}")).status.code();
    assert_eq!((replay(failed["saved"].as_str().unwrap()), replay("server/a.schedule")), (Some(1), Some(0)));
    let outside = project
        .command("regress --workers 1")
        .arg(project.folder.path().join(GUARD))
        .current_dir("/")
        .output();
    assert!(text(&outside.unwrap().stdout).contains("which has changed `flags`"));
    let kept = project.read(GUARD);
    let unnamed = kept.replace("# misrule.toml: [s]", "");
    for (schedule, outcome, says) in [
        (kept.replace("[s]", "[s] except flags"), "passes-as-recorded", "own `flags`"),
        (kept.replace("[s]", "[renamed]"), "unreadable", "no server [renamed]"),
        (unnamed.replace("s.py s", "s.py third"), "unknown", "NOT a server of misrule.toml"),
        (unnamed, "fails-otherwise", "[s] of"),
    ] {
        project.write(GUARD, &schedule);
        let result = project.regress("--neighbors 0", outcome);
        assert!(result["text"].as_str().unwrap().contains(says), "{result}");
    }
}

#[test]
#[ignore = "slow"]
fn the_error_of_a_neighbor_is_quoted() {
    let project = Project::new("quoted");
    project.describe(1, "execs-late");
    // Only neighbors that wait longer get that far.
    project.guard(&format!("{}{PUT}", "timer 1 1s; ".repeat(4)));
    let result = project.regress("--neighbors 6", "passes-as-recorded");
    let text = result["text"].as_str().unwrap();
    assert!(text.contains("had no verdict; one ended with: ") && text.contains("called execve("), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_fault_before_a_write_does_not_excuse_that_the_write_is_never_served() {
    let project = Project::new("unserved");
    project.guard(&format!("pause 1; {PUT}; timer 1 3s"));
    project.regress("--neighbors 0", "drifted");
    project.guard("crash 1 at=1; request 1 put k0=7 client=1");
    project.regress("--neighbors 0", "passes-as-recorded");
}

#[test]
#[ignore = "slow"]
fn a_guard_whose_write_is_refused_has_drifted_and_a_neighbor_waits_longer() {
    let project = Project::new("refused");
    project.guard(&format!("crash 1; restart 1; timer 1 100ms; {PUT}; crash 1"));
    project.describe(1, "slow");
    project.regress("--neighbors 0", "drifted");
    project.guard(&format!("# served put=2; {PUT}; crash 1; restart 1; {PUT}; crash 1"));
    project.regress("--neighbors 0 --update", "drifted");
    project.regress("--neighbors 1 --repair --update", "repaired");
    project.regress("--neighbors 0", "passes-as-recorded");
}

#[test]
#[ignore = "slow"]
fn a_neighbor_finds_a_bug_that_has_moved_to_another_node() {
    let project = Project::new("moved");
    project.guard("crash 1");
    project.describe(3, "{name} n2");
    let failed = project.regress("", "fails-otherwise");
    assert!(project.run(&format!("keep --name b {}", failed["saved"].as_str().unwrap())).status.success());
    // The bug is known now.
    project.regress("--neighbors 1", "passes-as-recorded");
    // An earlier release recorded too little to tell whether the neighbor has that bug.
    let (file, today) = ("corpus/server/b.schedule", project.read("corpus/server/b.schedule"));
    let recorded = today.lines().find(|line| line.starts_with("expect fail")).unwrap();
    let outdated = format!("{} 0123456789abcdef", recorded.rsplit_once(' ').unwrap().0);
    project.write(file, &today.replace("schedule 7", "schedule 6").replace(recorded, &outdated));
    project.regress("--neighbors 1 --update", "unknown");
    project.regress("server/a.schedule --neighbors 1", "passes-as-recorded");
    project.describe(3, "{name} n3");
    assert_eq!(project.regress("server/b.schedule", "fails-as-recorded")["neighbors"], 1);
    project.regress("server/b.schedule --update", "repaired");
    assert_eq!(project.run("replay --no-trace server/b.schedule").status.code(), Some(1));
}

#[test]
#[ignore = "slow"]
fn a_kept_failure_keeps_the_settings_of_the_command_line() {
    let project = Project::new("kept");
    let line = "fuzz s --set flags=lazy --seed 1 --executions 50 --workers 1 --no-explain --out ../r --json";
    let found = json(&project.run(line));
    project.run(&format!("keep --name a {}", found["failures"][0]["path"].as_str().unwrap()));
    assert!(project.read(GUARD).contains("# misrule.toml: [s] except flags\n"));
    project.regress("", "fails-as-recorded");
    assert!(text(&project.run("lens ../r").stdout).contains("it takes 20 measured executions"));
}

#[test]
#[ignore = "slow"]
fn nightly_the_base_of_a_server_is_the_project_before_the_change() {
    let (project, base) = (Project::new("changed"), Project::new("base"));
    project.describe(1, "lazy");
    let gate = || {
        let mut fuzz = project.command("fuzz s --seed 1 --executions 50 --workers 1 --no-explain --json");
        json(&fuzz.arg("--against").arg(base.folder.path()).output().unwrap())
    };
    let red = gate();
    assert!(red["verdict"] == "fail" && red["failures"][0]["on_base"] == false, "{red}");
    base.describe(1, "lazy");
    let green = gate();
    assert!(green["verdict"] == "pass" && green["failures"][0]["on_base"] == true, "{green}");
    let own = project.read("misrule.toml");
    fs::copy(project.folder.path().join("s.py"), base.folder.path().join("shared.py")).unwrap();
    let shared = own.replace("s.py", &base.folder.path().join("shared.py").to_string_lossy());
    let described = base.read("misrule.toml");
    project.write("misrule.toml", &shared);
    base.write("misrule.toml", &shared);
    let same = gate();
    assert!(same["verdict"] == "fail" && same.to_string().contains("ran the same files"), "{same}");
    // The base's own start script leads to that server too.
    let command = format!("{} -S {}", project.python, base.folder.at("shared.py").display());
    for copy in [&project, &base] {
        copy.write("start.py", &format!("import os\nos.system('{command} lazy')"));
        copy.write("misrule.toml", &own.replace("s.py", "start.py"));
    }
    let same = gate();
    assert!(same["verdict"] == "fail" && same.to_string().contains("ran the same files"), "{same}");
    project.write("misrule.toml", &own);
    base.write("misrule.toml", &described);
    // The base runs its own copy of the server.
    base.write("s.py", &base.read("s.py").replace("\"lazy\" not in quirks", "True"));
    assert_eq!(gate()["verdict"], "fail");
    // In a directory of the project, the changed server would run.
    for inside in ["..", ".", env!("CARGO_BIN_EXE_misrule")] {
        assert_eq!(project.run(&format!("fuzz s --against {inside}")).status.code(), Some(64));
    }
}

#[test]
#[ignore = "slow"]
fn commands_and_experiments_know_the_server_and_count_its_time() {
    let project = Project::new("named");
    for line in [
        "list s",
        "audit --out s s --executions 1 --steps 2 --disks ordered",
        "check s --executions 1 --steps 2",
    ] {
        let output = project.run(line);
        assert!(output.status.success(), "{line}: {output:?}");
    }
    let plan = "question = 'q'\nseed = 1\ncampaigns = 2\nexecutions = 1\n[[arm]]\nguidance = 'rounds'\n\
                [[bug]]\ntarget = 's'\nfaults = 'none'\nset.goals.opens = 'opens'";
    project.write("plan.toml", plan);
    let planned = project.run("experiment ../plan.toml --workers 1 --dry-run");
    assert!(planned.status.success(), "{planned:?}");
    // The shell stays the server's parent, and is killed with it.
    let [idle, busy] = ["", "busy"].map(|quirk| {
        let mut fuzz =
            project.command("fuzz s --faults none --executions 1 --steps-max 1 --workers 0 --json");
        fuzz.arg(format!("--set=node=sh -c '\"$@\"; exit' sh {} -S s.py {quirk}", project.python));
        json(&fuzz.output().unwrap())["cpu_seconds"].as_f64().unwrap()
    });
    assert!(busy > idle + 0.04, "{busy} {idle}");
}

#[test]
#[ignore = "slow"]
fn nightly_an_experiment_on_granularities_has_long_campaigns_and_measures_them() {
    let project = Project::new("granularities");
    // The campaign `other` comes first and gets the same settings, but the result must name `s`.
    project.write("misrule.toml", &project.read("misrule.toml").replace("s.py other", "s.py s"));
    let hasty = project.run("experiment s --lens words --time 9m --workers 1 --dry-run");
    // The figure grows on a slower machine.
    let advice = text(&hasty.stderr);
    let minutes =
        advice.split_once("give at least --time ").and_then(|it| it.1.split_once('m')?.0.parse().ok());
    assert!(minutes >= Some(15), "{hasty:?}");
    let planned = project.run("experiment s --lens words --time 30m --workers 1 --out ../e --dry-run");
    assert!(planned.status.success() && !text(&planned.stderr).contains("at least"), "{planned:?}");
    let plan = project.read("e/experiment.toml");
    for part in ["search of s?", "campaigns = 10 ", "cpu-budget = \"60000ms\""] {
        assert!(plan.contains(part), "{part}: {plan}");
    }
    let short = plan.replace("campaigns = 10", "campaigns = 2");
    project.write("e/experiment.toml", &short.replace("cpu-budget = \"60000ms\"", "executions = 2"));
    let result = json(&project.run("experiment ../e/experiment.toml --workers 1 --out ../e --json"));
    assert_eq!(result["granularity"]["next"], "misrule fuzz s", "{result}");
    assert_eq!(json(&project.run("report ../e --json"))["granularity"], result["granularity"]);
    let renamed = project.read("e/experiment.toml").replace("campaign = \"s\"", "campaign = \"other\"");
    project.write("e/experiment.toml", &renamed);
    let resumed = json(&project.run("experiment ../e/experiment.toml --workers 1 --out ../e --json"));
    assert_eq!(resumed["granularity"]["next"], "misrule fuzz other", "{resumed}");
    let rows = project.read("e/results.jsonl");
    assert_eq!(rows.lines().count(), 6, "{rows}");
    for row in rows.lines().map(|line| serde_json::from_str::<Value>(line).unwrap()) {
        // That lens guides the default.
        let lens = if row["arm"] == "default" { "words@impl" } else { "activity@impl" };
        assert!(!row["reach"]["states"][lens].as_object().unwrap().is_empty(), "{row}");
    }
    let plan = "question = 'q'\nseed = 1\ncampaigns = 2\nexecutions = 1\n\
                arm = [{ guidance = 'rounds' }, { guidance = 'frontier' }]\n\
                bug = [{ name = 'other', target = 's', measure = ['words'] }]";
    project.write("plan.toml", plan);
    let result = json(&project.run("experiment ../plan.toml --workers 1 --json"));
    assert_eq!(result["granularity"]["next"], "misrule fuzz s", "{result}");
}

#[test]
#[ignore = "slow"]
fn a_stopped_startup_shows_its_log_and_a_killed_campaign_is_not_running() {
    let project = Project::new("stuck");
    let line = "fuzz s --set flags=stuck --set patience=3600 --workers 1";
    let errors = text(&project.run(&format!("{line} --time 2s")).stderr);
    assert!(errors.contains("the cluster was stopped") && errors.contains("opens its files"), "{errors}");
    let mut campaign = project.command(&format!("{line} --out r")).stdout(Stdio::null()).spawn().unwrap();
    let is_running = || json(&project.run("status r --json"))["running"] == true;
    let has_run = until(|| project.folder.path().join("corpus/r/status.json").exists()) && is_running();
    campaign.kill().unwrap();
    campaign.wait().unwrap();
    assert!(has_run && !is_running());
}

#[test]
#[ignore = "slow"]
fn check_saves_a_failed_startup_for_its_log() {
    let project = Project::new("unready");
    let output = project.run("check s --set setup=false --set patience=1");
    assert_eq!(output.status.code(), Some(65), "{output:?}");
    let errors = text(&output.stderr);
    let (_, command) = errors.split_once("run `misrule ").unwrap();
    let replayed = project.run(command.trim_end_matches(['`', '\n']));
    assert!(text(&replayed.stdout).contains("opens its files"), "{replayed:?}");
}

#[test]
#[ignore = "slow"]
fn the_manuals_schedule_without_commands_takes_them_from_its_campaign() {
    let page = fs::read_to_string(format!("{ROOT}/../docs/reference/servers.md")).unwrap();
    let steps = page.split("```text\n").find(|block| block.contains("# misrule.toml: [etcd]")).unwrap();
    let steps = steps.split_once("```").unwrap().0.replace("recover 1,2,3", "recover 1");
    let project = Project::new("bare");
    for (name, code, words) in [("[s]", 0, "verdict=pass"), ("[gone]", 65, "has no server [gone]")] {
        project.write("bare.schedule", &steps.replace("[etcd]", name));
        let output = project.folder.run("replay bare.schedule");
        assert_eq!(output.status.code(), Some(code), "{output:?}");
        assert!((text(&output.stdout) + &text(&output.stderr)).contains(words), "{output:?}");
    }
}

#[test]
#[ignore = "slow"]
fn crash_states_takes_its_commands_from_the_campaign() {
    let project = Project::new("steps");
    project.guard(PUT);
    for recorded in ["", "set node=gone\n"] {
        project.write("w.schedule", &project.read(GUARD).replace("set node=gone\n", recorded));
        let output = project.run("crash-states s --schedule ../w.schedule --executions 1 --quiet --json");
        assert_eq!(json(&output)["verdict"], "unknown", "{output:?}");
        assert!(!text(&output.stderr).contains("starts its nodes"), "{output:?}");
        let misspelled = project.run("crash-states s --schedule ../w.schedule --set nodez=1");
        assert_eq!(misspelled.status.code(), Some(64), "{misspelled:?}");
    }
}

#[test]
#[ignore = "slow"]
fn the_log_of_a_server_that_cannot_start_is_printed_once() {
    let project = Project::new("unstarted");
    project.guard(PUT);
    project.write("corpus/server/b.schedule", &project.read(GUARD));
    project.write("corpus/server/c.schedule", &project.read(GUARD).replace("[s]", "[other]"));
    project.write("s.py", "import sys\nprint('reading for', sys.argv[1])\nprint('no settings')\nsys.exit(3)");
    let output = project.run("regress --workers 1");
    let printed = text(&output.stdout) + &text(&output.stderr);
    let counts = ["reading for s", "reading for other"].map(|line| printed.matches(line).count());
    assert_eq!((output.status.code(), counts), (Some(65), [1, 1]), "{printed}");
}

#[test]
#[ignore = "slow"]
fn a_foreign_schedule_names_its_tables_and_does_not_quote_them() {
    let project = Project::new("foreign");
    project.guard(PUT);
    let settings = "set node=false\nset client=cat\nset files={\"run.sh\":\"a long script\"}";
    project.write("a.schedule", &project.read(GUARD).replace("set node=gone", settings));
    let said = text(&project.run("replay ../a.schedule").stderr);
    assert!(said.contains("with `false` and `cat` and what it sets as `files`\n"), "{said}");
}

#[test]
#[ignore = "slow"]
fn nightly_an_open_bug_that_needs_a_power_loss_excuses_no_failure_without_one() {
    let project = Project::new("open-bug");
    project.describe(1, "lazy");
    let fuzz = |flags: &str| json(&project.run(&format!("fuzz s --workers 1 --steps-max 30 --json {flags}")));
    let found = fuzz("--seed 1 --executions 60 --faults disk=0");
    let kept = project.run(&format!("keep {} --name lazy", found["failures"][0]["id"].as_str().unwrap()));
    assert!(text(&kept.stdout).contains("linearizable, if it needs crash"), "{kept:?}");
    let gate = "--seed 1 --executions 20 --faults disk=0 --allow-known --no-minimize";
    let green = fuzz(gate);
    assert_eq!([&green["verdict"], &green["failures"][0]["bug"]], ["pass", "lazy"], "{green}");
    // The bug stays open while its schedule records the former command.
    let described = project.read("misrule.toml");
    project.write("misrule.toml", &described.replace("s.py s'", "s.py s harmless'"));
    let edited = fuzz(gate);
    assert_eq!([&edited["verdict"], &edited["failures"][0]["bug"]], ["pass", "lazy"], "{edited}");
    project.write("misrule.toml", &described);
    project.write(
        "s.py",
        &project.read("s.py").replace("    for text in", "    key = key.replace('1', '0')\n    for text in"),
    );
    let red = fuzz(gate);
    let unlike = red["failures"].as_array().unwrap().iter().find_map(|failure| failure["unlike"].as_str());
    assert_eq!(unlike, Some("not the bug lazy: it fails without `crash`"), "{red}");
}

#[test]
#[ignore = "slow"]
fn nightly_a_bug_that_needs_any_restart_excuses_its_kills_and_losses_of_power() {
    let project = Project::new("kills");
    let sound = project.read("s.py");
    project.write("s.py", &sound.replace("os.O_CREAT", "os.O_CREAT | os.O_TRUNC"));
    let fuzz = |flags: &str| json(&project.run(&format!("fuzz s --workers 1 --steps-max 30 --json {flags}")));
    let found = fuzz("--seed 1 --executions 60 --faults disk=0 --contract no-kill,no-stop");
    project.run(&format!("keep {} --name truncates", found["failures"][0]["id"].as_str().unwrap()));
    let file = "corpus/server/truncates.bug.toml";
    assert!(project.read(file).contains("needs = [\"crash\"]"), "the contract has no kills");
    project.write(file, &project.read(file).replace("\"crash\"", "\"stop\""));
    for weights in ["kill=0,stop=0", "crash=0,stop=0,kill=200"] {
        let faults = format!("--faults disk=0,failpoint=0,{weights}");
        let green = fuzz(&format!("--seed 1 --executions 20 --allow-known --no-minimize {faults}"));
        assert_eq!([&green["verdict"], &green["failures"][0]["bug"]], ["pass", "truncates"], "{green}");
    }
}

#[test]
#[ignore = "slow"]
fn nightly_a_minimal_schedule_has_the_mildest_fault_that_its_failure_needs() {
    for (bug, mildest) in [("os.O_CREAT | os.O_TRUNC", "stop 1"), ("os.O_CREAT", "crash 1")] {
        let project = Project::new("mildest");
        project.write("s.py", &project.read("s.py").replace("os.O_CREAT", bug));
        project.describe(1, "lazy");
        let flags = "--seed 1 --executions 60 --faults disk=0,failpoint=0,kill=0,stop=0";
        let found = json(&project.run(&format!("fuzz s --workers 1 --steps-max 30 --json {flags}")));
        project.run(&format!("keep {} --name a", found["failures"][0]["id"].as_str().unwrap()));
        let schedule = project.read("corpus/server/a.schedule");
        let is_fault = |line: &&str| ["stop 1", "kill 1", "crash 1"].iter().any(|it| line.starts_with(it));
        let faults: Vec<_> = schedule.lines().filter(is_fault).collect();
        assert!(matches!(faults[..], [only] if only.starts_with(mildest)), "{schedule}");
    }
}

#[test]
#[ignore = "slow"]
fn nightly_a_fixed_bug_is_closed_although_its_schedule_has_drifted() {
    let project = Project::new("drifted-fix");
    project.guard(&format!("crash 1; restart 1; {PUT}; crash 1"));
    project.write(
        GUARD,
        &project.read(GUARD).replace("expect pass", "expect fail linearizable 0123456789abcdef"),
    );
    project.write("corpus/server/a.bug.toml", "format = 1\nstate = 'open'\nschedules = ['a.schedule']\n");
    project.describe(1, "slow");
    project.regress("--neighbors 1 --repair --update", "drifted");
    project.regress("--neighbors 1 --fixed a", "updated");
    assert!(project.read("corpus/server/a.bug.toml").contains("fixed"));
    project.regress("--neighbors 0", "passes-as-recorded");
    assert!(project.read(GUARD).contains("# before-fix crash 1"), "{}", project.read(GUARD));
}

#[test]
#[ignore = "slow"]
fn a_fixed_bug_is_closed_although_no_server_could_take_its_write() {
    let project = Project::new("unserved-fix");
    project.guard(&format!("pause 1; {PUT}; timer 1 1m; resume 1"));
    let failure = project.read(GUARD).replace("expect pass", "expect fail linearizable 0123456789abcdef");
    project.write(GUARD, &failure);
    project.write("corpus/server/a.bug.toml", "format = 1\nstate = 'open'\nschedules = ['a.schedule']\n");
    project.regress("--neighbors 1", "drifted");
    // This server would refuse the write without the pause too, so its guard would check nothing.
    project.describe(1, "refuses-7");
    project.regress("--neighbors 1 --fixed a", "drifted");
    project.describe(1, "");
    project.regress("--neighbors 1 --fixed a", "updated");
    project.regress("--neighbors 0", "passes-as-recorded");
}

#[test]
#[ignore = "slow"]
fn a_bug_that_needs_no_fault_needs_its_requests() {
    let project = Project::new("no-fault");
    let shares_keys = "    key = key.replace('1', '0')\n    for text in";
    project.write("s.py", &project.read("s.py").replace("    for text in", shares_keys));
    let found = json(&project.run("fuzz s --workers 1 --seed 1 --executions 20 --faults none --json"));
    let kept = project.run(&format!("keep {}", found["failures"][0]["id"].as_str().unwrap()));
    assert!(text(&kept.stdout).contains("request put"), "{kept:?}");
}
