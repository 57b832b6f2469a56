//! The settings of stored schedules and bugs, as they are today.

use super::server_faults;
use misrule_engine::bugs::{Need, Rule};
use misrule_host::migrate::spells;
use misrule_world::{Header, Target};

/// The first version of the targets whose nodes are processes, and the setting with which later ones behave
/// like it.
const FIRST_OF_PROCESSES: (&str, (&str, &str)) = ("0.1.0", ("time", "real"));

fn has_setting(target: &Target, name: &str) -> bool {
    target.settings.iter().any(|setting| setting.name == name)
}

/// [Today's name](misrule_host::migrate::setting) of a stored setting of this target.
pub fn setting<'a>(target: &Target, written: &'a str) -> Option<&'a str> {
    misrule_host::migrate::setting(Some(target), written)
}

/// Stored pairs of a [`setting`] and its value, as they are today.
pub fn settings(
    target: &Target,
    stored: impl IntoIterator<Item = (String, String)>,
) -> Vec<(String, String)> {
    stored.into_iter().filter_map(|(name, value)| Some((setting(target, &name)?.to_owned(), value))).collect()
}

/// The `needs` or the `unless` of a bug's rule, as they are today. `exists` says whether the bug's system has
/// such a step: a server may now have an operation of its own with the old name of a fault.
pub fn needs(target: &Target, stored: &[Need], exists: impl Fn(&Need) -> bool) -> Vec<Need> {
    let today = |need: &Need| match need {
        Need::Setting { name, value } => {
            Some(Need::Setting { name: setting(target, name)?.to_owned(), value: value.clone() })
        }
        Need::Step { .. } if target.is_of_servers() && !exists(need) => Some(server_faults::need(need)),
        other => Some(other.clone()),
    };
    stored.iter().filter_map(today).collect()
}

/// A rule from a bug's file of this format, as it is today. Format 1 knew a server's exit by a few plain
/// words of its headline, and a rule with several properties also fitted any failure without a detail.
pub(crate) fn rule(format: &str, mut rule: Rule) -> Rule {
    if format != "1" {
        return rule;
    }
    if rule.properties.len() > 1 && !rule.details.is_empty() && !rule.details.contains(&String::new()) {
        rule.details.push(String::new());
    }
    let is_of_exits = rule.properties.iter().any(|name| name == "node-runs");
    let is_plain = |it: &str| !it.is_empty() && it.chars().all(|it| it.is_ascii_alphabetic() || it == ' ');
    for words in rule.details.iter_mut().filter(|detail| is_of_exits && is_plain(detail)) {
        *words = format!("*{}*", words.replace(' ', "*"));
    }
    rule
}

/// Whether the earlier releases recorded a failure of this property without the evidence that its fingerprint
/// has today, so that only the property can be compared.
pub(super) fn has_gained_evidence(target: &Target, property: &str) -> bool {
    const OF_ALL: [&str; 5] =
        ["node-runs", "node-starts", "recovers-after-heal", "requests-are-answered", "requests-succeed"];
    let is_of_checker = || target.properties.iter().all(|(name, _)| *name != property);
    OF_ALL.contains(&property) && target.capabilities().starts_programs
        || target.is_of_servers() && (["tests-pass", "writes-survive"].contains(&property) || is_of_checker())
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
