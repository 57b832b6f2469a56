//! Hill climbing: mutates the best input so far until a mutant does better, and goes on from that mutant. It
//! is IJON's maximization (<https://github.com/RUB-SysSec/ijon>), with backtracking.
//!
//! The *objective* is the cell to get beyond: the furthest stage of a scenario, the highest level of a
//! quantity, or a new coverage point. The *best path* is the chain of cells that leads to it.
//!
//! 1. The [`PowerSchedule`] picks the objective, and says when climbing has had its share of the time.
//! 2. The climber starts at the end of the best path, with the [`energy`] to try each enabled choice twice.
//! 3. It runs short branches from there. One that reaches a higher cell extends the *current path*, and the
//!    energy is refilled. If the current path gets as high as the best one, it replaces that.
//! 4. When the energy runs out, the state may be a dead end, for example because of the order of its
//!    messages. The climber then returns to step 1, and backs off along the best path by a random distance.
//!
//! All costs are in steps. The constants of this folder were tuned together, on the synthetic bugs of
//! `benches/depth`, which has no rows for other values of them.

mod attempt;
mod budget;
mod energy;
mod path;
mod power_schedule;

pub(crate) use attempt::{Attempt, draw_aim};

use crate::archive::{Archive, Exemplar, Reached, Visit};
use crate::campaign::Campaign;
use misrule_world::{Key, Rng, mix};
use power_schedule::{Objective, PowerSchedule};

/// Separates this RNG from others with the same seed.
const SALT: u64 = 2;
/// One attempt in this many is long, where long ones are allowed. A stage or a point that short tries have
/// not reached may take a whole round of the protocol.
const LONG_ONE_IN: u32 = 5;

/// The hill climbing of one task.
#[derive(Clone, Debug)]
pub(crate) struct Climber {
    schedule: PowerSchedule,
    rng: Rng,
    /// `None` if the schedule must pick one.
    objective: Option<Objective>,
    /// The path to the objective's cell, lowest first. The empty path stands for the start of an execution.
    best: Vec<Visit>,
    /// A prefix of an earlier best path, and the gains since. Branches start at its end.
    current: Vec<Visit>,
    /// The energy of a state, as a multiple of its base energy.
    energy_factor: u64,
    /// The branches from the end of `current`.
    tried: Tried,
}

/// The branches that have started from one state.
#[derive(Clone, Copy, Debug, Default)]
struct Tried {
    cost: u64,
    short_tries: u32,
    /// Seeds the order in which short tries take the enabled choices.
    order: u64,
}

impl Default for Climber {
    /// One that never climbs.
    fn default() -> Self {
        Self {
            schedule: PowerSchedule::default(),
            rng: Rng::new(0),
            objective: None,
            best: Vec::new(),
            current: Vec::new(),
            energy_factor: 1,
            tried: Tried::default(),
        }
    }
}

impl Climber {
    /// The climber of a task with this seed.
    pub(crate) fn new(campaign: &Campaign<'_>, seed: u64) -> Self {
        let mut rng = Rng::new(mix(seed ^ SALT));
        Self { schedule: PowerSchedule::of(campaign, &mut rng), rng, ..Self::default() }
    }

    /// Bit set of the lenses whose cells [`observe`](Self::observe) needs.
    pub(crate) fn lenses(&self) -> u64 {
        self.schedule.lenses()
    }

    /// The origin and the kind of the next branch, if it is climbing's turn. Without an origin, it is an
    /// execution from the start.
    pub(crate) fn next(&mut self, archive: &Archive) -> Option<(Option<Visit>, Attempt)> {
        if !self.schedule.has_turn() {
            return None;
        }
        if self.objective.is_none() || self.tried.cost >= self.energy() {
            self.objective = self.schedule.pick(archive);
            self.restart(self.objective?, archive);
        }
        self.check_invariants(archive);
        let origin = self.current.last().copied();
        if origin.is_some_and(|origin| self.schedule.is_last_stage(archive.cell(origin.cell))) {
            // Ordinary branches also search from the end of a scenario. So this state gets one long branch,
            // and then the climber varies the path to it.
            self.tried.cost += self.energy();
            return Some((origin, Attempt::Long));
        }
        let Tried { cost, short_tries, order } = self.tried;
        let may_be_long = short_tries > 0 && (self.schedule.has_scenario() || cost >= self.base_energy());
        if may_be_long && self.rng.chance(1, LONG_ONE_IN) {
            return Some((origin, Attempt::Long));
        }
        self.tried.short_tries += 1;
        Some((origin, Attempt::Short { order, index: short_tries }))
    }

    /// Starts at the objective, or backs off from it if it has used up its base energy.
    fn restart(&mut self, objective: Objective, archive: &Archive) {
        if self.best_cell() != objective.cell {
            self.best = objective.cell.map_or_default(|cell| path::to(cell, archive));
        }
        self.current.clone_from(&self.best);
        self.energy_factor = 1;
        let cell = objective.cell.map(|cell| archive.cell(cell));
        if cell.is_none_or(|cell| cell.climbed >= self.base_energy_at(cell.cheapest())) {
            let is_last_stage = cell.is_some_and(|cell| self.schedule.is_last_stage(cell));
            let back = path::draw_back_off(self.best.len(), is_last_stage, &mut self.rng);
            self.current.truncate(self.best.len() - back);
            self.energy_factor = energy::draw_factor(&mut self.rng);
        }
        self.refill_energy();
    }

