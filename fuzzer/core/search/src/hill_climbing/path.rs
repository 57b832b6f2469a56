//! Paths: the chains of cells along which the climber backs off.

use crate::archive::{Archive, Discovery, Reached, Visit};
use misrule_engine::sampler::Chance;
use misrule_world::{FacetId, Key, Rng};
use std::collections::BTreeMap;

/// From the last stage of a scenario, the back-off is uniform. Any stage may have matched in a way that does
/// not lead to a failure.
const UNIFORM_BACK_OFF: Chance = Chance::of(1, 2);

/// Records the predecessor and the streak of each new cell. A branch of the climber began at the cell
/// `origin`.
pub(super) fn record_discoveries(
    reached: &[Reached],
    origin: Option<u32>,
    climbs: bool,
    archive: &mut Archive,
) {
    if reached.iter().all(|it| !it.is_new) {
        return;
    }
    // The cell that the execution has reached last in each facet.
    let mut latest: BTreeMap<FacetId, u32> =
        origin.iter().map(|cell| (archive.cell(*cell).facet(), *cell)).collect();
    for Reached { visit, is_new } in reached {
        let predecessor = latest.insert(archive.cell(visit.cell).facet(), visit.cell);
        if *is_new {
            let predecessor = predecessor.map(|cell| archive.cell(cell));
            let discovery = Discovery {
                predecessor: predecessor.map(|cell| cell.key.code),
                streak: predecessor.map_or(0, |cell| cell.discovery.streak) + u32::from(climbs),
            };
            archive.set_discovery(visit.cell, discovery);
        }
    }
}

/// The path that the archive has to a cell, lowest first. Its states may come from different executions.
pub(super) fn to(end: u32, archive: &Archive) -> Vec<Visit> {
    let is_level = archive.cell(end).level().is_some();
    let cells = if is_level { levels_up_to(end, archive) } else { predecessors_up_to(end, archive) };
    let visit = |cell: u32| Some(Visit { cell, exemplar: archive.cell(cell).cheapest()? });
    cells.into_iter().filter_map(visit).collect()
}

/// The cells of one quantity, from its lowest level up to `end`.
fn levels_up_to(end: u32, archive: &Archive) -> Vec<u32> {
    let code = |cell: &u32| archive.cell(*cell).key.code;
    let quantity = |cell: &u32| archive.cell(*cell).level().map(|(quantity, _)| quantity);
    let mut cells = archive.cells_of(archive.cell(end).facet()).to_vec();
    cells.retain(|cell| quantity(cell) == quantity(&end) && code(cell) <= code(&end));
    cells.sort_by_key(code);
    cells
}

/// The chain of predecessors that ends with `end`.
fn predecessors_up_to(end: u32, archive: &Archive) -> Vec<u32> {
    let key = archive.cell(end).key;
    let predecessor =
        |cell: u32| archive.find(Key { code: archive.cell(cell).discovery.predecessor?, ..key });
    let mut cells = vec![end];
    // Two tasks may have found two cells in opposite orders, which makes a cycle.
    while let Some(next) = cells.last().copied().and_then(predecessor).filter(|next| !cells.contains(next)) {
        cells.push(next);
    }
    cells.reverse();
    cells
}

/// Draws how many cells to drop from the end of a path of this length, from none to all.
pub(super) fn draw_back_off(length: usize, is_at_last_stage: bool, rng: &mut Rng) -> usize {
    let distances = length as u32 + 1;
    if is_at_last_stage && UNIFORM_BACK_OFF.hits(rng) {
        return rng.below(distances) as usize;
    }
    // Nothing tells where the dead end began, so each order of magnitude has the same chance.
    let bits = rng.below(distances.ilog2() + 2);
    rng.below((1 << bits).min(distances)) as usize
}

#[cfg(test)]
mod tests {
    use super::draw_back_off;
    use misrule_world::Rng;

    #[test]
    fn a_back_off_can_reach_each_cell_and_the_start_and_is_mostly_short() {
        let mut rng = Rng::new(1);
        for length in [0, 1, 7, 8, 24] {
            let mut counts = vec![0; length + 1];
            for _ in 0..2_000 {
                counts[draw_back_off(length, false, &mut rng)] += 1;
            }
            assert!(counts.iter().all(|count| *count > 0), "{counts:?}");
            assert!(counts.iter().take(4).sum::<u32>() > 1_000, "{counts:?}");
        }
    }
}
