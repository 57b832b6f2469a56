//! The projects in Rust. Each is a package in `adapters/examples/` that the tests build and run; `templates/` links to its files,
//! so that they are part of this crate's package.

use super::source::Source;
use super::write;
use crate::exit::Error;
use serde_json::json;
use std::path::Path;

const WORKSPACE: &str = include_str!("../../../templates/workspace.toml");

/// A package to start from.
pub(super) struct Template {
    /// The name of the package and of its target.
    pub(super) name: &'static str,
    manifest: &'static str,
    /// Paths and texts.
    files: &'static [(&'static str, &'static str)],
}

macro_rules! template {
    ($name:literal: $($path:literal),+) => {
        Template {
            name: $name,
            manifest: include_str!(concat!("../../../templates/", $name, "/manifest.toml")),
            files: &[$(($path, include_str!(concat!("../../../templates/", $name, "/", $path)))),+],
        }
    };
}

pub(super) const LIBRARY: Template =
    template!("ping-pong": "src/main.rs", "tests/corpus.rs", "corpus/ping-pong/lost-ping.schedule");
pub(super) const REPLICATED_LOG: Template = template!("raft-register": "src/main.rs", "tests/corpus.rs", "corpus/raft-register/write-is-answered.schedule");
pub(super) const MODEL: Template =
    template!("token-lock": "src/main.rs", "tests/corpus.rs", "corpus/token-lock/one-round.schedule");
pub(super) const TOKIO: Template = template!(
    "tokio-register": "src/main.rs", "src/service.rs", "tests/corpus.rs", "corpus/tokio-register/write-is-read.schedule"
);

impl Template {
    /// Writes the project `name` into an empty directory.
    pub(super) fn project(&self, name: &str, source: &Source, folder: &Path) -> Result<(), Error> {
        let (old, new) = (self.name.replace('-', "_"), name.replace('-', "_"));
        let renamed = |text: &str| text.replace(&old, &new).replace(self.name, name);
        for (path, text) in self.files {
            write(&folder.join(renamed(path)), &renamed(text))?;
        }
        let workflow = include_str!("misrule.yml").replace("@name@", name);
        let mut ignored = "/runs\n/target\n".to_owned();
        if let Source::Clone(clone) = source {
            let config = format!(
                "# For this machine only. Projects of one clone share what they compile.\n[build]\nbuild-dir = {}\n",
                json!(clone.join("target").to_string_lossy())
            );
            write(&folder.join(".cargo/config.toml"), &config)?;
            ignored.insert_str(0, "/.cargo/config.toml\n");
        }
        let files = [
            ("Cargo.toml", &*self.manifest(name, source, folder)?),
            // The first build drops the entries that the project does not need.
            ("Cargo.lock", include_str!("../../../templates/workspace.lock")),
            ("rust-toolchain.toml", include_str!("../../../templates/toolchain.toml")),
            (".gitignore", &ignored),
            (
                ".github/workflows/misrule.yml",
                &workflow.replace("      # @fetch@\n", &source.fetch_steps(folder)),
            ),
            ("README.md", &include_str!("README.md").replace("@name@", name)),
        ];
        files.iter().try_for_each(|(path, text)| write(&folder.join(path), text))
    }

    /// The project's manifest: the dependencies of the example in the versions of misrule's workspace, and its release profile.
    fn manifest(&self, name: &str, source: &Source, folder: &Path) -> Result<String, Error> {
        let mut dependencies = Vec::new();
        for line in section(self.manifest, "dependencies").lines() {
            let Some(key) = line.strip_suffix(".workspace = true") else {
                dependencies.push(line.to_owned());
                continue;
            };
            if key.replace('-', "_") == name.replace('-', "_") {
                let text = format!("`{name}` is a crate that the project depends on; choose another name");
                return Err(Error::Usage(text));
            }
            if key == "misrule" {
                dependencies.push(
                    "# The feature \"redis\" adds `fuzz --join`, and \"lab\" adds experiments.".to_owned(),
                );
            }
            let value = in_workspace(key);
            let path = value.split_once("path = \"").and_then(|(_, rest)| rest.split('"').next());
            let value = path.map_or_else(|| value.to_owned(), |path| source.dependency(folder, path));
            let value = if key == "misrule" { lean(&value) } else { value };
            dependencies.push(format!("{key} = {value}"));
        }
        Ok(format!(
            "[package]\nname = \"{name}\"\nversion = \"0.1.0\"\nedition = {}\n\n[[test]]\n{}\n\n[dependencies]\n{}\n\n\
             # The profile counts only at the root of a workspace.\n[workspace]\n\n[profile.release]\n{}\n",
            in_workspace("edition"),
            section(self.manifest, "[test]"),
            dependencies.join("\n"),
            section(WORKSPACE, "profile.release")
        ))
    }
}

/// A dependency without its default features.
fn lean(table: &str) -> String {
    format!("{}, default-features = false }}", table.trim_end_matches([' ', '}']))
}

/// The value of a key in the manifest of misrule's workspace.
fn in_workspace(key: &str) -> &'static str {
    let value = WORKSPACE.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix(" = "));
    value.expect("tests make a project of each kind")
}

/// The lines below a header of a manifest, up to the next blank one.
fn section<'a>(manifest: &'a str, header: &str) -> &'a str {
    let (_, rest) =
        manifest.split_once(&format!("\n[{header}]\n")).expect("tests make a project of each kind");
    rest.split("\n\n").next().unwrap_or(rest).trim_end()
}
