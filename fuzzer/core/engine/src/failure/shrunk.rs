//! Settings that minimizing has changed.

use misrule_world::Settings;
use serde::{Deserialize, Serialize};

/// A setting that has another value in a minimized schedule than in the one that was found.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shrunk {
    /// The setting.
    pub name: String,
    /// Its value when the failure was found.
    pub from: String,
    /// Its value in the minimized schedule.
    pub to: String,
}

impl Shrunk {
    /// The differences between two settings of one target.
    pub fn between(found: &Settings, minimized: &Settings) -> Vec<Self> {
        let differing = found.iter().zip(minimized.iter()).filter(|(from, to)| from != to);
        differing
            .map(|((name, from), (_, to))| Self { name: name.into(), from: from.into(), to: to.into() })
            .collect()
    }
}
