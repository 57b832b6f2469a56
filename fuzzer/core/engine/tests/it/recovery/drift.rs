//! Timeouts grow in a long recovery, and a heartbeat's fastest. That must not cause a stall.

use super::replayed;
use misrule_engine::{RecoveryEnd, SPEC, replay};
use misrule_world::observe::{Observer, SpecCounts, Step};
use misrule_world::{
    Argument, BootError, Checker, Choice, Context, Contract, Fields, Input, Key, NodeId, Operation,
    Recovering, Recovers, Recovery, Report, Schedule, Seen, Setup, System, Violation, Vocabulary, World,
    target,
};
use std::any::Any;
use std::fmt::Display;

const BEAT: u8 = 0;
const TIMEOUT: u8 = 1;

/// The beats since the last timeout.
#[derive(Clone, Copy, Debug, Default)]
struct Beats(u32);

impl Fields for Beats {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        visit("beats", &self.0);
    }
}

/// Each beat puts off a timeout, if the vocabulary has one. That would undo all beats.
struct Heart(Vocabulary);

impl System for Heart {
    type Node = Beats;
    type Message = ();
    type View = Beats;

    fn vocabulary(&self) -> &Vocabulary {
        &self.0
    }

    fn boot(&self, cx: &mut Context<()>) -> Result<Beats, BootError> {
        cx.set_timer(BEAT);
        Ok(Beats(0))
    }

    fn handle(&self, node: &mut Beats, input: Input<()>, cx: &mut Context<()>) {
        match input {
            Input::Timer(BEAT) => {
                node.0 += 1;
                cx.set_timer(BEAT);
                if self.0.timers.len() > 1 {
                    cx.set_timer(TIMEOUT);
                }
            }
            Input::Timer(_) => node.0 = 0,
            _ => {}
        }
    }

    fn view(&self, node: &Beats, out: &mut Beats) {
        *out = *node;
    }

    fn kind(&self, (): &()) -> u8 {
        0
    }
}

/// Beats in a row.
#[derive(Clone, Copy, Debug, Default)]
struct Needs {
    progress: u32,
    /// For an operator's request.
    request: u32,
    is_measured: bool,
    keeps_pace: bool,
    steps_max: Option<u32>,
}

impl Checker<Heart> for Needs {
    fn reset(&mut self, _: &Seen<'_, Heart>, _: &mut Report) {}

    fn after(&mut self, _: &Seen<'_, Heart>, _: &mut Report) {}

    fn recovers(&self) -> Option<&dyn Recovers<Heart>> {
        Some(self)
    }
}

impl Recovers<Heart> for Needs {
    fn policy(&self) -> Recovery {
        let usual = Recovery::of_majority(1);
        let steps_max = self.steps_max.unwrap_or(usual.steps_max);
        Recovery { timers: vec![3, 12], restarting: 1 << TIMEOUT, steps_max, ..usual }
    }

    fn progressed(&self, now: &Recovering<'_, Heart>) -> bool {
        now.views[0].0 >= self.progress
    }

    fn remaining(&self, now: &Recovering<'_, Heart>) -> Option<u64> {
        self.is_measured.then(|| self.progress.saturating_sub(now.views[0].0).into())
    }

    fn keeps_pace(&self) -> bool {
        self.keeps_pace
    }

    fn owes(&self, now: &Recovering<'_, Heart>, _: u8, _: u32) -> bool {
        now.views[0].0 < self.request
    }

    fn waits_for(&self, _: &Recovering<'_, Heart>, _: NodeId) -> String {
        "beats".to_owned()
    }
}

#[test]
fn a_stall_needs_to_show_with_the_timeouts_of_the_policy_too() {
    use RecoveryEnd::{Inconclusive, Progressed, Stalled};
    let needs = |progress, request| Needs { progress, request, ..Needs::default() };
    for (needs, end, property) in [
        (needs(20, 30), Progressed, None),
        (needs(300, 0), Inconclusive, None),
        (needs(20, 300), Inconclusive, None),
        (needs(u32::MAX, 0), Stalled, Some("recovers-after-heal")),
        (needs(20, u32::MAX), Stalled, Some("requests-finish")),
        (Needs { keeps_pace: true, ..needs(300, 0) }, Stalled, Some("recovers-after-heal")),
        // Still on its way when the recheck ends.
        (Needs { is_measured: true, ..needs(u32::MAX, 0) }, Inconclusive, None),
        // After the grace period.
        (Needs { steps_max: Some(300), ..needs(500, 0) }, Inconclusive, None),
        (Needs { steps_max: Some(300), ..needs(u32::MAX, 0) }, Stalled, Some("recovers-after-heal")),
    ] {
        for timers in [vec!["beat"], vec!["beat", "timeout"]] {
            let case = format!("{needs:?} with {timers:?}");
            let operations = vec![Operation { name: "wait", argument: Argument::None, weight: 1 }];
            let vocabulary =
                Vocabulary { nodes: 1, kinds: vec!["None"], timers, operations, ..Vocabulary::default() };
            let mut world = World::new(Heart(vocabulary), needs, Contract::default());
            let shown = replayed(&mut world, &[Choice::Recover { core: 1 }]);
            let recovered = shown.recovery.unwrap();
            assert_eq!(recovered.end, end, "{case}");
            assert_eq!(shown.violation.as_ref().map(|it| it.property.as_str()), property, "{case}");
            // A recheck is in no trace and no count.
            assert_eq!(shown.trace.steps.len(), recovered.steps as usize + 2, "{case}");
        }
    }
}

/// Objects to any step, but only when it is asked to conclude.
struct Late {
    has_seen: bool,
}

impl Observer for Late {
    fn reset(&mut self) {
        self.has_seen = false;
    }

    fn step(&mut self, _: &Step<'_>, _: Option<&mut Vec<Key>>) -> Result<(), Violation> {
        self.has_seen = true;
        Ok(())
    }

    fn lose_track(&mut self, _: &'static str) {}

    fn conclude(&mut self) -> Result<(), Violation> {
        if self.has_seen { Err(Violation::new("late", "put-off", String::new())) } else { Ok(()) }
    }

    fn save(&self) -> Box<dyn Any> {
        Box::new(())
    }

    fn load(&mut self, _: &dyn Any) {}

    fn counts(&self) -> SpecCounts {
        SpecCounts::default()
    }
}

#[test]
fn a_withdrawn_stall_hides_no_check_that_was_put_off() {
    for progress in [20, 300] {
        let make = move |_: &Setup| {
            let vocabulary =
                Vocabulary { nodes: 1, kinds: vec!["None"], timers: vec!["beat"], ..Vocabulary::default() };
            Ok((Heart(vocabulary), Needs { progress, ..Needs::default() }))
        };
        let heart = target("heart", make).observed(|_| Ok(Box::new(Late { has_seen: false })));
        let mut run = heart.open(&crate::common::setup(&heart, &[], &[])).unwrap();
        let schedule = Schedule { choices: vec![Choice::Recover { core: 1 }], tail: None };
        let shown = replay(&mut *run, 0, &schedule, SPEC, false, &mut |_, _| {});
        assert_eq!(shown.violation.map(|it| it.property).as_deref(), Some("put-off"), "{progress}");
    }
}
