//! Whether the base's repair of a schedule still shows the same bug.
//!
//! A repair searches for any schedule with the fingerprint, and an old bug may share that with a new one.

use misrule_engine::Failure;
use misrule_engine::bugs::Need;
use misrule_world::text::{parse_foreign, parse_header};
use misrule_world::{Choice, Vocabulary};
use std::collections::BTreeSet;

/// Whether the `repair` has the same kinds of faults and requests as the failure, and fails in the same kind
/// of step. `own` has the names of this build. A name that only the base has may have been renamed, so it
/// counts as the same.
pub(super) fn is_alike(failure: &Failure, own: &Vocabulary, repair: &str) -> Result<bool, String> {
    let parsed = parse_header(repair).and_then(|(header, body)| parse_foreign(header, body, own));
    let (file, written) = parsed.map_err(|error| format!("its repair cannot be read: {error}"))?;
    let (ours, theirs) = (&failure.minimized, &file.schedule.choices);
    let causes = |choices: &[Choice]| -> BTreeSet<Need> {
        let needs = choices.iter().filter_map(|choice| Need::of(*choice, own));
        needs.filter(|it| !it.is_protocol_step()).collect()
    };
    let has_renamed = |choice: &Choice| Need::of(*choice, own) != Need::of(*choice, &written);
    let lacks_renamed = theirs.iter().any(|it| matches!(it, Choice::Request { .. }) && has_renamed(it));
    let (our_causes, their_causes) = (causes(ours), causes(theirs));
    // Only a minimal schedule is known to need all that it has.
    let has_same_causes = if failure.minimal && !lacks_renamed {
        our_causes == their_causes
    } else {
        their_causes.is_subset(&our_causes)
    };
    let end = |choices: &[Choice]| choices.last().map(|last| (last.kind(), Need::of(*last, own)));
    Ok(has_same_causes && (end(ours) == end(theirs) || theirs.last().is_some_and(has_renamed)))
}
