//! The keys of logs and transactions. Each of a few slots holds a key, which is replaced after a number of
//! writes. The values written to a key are increasing integers.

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
}

impl Keys {
    pub(crate) fn of(settings: &Settings) -> Self {
        let count = settings.integer("key-count") as u32;
        let slots = (0..count).map(|key| Slot { key, writes: 0, last_value: 0 }).collect();
        Self { slots, next: count, writes_max: settings.integer("max-writes-per-key") }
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
        if slot.writes == self.writes_max || slot.last_value == u32::MAX {
            *slot = Slot { key: self.next, writes: 0, last_value: 0 };
            self.next += 1;
        }
        slot.writes += 1;
        slot.last_value = wanted.max(slot.last_value + 1);
        (slot.key, slot.last_value)
    }
}

/// Picks a slot from a seed. As in Maelstrom, each slot is half as likely as the one before, so that requests
/// conflict.
pub(crate) fn slot(seed: impl std::hash::Hash) -> u32 {
    stable_hash(&seed).trailing_zeros()
}
