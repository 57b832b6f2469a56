//! The settings, contract words, properties, lenses and strategies of earlier releases.

use misrule_world::{Setting, Target};
use std::slice;

/// Settings that have another name today.
const RENAMED_SETTINGS: [(&str, &str); 1] = [("sessions", "clients")];

/// The settings that chose among several simulated machines.
const MACHINE_SETTINGS: [&str; 2] = ["rules", "tokio-rules"];

/// Lenses that are gone. `adaptive` let the other three join a campaign.
const LENSES: [&str; 4] = ["adaptive", "all-predicates", "cell-order", "two-nodes"];

/// Strategies that are gone. Each was `frontier`, or a variant of it.
const STRATEGIES: [&str; 5] =
    ["corpus", "directed", "frontier-without-cells", "frontier-without-climbing", "frontier-without-random"];

/// Properties that the replica kit took over from single targets.
const PROPERTIES: [(&str, &str); 15] = [
    ("applied-logs-agree", "committed-logs-agree"),
    ("applied-monotone", "commit-never-shrinks"),
    ("commit-monotone", "restart-forgets-nothing"),
    ("committed-entries-stay", "commit-never-shrinks"),
    ("decided-index-monotone", "commit-never-shrinks"),
    ("decided-logs-agree", "committed-logs-agree"),
    ("election-safety", "one-leader-per-term"),
    ("leader-completeness", "leader-has-committed"),
    ("leader-has-what-is-committed", "leader-has-committed"),
    ("log-matching", "logs-match"),
    ("one-leader-in-a-term", "one-leader-per-term"),
    ("snapshot-kept", "restart-forgets-nothing"),
    ("state-machine-safety", "committed-logs-agree"),
    ("synced-log-survives", "restart-forgets-nothing"),
    ("term-monotone", "restart-forgets-nothing"),
];

/// Whether `written` is the name `known`, in any spelling that a setting may have.
pub fn spells(written: &str, known: &'static str) -> bool {
    Setting::find(slice::from_ref(&Setting::switch(known, false, "")), written).is_some()
}

/// Today's name of a stored setting. `None` if the setting is gone, and the reader should leave it out. An
/// unknown name is returned unchanged, so that the reader reports it. `target` is `None` if it belongs to
/// another program.
pub fn setting<'a>(target: Option<&Target>, written: &'a str) -> Option<&'a str> {
    let has = |name| target.is_some_and(|target| target.settings.iter().any(|it| it.name == name));
    // A target may use any of the old names for a setting of its own.
    let is_old = |old| spells(written, old) && !has(old);
    if target.is_none_or(|target| target.capabilities().has_machine)
        && MACHINE_SETTINGS.into_iter().any(is_old)
    {
        return None;
    }
    let renamed = RENAMED_SETTINGS.into_iter().find(|(old, new)| is_old(old) && has(new));
    Some(renamed.map_or(written, |(_, new)| new))
}

/// The property of the replica kit that replaces a stored one. Ask only if the target has no property of the
/// old name.
pub fn property(old: &str) -> Option<&'static str> {
    PROPERTIES.iter().find(|(known, _)| *known == old).map(|(_, new)| *new)
}

/// A stored contract in today's words: `clock=drift-10` is `clock=within-10%`.
pub fn contract(stored: &str) -> String {
    const OLD: &str = "clock=drift-";
    let Some(at) = stored.to_ascii_lowercase().find(OLD) else { return stored.to_owned() };
    let rest = &stored[at + OLD.len()..];
    let (percent, after) =
        rest.split_at(rest.find(|sign: char| !sign.is_ascii_digit()).unwrap_or(rest.len()));
    format!("{}clock=within-{percent}%{after}", &stored[..at])
}

/// A stored list of lenses without those that are gone, unless the target has its own of that name.
pub(super) fn lenses(target: Option<&Target>, stored: &str) -> String {
    let is_own =
        |name| target.is_some_and(|it| it.lenses.iter().any(|own| own.split('@').next() == Some(name)));
    let stays = |name: &&str| LENSES.into_iter().all(|old| old != name.trim() || is_own(old));
    stored.split(',').filter(stays).collect::<Vec<_>>().join(",")
}

/// The strategy that comes nearest to a stored one, if that is gone.
pub(super) fn strategy(stored: &str) -> Option<&'static str> {
    STRATEGIES.contains(&stored.trim()).then_some("frontier")
}
