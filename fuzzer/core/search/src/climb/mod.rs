//! Climbing: gets beyond the newest coverage point, the best level of a quantity, or the furthest stage of a
//! scenario. That cell is the *summit*.
//!
//! Short branches try the enabled choices in turn, and the climb moves up with the first that gets higher. A
//! kept state may be a dead end, for example because of the order of its messages. So when its patience is
//! spent, the climb backs up along its path, and takes any other way up from there. A way that gets as high
//! replaces the path.
//!
//! `summits` decides which cell is worth how much time.

mod attempt;
mod summits;

pub(crate) use attempt::{Attempt, draw_aim};

use crate::archive::{Archive, Ascent, Cell, Exemplar, Reached, Rung};
use crate::campaign::Campaign;
use crate::strategy::{Mutants, Part};
use misrule_world::{FacetId, Key, Rng, mix};
use summits::{Claim, Summits};

/// The most that a *sweep* may cost, in steps. A sweep tries each enabled choice of a state about twice.
const SWEEP: u64 = 1_500;
/// The cost of a short try.
const TRY: u64 = 35;
/// The patience at a rung is at most a sweep, doubled this often.
const DOUBLINGS_MAX: u32 = 5;

/// The climbs of one task.
#[derive(Clone, Debug)]
pub(crate) struct Climber {
    summits: Summits,
    rng: Rng,
    /// What the climb is for; `None` between two climbs.
    claim: Option<Claim>,
    /// The way to the summit, from below. The start of an execution is beneath the first rung.
    path: Vec<Rung>,
    /// The way that the climb is on. It goes on from the last rung.
    walk: Vec<Rung>,
    /// The walk gives up at a rung after this many sweeps.
    sweeps: u64,
    /// The cost and the number of the branches from its last rung.
    spent: u64,
    tries: u32,
    /// Seeds the order of the choices there.
    order: u64,
}

impl Default for Climber {
    /// One that never climbs.
    fn default() -> Self {
        Self {
            summits: Summits::default(),
            rng: Rng::new(0),
            claim: None,
            path: Vec::new(),
            walk: Vec::new(),
            sweeps: 1,
            spent: 0,
            tries: 0,
            order: 0,
        }
    }
}

impl Climber {
    /// The climber of a task with this seed. Only a strategy that branches from cells climbs.
    pub(crate) fn new(
        campaign: &Campaign<'_>,
        mutants: Option<Mutants>,
        without: Option<Part>,
        seed: u64,
    ) -> Self {
        if mutants != Some(Mutants::Branches) || matches!(without, Some(Part::Climbing | Part::Cells)) {
            return Self::default();
        }
        let mut rng = Rng::new(mix(seed ^ 2));
        Self { summits: Summits::of(campaign, &mut rng), rng, ..Self::default() }
    }

    /// Bit set of the lenses whose cells [`take`](Self::take) needs.
    pub(crate) fn lenses(&self) -> u64 {
        self.summits.lenses()
    }

    /// The next branch, if it is the turn of a climb. A missing rung stands for the start.
    pub(crate) fn next(&mut self, archive: &Archive) -> Option<(Option<Rung>, Attempt)> {
        if !self.summits.has_turn() {
            return None;
        }
        if self.claim.is_none() || self.spent >= self.sweeps * self.sweep() {
            self.begin_walk(archive)?;
        }
        let is_staged = self.claim.is_some_and(|claim| claim.is_staged);
        // A stage or a point that short tries have not reached may take a whole round of the protocol.
        let has_long_ones = is_staged || self.spent >= self.sweep();
        let rung = self.walk.last().copied();
        let is_complete = rung.is_some_and(|rung| self.summits.is_last_stage(cell(archive, rung)));
        let attempt = if is_complete || has_long_ones && self.tries > 0 && self.rng.chance(1, 5) {
            Attempt::Long
        } else {
            self.tries += 1;
            Attempt::Short { order: self.order, index: self.tries - 1 }
        };
        // Ordinary branches also search from the end of a scenario, so the climb soon varies the way there.
        self.spent += if is_complete { self.sweeps * SWEEP } else { 0 };
        Some((rung, attempt))
    }

    /// Begins at the summit that is due, or further down if the last walk has failed to pass it.
    fn begin_walk(&mut self, archive: &Archive) -> Option<()> {
        self.claim = self.summits.due(archive);
        let claim = self.claim?;
        let is_same = self.path.last().map(|rung| rung.cell) == claim.summit;
        if !is_same {
            self.path = claim.summit.map_or_default(|summit| path_to(summit, archive));
        }
        let summit = claim.summit.map(|at| &archive.cells()[at as usize]);
        let is_fresh = summit
            .is_some_and(|summit| summit.climbed < if claim.is_staged { SWEEP } else { sweep_at(summit) });
        let height = self.path.len() as u32;
        let back = match summit {
            _ if is_fresh => 0,
            // Any stage may have matched in a way that does not lead to a failure.
            Some(summit) if self.summits.is_last_stage(summit) && self.rng.chance(1, 2) => {
                self.rng.below(height + 1)
            }
            // Each order of magnitude has the same chance.
            _ => {
                let bits = self.rng.below((height + 1).ilog2() + 2);
                self.rng.below((1 << bits).min(height + 1))
            }
        };
        self.walk.clear();
        self.walk.extend(&self.path[..(height - back) as usize]);
        // Each patience gets the same share of the cost.
        let doublings = if is_fresh { 0 } else { self.rng.next().trailing_zeros().min(DOUBLINGS_MAX) };
        self.sweeps = 1 << doublings;
        self.begin_rung();
        Some(())
    }

