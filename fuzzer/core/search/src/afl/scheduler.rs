//! The scheduler: picks a lens by its share of the cost, a cell by its rarity, and the least used exemplar of that cell.

use super::feedback::Exemplifies;
use super::input::Candidate;
use super::observer::{RunObserver, observed};
use super::{Settings, State};
use crate::archive::{Archive, Exemplar};
use crate::strategy::{Part, steps_cost};
use libafl::corpus::{Corpus, CorpusId};
use libafl::schedulers::Scheduler;
use libafl::state::HasCorpus;
use libafl::{Error, HasMetadata};
use libafl_bolts::impl_serdeany;
use libafl_bolts::tuples::{Handle, MatchName};
use misrule_world::{FacetId, Key, Rng, mix};
use rustc_hash::FxHashMap;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Branches in a turn. They start from one point, so they share its snapshot.
pub(super) const BRANCHES: u32 = 6;
/// A turn also ends when it has cost this many steps.
const TURN_COST: u32 = 4_000;

/// The cell whose turn it is; mutators read it from the state.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct Turn {
    pub(super) cell: u32,
    pub(super) facet: FacetId,
    pub(super) exemplar: Exemplar,
    /// For draws that are to be the same in all branches of the turn.
    pub(super) seed: u64,
    branches: u32,
    cost: u32,
}
impl_serdeany!(Turn);

/// Says which cells a campaign concentrates on.
pub(crate) type Focus = Box<dyn Fn(Key) -> bool>;

pub(super) struct CellScheduler {
    rng: Rng,
    observer: Handle<RunObserver>,
    settings: Settings,
    focus: Option<Focus>,
    /// Where the corpus has each recipe.
    entries: FxHashMap<u64, CorpusId>,
    /// What branches from the cells of each facet have cost in this task.
    spent: BTreeMap<FacetId, u64>,
    weights: Vec<f64>,
}

impl CellScheduler {
    pub(super) fn new(settings: Settings, observer: Handle<RunObserver>, focus: Option<Focus>) -> Self {
        let (entries, spent, weights) = Default::default();
        Self { rng: Rng::new(mix(settings.seed ^ 1)), observer, settings, focus, entries, spent, weights }
    }

    /// The facets, the one that is furthest behind its share first. Lenses have equal shares. Within a lens the first two
    /// facets have equal shares, the next two half of that, and so on; sizes have a third.
    fn facets_by_turn(&self, archive: &Archive) -> Vec<FacetId> {
        let of_lens =
            |lens| self.spent.range((lens, 0)..=(lens, u8::MAX)).map(|(_, spent)| spent).sum::<u64>();
        let divisor =
            |facet: FacetId| if Some(facet) == self.settings.growth { 3 } else { 1 + u64::from(facet.1 / 2) };
        let own = |facet: &FacetId| self.spent.get(facet).map_or(0, |spent| spent * divisor(*facet));
        let mut facets: Vec<FacetId> = archive.facets().map(|(facet, _)| facet).collect();
        facets.sort_by_cached_key(|facet| (of_lens(facet.0), own(facet)));
        facets
    }

    /// Draws one of the cells by `weight`; `None` if all weigh nothing.
    fn draw(&mut self, cells: &[u32], weight: impl Fn(&Self, u32) -> f64) -> Option<u32> {
        let (mut sums, mut sum) = (std::mem::take(&mut self.weights), 0.0);
        sums.clear();
        sums.extend(cells.iter().map(|cell| {
            sum += weight(self, *cell);
            sum
        }));
        let drawn = sum * f64::from(self.rng.below(1 << 30)) / f64::from(1 << 30);
        let cell = cells.get(sums.partition_point(|sum| *sum <= drawn)).copied();
        self.weights = sums;
        cell
    }

    fn next_turn(&mut self, archive: &Archive) -> Option<Turn> {
        let weight = |this: &Self, cell: u32| match archive.cells()[cell as usize].weight() {
            weight if weight > 0.0 && this.settings.without == Some(Part::Picking) => 1.0,
            weight => weight,
        };
        let mut cell = None;
        if let Some(focus) = &self.focus
            && self.rng.chance(3, 4)
        {
            let focused = (0..).zip(archive.cells()).filter(|(_, cell)| focus(cell.as_key()));
            cell = self.draw(&focused.map(|(at, _)| at).collect::<Vec<_>>(), weight);
        }
        let cell = cell.or_else(|| {
            self.facets_by_turn(archive)
                .into_iter()
                .find_map(|facet| self.draw(archive.cells_of(facet), weight))
        })?;
        let picked = &archive.cells()[cell as usize];
        let (facet, exemplar) = ((picked.key.0, picked.key.1), picked.cheapest()?);
        Some(Turn { cell, facet, exemplar, seed: self.rng.next(), branches: 0, cost: 0 })
    }
}

impl Scheduler<Candidate, State> for CellScheduler {
    fn on_add(&mut self, state: &mut State, id: CorpusId) -> Result<(), Error> {
        let mut testcase = state.corpus().get(id)?.borrow_mut();
        let exemplars = testcase.metadata_map_mut().remove::<Exemplifies>();
        let Some(input) = testcase.input() else { return Ok(()) };
        self.entries.insert(input.recipe.id, id);
        // An entry without them comes from the archive.
        let Some(exemplars) = exemplars else { return Ok(()) };
        let recipe = input.recipe.clone();
        drop(testcase);
        state.metadata_mut::<Archive>()?.keep(recipe, &exemplars.0);
        Ok(())
    }

    /// Charges a mutant's cost to its cell.
    fn on_evaluation<OT: MatchName>(
        &mut self,
        state: &mut State,
        input: &Candidate,
        observers: &OT,
    ) -> Result<(), Error> {
        if input.mutators == 0 {
            return Ok(());
        }
        let cost = steps_cost(&observed(observers, &self.observer)?.execution);
        let turn = state.metadata_mut::<Turn>()?;
        (turn.branches, turn.cost) = (turn.branches + 1, turn.cost.saturating_add(cost));
        let Turn { cell, facet, exemplar, .. } = *turn;
        *self.spent.entry(facet).or_default() += u64::from(cost);
        state.metadata_mut::<Archive>()?.charge(cell, exemplar.root, cost);
        Ok(())
    }

    fn next(&mut self, state: &mut State) -> Result<CorpusId, Error> {
        if state.metadata_map().get::<Turn>().is_none_or(|it| it.branches >= BRANCHES || it.cost >= TURN_COST)
        {
            let turn = self.next_turn(state.metadata::<Archive>()?);
            state.add_metadata(turn.ok_or_else(|| Error::empty("no cell has an exemplar"))?);
        }
        let turn = state.metadata::<Turn>()?;
        let id = self.entries.get(&turn.exemplar.point.recipe).copied();
        self.set_current_scheduled(state, id)?;
        id.ok_or_else(|| Error::key_not_found("an exemplar is not in the corpus"))
    }

    fn set_current_scheduled(&mut self, state: &mut State, next: Option<CorpusId>) -> Result<(), Error> {
        *state.corpus_mut().current_mut() = next;
        Ok(())
    }
}
