//! `frontier`: returns to rarely visited cells and goes on in rounds from there.
//!
//! After Go-Explore (Ecoffet et al. 2021, "First return, then explore").

use super::ladder::EqualShares;
use super::rounds::Rounds;
use super::{Plan, Strategy, cost};
use crate::archive::Archive;
use misrule_engine::Execution;
use misrule_world::{Choice, FaultProfile, Rng, Run};
use std::ops::ControlFlow;

/// Lenses look at one in so many executions from the start: the others run faster.
const LOOK_EVERY: u64 = 4;
/// Cells drawn for each pick; the least visited wins.
const TOURNAMENT: u32 = 8;
/// Longest path to a cell if the target has no snapshots: each return replays it.
const DEPTH_MAX: u32 = 400;
/// Steps drawn after a cell. Later steps hardly depend on where the execution began.
const CELL_TAIL: u32 = 300;
/// Steps drawn after a mutant.
const MUTANT_TAIL: u32 = 100;

/// Where an execution begins. Each has its share of the cost, in eighths.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Begin {
    Start,
    Cell,
    /// A mutant of a kept schedule.
    Mutant,
}

const EIGHTHS: [Begin; 8] = {
    use Begin::{Cell, Mutant, Start};
    [Start, Cell, Start, Cell, Start, Cell, Start, Mutant]
};

/// The strategy. [`Plan::arm`] is a position in [`EIGHTHS`] and, times eight, the number of the lens.
pub(super) struct Frontier {
    rounds: Rounds,
    eighths: EqualShares,
    lenses: EqualShares,
    /// Executions from the start.
    started: u64,
}

impl Frontier {
    pub(super) fn new(faults: FaultProfile, lenses: usize, steps_max: u32) -> Self {
        Self {
            rounds: Rounds::new(faults, steps_max),
            eighths: EqualShares::new(EIGHTHS.len()),
            lenses: EqualShares::new(lenses.max(1)),
            started: 0,
        }
    }
}

impl Strategy for Frontier {
    fn plan(&mut self, archive: &Archive, rng: &mut Rng) -> Plan {
        let (eighth, lens) = (self.eighths.next(), self.lenses.next());
        let arm = eighth + lens * EIGHTHS.len();
        let plan = Plan { arm, ..self.rounds.plan(archive, rng) };
        match EIGHTHS[eighth] {
            Begin::Mutant => return Plan { mutate: true, tail: MUTANT_TAIL, ..plan },
            Begin::Cell => {
                if let Some(cell) = archive.pick(lens, TOURNAMENT, DEPTH_MAX, rng)
                    && let Some(path) = cell.path.clone()
                {
                    return Plan {
                        path,
                        cell: Some(cell.key),
                        snapshot: cell.snapshot.clone(),
                        tail: CELL_TAIL,
                        ..plan
                    };
                }
            }
            Begin::Start => {}
        }
        self.started += 1;
        Plan { keys: self.started % LOOK_EVERY == 1, ..plan }
    }

    fn pick(&mut self, run: &dyn Run, rng: &mut Rng) -> Option<Choice> {
        self.rounds.pick(run, rng)
    }

    fn learn(&mut self, plan: &Plan, run: &Execution) -> ControlFlow<()> {
        let cost = cost(plan, run);
        let eighth = plan.arm % EIGHTHS.len();
        self.eighths.charge(eighth, cost);
        if EIGHTHS[eighth] == Begin::Cell {
            self.lenses.charge(plan.arm / EIGHTHS.len(), cost);
        }
        ControlFlow::Continue(())
    }
}
