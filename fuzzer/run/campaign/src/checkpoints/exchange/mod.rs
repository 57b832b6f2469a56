//! The key-value stores through which supervisors keep and share results: the run directory, or a Redis
//! server.

mod folder;
#[cfg(feature = "redis")]
mod redis;
#[cfg(test)]
mod suite;

pub(crate) use folder::Folder;
#[cfg(feature = "redis")]
pub(crate) use redis::Redis;

use misrule_host::exit::Error;
use std::collections::{BTreeMap, BTreeSet};

/// A write-once store of named values in groups. A lost value can be computed again, so no method waits long:
/// it fails, and the supervisor retries later.
///
/// Groups and values are named with up to 100 letters, digits, `-` and `_`. Other names are refused, and left
/// out of lists.
pub(crate) trait Exchange {
    /// Stores a value, unless the name has one.
    ///
    /// # Errors
    /// The value could not be stored.
    fn put(&mut self, group: &str, name: &str, value: &[u8]) -> Result<Put, ExchangeError>;

    /// The names in a group.
    ///
    /// # Errors
    /// The group could not be read.
    fn names(&mut self, group: &str) -> Result<BTreeSet<String>, ExchangeError>;

    /// A value, or `None` if the name has none.
    ///
    /// # Errors
    /// The value could not be read, or it is damaged. A damaged value is moved away, so that it can be put
    /// again.
    fn get(&mut self, group: &str, name: &str) -> Result<Option<Vec<u8>>, ExchangeError>;

    /// Removes a group that nobody needs any more.
    ///
    /// # Errors
    /// It could not be removed.
    fn remove(&mut self, group: &str) -> Result<(), ExchangeError>;

    /// Takes or renews a lease of 30 seconds on a name, with a note that other supervisors can read. A lease
    /// only avoids duplicate work: two supervisors may still compute the same value.
    ///
    /// # Errors
    /// The server could not be reached.
    fn claim(&mut self, name: &str, note: &str) -> Result<bool, ExchangeError>;

    /// All names that are reserved now, with their notes.
    ///
    /// # Errors
    /// The server could not be reached.
    fn claims(&mut self) -> Result<BTreeMap<String, String>, ExchangeError>;

    /// Lets the next call try at once, however recently one has failed.
    fn retry(&mut self) {}

    /// From now on, waits this long for a connection or an answer.
    fn wait_at_most(&mut self, _time: std::time::Duration) {}
}

/// The campaign at a Redis server.
#[cfg(feature = "redis")]
pub(crate) fn connect(address: &str) -> Result<Box<dyn Exchange>, ExchangeError> {
    Ok(Box::new(Redis::connect(address)?))
}

/// An error that names the missing feature.
#[cfg(not(feature = "redis"))]
pub(crate) fn connect(_address: &str) -> Result<Box<dyn Exchange>, ExchangeError> {
    Err(ExchangeError::new(
        "this program cannot talk to Redis: enable the feature `redis` of its dependency `misrule`"
            .to_owned(),
    ))
}

/// The result of [`Exchange::put`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Put {
    /// It is the first of its name.
    First,
    /// The name had the same value.
    Same,
    /// The name had another value, which stays.
    Different,
}

/// Why an exchange failed, and what is lost by it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{text}")]
pub(crate) struct ExchangeError {
    text: String,
    /// Whether this machine has run out of something.
    is_shortage: bool,
}

impl ExchangeError {
    pub(crate) fn new(text: String) -> Self {
        Self { text, is_shortage: false }
    }
}

impl From<ExchangeError> for Error {
    fn from(error: ExchangeError) -> Self {
        if error.is_shortage { Self::Write(error.text) } else { Self::Usage(error.text) }
    }
}

impl Put {
    /// The result of putting `value` under a name that already holds `first`.
    fn after(first: &[u8], value: &[u8]) -> Self {
        if first == value { Self::Same } else { Self::Different }
    }
}

/// Whether a group or value can have this name. It becomes part of paths and keys, and may come from another
/// exchange.
fn is_name(text: &str) -> bool {
    let fits = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_';
    (1..=100).contains(&text.len()) && text.bytes().all(fits)
}

fn check_names(names: &[&str]) -> Result<(), ExchangeError> {
    match names.iter().find(|name| !is_name(name)) {
        Some(name) => Err(ExchangeError::new(format!(
            "{name:?} is no name: use up to 100 letters, digits, `-` and `_`"
        ))),
        None => Ok(()),
    }
}

/// Keeps only the valid names in a group's listing.
fn only_names(found: Vec<Vec<u8>>) -> BTreeSet<String> {
    found.into_iter().filter_map(|name| String::from_utf8(name).ok()).filter(|name| is_name(name)).collect()
}
