//! The world's side of a recovery: what begins it, and what is told of it between two rounds.

use super::World;
use super::violations::panic_violation;
use crate::checker::Checker;
use crate::choice::{Choice, ChoiceKind};
use crate::enabled::bits;
use crate::panics::{Unwound, guard};
use crate::recovery::{Core, Direction, Recovering, Standing, waiting_text, whole_core};
use crate::report::{Effect, Report, Violation};
use crate::run::FaultCount;
use crate::system::System;
use misrule_interpose::CHECKER;
use std::fmt::Write as _;

/// A recovery that goes on.
pub(super) struct Ongoing {
    core: u32,
    /// The next value that no request had used when it began.
    fresh: u32,
    /// Counts when it began: what a recovery does by itself is no fault that was drawn.
    pub(super) faults: [FaultCount; ChoiceKind::COUNT],
    pub(super) overflow: u64,
}

impl<S: System, J: Checker<S>> World<S, J> {
    /// Heals the links inside the core, cuts all others, undoes clogs, stops simulated time, and disarms what choices
    /// have decided about next calls.
    pub(super) fn begin_recovery(&mut self, core: u32, report: &mut Report) {
        self.begin_step(report);
        let core = core & whole_core(self.vocabulary.nodes);
        report.choice = Choice::Recover { core };
        report.effect = Effect::Applied;
        let (faults, overflow) = (self.faults, self.overflow);
        self.recovery = Some(Box::new(Ongoing { core, fresh: self.enabled.fresh, faults, overflow }));
        let numbering = self.vocabulary.numbering();
        let inside = |node| core & 1_u32.checked_shl(u32::from(node)).unwrap_or(0) != 0;
        for from in 0..self.vocabulary.nodes {
            for to in 0..self.vocabulary.nodes {
                let link = self.enabled.links.get(from, to);
                let (is_cut, is_clogged) = (link.cut.on, link.clog.on);
                if is_clogged {
                    self.block(ChoiceKind::Unclog, from, to);
                    if self.watch.trace {
                        self.recorder.effect(format!("unclogged {}", numbering.link(from, to)));
                    }
                }
                let open = inside(from) && inside(to);
                if open == is_cut {
                    self.block(if open { ChoiceKind::Heal } else { ChoiceKind::Cut }, from, to);
                    if self.watch.trace {
                        let verb = if open { "healed" } else { "cut" };
                        self.recorder.effect(format!("{verb} {}", numbering.link(from, to)));
                    }
                }
            }
        }
        for disk in self.disks.iter_mut().flatten() {
            disk.faults().clear();
        }
        // Rounds are the time of a recovery. Two orders of timers would block each other.
        if let Some(clock) = &mut self.clock {
            clock.stop_time();
        }
        self.offer_timers();
        self.finish(None, false, report);
    }

    fn recovering<'a>(&'a self, ongoing: &Ongoing) -> Recovering<'a, S> {
        Recovering {
            system: &self.system,
            core: ongoing.core,
            fresh: ongoing.fresh,
            views: &self.views,
            links: self.messages(),
        }
    }

    /// How the recovery stands; a violation where the checker panics.
    pub(super) fn recovery_standing(&self) -> Result<Standing, Violation> {
        let (Some(ongoing), Some(recovers)) = (&self.recovery, self.checker.recovers()) else {
            return Ok(Standing::default());
        };
        let now = self.recovering(ongoing);
        let disks = Core(ongoing.core).nodes().filter_map(|node| self.disks.get(usize::from(node))?.as_ref());
        let disk_bytes = disks.map(|disk| disk.bytes() as u64).sum();
        let checked = guard(CHECKER, || {
            let up = Core(ongoing.core).nodes().filter(|node| self.enabled.is_up(*node));
            let stopped =
                up.filter(|node| recovers.stopped(&now, *node)).fold(0, |set, node| set | 1 << node);
            // Of no node at all, each has made progress.
            (ongoing.core != 0 && recovers.progressed(&now), stopped)
        });
        let (progressed, stopped) = checked.map_err(|unwound| checker_violation(*unwound))?;
        Ok(Standing { progressed, stopped, overflow: self.overflow - ongoing.overflow, disk_bytes })
    }

    /// What the checker wants next, if it directs the recovery.
    pub(super) fn recovery_direction(&self) -> Option<Direction> {
        let (now, recovers) = (self.recovering(self.recovery.as_ref()?), self.checker.recovers()?);
        guard(CHECKER, || recovers.direct(&now, &self.enabled))
            .unwrap_or_else(|unwound| Some(Direction::Failed(checker_violation(*unwound))))
    }

    /// The checker's measure of the work that is left; `None` if it has none, or panics.
    pub(super) fn recovery_remaining(&self) -> Option<u64> {
        let (now, recovers) = (self.recovering(self.recovery.as_ref()?), self.checker.recovers()?);
        guard(CHECKER, || recovers.remaining(&now)).ok()?
    }

    /// What each node of the core waits for.
    pub(super) fn recovery_waits(&self) -> Vec<String> {
        let (Some(ongoing), Some(recovers)) = (&self.recovery, self.checker.recovers()) else {
            return Vec::new();
        };
        let now = self.recovering(ongoing);
        let waits = Core(ongoing.core).nodes().map(|node| guard(CHECKER, || recovers.waits_for(&now, node)));
        waits.map(|text| text.unwrap_or_else(|_| "what its checker panics about".to_owned())).collect()
    }

    /// Which node of the core waits for what, which messages wait, and which timers are set.
    pub(super) fn stall_text(&self) -> String {
        let (Some(ongoing), Some(_)) = (&self.recovery, self.checker.recovers()) else {
            return String::new();
        };
        let (mut out, mut timers) = (String::new(), String::new());
        for (node, told) in Core(ongoing.core).nodes().zip(self.recovery_waits()) {
            let waiter = self.vocabulary.numbering().name(node);
            // Writing to a string cannot fail.
            let _ = write!(out, "{waiter} waits for {told}; ");
            for timer in bits(self.enabled.timers[usize::from(node)]) {
                let name = self.vocabulary.timers.get(usize::from(timer)).copied().unwrap_or("a timer");
                let _ = write!(timers, ", {name} of {waiter}");
            }
        }
        let timers = timers.strip_prefix(", ").unwrap_or("none");
        let waiting = waiting_text(self.messages(), &self.vocabulary, ongoing.core);
        format!("{out}{waiting}; timers set: {timers}")
    }
}

/// The violation that stands for a panic of the checker.
fn checker_violation(unwound: Unwound) -> Violation {
    match unwound {
        Unwound::Panicked(place) => Violation { checker: "checker", ..panic_violation(place) },
        Unwound::Thrown(_) => Violation::new("checker", "no-panic", "the checker unwound without a panic"),
    }
}