    /// The cost of a sweep at the last rung. A stage may need a long branch, however few choices there are.
    fn sweep(&self) -> u64 {
        let rung = self.walk.last().filter(|_| self.claim.is_some_and(|claim| !claim.is_staged));
        rung.map_or(SWEEP, |rung| sweep_from(rung.exemplar))
    }

    fn begin_rung(&mut self) {
        self.spent = 0;
        self.tries = 0;
        self.order = self.rng.next();
    }

    /// Takes the cells that an execution has reached, in order. Returns whether the climb goes on from it.
    pub(crate) fn take(
        &mut self,
        reached: &[Reached],
        climbs: bool,
        is_kept: bool,
        archive: &mut Archive,
    ) -> bool {
        let origin = self.walk.last().filter(|_| climbs).map(|rung| rung.cell);
        note_ascents(reached, origin, climbs, archive);
        if !is_kept {
            return false;
        }
        let Some(claim) = self.claim.filter(|_| climbs) else {
            if reached.iter().any(|it| it.is_new) {
                self.summits.wake();
                // A stage that another execution has reached first becomes the summit at once.
                let is_passed = |claim: &mut Claim| {
                    reached.iter().any(|it| {
                        it.is_new && claim.is_staged && cell(archive, it.rung).facet() == claim.facet
                    })
                };
                self.claim.take_if(is_passed);
            }
            return false;
        };
        let height = self.walk.len();
        for Reached { rung, is_new } in
            reached.iter().filter(|it| cell(archive, it.rung).facet() == claim.facet)
        {
            let rank = |rung: &Rung| self.rank(*rung, archive);
            let is_unranked = claim.facet.1 != Key::QUANTITY && *is_new;
            if is_unranked || rank(rung) > self.walk.last().and_then(rank) {
                let is_at_top = is_unranked || rank(rung) >= self.path.last().and_then(rank);
                self.walk.push(*rung);
                if is_at_top {
                    self.path.clone_from(&self.walk);
                }
            }
        }
        if self.walk.len() == height {
            return false;
        }
        self.begin_rung();
        let summit = self.path.last().map(|rung| rung.cell);
        if summit != claim.summit {
            self.sweeps = 1;
            self.claim = self.summits.after_gain(claim, summit, archive);
        }
        true
    }

    /// How high a rung is: its level, or the position of its cell on the path.
    fn rank(&self, rung: Rung, archive: &Archive) -> Option<u64> {
        match cell(archive, rung).as_key() {
            Key { facet: Key::QUANTITY, code, .. } => Some(code),
            _ => self.path.iter().position(|other| other.cell == rung.cell).map(|at| at as u64),
        }
    }

    /// Counts the cost of an execution.
    pub(crate) fn charge(&mut self, climbs: bool, cost: u32, archive: &mut Archive) {
        self.summits.charge(self.claim.filter(|_| climbs), climbs, cost.into());
        // A branch that has got higher is not held against its new rung.
        if climbs && (self.tries > 0 || self.spent > 0) {
            self.spent += u64::from(cost);
            if let Some(summit) = self.claim.and_then(|claim| claim.summit) {
                archive.charge_climb(summit, cost);
            }
        }
    }
}

fn sweep_from(exemplar: Exemplar) -> u64 {
    (TRY * 2 * u64::from(exemplar.event.choices)).clamp(1, SWEEP)
}

/// The cost of a sweep at a cell; 0 if the search cannot return to it.
fn sweep_at(cell: &Cell) -> u64 {
    cell.cheapest().map_or(0, sweep_from)
}

fn cell(archive: &Archive, rung: Rung) -> &Cell {
    &archive.cells()[rung.cell as usize]
}

/// Records for each new cell which one of its facet came before it. A climb has begun at the cell `origin`.
fn note_ascents(reached: &[Reached], origin: Option<u32>, climbs: bool, archive: &mut Archive) {
    if reached.iter().all(|it| !it.is_new) {
        return;
    }
    let facet_of = |archive: &Archive, at: u32| archive.cells()[at as usize].facet();
    let mut latest: Vec<(FacetId, u32)> = Vec::from_iter(origin.map(|at| (facet_of(archive, at), at)));
    for Reached { rung, is_new } in reached {
        let facet = facet_of(archive, rung.cell);
        let before = latest.iter().position(|(own, _)| *own == facet).map(|at| latest.swap_remove(at).1);
        latest.push((facet, rung.cell));
        if *is_new {
            let below = before.map(|at| &archive.cells()[at as usize]);
            let streak = below.map_or(0, |below| below.ascent.streak) + u32::from(climbs);
            let ascent = Ascent { below: below.map(|below| below.as_key().code), streak };
            archive.set_ascent(rung.cell, ascent);
        }
    }
}

/// The archive's way to a summit. Its rungs may come from different executions.
fn path_to(summit: u32, archive: &Archive) -> Vec<Rung> {
    let key = archive.cells()[summit as usize].as_key();
    let code = |at: &u32| archive.cells()[*at as usize].as_key().code;
    let mut cells = vec![summit];
    if key.facet == Key::QUANTITY {
        let all = archive.cells_of((key.lens, key.facet)).iter();
        cells.extend(all.filter(|at| code(at) < key.code && code(at) >> 32 == key.code >> 32));
        cells.sort_by_key(code);
    } else {
        let below = |at: u32| archive.find(Key { code: archive.cells()[at as usize].ascent.below?, ..key });
        // Two tasks may have found two cells in opposite orders.
        while let Some(next) = cells.last().and_then(|at| below(*at)).filter(|next| !cells.contains(next)) {
            cells.push(next);
        }
        cells.reverse();
    }
    let rung = |cell: u32| Some(Rung { cell, exemplar: archive.cells()[cell as usize].cheapest()? });
    cells.into_iter().filter_map(rung).collect()
}
