//! The binary as a fresh clone builds it: it knows its commit, and passes the corpus without optional
//! targets.

use crate::common::{Folder, ROOT, json, text};
use std::path::Path;
use std::process::Command;

#[test]
fn the_binary_names_the_commit_of_its_clone_and_pins_projects_to_it() {
    let folder = Folder::new("commit");
    let version = text(&folder.run("--version").stdout);
    let made = folder.run("new project --misrule https://token@example.com/misrule");
    if !Path::new(ROOT).join(".git").exists() {
        assert!(version.contains("(unknown,") && made.status.code() == Some(64), "{version}: {made:?}");
        return;
    }
    let head = text(&Command::new("git").args(["-C", ROOT, "rev-parse", "HEAD"]).output().unwrap().stdout);
    assert!(version.contains(&format!("({}", &head[..12])), "{version}");
    let manifest = folder.read("project/Cargo.toml");
    let pinned = format!("misrule = {{ git = \"https://example.com/misrule\", rev = \"{}\",", head.trim());
    assert!(manifest.contains(&pinned), "{manifest}");
    assert!(!folder.at("project/.cargo").exists());
}

#[test]
fn regress_passes_at_the_root_of_the_repository() {
    let output = Folder::new("root").command("regress --json").current_dir(ROOT).output().unwrap();
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    assert!(json(&output)["outcomes"]["passes-as-recorded"].as_u64() > Some(5), "{output:?}");
}
