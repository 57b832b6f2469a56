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
    let texts = target
        .settings
        .iter()
        .filter(|known| target.capabilities().starts_programs && known.kind == SettingKind::Text);
    let given = texts.filter_map(|known| settings.iter().find(|(name, _)| name == known.name));
    given.map(|(_, value)| value.trim()).filter(|value| !value.is_empty()).collect()
}

/// The command that a schedule would run, unless the file is the project's own.
fn foreign(
    session: &Session<'_>,
    target: &Target,
    settings: &[(String, String)],
    path: &Path,
) -> Option<String> {
    let mut settings = settings.to_vec();
    settings.retain(|(name, _)| !target.capabilities().inert_settings.contains(&name.as_str()));
    let commands = of(target, &settings);
    (!commands.is_empty() && !is_own(session, path)).then(|| commands.join("` and `"))
}

/// Whether a file is below `corpus/` or `runs/`, or in a run directory that misrule made on this machine.
fn is_own(session: &Session<'_>, file: &Path) -> bool {
    let real = |path: &Path| session.at(path).canonicalize().ok();
    let Some(file) = real(file) else { return false };
    let is_below = |name: &&str| real(Path::new(name)).is_some_and(|own| file.starts_with(own));
    ["corpus", "runs"].iter().any(is_below) || file.ancestors().nth(3).is_some_and(Folder::is_made_here)
}

/// Refuses a foreign schedule that starts a command, unless the user trusts it. For commands that seem only
/// to read.
pub fn check_consent(session: &Session<'_>, loaded: &Loaded<'_>, trust: bool) -> Result<(), Error> {
    let command = foreign(session, loaded.target, &loaded.file.header.settings, Path::new(&loaded.path));
    let Some(command) = command.filter(|_| !trust) else { return Ok(()) };
    Err(Error::Usage(format!(
        "{} is outside corpus/ and runs/, and its steps cannot be shown without running `{command}`; add \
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
    Ok(writeln!(session.err, "{} starts its nodes with `{command}`", path.display())?)
}
