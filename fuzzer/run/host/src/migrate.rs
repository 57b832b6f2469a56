//! Reads the keys, settings and contract words that earlier releases wrote into `misrule.toml`,
//! `campaign.toml` and experiment files. The rest of the program, and the command line, know only today's.

use crate::session::Session;
use crate::toml_file;
use misrule_world::Target;
use std::borrow::Cow;
use std::mem;
use toml::de::{DeArray, DeTable, DeValue};

/// Each old key, and today's.
const KEYS: [(&str, &str); 2] = [("guidance", "strategy"), ("recovery", "liveness")];

/// Gives the keys of a campaign, a bug or an arm today's names. They keep their positions. If the table has
/// both names of a key, the old one stays, and the caller refuses it as unknown.
pub fn keys(table: &mut DeTable<'_>) {
    for (old, new) in KEYS {
        if value_of(table, new).is_none() {
            rename(table, |key| Some(if toml_file::key(key) == old { new } else { key }.to_owned()));
        }
    }
}

/// Today's name of a stored setting, or `None` if today's targets lack it. A target may use any of the
/// old names for a setting of its own. `target` is `None` if it belongs to another program.
pub fn setting<'a>(target: Option<&Target>, name: &'a str) -> Option<&'a str> {
    let has = |name: &str| target.is_some_and(|target| target.settings.iter().any(|it| it.name == name));
    match toml_file::key(name.trim()).as_str() {
        own if has(own) => Some(name),
        "rules" | "tokio-rules" => None,
        "sessions" if has("clients") => Some("clients"),
        _ => Some(name),
    }
}

/// A stored contract in today's words: `clock=drift-10` is `clock=within-10%`.
pub fn contract(words: &str) -> String {
    let word = |word: &str| match word.trim().strip_prefix("clock=drift-") {
        Some(percent) => format!("clock=within-{percent}%"),
        None => word.to_owned(),
    };
    words.split(',').map(word).collect::<Vec<_>>().join(",")
}

/// Applies all of these to a campaign. A value of the wrong type stays, for the caller to refuse.
pub(crate) fn campaign(session: &Session<'_>, table: &mut DeTable<'_>) {
    keys(table);
    if let Some(DeValue::String(words)) = value_of(table, "contract") {
        *words = contract(words).into();
    }
    let target = session.target_or_only(value_of(table, "target").and_then(|name| name.as_str())).ok();
    let stays = |value: &mut DeValue<'_>| {
        let DeValue::String(text) = value else { return true };
        let Some((name, value)) = text.split_once('=') else { return true };
        setting(target, name).map(|name| format!("{name}={value}")).map(|new| *text = new.into()).is_some()
    };
    let Some(set) = value_of(table, "set") else { return };
    match set {
        DeValue::Table(settings) => rename(settings, |name| setting(target, name).map(str::to_owned)),
        DeValue::Array(list) => {
            let all = mem::replace(list, DeArray::new()).into_iter();
            *list = all.filter_map(|mut value| stays(value.get_mut()).then_some(value)).collect();
        }
        one => {
            if !stays(one) {
                *one = DeValue::Table(DeTable::new());
            }
        }
    }
}

fn value_of<'t, 'a>(table: &'t mut DeTable<'a>, wanted: &str) -> Option<&'t mut DeValue<'a>> {
    let found = table.iter_mut().find(|(key, _)| toml_file::key(key.get_ref()) == wanted);
    found.map(|(_, value)| value.get_mut())
}

/// Gives each key its `new_name`, and removes those without one.
fn rename(table: &mut DeTable<'_>, new_name: impl Fn(&str) -> Option<String>) {
    for (mut key, value) in mem::take(table) {
        let Some(name) = new_name(key.get_ref()) else { continue };
        *key.get_mut() = Cow::Owned(name);
        table.insert(key, value);
    }
}
