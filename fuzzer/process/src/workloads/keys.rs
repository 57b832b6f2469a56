//! The keys of logs and transactions. Each of a few slots holds a key, which is replaced after a number of
//! writes. The values written to a key are increasing integers.

use crate::settings::has_former_rules;
use misrule_models::stable_hash;
use misrule_world::{Setting, Settings};

pub(super) fn settings() -> Vec<Setting> {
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
struct Place {
    key: u32,
    writes: u64,
    last_value: u32,
}

pub(super) struct Keys {
    places: Vec<Place>,
    next: u32,
    writes_max: u64,
    /// With `rules=1`, there are two fixed keys, and each value is written as requested.
    is_former: bool,
}

impl Keys {
    pub(super) fn of(settings: &Settings) -> Self {
        let is_former = has_former_rules(settings);
        let count = if is_former { 2 } else { settings.integer("key-count") as u32 };
        let places = (0..count).map(|key| Place { key, writes: 0, last_value: 0 }).collect();
        Self { places, next: count, writes_max: settings.integer("max-writes-per-key"), is_former }
    }

    pub(super) fn in_use(&self) -> impl Iterator<Item = u32> {
        self.places.iter().map(|place| place.key)
    }

    /// The key in a slot. The index wraps around.
    pub(super) fn at(&self, place: u32) -> u32 {
        self.places[place as usize % self.places.len()].key
    }

    /// The key and the value of a write to a slot. The value is `wanted` if that is greater than all earlier
    /// values, and otherwise the next integer.
    pub(super) fn write(&mut self, place: u32, wanted: u32) -> (u32, u32) {
        let count = self.places.len();
        let place = &mut self.places[place as usize % count];
        if !self.is_former && (place.writes == self.writes_max || place.last_value == u32::MAX) {
            *place = Place { key: self.next, writes: 0, last_value: 0 };
            self.next += 1;
        }
        let next = place.last_value.saturating_add(1);
        let value = if self.is_former && wanted > 0 { wanted } else { wanted.max(next) };
        (place.writes, place.last_value) = (place.writes + 1, place.last_value.max(value));
        (place.key, value)
    }
}

/// Picks a slot from a seed. As in Maelstrom, each slot is half as likely as the one before, so that requests
/// conflict.
pub(super) fn place(seed: impl std::hash::Hash) -> u32 {
    stable_hash(&seed).trailing_zeros()
}
