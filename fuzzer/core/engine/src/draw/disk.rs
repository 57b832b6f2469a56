//! Draws disk faults: crashes and the unsynced data that survives them, crash points, and outcomes of
//! operations.
//!
//! A target without files has a log. A crash keeps a prefix of it, and nothing else is drawn.

use crate::draw::links::Pending;
use misrule_world::{Choice, DiskOutcome, Enabled, Keep, NodeId, Rng};

/// A crash point is drawn before the call, so the number of unsynced units is a guess. This many suit a
/// target that writes records; one that writes pages of small blocks needs up to 64 times as many.
const UNITS_GUESSED: u32 = 8;

/// A crash of the node: right away, or at a point of its next call. Sometimes all other nodes crash too.
pub(crate) fn crash(node: NodeId, enabled: &Enabled, rng: &mut Rng, pending: &mut Pending) -> Choice {
    if !has_files(node, enabled) {
        return draw_power_loss(node, enabled, rng);
    }
    match rng.below(16) {
        // A power failure of the whole cluster leaves no node that could repair what the others lost.
        0 => {
            for other in (0..enabled.nodes).filter(|other| *other != node && enabled.is_up(*other)) {
                let keep = draw_keep(enabled.unsynced[usize::from(other)].into(), rng);
                pending.push(Choice::Crash { node: other, keep });
            }
        }
        // Most crashes hit the middle of a call: between calls, a node has usually synced everything.
        1..12 => return crash_point(node, enabled, rng),
        _ => {}
    }
    draw_power_loss(node, enabled, rng)
}

/// A crash of this node right now, between two calls.
pub fn draw_power_loss(node: NodeId, enabled: &Enabled, rng: &mut Rng) -> Choice {
    let unsynced = u32::from(enabled.unsynced[usize::from(node)]);
    let keep = if has_files(node, enabled) {
        draw_keep(unsynced, rng)
    } else {
        Keep::prefix(rng.below(unsynced + 1) as u16)
    };
    Choice::Crash { node, keep }
}

/// A restart of the node, often with a crash point in it. A node repairs its files when it starts, and no
/// other choice can interrupt that.
pub(crate) fn restart(node: NodeId, enabled: &Enabled, rng: &mut Rng, pending: &mut Pending) -> Choice {
    if has_files(node, enabled) && rng.chance(3, 8) {
        pending.push(Choice::Restart { node });
        return crash_point(node, enabled, rng);
    }
    Choice::Restart { node }
}

/// A disk fault that the contract allows, at a random node that has files.
pub(crate) fn outcome(enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
    let node = rng.bit_of(enabled.files)?;
    let outcome = draw_outcome(enabled, rng)?;
    let at = 1 + small_position(rng);
    Some(Choice::Disk { node, outcome, at })
}

/// A way for a disk operation to go wrong that the contract allows now.
pub fn draw_outcome(enabled: &Enabled, rng: &mut Rng) -> Option<DiskOutcome> {
    let allowed = || DiskOutcome::ALL.iter().map(|(outcome, _)| *outcome).filter(|o| enabled.may_strike(*o));
    let count = allowed().count() as u32;
    allowed().nth(rng.below(count) as usize)
}

/// Whether there is a disk outcome to draw.
pub(crate) fn has_outcomes(enabled: &Enabled) -> bool {
    enabled.files != 0 && DiskOutcome::ALL.iter().any(|(outcome, _)| enabled.may_strike(*outcome))
}

/// Draws which of `count` units a crash keeps. Uniform sets would almost never have the shapes that known
/// bugs need, so most draws are such a shape.
pub fn draw_keep(count: u32, rng: &mut Rng) -> Keep {
    if count == 0 {
        return Keep::NONE;
    }
    match rng.below(10) {
        0 => Keep::NONE,
        1 => Keep::ALL,
        2 => Keep::prefix(rng.below(count + 1) as u16),
        3 => Keep::all_but(rng.below(count) as u16),
        4 => Keep::only(rng.below(count) as u16),
        5 => Keep::TORN_LAST,
        6 => all_but_last(rng),
        _ => Keep::bits(rng.next() as u32).within(count as u16),
    }
}

/// Keeps every unit but some of the last ones. A call's last write often makes the earlier ones valid.
fn all_but_last(rng: &mut Rng) -> Keep {
    let count = 1 + rng.below(8);
    Keep::all_but_last(rng.next() as u16 & ((1 << count) - 1))
}

/// A crash point of the node's next call. That call probably has as many disk operations as the last one.
fn crash_point(node: NodeId, enabled: &Enabled, rng: &mut Rng) -> Choice {
    let changes = u32::from(enabled.changes[usize::from(node)]);
    let at =
        if changes > 0 && rng.chance(3, 4) { rng.below(changes + 1) as u16 } else { small_position(rng) };
    let units = UNITS_GUESSED << (2 * rng.below(4));
    let keep = if rng.chance(1, 3) { all_but_last(rng) } else { draw_keep(units, rng) };
    Choice::CrashAt { node, at, keep }
}

/// A number below 64, small ones more often.
fn small_position(rng: &mut Rng) -> u16 {
    let bound = 1 << rng.below(7);
    rng.below(bound) as u16
}

fn has_files(node: NodeId, enabled: &Enabled) -> bool {
    enabled.files & (1 << node) != 0
}

#[cfg(test)]
mod tests {
    use super::draw_keep;
    use misrule_world::{Keep, KeepShape, Rng};

    #[test]
    fn sets_name_only_what_is_there() {
        let mut rng = Rng::new(1);
        assert_eq!(draw_keep(0, &mut rng), Keep::NONE);
        for count in (1..60).cycle().take(5_000) {
            let keep = draw_keep(count, &mut rng);
            assert!(!keep.names_beyond(count as u16), "{keep} of {count}");
        }
    }

    /// Each of the shapes in which bugs are known to hide, whatever form it has, is a twentieth of the sets
    /// at least: half of what is meant, since some of the sets meant are also of another shape.
    #[test]
    fn common_shapes_are_drawn_often() {
        let mut rng = Rng::new(2);
        for count in [8, 30, 31, 200] {
            let mut shapes = [0; 8];
            for _ in 0..5_000 {
                shapes[match draw_keep(count, &mut rng).shape() {
                    KeepShape::Prefix(0) => 0,
                    KeepShape::All => 1,
                    KeepShape::Prefix(_) => 2,
                    KeepShape::AllBut(_) => 3,
                    KeepShape::Only(_) => 4,
                    KeepShape::Bits(bits) if bits.is_power_of_two() => 4,
                    KeepShape::TornLast => 5,
                    KeepShape::AllButLast(_) => 6,
                    KeepShape::Bits(_) => 7,
                }] += 1;
            }
            assert!(shapes.iter().all(|drawn| *drawn > 250), "of {count}: {shapes:?}");
        }
    }
}
