//! A project is a directory with a `misrule.toml`. This module finds it, and lets targets find its scripts.

mod read;
mod scenarios;
pub mod settings;

pub use read::{campaigns, named_target, named_targets, refuse_ambiguous};
pub use scenarios::{WrittenScenario, scenarios_in};

use crate::session::Session;
use misrule_world::programs::search_path;
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf, absolute};
use std::process::Command;

/// The file, in the directory that also has `corpus/`.
pub const FILE: &str = "misrule.toml";

/// Tells a child process where to look for scripts first, one directory a line.
const VARIABLE: &str = "MISRULE_SCRIPTS";

/// The part of a campaign in `misrule.toml` that describes the system under test.
#[derive(Clone, Debug, Default)]
pub struct NamedTarget {
    /// The name of the campaign.
    pub name: String,
    /// The project's directory.
    pub project: PathBuf,
    /// The registered target.
    pub target: String,
    /// Its settings.
    pub set: Vec<(String, String)>,
    /// Whether the settings are a table. `--set` changes one setting of a table, but replaces a whole list.
    pub has_set_table: bool,
    /// The value of `--contract`.
    pub contract: Option<String>,
    /// The value of `--faults`.
    pub faults: Option<String>,
    /// The values of `--vary`.
    pub vary: Vec<String>,
    /// The value of `--strategy`.
    pub strategy: Option<String>,
    /// The value of `--lens`.
    pub lens: Option<String>,
    /// All keys of the campaign.
    pub keys: Vec<String>,
}

/// The project that holds `path`. If it holds the working directory too, the result is relative: empty, `..`,
/// and so on.
fn holding(session: &Session<'_>, path: &Path) -> Option<PathBuf> {
    let real = |path: &Path| session.at(&Path::new(".").join(path)).canonicalize().ok();
    // A schedule that is a link belongs to the project that has the link.
    let start = real(if session.at(path).is_file() { path.parent()? } else { path })?;
    let project = start.ancestors().find(|directory| directory.join(FILE).exists())?;
    let levels = real(Path::new("")).and_then(|here| here.ancestors().position(|it| it == project));
    Some(levels.map_or_else(|| project.to_owned(), |levels| std::iter::repeat_n("..", levels).collect()))
}

/// The project of the working directory.
pub fn here(session: &Session<'_>) -> Option<PathBuf> {
    holding(session, Path::new(""))
}

/// The project that holds `path`, or else that of the working directory.
pub fn of(session: &Session<'_>, path: &Path) -> Option<PathBuf> {
    holding(session, path).or_else(|| here(session))
}

/// A directory such as `corpus`: the one in the working directory, or else the project's.
pub fn directory(session: &Session<'_>, name: &str) -> PathBuf {
    here(session).filter(|_| !session.at(Path::new(name)).exists()).unwrap_or_default().join(name)
}

/// A directory as other processes can find it.
pub fn whole_path(session: &Session<'_>, directory: &Path) -> PathBuf {
    let path = session.at(&Path::new(".").join(directory));
    // Programs see the paths of their scripts, so those must not depend on where misrule was started.
    path.canonicalize().or_else(|_| absolute(&path)).unwrap_or(path)
}

/// From now on, targets look for scripts in `project` before they look in the working directory.
pub fn prefer_scripts_of(session: &Session<'_>, project: Option<&Path>) {
    let elsewhere = project.filter(|project| !project.as_os_str().is_empty());
    search_path().before = Vec::from_iter(elsewhere.map(|project| whole_path(session, project)));
}

/// From now on, targets look in the project of `path` for scripts that the working directory lacks.
pub fn find_scripts_near(session: &Session<'_>, path: &Path) {
    search_path().after = Vec::from_iter(of(session, path).map(|project| whole_path(session, &project)));
}

/// Makes another misrule look for scripts in these directories first, and take its settings as they are.
pub fn pass_scripts(command: &mut Command, directories: &[PathBuf]) {
    command.env(crate::variables::CHILD, "1");
    if !directories.is_empty() {
        let lines: Vec<OsString> = directories.iter().map(OsString::from).collect();
        command.env(VARIABLE, lines.join(OsStr::new("\n")));
    }
}

/// Makes another misrule prefer the same scripts as this one.
pub fn share_scripts(command: &mut Command) {
    pass_scripts(command, &search_path().before);
}

/// Takes the directories that the parent process has passed.
pub fn inherit_scripts() {
    let Some(lines) = std::env::var_os(VARIABLE) else { return };
    let lines = lines.as_bytes().split(|byte| *byte == b'\n');
    search_path().before = lines.map(|line| OsStr::from_bytes(line).into()).collect();
}
