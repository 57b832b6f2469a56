//! Brings the tables of `misrule.toml`, `campaign.toml` and experiment files to today's words.

use super::names::{contract, lenses, setting, strategy};
use crate::session::Session;
use crate::toml_file;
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

/// Migrates the keys and the values of a campaign. A value of the wrong type stays, for the caller to refuse.
pub(crate) fn campaign(session: &Session<'_>, table: &mut DeTable<'_>) {
    keys(table);
    if let Some(DeValue::String(words)) = value_of(table, "contract") {
        *words = contract(words).into();
    }
    let target = session.target_or_only(value_of(table, "target").and_then(|name| name.as_str())).ok();
    if let Some(DeValue::String(name)) = value_of(table, "strategy")
        && let Some(nearest) = strategy(name)
    {
        *name = nearest.into();
    }
    if let Some(DeValue::String(names)) = value_of(table, "lens").filter(|it| it.as_str() != Some("")) {
        *names = lenses(target, names).into();
        if names.is_empty() {
            rename(table, |key| (toml_file::key(key) != "lens").then(|| key.to_owned()));
        }
    }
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
