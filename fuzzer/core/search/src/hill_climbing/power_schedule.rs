//! The power schedule: decides which cell the climber works on, and on which share of the budget.
//!
//! With a scenario, that is always the furthest stage. With lenses, a rare point gets only its base energy.
//! If that finds a new point, and the next one does too, the lens seems to show progress. The best cell of
//! such a *streak* then earns more energy with each gain.

use super::budget::{Budget, Share};
use super::energy;
use crate::archive::{Archive, Cell};
use crate::campaign::Campaign;
use crate::signal::{ALONE, GOALS, SIGNALS};
use misrule_engine::tactics_in;
use misrule_models::predicates::{BRANCHES, Granularity};
use misrule_world::{FacetId, Key, Rng};

/// The climber ignores the coverage points of a lens with more cells. Such a lens tells all states apart, so
/// a new point is no progress.
const LENS_CELLS_MAX: u64 = 1_024;
/// A lens with more cells is *wide*: most states have a new point nearby, so its streaks would never end. On
/// redb, they took almost all executions. So they earn less energy, and it counts against the lens's share.
const NARROW_CELLS_MAX: u64 = 64;
/// A point is rare if at most this many roots have reached it. Roots get beyond a common one without help.
const RARE_ROOTS_MAX: u32 = 2;
/// A longer streak earns no more energy. The deepest bug of `benches/depth`'s chains has this many events.
const STREAK_MAX: u32 = 24;
/// A streak this long is unlikely to be luck, so its best cell keeps a small share when its energy is spent.
const LASTING_STREAK_MIN: u32 = 3;
/// Picking reads all cells. So if it finds no objective, the next pick waits for new coverage, or until
/// other executions have cost this much.
const IDLE_STEPS: u64 = 2_000;

/// The lenses that misrule derives for any target with a replicated log.
const LOG_LENSES: [&str; 4] = ["delivery", "waiting", "pairs", "persistence"];

/// The cell that the climber tries to get beyond.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Objective {
    pub(super) facet: FacetId,
    /// `None` for a scenario of which no stage has matched.
    pub(super) cell: Option<u32>,
    pub(super) share: Share,
}

#[derive(Clone, Debug, Default)]
pub(super) struct PowerSchedule {
    /// A campaign with a scenario climbs nothing else, so it has no `lenses`.
    scenario: Option<Scenario>,
    lenses: Vec<Lens>,
    pub(super) budget: Budget,
    /// No objective is picked until other executions have cost this much in all.
    idle_until: u64,
}

#[derive(Clone, Copy, Debug)]
struct Scenario {
    facet: FacetId,
    stages: u64,
    /// Whether the objective is its last stage.
    is_complete: bool,
}

#[derive(Clone, Copy, Debug)]
struct Lens {
    position: u8,
    kind: LensKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum LensKind {
    /// The user has written it for this target.
    Custom,
    /// misrule derives it for any target.
    General,
    /// The signal `goals`. It is general, and only its facet of single goals is climbed.
    Goals,
}

/// Why a cell is a candidate for the objective, from the most urgent reason to the least.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Priority {
    /// It is the best of its facet, and has not had its base energy.
    FreshBest,
    /// It is a rare point, and has not had its base energy.
    FreshRare,
    /// It is the best of its facet, and has not had all the energy that its streak has earned.
    Earned,
    /// It is the best of its facet, and has had all its energy.
    Exhausted,
}

struct Candidate {
    priority: Priority,
    cell: u32,
    share: Share,
}

impl PowerSchedule {
    pub(super) fn of(campaign: &Campaign<'_>, rng: &mut Rng) -> Self {
        if let Some((facet, stages)) = campaign.stages() {
            let scenario = Scenario { facet, stages: stages as u64, is_complete: false };
            return Self { scenario: Some(scenario), ..Self::default() };
        }
        if !tactics_in(campaign.target.capabilities()).numbers().climbs_from_points {
            return Self::default();
        }
        let lens = |(position, name): (u8, &String)| Some(Lens { position, kind: LensKind::of(name)? });
        let lenses = (0..u64::BITS as u8).zip(&campaign.setup.lenses).filter_map(lens).collect();
        let budget = Budget::for_lenses(campaign.options.stop_after_executions.is_some(), rng);
        Self { lenses, budget, ..Self::default() }
    }

