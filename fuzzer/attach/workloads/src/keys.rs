//! The keys of logs and transactions. Each of a few slots holds a key, which is replaced after a number of
//! writes. The values written to a key are increasing integers.

use crate::rules::Rules;
use misrule_models::stable_hash;
use misrule_world::{Setting, Settings};

pub(crate) fn settings() -> Vec<Setting> {
    vec![
        Setting::integer("key-count", 1, 1_000, 2, "how many keys are in use at a time"),
        Setting::integer(
            "max-writes-per-key",
            1,
            1_000_000,
            16,
            "writes after which a new key replaces a key",
        ),
    ]
}

#[derive(Clone, Copy)]
struct Slot {
    key: u32,
    writes: u64,
    last_value: u32,
}

#[derive(Clone)]
pub(crate) struct Keys {
    slots: Vec<Slot>,
    next: u32,
    writes_max: u64,
    rules: Rules,
}

impl Keys {
    pub(crate) fn of(settings: &Settings) -> Self {
        let rules = Rules::of(settings);
        let count = if rules.replaces_keys { settings.integer("key-count") as u32 } else { 2 };
        let slots = (0..count).map(|key| Slot { key, writes: 0, last_value: 0 }).collect();
        Self { slots, next: count, writes_max: settings.integer("max-writes-per-key"), rules }
    }

    pub(crate) fn in_use(&self) -> impl Iterator<Item = u32> {
        self.slots.iter().map(|slot| slot.key)
    }

    /// The key in a slot. The index wraps around.
    pub(crate) fn at(&self, slot: u32) -> u32 {
        self.slots[slot as usize % self.slots.len()].key
    }

    /// The key and the value of a write to a slot. The value is `wanted` if that is greater than all earlier
    /// values, and otherwise the next integer.
    pub(crate) fn write(&mut self, slot: u32, wanted: u32) -> (u32, u32) {
        let count = self.slots.len();
        let slot = &mut self.slots[slot as usize % count];
        if self.rules.replaces_keys && (slot.writes == self.writes_max || slot.last_value == u32::MAX) {
            *slot = Slot { key: self.next, writes: 0, last_value: 0 };
            self.next += 1;
        }
        let next = slot.last_value.saturating_add(1);
        let value = if !self.rules.values_increase && wanted > 0 { wanted } else { wanted.max(next) };
        (slot.writes, slot.last_value) = (slot.writes + 1, slot.last_value.max(value));
        (slot.key, value)
    }
}

/// Picks a slot from a seed. As in Maelstrom, each slot is half as likely as the one before, so that requests
/// conflict.
pub(crate) fn slot(seed: impl std::hash::Hash) -> u32 {
    stable_hash(&seed).trailing_zeros()
}
