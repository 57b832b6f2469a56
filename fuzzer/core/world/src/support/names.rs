//! Makes `&'static str` names at run time, such as those of checkers that another process has serialized.

use serde::{Deserialize, Deserializer};
use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

/// A static name. The alias keeps serde from trying to borrow the string from its input.
pub(crate) type Name = &'static str;

/// Interns a name. Each distinct name is leaked once, and a target has only a few.
pub fn kept(name: &str) -> &'static str {
    static NAMES: Mutex<BTreeSet<Name>> = Mutex::new(BTreeSet::new());
    let mut names = NAMES.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(known) = names.get(name) {
        return known;
    }
    let name: Name = Box::leak(name.into());
    names.insert(name);
    name
}

pub(crate) fn name<'de, D: Deserializer<'de>>(from: D) -> Result<Name, D::Error> {
    Ok(kept(&String::deserialize(from)?))
}

pub(crate) fn counts<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<(Name, u64)>, D::Error> {
    let counts = Vec::<(String, u64)>::deserialize(from)?;
    Ok(counts.into_iter().map(|(name, count)| (kept(&name), count)).collect())
}
