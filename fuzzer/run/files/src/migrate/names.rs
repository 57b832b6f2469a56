//! The settings, contract words and properties of earlier releases, and what they are today.

use misrule_engine::bugs::Need;
use misrule_world::{Header, Setting, Target};
use std::slice;

/// Settings that have another name today.
const RENAMED_SETTINGS: [(&str, &str); 1] = [("sessions", "clients")];

/// The settings that chose among several simulated machines.
const MACHINE_SETTINGS: [&str; 2] = ["rules", "tokio-rules"];

/// The first version of the targets whose nodes are processes, and the setting with which later ones behave
/// like it.
const FIRST_OF_PROCESSES: (&str, (&str, &str)) = ("0.1.0", ("time", "real"));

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
fn spells(written: &str, known: &'static str) -> bool {
    Setting::find(slice::from_ref(&Setting::switch(known, false, "")), written).is_some()
}

fn has_setting(target: &Target, name: &str) -> bool {
    target.settings.iter().any(|setting| setting.name == name)
}

/// Today's name of a stored setting of `target`. `None` if the setting is gone, and the reader should leave
/// it out. An unknown name is returned unchanged, so that the reader reports it.
pub fn setting<'a>(target: &Target, written: &'a str) -> Option<&'a str> {
    // A target may use any of the old names for a setting of its own.
    let is_old = |old| spells(written, old) && !has_setting(target, old);
    if target.capabilities().has_machine && MACHINE_SETTINGS.into_iter().any(is_old) {
        return None;
    }
    let renamed = RENAMED_SETTINGS.into_iter().find(|(old, new)| is_old(old) && has_setting(target, new));
    Some(renamed.map_or(written, |(_, new)| new))
}

/// Stored pairs of a [`setting`] and its value, as they are today.
pub fn settings(
    target: &Target,
    stored: impl IntoIterator<Item = (String, String)>,
) -> Vec<(String, String)> {
    stored.into_iter().filter_map(|(name, value)| Some((setting(target, &name)?.to_owned(), value))).collect()
}

/// The `needs` or the `unless` of a bug's rule, as they are today.
pub fn needs(target: &Target, stored: &[Need]) -> Vec<Need> {
    let today = |need: &Need| match need {
        Need::Setting { name, value } => {
            Some(Need::Setting { name: setting(target, name)?.to_owned(), value: value.clone() })
        }
        other => Some(other.clone()),
    };
    stored.iter().filter_map(today).collect()
}

/// Whether a header names the first version of a target with processes, which its [`implied_settings`] bring
/// back.
pub(super) fn is_first_of_processes(target: &Target, header: &Header) -> bool {
    let (version, (name, _)) = FIRST_OF_PROCESSES;
    target.capabilities().starts_programs
        && header.version == version
        && target.version != version
        && has_setting(target, name)
}

/// The settings that a header implies by not stating them: the defaults at the time when it was written.
pub fn implied_settings(target: &Target, header: &Header) -> Vec<(String, String)> {
    let of_first = is_first_of_processes(target, header).then_some(FIRST_OF_PROCESSES.1);
    let is_stated = |name| header.settings.iter().any(|(written, _)| spells(written, name));
    let all = of_first.into_iter().chain(target.former_defaults.iter().copied());
    all.filter(|(name, _)| has_setting(target, name) && !is_stated(name))
        .map(|(name, value)| (name.to_owned(), value.to_owned()))
        .collect()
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
