//! The lenses `message`, `persistence` and `detailed` over the model's state. Rounds do not count.
//!
//! `message` has decisions and sent messages, `persistence` adds crashes, and `detailed` the votes that the
//! coordinator has counted.

use crate::model::State;
use misrule_models::presets::{Detail, Whole};
use misrule_models::{KeyWriter, StableHasher};
use std::hash::Hasher;

impl Whole for State {
    fn digest(&self, detail: Detail, hasher: &mut StableHasher) {
        for lane in self.lanes() {
            let (state, mut key) = (&lane.state, KeyWriter::default());
            key.put((lane.round > 0).into(), 1).put(state.coordinator() as u64, 2);
            let persists = detail >= Detail::Persistence;
            key.put((persists && state.up(0)).into(), 1);
            key.put(state.sent_commit().into(), 1).put(state.sent_abort().into(), 1);
            for manager in 1..=state.resource_managers() {
                key.put(state.resource_manager(manager) as u64, 2);
                key.put(state.sent_prepared(manager).into(), 1);
                // A manager is in doubt if it knows of its vote only from its disk.
                key.put((persists && state.up(manager)).into(), 1)
                    .put((persists && state.in_doubt(manager)).into(), 1);
                key.put((detail == Detail::Detailed && state.received(manager)).into(), 1);
            }
            hasher.write_u64(key.code());
        }
    }
}
