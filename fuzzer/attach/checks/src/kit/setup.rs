//! Reads the kit's part of a setup: the lenses to compute, and the properties to leave out.

use super::predicates::granularity;
use super::state::KitState;
use crate::answers::Answers;
use crate::cluster::Cluster;
use crate::lenses::Lenses;
use crate::safety::{PROPERTIES, Safety, SafetyProperty};
use crate::states::{EARLY_PROPERTIES, States};
use crate::whole_state::WholeStateLenses;
use misrule_models::model_lens_name;
use misrule_models::predicates::Tracker;
use misrule_world::{DiskOutcome, Setting, Setup, SetupError};

/// The setting that switches properties off.
const WITHOUT: &str = "without";
/// The value of that setting that switches all properties off.
const ALL: &str = "all";

/// The setting that switches properties off.
pub(crate) fn without() -> Setting {
    let words = std::iter::once(ALL)
        .chain(PROPERTIES.iter().chain(EARLY_PROPERTIES).map(|(name, _)| *name))
        .collect();
    Setting::some_of(WITHOUT, words, "properties that are not checked")
}

/// The kit's state before its first execution, and its lenses.
pub(super) fn read(setup: &Setup) -> Result<(KitState, Lenses), SetupError> {
    let mut lenses = Lenses::default();
    lenses.whole_state = WholeStateLenses::new(&setup.lenses);
    let mut tracker = Tracker::default();
    for (position, name) in setup.lenses.iter().enumerate() {
        // The model comes later, in `Replication::follows`, and brings its lenses along.
        let is_at_model = model_lens_name(name).is_some();
        if let Some(granularity) = granularity(name)? {
            tracker.push(position as u8, granularity);
        } else if !is_at_model && !lenses.push(position as u8, name) {
            return Err(no_such_lens(name));
        }
    }
    let safety = Safety::without(switched_off(setup, &PROPERTIES));
    // An index names one state only as long as no commit is lost.
    let has_one_log = safety.checks(SafetyProperty::CommittedLogsAgree) && !loses_synced_writes(setup);
    let states = States::without(if has_one_log { switched_off(setup, EARLY_PROPERTIES) } else { u16::MAX });
    let state = KitState {
        cluster: Cluster::default(),
        safety,
        states,
        answers: Answers::new(),
        election_timeout: None,
        progress: None,
        tracker,
    };
    Ok((state, lenses))
}

/// Bit set of the `properties` that the settings switch off.
fn switched_off(setup: &Setup, properties: &[(&str, &str)]) -> u16 {
    let is_off = |name: &str| setup.settings.has(WITHOUT, ALL) || setup.settings.has(WITHOUT, name);
    let off = (0..).zip(properties).filter(|(_, (name, _))| is_off(name));
    off.fold(0, |set, (at, _)| set | 1 << at)
}

/// Whether a disk may lose a write without an error, although it was synced.
fn loses_synced_writes(setup: &Setup) -> bool {
    let disk = &setup.contract.disk;
    disk.lies || disk.media.has(DiskOutcome::PhantomWrite) || disk.media.has(DiskOutcome::MisdirectedWrite)
}

pub(crate) fn no_such_lens(name: &str) -> SetupError {
    SetupError(format!("there is no lens `{name}`"))
}
