//! Makes `&'static str` names at run time, such as those of checkers that another process has serialized.

use serde::{Deserialize, Deserializer};
use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

/// A name in the program's text. The alias keeps serde from wanting to borrow it from what is read.
pub(crate) type Name = &'static str;

/// Leaks each distinct name once. A target has few.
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
