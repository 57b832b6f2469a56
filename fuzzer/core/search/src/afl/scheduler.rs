//! The scheduler: picks a lens by its share of the cost, a cell by its rarity, and the least used exemplar of
//! that cell.

use super::feedback::ExemplarOf;
use super::input::Candidate;
use super::observer::{RunObserver, observed};
use super::turn::Turn;
use super::{Settings, State};
use crate::archive::{Archive, Cell};
use crate::strategy::{Part, steps_cost};
use libafl::corpus::{Corpus, CorpusId};
use libafl::schedulers::Scheduler;
use libafl::state::HasCorpus;
use libafl::{Error, HasMetadata};
use libafl_bolts::tuples::{Handle, MatchName};
use misrule_engine::sampler::Chance;
use misrule_models::predicates::Holding;
use misrule_world::{FacetId, Key, Rng, mix};
use rustc_hash::FxHashMap;
use std::collections::BTreeMap;

/// Branches from the growth facet get at most 1/N of the cost of all branches. Each of them finds a larger
/// size, which is rare and ever more expensive to return to.
const GROWTH_ONE_IN: u64 = 10;
/// Within its lens, the growth facet has 1/N of the share of the first facet.
const GROWTH_WITHIN_LENS_ONE_IN: u64 = 3;
/// With a goal, a turn goes to its cells. The other turns keep the rest of the coverage growing.
const FOCUS: Chance = Chance::of(3, 4);
/// Rarity favors both ends of a quantity. So each level below the highest halves a cell's weight, at most
/// this often, which keeps the divisor within a `u32`.
const HALVINGS_MAX: u32 = 30;
/// The RNG draws only integers, so a fraction is one of this many.
const FRACTIONS: u32 = 1 << 30;
/// Separates this RNG from others with the same seed.
const SALT: u64 = 1;

/// Says which cells a campaign concentrates on.
pub(crate) type Focus = Box<dyn Fn(Key) -> bool>;

pub(super) struct CellScheduler {
    rng: Rng,
    observer: Handle<RunObserver>,
    settings: Settings,
    focus: Option<Focus>,
    /// The corpus entry of each recipe, by the recipe's id.
    entries: FxHashMap<u64, CorpusId>,
    /// For each facet, the cost of its branches in this task.
    spent: BTreeMap<FacetId, u64>,
    /// The next turn, if it is a branch of a climb.
    pub(super) climbing: Option<Turn>,
    /// The last turn that was not.
    paused: Option<Turn>,
    /// A buffer for the running sums of weights.
    sums: Vec<f64>,
}

impl CellScheduler {
    pub(super) fn new(settings: Settings, observer: Handle<RunObserver>, focus: Option<Focus>) -> Self {
        Self {
            rng: Rng::new(mix(settings.seed ^ SALT)),
            observer,
            settings,
            focus,
            entries: FxHashMap::default(),
            spent: BTreeMap::new(),
            climbing: None,
            paused: None,
            sums: Vec::new(),
        }
    }

    /// The facets, the one that is furthest behind its share first. Lenses have equal shares, however many
    /// cells each has.
    fn facets_by_turn(&self, archive: &Archive) -> Vec<FacetId> {
        let mut facets: Vec<FacetId> = archive.facets().map(|(facet, _)| facet).collect();
        facets.sort_by_cached_key(|facet| {
            let is_over_share = Some(*facet) == self.settings.growth && exceeds_share(*facet, archive);
            (is_over_share, self.spent_on_lens(facet.0), self.weighted_cost(*facet))
        });
        facets
    }

    fn spent_on_lens(&self, lens: u8) -> u64 {
        self.spent.range((lens, 0)..=(lens, u8::MAX)).map(|(_, spent)| spent).sum()
    }

    /// A facet's cost, divided by its share within its lens. The first two facets have a share of 1, the next
    /// two 1/2, and so on. That of quantities has 1.
    fn weighted_cost(&self, facet: FacetId) -> u64 {
        let factor = match facet {
            _ if Some(facet) == self.settings.growth => GROWTH_WITHIN_LENS_ONE_IN,
            (_, Key::QUANTITY) => 1,
            (_, number) => 1 + u64::from(number / 2),
        };
        self.spent.get(&facet).map_or(0, |spent| spent * factor)
    }

