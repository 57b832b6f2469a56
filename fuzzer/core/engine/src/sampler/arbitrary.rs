//! Draws any choice that the contract allows, including those that a sampler's structure would hardly ever
//! produce.

use super::tuning::{Chance, small};
use super::workload::request;
use crate::draw::ChoiceGenerator;
use crate::draw::disk::{draw_keep, draw_outcome, draw_power_loss};
use misrule_world::{Choice, ChoiceKind, Enabled, NodeId, Rng};

/// A crash comes inside a call. Otherwise it comes between two.
const CRASH_IN_CALL: Chance = Chance::of(1, 2);
/// Most calls have few disk operations, so a position among them mostly has at most [`EARLY_POSITION_BITS`]
/// bits. The other draws keep each position within reach.
const EARLY_POSITION: Chance = Chance::of(3, 4);
const EARLY_POSITION_BITS: u32 = 3;

/// A choice of this kind, or `None` if the drawn one is not enabled. Each enabled choice has a chance,
/// whatever earlier executions have shown of the target. The caller checks that the fault profile has the
/// kind.
pub fn arbitrary(
    kind: ChoiceKind,
    generator: &mut ChoiceGenerator,
    enabled: &Enabled,
    rng: &mut Rng,
) -> Option<Choice> {
    let node = rng.below(enabled.nodes.into()) as NodeId;
    match kind {
        // The choice generator puts faults inside a call only at nodes with files. It cannot change, because
        // the `tail` of a stored schedule must keep drawing the same choices.
        ChoiceKind::Crash if CRASH_IN_CALL.hits(rng) => {
            let at = position(rng);
            let units = u32::from(enabled.unsynced[usize::from(node)].saturating_add(position(rng)));
            super::disks::may_stop(node, enabled).then(|| Choice::CrashAt {
                node,
                at,
                keep: draw_keep(units, rng),
            })
        }
        ChoiceKind::Crash => enabled.may_crash(node).then(|| draw_power_loss(node, enabled, rng)),
        ChoiceKind::Disk => Some(Choice::Disk {
            node,
            outcome: draw_outcome(enabled, rng)?,
            at: position(rng).saturating_add(1),
        }),
        ChoiceKind::Restart => (!enabled.is_up(node)).then_some(Choice::Restart { node }),
        ChoiceKind::Request => request(rng.bit_of(enabled.up)?, |_| 1, enabled, rng),
        _ => generator.of_kind(kind, enabled, rng),
    }
}

/// Any position among the disk operations of a call.
fn position(rng: &mut Rng) -> u16 {
    let bits = if EARLY_POSITION.hits(rng) { EARLY_POSITION_BITS } else { u16::BITS };
    small(bits, rng) as u16
}
