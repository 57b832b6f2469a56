//! Records the processor that a server saw. Programs pick their code by its features, so a schedule may
//! replay differently on a machine that has others.

use misrule_world::programs::PROCESSOR_FEATURES;
use misrule_world::{Comment, CommentPlace, ScheduleFile, Target};
use std::collections::BTreeSet;

const START: &str = "# processor ";

fn features(target: &Target) -> Option<&'static [&'static str]> {
    PROCESSOR_FEATURES.get().filter(|_| target.is_of_servers()).map(Vec::as_slice)
}

/// Makes the file name this machine's features, if the target's nodes are servers.
pub fn record(target: &Target, file: &mut ScheduleFile) {
    let Some(features) = features(target) else { return };
    let text = format!("{START}{}", features.join(" "));
    match file.comments.iter_mut().find(|comment| comment.text.starts_with(START)) {
        Some(comment) => comment.text = text,
        None => file.comments.push(Comment { after: 0, place: CommentPlace::OwnLine, text }),
    }
}

/// A warning if the file names other features than this machine has.
pub(crate) fn difference(target: &Target, file: &ScheduleFile) -> Option<String> {
    let recorded = file.comments.iter().find_map(|comment| comment.text.strip_prefix(START))?;
    let then: BTreeSet<&str> = recorded.split_whitespace().collect();
    let now: BTreeSet<&str> = features(target)?.iter().copied().collect();
    let signed = |name: &&str| format!("{}{name}", if now.contains(name) { '+' } else { '-' });
    let changes: Vec<_> = then.symmetric_difference(&now).map(signed).collect();
    (!changes.is_empty()).then(|| {
        format!("the replay may differ, because this processor has other features: {}", changes.join(" "))
    })
}
