//! Commands that start nodes. A schedule of a target with processes holds one, so reading a stranger's file
//! could run it.

use crate::folder::Folder;
use crate::schedules::Loaded;
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_world::{SettingKind, Target};
use std::path::Path;

/// The commands among these settings: the text settings of a target whose nodes are processes.
pub fn of<'a>(target: &Target, settings: &'a [(String, String)]) -> Vec<&'a str> {
    texts(target, settings).map(|(_, value)| value).collect()
}

fn texts<'a>(target: &Target, settings: &'a [(String, String)]) -> impl Iterator<Item = (&'a str, &'a str)> {
    let texts = target
        .settings
        .iter()
        .filter(|known| target.capabilities().starts_programs && known.kind == SettingKind::Text);
    let given = texts.filter_map(|known| settings.iter().find(|(name, _)| name == known.name));
    given.map(|(name, value)| (name.as_str(), value.trim())).filter(|(_, value)| !value.is_empty())
}

/// Names the commands that a schedule would run, unless the file is the project's own. A table may hold whole
/// scripts, so it appears only by its name.
fn foreign(
    session: &Session<'_>,
    target: &Target,
    settings: &[(String, String)],
    path: &Path,
) -> Option<String> {
    let is_inert = |name: &str| target.capabilities().inert_settings.contains(&name);
    let mut commands = Vec::new();
    let mut tables = Vec::new();
    for (name, value) in texts(target, settings).filter(|(name, _)| !is_inert(name)) {
        if is_table(value) {
            tables.push(name);
        } else {
            commands.push(format!("`{value}`"));
        }
    }
    commands.extend((!tables.is_empty()).then(|| format!("what it sets as `{}`", tables.join("`, `"))));
    (!commands.is_empty() && !is_own(session, path)).then(|| commands.join(" and "))
}

/// Whether a text setting holds a table of `misrule.toml`, as JSON. A shell command may begin with `{` too.
pub fn is_table(value: &str) -> bool {
    serde_json::from_str::<serde_json::Value>(value).is_ok_and(|value| value.is_object())
}

/// Whether a file is below `corpus/` or `runs/`, or in a run directory that misrule made on this machine.
fn is_own(session: &Session<'_>, file: &Path) -> bool {
    let real = |path: &Path| session.at(path).canonicalize().ok();
    let Some(file) = real(file) else { return false };
    let is_below = |name: &&str| real(Path::new(name)).is_some_and(|own| file.starts_with(own));
    // A schedule lies in the run directory itself, or in the directory of a failure.
    let is_of_run = |depth| file.ancestors().nth(depth).is_some_and(Folder::is_made_here);
    ["corpus", "runs"].iter().any(is_below) || is_of_run(1) || is_of_run(3)
}

/// Refuses a foreign schedule that starts a command, unless the user trusts it. For commands that seem only
/// to read.
pub fn check_consent(session: &Session<'_>, loaded: &Loaded<'_>, trust: bool) -> Result<(), Error> {
    let command = foreign(session, loaded.target, &loaded.file.header.settings, Path::new(&loaded.path));
    let Some(command) = command.filter(|_| !trust) else { return Ok(()) };
    Err(Error::Usage(format!(
        "{} is outside corpus/ and runs/, and its steps cannot be shown without running {command}; add \
         --trust to run it",
        loaded.path
    )))
}

/// Names the command of a foreign schedule. For commands whose purpose is to run it or to keep it.
pub fn announce(session: &mut Session<'_>, loaded: &Loaded<'_>) -> Result<(), Error> {
    announce_of(session, loaded.target, &loaded.file.header.settings, Path::new(&loaded.path))
}

/// Like [`announce`], for a schedule that is not loaded and has these settings.
pub fn announce_of(
    session: &mut Session<'_>,
    target: &Target,
    settings: &[(String, String)],
    path: &Path,
) -> Result<(), Error> {
    let Some(command) = foreign(session, target, settings, path) else { return Ok(()) };
    Ok(writeln!(session.err, "{} starts its nodes with {command}", path.display())?)
}
