//! Timeouts grow in a long recovery, and a heartbeat's fastest. That must not cause a stall.

use crate::common::{open, replayed};
use crate::toy::{Liveness, Toy, names};
use misrule_engine::{RecoveryEnd, SPEC, replay};
use misrule_world::observe::{Observer, SpecCounts, Step};
use misrule_world::{
    Argument, Choice, Contract, Input, Key, NodeId, Operation, Recovering, Recovers, Recovery, Schedule,
    Violation, Vocabulary, World, target,
};
use std::any::Any;

const BEAT: u8 = 0;
const TIMEOUT: u8 = 1;

/// Its node counts the beats since the last timeout.
type Heart = Toy<u32>;

/// Each beat puts off a timeout, if there is a timer for one. That would undo all beats.
fn heart(timers: &[&'static str]) -> Heart {
    let has_timeout = timers.len() > 1;
    let operations = vec![Operation::new("wait", Argument::None)];
    let names = Vocabulary { operations, ..names(1, &["None"], timers, &[]) };
    let heart = Heart::new(names, move |beats, input, cx| match input {
        Input::Timer(BEAT) => {
            *beats += 1;
            cx.set_timer(BEAT);
            if has_timeout {
                cx.set_timer(TIMEOUT);
            }
        }
        Input::Timer(_) => *beats = 0,
        _ => {}
    });
    heart.ticking()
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
            let mut world = World::new(heart(&timers), Liveness(Some(needs)), Contract::default());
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
        let needs = Needs { progress, ..Needs::default() };
        let heart = target("heart", move |_| Ok((heart(&["beat"]), Liveness(Some(needs)))));
        let mut run = open(&heart.observed(|_| Ok(Box::new(Late { has_seen: false }))), &[], "");
        let schedule = Schedule { choices: vec![Choice::Recover { core: 1 }], tail: None };
        let shown = replay(&mut *run, 0, &schedule, SPEC, false, &mut |_, _| {});
        assert_eq!(shown.violation.map(|it| it.property).as_deref(), Some("put-off"), "{progress}");
    }
}