    fn best_cell(&self) -> Option<u32> {
        self.best.last().map(|visit| visit.cell)
    }

    /// The cost after which the climber gives up the end of the current path.
    fn energy(&self) -> u64 {
        self.energy_factor * self.base_energy()
    }

    fn base_energy(&self) -> u64 {
        self.base_energy_at(self.current.last().map(|visit| visit.exemplar))
    }

    /// A scenario's stage may need a long branch, however few choices its state has.
    fn base_energy_at(&self, state: Option<Exemplar>) -> u64 {
        state.filter(|_| !self.schedule.has_scenario()).map_or(energy::BASE_MAX, energy::base_of)
    }

    fn refill_energy(&mut self) {
        self.tried = Tried { order: self.rng.next(), ..Tried::default() };
    }

    /// Takes the cells that an execution has reached, in order. `climbs` says whether [`next`](Self::next)
    /// planned it, and `can_be_kept` whether branches may start from it. Returns whether it has extended the
    /// current path, and so must be kept.
    pub(crate) fn observe(
        &mut self,
        reached: &[Reached],
        climbs: bool,
        can_be_kept: bool,
        archive: &mut Archive,
    ) -> bool {
        let origin = self.current.last().filter(|_| climbs).map(|visit| visit.cell);
        path::record_discoveries(reached, origin, climbs, archive);
        if !can_be_kept {
            return false;
        }
        if !climbs {
            self.observe_other(reached, archive);
            return false;
        }
        let objective = self.objective.expect("`next` plans no branch without an objective");
        let length = self.current.len();
        for reached in reached.iter().filter(|it| archive.cell(it.visit.cell).facet() == objective.facet) {
            self.extend_if_higher(*reached, archive);
        }
        if self.current.len() == length {
            return false;
        }
        self.refill_energy();
        if let Some(cell) = self.best_cell().filter(|cell| Some(*cell) != objective.cell) {
            self.energy_factor = 1;
            self.objective = self.schedule.after_gain(objective.facet, cell, archive);
        }
        true
    }

    /// Reacts to the new coverage of an execution that was no climb.
    fn observe_other(&mut self, reached: &[Reached], archive: &Archive) {
        for Reached { visit, .. } in reached.iter().filter(|it| it.is_new) {
            self.schedule.on_new_coverage();
            // A further stage becomes the objective at once.
            if self.schedule.has_scenario() {
                self.objective.take_if(|objective| archive.cell(visit.cell).facet() == objective.facet);
            }
        }
    }

    fn extend_if_higher(&mut self, Reached { visit, is_new }: Reached, archive: &Archive) {
        // Coverage points have no order of their own, so a new one counts as higher than all others.
        let is_new_point = is_new && archive.cell(visit.cell).level().is_none();
        let height = self.height(visit, archive);
        let height_of_end = |path: &[Visit]| self.height(*path.last()?, archive);
        let is_gain = is_new_point || height > height_of_end(&self.current);
        let is_best = is_new_point || height >= height_of_end(&self.best);
        if is_gain {
            self.current.push(visit);
            if is_best {
                self.best.clone_from(&self.current);
            }
        }
    }

    /// The code of a level, or the position of a coverage point on the best path. `None`, which is lower than
    /// any height, for a point that is not on that path.
    fn height(&self, visit: Visit, archive: &Archive) -> Option<u64> {
        match archive.cell(visit.cell).key {
            Key { facet: Key::QUANTITY, code, .. } => Some(code),
            _ => self.best.iter().position(|other| other.cell == visit.cell).map(|at| at as u64),
        }
    }

    /// Counts the cost of an execution, after [`observe`](Self::observe).
    pub(crate) fn charge(&mut self, climbs: bool, cost: u32, archive: &mut Archive) {
        if !climbs {
            return self.schedule.budget.charge_other(cost.into());
        }
        self.schedule.budget.charge_climb(self.objective.map(|objective| objective.share), cost.into());
        // A gain has just refilled the energy, and its own cost does not count against the new state.
        let is_refilled = self.tried.short_tries == 0 && self.tried.cost == 0;
        if !is_refilled {
            self.tried.cost += u64::from(cost);
            if let Some(cell) = self.objective.and_then(|objective| objective.cell) {
                archive.charge_climb(cell, cost);
            }
        }
    }

    fn check_invariants(&self, archive: &Archive) {
        let objective = self.objective.expect("a branch has an objective");
        assert_eq!(self.best_cell(), objective.cell, "the best path ends at the objective");
        assert!(self.tried.cost < self.energy(), "a branch starts only from a state that has energy");
        for path in [&self.best, &self.current] {
            let cells = path.iter().map(|visit| archive.cell(visit.cell));
            debug_assert!(cells.clone().all(|cell| cell.facet() == objective.facet), "a path has one facet");
            let levels = cells.filter(|cell| cell.level().is_some()).map(|cell| cell.key.code);
            debug_assert!(levels.is_sorted_by(|lower, higher| lower < higher), "levels rise along a path");
        }
    }
}