    /// Draws one of the cells by its weight; `None` if none has an exemplar.
    fn draw(&mut self, cells: &[u32], archive: &Archive) -> Option<u32> {
        let ignores_rarity = self.settings.without == Some(Part::Picking);
        let mut total = 0.0;
        let level = |cell: &u32| archive.cell(*cell).level();
        let mut highest = BTreeMap::new();
        for (quantity, level) in cells.iter().map_while(level) {
            let known = highest.entry(quantity).or_insert(level);
            *known = level.max(*known);
        }
        self.sums.clear();
        self.sums.extend(cells.iter().map(|cell| {
            let below = level(cell)
                .and_then(|(quantity, level)| Some((highest.get(&quantity)? - level).min(HALVINGS_MAX)))
                .unwrap_or(0);
            let weight = archive.cell(*cell).weight() / f64::from(1_u32 << below);
            total += if ignores_rarity && weight > 0.0 { 1.0 } else { weight };
            total
        }));
        let drawn = total * f64::from(self.rng.below(FRACTIONS)) / f64::from(FRACTIONS);
        let at = self.sums.partition_point(|sum| *sum <= drawn);
        cells.get(at).copied()
    }

    /// Mostly draws a cell of the campaign's goal, if it has one.
    fn draw_focused(&mut self, archive: &Archive) -> Option<u32> {
        let focus = self.focus.as_ref()?;
        if !FOCUS.hits(&mut self.rng) {
            return None;
        }
        let focused = (0..).zip(archive.cells()).filter(|(_, cell)| focus(cell.key));
        let cells: Vec<u32> = focused.map(|(at, _)| at).collect();
        self.draw(&cells, archive)
    }

    /// Draws a cell from the facet that is furthest behind its share, among those that have an exemplar.
    fn draw_any(&mut self, archive: &Archive) -> Option<u32> {
        let facets = self.facets_by_turn(archive);
        facets.into_iter().find_map(|facet| self.draw(archive.cells_of(facet), archive))
    }

    fn next_turn(&mut self, archive: &Archive) -> Option<Turn> {
        let at = self.draw_focused(archive).or_else(|| self.draw_any(archive))?;
        let cell = archive.cell(at);
        let exemplar = cell.cheapest()?;
        let key = cell.key;
        let holding = Holding::of(key).filter(|_| Some(key.lens) == self.settings.predicates);
        Some(Turn::new(at, cell.facet(), exemplar, holding, self.rng.next()))
    }
}

/// Whether the growth facet has exceeded its share. This is measured over the whole campaign, because one of
/// its branches can outlast a task.
fn exceeds_share(sizes: FacetId, archive: &Archive) -> bool {
    let spent: u64 = archive.cells_of(sizes).iter().map(|cell| archive.cell(*cell).spent()).sum();
    spent * GROWTH_ONE_IN > archive.cells().iter().map(Cell::spent).sum()
}

impl Scheduler<Candidate, State> for CellScheduler {
    fn on_add(&mut self, state: &mut State, id: CorpusId) -> Result<(), Error> {
        let mut testcase = state.corpus().get(id)?.borrow_mut();
        let exemplars = testcase.metadata_map_mut().remove::<ExemplarOf>();
        let Some(input) = testcase.input() else { return Ok(()) };
        self.entries.insert(input.recipe.id, id);
        // An entry without exemplars was copied from the archive, which has it already.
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
        // An execution from the start belongs to no turn.
        if input.mutators == 0 || input.climbs {
            return Ok(());
        }
        let observed = observed(observers, &self.observer)?;
        let cost = steps_cost(&observed.execution);
        let turn = state.metadata_mut::<Turn>()?;
        turn.charge(self.settings.numbers.branch_charge.unwrap_or(cost));
        let Turn { cell, facet, exemplar, .. } = *turn;
        *self.spent.entry(facet).or_default() += u64::from(cost);
        let archive = state.metadata_mut::<Archive>()?;
        archive.charge(cell, exemplar.root, cost);
        Ok(())
    }

    fn next(&mut self, state: &mut State) -> Result<CorpusId, Error> {
        // A climb only interrupts a turn.
        let current = state.metadata_map().get::<Turn>().copied().filter(|turn| turn.attempt.is_none());
        self.paused = current.or(self.paused);
        let archive = state.metadata::<Archive>()?;
        let begun = self.climbing.take().or(self.paused.filter(|turn| !turn.is_over()));
        let turn = begun.or_else(|| self.next_turn(archive));
        let turn = turn.ok_or_else(|| Error::empty("no cell has an exemplar"))?;
        state.add_metadata(turn);
        let id = self.entries.get(&turn.exemplar.point.recipe).copied();
        self.set_current_scheduled(state, id)?;
        id.ok_or_else(|| Error::key_not_found("an exemplar is not in the corpus"))
    }

    fn set_current_scheduled(&mut self, state: &mut State, next: Option<CorpusId>) -> Result<(), Error> {
        *state.corpus_mut().current_mut() = next;
        Ok(())
    }
}
