//! `new`, from the clone that these tests are in. `.ci/install` tests programs that were installed without
//! one.

use super::Sandbox;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// All files below a directory, by their paths from `root`.
fn texts(root: &Path, folder: &Path) -> BTreeMap<String, String> {
    let entries = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let files = entries.flat_map(|path| {
        if path.is_dir() {
            return texts(root, &path);
        }
        [(path.strip_prefix(root).unwrap().display().to_string(), fs::read_to_string(&path).unwrap())].into()
    });
    files.collect()
}

fn repository() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

const KINDS: [(&str, &str); 5] = [
    ("library", "ping-pong"),
    ("replicated-log", "raft-register"),
    ("tokio", "tokio-register"),
    ("tonic", "tonic-register"),
    ("model", "token-lock"),
];

#[test]
fn a_project_has_its_own_name_and_dependencies_that_resolve() {
    let sandbox = Sandbox::new();
    for (kind, example) in KINDS {
        let name = format!("my-{kind}");
        let ran = sandbox.run(&format!("new {name} --kind {kind}"));
        assert_eq!((ran.code, ran.err.as_str()), (0, ""));
        assert!(ran.out.contains(&format!("cd {name}\n  cargo run --release -- fuzz")), "{}", ran.out);
        let folder = sandbox.0.join(&name);
        let old = [example, &example.replace('-', "_"), "@name@", "@fetch@"];
        for (path, text) in texts(&folder, &folder).iter().filter(|(path, _)| *path != "Cargo.lock") {
            assert!(!old.iter().any(|old| path.contains(old) || text.contains(old)), "{path}: {text}");
        }
        // Without the network: the build of these tests has downloaded all that a project needs on this
        // platform.
        let mut cargo = Command::new(env!("CARGO"));
        let output = cargo.args(["tree", "--offline"]).current_dir(&folder).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        // Cargo warns at every build about a profile for a crate that the project lacks.
        let crates = String::from_utf8(output.stdout).unwrap();
        let manifest = fs::read_to_string(folder.join("Cargo.toml")).unwrap();
        let unoptimized: Vec<&str> =
            manifest.lines().filter_map(|line| line.strip_suffix(".opt-level = 0")).collect();
        assert!(unoptimized.contains(&"libafl"), "{manifest}");
        for name in unoptimized {
            assert!(crates.contains(&format!(" {name} v")), "{kind} does not depend on {name}");
        }
    }
}

#[test]
fn a_project_has_all_files_of_its_example() {
    let sandbox = Sandbox::new();
    for (kind, example) in KINDS {
        assert_eq!(sandbox.run(&format!("new {example} --kind {kind}")).code, 0);
        let (package, project) =
            (repository().join("adapters/examples").join(example), sandbox.0.join(example));
        let made = texts(&project, &project);
        let is_copied = |path: &str| path != "Cargo.toml" && !path.starts_with("runs/");
        for (path, text) in texts(&package, &package).iter().filter(|(path, _)| is_copied(path)) {
            assert_eq!(made.get(path), Some(text), "{example}: {path}");
        }
        for part in ["src", "tests", "corpus"] {
            let [made, own] = [&project, &package].map(|root| texts(root, &root.join(part)));
            assert_eq!(made, own, "{example}");
        }
    }
}

/// The clone moves on after the project was made.
#[test]
fn the_ci_file_fetches_the_commit_that_the_clone_had() {
    let sandbox = Sandbox::new();
    let shell = |script: &str| {
        let mut shell = Command::new("sh");
        shell.args(["-ec", script]).current_dir(&sandbox.0).env("MISRULE_URL", sandbox.0.join("remote"));
        let output = shell.output().unwrap();
        assert!(output.status.success(), "{script}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    };
    let commit = "git -c user.name=x -c user.email=x -c commit.gpgsign=false commit -qam x";
    shell(&format!(
        "git init -q \"it's\"; cd it*; mkdir -p fuzzer/cli; echo then >fuzzer/cli/Cargo.toml; git \
         add .; {commit}"
    ));
    assert_eq!(sandbox.run("new project --misrule it's").code, 0);
    assert_eq!(sandbox.run("new nodes --kind process --misrule it's").code, 0);
    let then = shell(&format!(
        "mv it* remote; cd remote; git rev-parse HEAD; echo now >fuzzer/cli/Cargo.toml; {commit}"
    ));

    let workflow = |name: &str| sandbox.read(&format!("{name}/.github/workflows/misrule.yml"));
    let project = workflow("project");
    let fetches: Vec<&str> = project.lines().filter(|line| line.contains("git clone")).collect();
    assert!(fetches.len() == 2 && fetches[0] == fetches[1], "one for each job: {project}");
    assert_eq!(shell(&format!("cd project; {}; cat ../it*/fuzzer/cli/Cargo.toml", fetches[0])), "then\n");
    let nodes = workflow("nodes");
    assert!(
        nodes.contains(&format!("--rev {} ", then.trim())) && nodes.contains(&format!("key: misrule-{then}"))
    );
}

#[test]
fn what_cannot_be_made_leaves_nothing() {
    let sandbox = Sandbox::new();
    for file in ["there/cached/.cargo-ok", "there/cached/fuzzer/cli/Cargo.toml"] {
        sandbox.write(file, "");
    }
    for (line, told) in [
        ("new there", "there exists"),
        ("new My-Log", "begin with a lowercase letter"),
        ("new a.b", "use lowercase letters"),
        ("new match", "Rust uses this word"),
        ("new main", "a function of this name"),
        ("new raft --kind replicated-log", "a crate that the project depends on"),
        ("new misrule_tokio --kind tokio", "a crate that the project depends on"),
        ("new protox --kind tonic", "a crate that the project depends on"),
        ("new tokio --kind tonic", "a crate that the project depends on"),
        ("new x --misrule there", "there is not a clone of misrule; name a clone"),
        ("new x --misrule there/cached", "is in cargo's cache"),
        // Only the binary knows the commit of a clone.
        ("new x --misrule https://example.com/misrule", "cannot pin"),
        ("new no/such/folder", "cannot create no/such/folder"),
        ("new x --kind other", "library, replicated-log, tokio"),
        ("new x --kind process --misrule there", "there is not a clone"),
        ("new there --kind process", "there exists"),
    ] {
        let ran = sandbox.run(line);
        assert!(ran.code != 0 && ran.err.contains(told), "{line}: {ran:?}");
    }
    assert_eq!(fs::read_dir(&sandbox.0).unwrap().count(), 1);
}
