//! Keeps the schedule in which a server has met an error, since the error quotes only the end of one log.

use crate::folder;
use crate::session::Session;
use misrule_host::files::quoted;
use misrule_host::project;
use misrule_models::stable_hash;

/// Saves the text of a schedule, and returns a sentence that says how to use it.
pub(super) fn hint(session: &Session<'_>, schedule: &str) -> String {
    let directory = project::directory(session, "runs").join("check");
    let path = directory.join(format!("{:08x}.schedule", stable_hash(&schedule) as u32));
    // `write` reports a missing directory.
    let _ = std::fs::create_dir_all(session.at(&directory));
    match folder::write(&session.at(&path), schedule) {
        Ok(()) => {
            let path = path.display().to_string();
            format!("For the whole log, run `{} replay --log {}`", session.name, quoted(&path))
        }
        Err(error) => format!("The schedule is not saved: {error}"),
    }
}