    /// Bit set of the lenses that can have an objective.
    pub(super) fn lenses(&self) -> u64 {
        let of_scenario = self.scenario.map(|scenario| scenario.facet.0);
        let positions = self.lenses.iter().map(|lens| lens.position).chain(of_scenario);
        positions.fold(0, |set, position| set | 1_u64.unbounded_shl(position.into()))
    }

    pub(super) fn has_scenario(&self) -> bool {
        self.scenario.is_some()
    }

    pub(super) fn is_last_stage(&self, cell: &Cell) -> bool {
        self.scenario.is_some_and(|Scenario { facet, stages, .. }| {
            // The code is the `height` of the scenario's matcher.
            cell.facet() == facet && cell.key.code % (stages + 1) == stages
        })
    }

    /// Whether the next execution may be a branch of the climber.
    pub(super) fn has_turn(&self) -> bool {
        if let Some(scenario) = self.scenario {
            return self.budget.allows_scenario(scenario.is_complete);
        }
        !self.lenses.is_empty() && self.budget.has_spare_execution() && self.budget.other() >= self.idle_until
    }

    pub(super) fn on_new_coverage(&mut self) {
        self.idle_until = 0;
    }

    /// The most urgent candidate whose share has time left. Of equally urgent ones, it is the least climbed.
    pub(super) fn pick(&mut self, archive: &Archive) -> Option<Objective> {
        if let Some(Scenario { facet, .. }) = self.scenario {
            return Some(self.stage_objective(facet, best_cell(facet, archive), archive));
        }
        let picked = archive
            .facets()
            .filter_map(|(facet, _)| self.climbable(facet, archive))
            .flat_map(|facet| [facet.best_candidate(), facet.rare_candidate()])
            .flatten()
            .filter(|candidate| self.budget.allows(candidate.share))
            .min_by_key(|candidate| (candidate.priority, archive.cell(candidate.cell).climbed));
        let Some(Candidate { cell, share, .. }) = picked else {
            self.idle_until = self.budget.other() + IDLE_STEPS;
            return None;
        };
        Some(Objective { facet: archive.cell(cell).facet(), cell: Some(cell), share })
    }

    /// Makes a cell that the climber has just reached the objective, unless its lens has grown too large or
    /// has overdrawn its share.
    pub(super) fn after_gain(&mut self, facet: FacetId, cell: u32, archive: &Archive) -> Option<Objective> {
        if self.has_scenario() {
            return Some(self.stage_objective(facet, Some(cell), archive));
        }
        let climbable = self.climbable(facet, archive)?;
        let gain = archive.cell(cell);
        let is_earned = climbable.earned_energy(gain) >= energy::base_of_cell(gain);
        let share = if is_earned { climbable.share_of_earned() } else { climbable.share() };
        self.budget.allows_after_gain(share).then_some(Objective { facet, cell: Some(cell), share })
    }

    fn stage_objective(&mut self, facet: FacetId, cell: Option<u32>, archive: &Archive) -> Objective {
        let is_complete = cell.is_some_and(|cell| self.is_last_stage(archive.cell(cell)));
        self.scenario = self.scenario.map(|scenario| Scenario { is_complete, ..scenario });
        Objective { facet, cell, share: Share::Unlimited }
    }

    /// The facet, if its cells may be objectives.
    fn climbable<'a>(&self, id: FacetId, archive: &'a Archive) -> Option<Facet<'a>> {
        let (position, number) = id;
        let kind = self.lenses.iter().find(|lens| lens.position == position)?.kind;
        let facet = Facet { id, kind, archive };
        let is_included = kind != LensKind::Goals || number == ALONE;
        let is_small = archive.count(position.into()) as u64 <= LENS_CELLS_MAX;
        (is_included && (is_small || facet.is_quantity())).then_some(facet)
    }
}

