//! The checks that follow a replay without a failure.

use super::{Outcome, failing};
use crate::corpus::coverage::Liveness;
use misrule_engine::Replay;
use misrule_files::schedules::{Loaded, is_seed};
use misrule_host::exit::Error;

/// Checks liveness after a seed of a coverage corpus, and says if any check gave up. Only a failure changes
/// the outcome: a large corpus would otherwise never pass.
pub(super) fn check(
    loaded: &mut Loaded<'_>,
    replay: &Replay,
    (outcome, text): (Outcome, String),
    alive: &mut dyn FnMut(),
) -> Result<(Outcome, String), Error> {
    if !matches!(outcome, Outcome::Passes | Outcome::Drifted) {
        return Ok((outcome, text));
    }
    let mut note = loaded.undecided();
    if is_seed(&loaded.file) && replay.recovery.is_none() {
        let header = &loaded.file.header;
        match Liveness::after(&mut *loaded.run, header.seed, &replay.choices, loaded.spec.as_ref(), alive)? {
            Liveness::Holds => {}
            Liveness::Inconclusive => note = Some(Liveness::INCONCLUSIVE.to_owned()),
            Liveness::Fails { violation, advice } => {
                let (outcome, text) = failing(&loaded.path, &header.expect, &violation);
                return Ok((outcome, format!("{text}. {advice}")));
            }
        }
    }
    let text = match note {
        None => text,
        Some(note) if text.is_empty() => format!("{}: {note}", loaded.path),
        Some(note) => format!("{text}; {note}"),
    };
    Ok((outcome, text))
}
