//! Reads the settings that a target defines for all its workloads.

use misrule_world::{Numbering, Settings};

/// The names that nodes have in the protocol.
pub fn numbering(settings: &Settings) -> Numbering {
    if settings.word("names") == "n0" { Numbering::FromZero } else { Numbering::FromOne }
}

/// Whether requests and draws mean what they meant in schedules of version 0.1.0 of the targets.
pub fn has_v1_rules(settings: &Settings) -> bool {
    settings.integer("rules") == 1
}