impl LensKind {
    /// `None` for a signal that shows no progress.
    fn of(name: &str) -> Option<Self> {
        let bare = name.split_once('@').map_or(name, |(bare, _)| bare);
        let is_general = Granularity::is_named(bare) || bare == BRANCHES || LOG_LENSES.contains(&bare);
        match name {
            GOALS => Some(Self::Goals),
            _ if SIGNALS.iter().any(|(signal, _)| *signal == name) => None,
            _ if is_general => Some(Self::General),
            _ => Some(Self::Custom),
        }
    }
}

/// A facet whose cells may be objectives.
#[derive(Clone, Copy)]
struct Facet<'a> {
    id: FacetId,
    kind: LensKind,
    archive: &'a Archive,
}

impl Facet<'_> {
    fn is_quantity(self) -> bool {
        self.id.1 == Key::QUANTITY
    }

    /// The cells of its lens. Most cells of `goals` are pairs, so that lens counts as empty.
    fn width(self) -> u64 {
        if self.kind == LensKind::Goals { 0 } else { self.archive.count(self.id.0.into()) as u64 }
    }

    /// The share that pays for base energy.
    fn share(self) -> Share {
        if self.kind == LensKind::Custom { Share::Large } else { Share::Small }
    }

    /// The share that pays for earned energy.
    fn share_of_earned(self) -> Share {
        if self.is_quantity() || self.width() <= NARROW_CELLS_MAX { Share::Unlimited } else { self.share() }
    }

    /// The energy that a cell has earned. It grows with the square of the streak, and in a wide lens it falls
    /// with the square of the width.
    fn earned_energy(self, cell: &Cell) -> u64 {
        // In a general lens, the first gain is mostly luck.
        let luck = u32::from(self.kind != LensKind::Custom);
        let streak = u64::from(cell.discovery.streak.min(STREAK_MAX).saturating_sub(luck));
        energy::BASE_MAX * streak.pow(2) * NARROW_CELLS_MAX.pow(2) / self.width().max(NARROW_CELLS_MAX).pow(2)
    }

    /// Its best cell, if that is worth more time.
    fn best_candidate(self) -> Option<Candidate> {
        let cell = best_cell(self.id, self.archive)?;
        let best = self.archive.cell(cell);
        let is_fresh = energy::is_fresh(best);
        let (priority, share) = if best.climbed < self.earned_energy(best) {
            (if is_fresh { Priority::FreshBest } else { Priority::Earned }, self.share_of_earned())
        } else if self.is_quantity() && is_fresh {
            // A new highest level is progress, even without a streak.
            (Priority::FreshBest, self.share())
        } else if self.is_quantity() || best.discovery.streak >= LASTING_STREAK_MIN {
            (Priority::Exhausted, Share::Small)
        } else {
            return None;
        };
        Some(Candidate { priority, cell, share })
    }

    /// Its newest rare point that has not had its base energy. Of a quantity, only the best level counts.
    fn rare_candidate(self) -> Option<Candidate> {
        if self.is_quantity() {
            return None;
        }
        let is_due = |cell: &Cell| cell.roots() <= RARE_ROOTS_MAX && energy::is_fresh(cell);
        let cell = *self.archive.cells_of(self.id).iter().rfind(|cell| is_due(self.archive.cell(**cell)))?;
        Some(Candidate { priority: Priority::FreshRare, cell, share: self.share() })
    }
}

/// Of the facet's cells that the search can return to, the one with the highest level or the longest streak.
/// A tie goes to the newest.
fn best_cell(facet: FacetId, archive: &Archive) -> Option<u32> {
    let score = |cell: &Cell| cell.level().map_or(cell.discovery.streak, |(_, level)| level);
    let kept =
        archive.cells_of(facet).iter().copied().filter(|cell| archive.cell(*cell).cheapest().is_some());
    kept.max_by_key(|cell| score(archive.cell(*cell)))
}
