//! Warns of the keys of a campaign in `misrule.toml` that an experiment does not use.

use misrule_host::exit::Error;
use misrule_host::project::NamedTarget;
use misrule_host::session::Session;
use misrule_host::toml_file;

/// The keys that every experiment uses, and those that change neither what a campaign searches nor how. A key
/// that `fuzz` gains later is not here, and so gets a warning.
const SILENT: [&str; 29] = [
    "target",
    "set",
    "contract",
    "faults",
    "seed",
    "time",
    "steps",
    "executions",
    "stop-after",
    "workers",
    "memory",
    "hang-after",
    "out",
    "corpus",
    "join",
    "web",
    "metrics",
    "public",
    "json",
    "quiet",
    "strict",
    "waive",
    "allow-known",
    "against",
    "junit",
    "keep-runs",
    "skip-liveness",
    "no-minimize",
    "no-explain",
];

/// `used` has the further keys that this experiment takes from the campaign, or sets itself.
pub(crate) fn warn(session: &mut Session<'_>, campaign: &NamedTarget, used: &[&str]) -> Result<(), Error> {
    let is_unused = |key: &&String| SILENT.iter().chain(used).all(|known| toml_file::key(known) != **key);
    let unused: Vec<String> = campaign.keys.iter().filter(is_unused).map(|key| format!("`{key}`")).collect();
    if unused.is_empty() {
        return Ok(());
    }
    session.warn(&format!(
        "the arms run without {} of the campaign `{}`, so the result may not hold for it",
        unused.join(", "),
        campaign.name
    ))
}
