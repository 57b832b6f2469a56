//! The schedules that earlier releases recorded on their own simulated machines run on today's.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{Folder, built, entries, json, text};
use crate::compat::unpack;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// A project with stored schedules, and the program that has their targets.
struct Project {
    program: PathBuf,
    directory: PathBuf,
}

impl Project {
    /// `program` is a path from the directory of the binary.
    fn new(program: &str, directory: &Path) -> Self {
        Self { program: built(program), directory: directory.to_owned() }
    }

    /// The outcome of each file.
    fn regress(&self, flags: &str) -> BTreeMap<String, String> {
        let mut command = Command::new(&self.program);
        command.args(["regress", "--json"]).args(flags.split_whitespace()).current_dir(&self.directory);
        // Nodes inherit these, and their lengths decide the course of a server in Go. Cargo puts the path of
        // the checkout into them.
        command.env("PATH", "/usr/local/bin:/usr/bin:/bin").env_remove("LD_LIBRARY_PATH");
        let told = json(&command.output().unwrap());
        let results = told["results"].as_array().unwrap_or_else(|| panic!("{told}")).iter();
        results.map(|it| ["file", "outcome"].map(|key| it[key].as_str().unwrap().to_owned()).into()).collect()
    }

    fn verdict(&self, file: &str) -> String {
        let schedule = fs::read_to_string(self.directory.join(file)).unwrap();
        schedule.lines().find(|line| line.starts_with("expect ")).unwrap_or("expect pass").to_owned()
    }

    /// Takes the changelog's steps. Returns how many schedules keep their verdict as they are, and the names
    /// of those that keep it after a repair, and of those that do not.
    fn upgrade(&self) -> (usize, Vec<String>, Vec<String>) {
        let is_kept = |outcome: &str| outcome.ends_with("-as-recorded");
        let before = self.regress("--neighbors 0");
        let verdicts: Vec<String> = before.keys().map(|file| self.verdict(file)).collect();
        self.regress("--repair --update --neighbors 2");
        let after = self.regress("--neighbors 0");
        let mut result = (0, Vec::new(), Vec::new());
        for ((file, outcome), verdict) in before.iter().zip(verdicts) {
            assert_eq!(self.verdict(file), verdict, "the upgrade has changed what {file} expects");
            assert_ne!(outcome, "unreadable", "{file}");
            let name = Path::new(file).file_stem().unwrap().display();
            match (is_kept(outcome), is_kept(&after[file])) {
                (true, true) => result.0 += 1,
                (false, true) => result.1.push(name.to_string()),
                (_, false) => result.2.push(format!("{name}: {}", after[file])),
            }
        }
        result
    }
}

fn unpacked(bundle: &str, program: &str) -> (Folder, Project) {
    let folder = Folder::new(&bundle.replace('/', "-"));
    unpack(bundle, &folder);
    let project = Project::new(program, folder.path());
    (folder, project)
}

#[test]
#[ignore = "slow"]
fn the_schedules_of_the_example_projects_keep_their_verdicts() {
    let mut kept = 0;
    let mut all_repaired = Vec::new();
    for release in ["0101add", "b62cabf", "aff9d82", "7a93cb2"] {
        let folder = Folder::new(&format!("examples-{release}"));
        unpack(&format!("{release}/examples.txt"), &folder);
        for directory in entries(folder.path()) {
            let name = directory.file_name().unwrap().to_str().unwrap();
            let program = if name == "registers" { "examples/registers" } else { name };
            let (same, repaired, lost) = Project::new(program, &directory).upgrade();
            assert_eq!(lost, [""; 0], "{release} {name}");
            kept += same;
            all_repaired.extend(repaired.iter().map(|what| format!("{release} {name} {what}")));
        }
    }
    // That example has been rewritten since, with other timers.
    assert_eq!(all_repaired, ["0101add ping-pong lost-ping", "b62cabf ping-pong lost-ping"]);
    assert_eq!(kept, 24);
}

#[test]
#[ignore = "slow"]
fn the_service_of_fc500408_keeps_its_verdicts() {
    let (_folder, project) = unpacked("fc500408/service.txt", "examples/tokio-kv");
    assert_eq!(project.upgrade(), (11, vec![], vec![]));
}

#[test]
#[ignore = "needs perl"]
fn the_maelstrom_programs_of_fc500408_keep_their_verdicts() {
    let (folder, project) = unpacked("fc500408/programs.txt", "misrule");
    folder.compile("g-counter.c", "g-counter", "-O1");
    // It holds a thread at a numbered system call, and was recorded in a shell that set `PYTHONUNBUFFERED`.
    assert_eq!(project.upgrade(), (11, vec!["gossip-2".to_owned()], vec![]));
}

#[test]
#[ignore = "needs redis-server and etcd"]
fn the_servers_of_fc500408_keep_their_verdicts() {
    let (folder, project) = unpacked("fc500408/server.txt", "misrule");
    folder.compile("racy.c", "racy", "-pthread");
    assert_eq!(project.upgrade(), (14, vec![], vec![]));
}

/// Most verdicts depend on one fault of servers, and would change if that fault became another or none.
#[test]
#[ignore = "needs redis-server"]
fn nightly_the_servers_of_7a93cb2_keep_their_verdicts() {
    let (folder, project) = unpacked("7a93cb2/server.txt", "misrule");
    folder.compile("racy.c", "racy", "-pthread");
    assert_eq!(project.upgrade(), (17, vec![], vec![]));
}

#[test]
#[ignore = "needs redis-server"]
fn the_server_of_aff9d82_keeps_its_verdicts_and_runs_a_campaign() {
    let (folder, project) = unpacked("aff9d82/server.txt", "misrule");
    // The project syncs less often than this guard's server, so the guard says nothing about it.
    let guard = "corpus/server/synced-write.schedule";
    assert_eq!(project.regress(&format!("--neighbors 0 {guard}"))[guard], "unknown");
    let tied =
        fs::read_to_string(folder.path().join(guard)).unwrap() + "# misrule.toml: [store] except files\n";
    fs::write(folder.path().join(guard), tied).unwrap();
    assert_eq!(project.upgrade(), (1, vec!["lost-write".into()], vec![]));
    let campaign = folder.run("fuzz store --faults none --seed 1 --executions 2");
    assert!(text(&campaign.stdout).contains("verdict=pass"), "{campaign:?}");
}
