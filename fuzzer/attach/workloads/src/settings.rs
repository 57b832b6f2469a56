//! Reads the settings that a target defines for all its workloads.

use misrule_world::{Numbering, Settings};

/// The names that nodes have in the protocol.
pub fn numbering(settings: &Settings) -> Numbering {
    if settings.word("names") == "n0" { Numbering::FromZero } else { Numbering::FromOne }
}
