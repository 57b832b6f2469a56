//! The world as a [`Run`].

use super::World;
use crate::checker::Checker;
use crate::choice::{Choice, When};
use crate::disk::CrashStates;
use crate::enabled::Enabled;
use crate::recovery::{Direction, Recovers, Recovery, Standing};
use crate::report::{Effect, Report, Violation, Watch};
use crate::run::{About, Run, Snapshot};
use crate::system::System;
use misrule_models::NodeId;

impl<S: System, J: Checker<S>> Run for World<S, J> {
    fn reset(&mut self, seed: u64, watch: Watch, report: &mut Report) {
        self.end_execution(watch);
        misrule_interpose::seed(seed);
        self.begin_step(report);
        self.cx.contents.clear();
        self.enabled.clear();
        if let Some(clock) = &mut self.clock {
            clock.clear();
            self.cx.timed.clear();
        }
        self.clients.clear();
        self.cx.draws.seed = seed;
        self.cx.restarts = false;
        self.cx.draws.counts.fill(0);
        self.cx.draws.fixed.fill(None);
        if watch.trace {
            self.recorder.reset(self.vocabulary.nodes);
        }
        for node in 0..self.vocabulary.nodes {
            if let Some(disk) = self.disks[usize::from(node)].as_mut() {
                disk.clear();
            }
        }
        for node in 0..self.vocabulary.nodes {
            let before = report.violation.take();
            self.start(node, report);
            self.note_start();
            report.violation = before.or(report.violation.take());
            self.set_up(node, self.nodes[usize::from(node)].is_some());
        }
        self.offer_timers();
        self.touched = self.enabled.all_nodes();
        self.finish(None, true, report);
    }

    fn enabled(&self) -> &Enabled {
        &self.enabled
    }

    fn step(&mut self, choice: Choice, report: &mut Report) {
        self.begin_step(report);
        report.choice = choice;
        match self.act(choice, report) {
            Ok(node) => {
                report.effect = Effect::Applied;
                if self.clock.is_some() {
                    self.offer_timers();
                }
                let kind = choice.kind();
                let count = &mut self.faults[kind as usize];
                count.drawn += 1;
                let later = matches!(choice, Choice::CrashAt { .. }) || kind.row().when == When::Met;
                count.applied += u64::from(!later);
                self.finish(node, false, report);
            }
            Err(effect) => report.effect = effect,
        }
    }

    fn conclude(&mut self, report: &mut Report) {
        self.conclude_observing(report);
    }

    fn end(&mut self) {
        self.drop_nodes();
    }

    fn save(&self) -> Option<Snapshot> {
        self.save_state()
    }

    fn restore(&mut self, snapshot: &Snapshot, watch: Watch) -> bool {
        self.take_up(snapshot, watch)
    }

    fn crash_states(&self, node: NodeId, limit: usize) -> CrashStates {
        let disk = self.disks.get(usize::from(node)).and_then(Option::as_ref);
        disk.map(|disk| disk.crash_states(limit)).unwrap_or_default()
    }

    fn recovery(&self) -> Option<Recovery> {
        self.checker.recovers().filter(|_| !self.is_alone()).map(Recovers::policy)
    }

    fn recover(&mut self, core: u32, report: &mut Report) {
        self.begin_recovery(core, report);
    }

    fn standing(&self) -> Result<Standing, Violation> {
        self.recovery_standing()
    }

    fn remaining(&self) -> Option<u64> {
        self.recovery_remaining()
    }

    fn direct(&self) -> Option<Direction> {
        self.recovery_direction()
    }

    fn waits(&self) -> Vec<String> {
        self.recovery_waits()
    }

    fn stall(&self) -> String {
        self.stall_text()
    }

    fn take_armed(&mut self) -> u32 {
        std::mem::take(&mut self.cx.armed)
    }

    fn about(&self) -> About<'_> {
        let (faults, overflow) = self
            .recovery
            .as_ref()
            .map_or((self.faults, self.overflow), |begun| (begun.faults, begun.overflow));
        About {
            vocabulary: &self.vocabulary,
            tally: self.tally(),
            faults,
            overflow,
            calls: self.clients.counts,
        }
    }
}
