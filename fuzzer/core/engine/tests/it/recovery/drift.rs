//! Timeouts grow in a long recovery, and a heartbeat's grows fastest. That must not cause a stall.

use super::replayed;
use misrule_engine::RecoveryEnd;
use misrule_world::{
    Argument, BootError, Checker, Choice, Context, Contract, Fields, Input, NodeId, Operation, Recovering,
    Recovers, Recovery, Report, Seen, System, Vocabulary, World,
};
use std::fmt::Display;

const TIMEOUT: u8 = 0;
const BEAT: u8 = 1;

/// The beats since the last timeout.
#[derive(Clone, Copy, Debug, Default)]
struct Beats(u32);

impl Fields for Beats {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        visit("beats", &self.0);
    }
}

/// Each beat puts off a timeout, which would undo all of them.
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
                cx.set_timer(TIMEOUT);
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

/// The beats in a row that progress takes, and those that an operator's request takes.
struct Needs(u32, u32);

impl Checker<Heart> for Needs {
    fn reset(&mut self, _: &Seen<'_, Heart>, _: &mut Report) {}

    fn after(&mut self, _: &Seen<'_, Heart>, _: &mut Report) {}

    fn recovers(&self) -> Option<&dyn Recovers<Heart>> {
        Some(self)
    }
}

impl Recovers<Heart> for Needs {
    fn policy(&self) -> Recovery {
        Recovery { timers: vec![12, 3], restarting: 1 << TIMEOUT, ..Recovery::of_majority(1) }
    }

    fn progressed(&self, now: &Recovering<'_, Heart>) -> bool {
        now.views[0].0 >= self.0
    }

    fn owes(&self, now: &Recovering<'_, Heart>, _: u8, _: u32) -> bool {
        now.views[0].0 < self.1
    }

    fn waits_for(&self, _: &Recovering<'_, Heart>, _: NodeId) -> String {
        "beats".to_owned()
    }
}

#[test]
fn a_stall_needs_to_show_with_the_timeouts_of_the_policy_too() {
    for (needs, end, property) in [
        (Needs(20, 30), RecoveryEnd::Progressed, None),
        (Needs(300, 0), RecoveryEnd::Inconclusive, None),
        (Needs(20, 300), RecoveryEnd::Inconclusive, None),
        (Needs(u32::MAX, 0), RecoveryEnd::Stalled, Some("recovers-after-heal")),
        (Needs(20, u32::MAX), RecoveryEnd::Stalled, Some("requests-finish")),
    ] {
        let case = format!("{} and {} beats", needs.0, needs.1);
        let vocabulary = Vocabulary {
            nodes: 1,
            kinds: vec!["None"],
            timers: vec!["timeout", "beat"],
            operations: vec![Operation { name: "wait", argument: Argument::None, weight: 1 }],
            ..Vocabulary::default()
        };
        let mut world = World::new(Heart(vocabulary), needs, Contract::default());
        let shown = replayed(&mut world, &[Choice::Recover { core: 1 }]);
        let recovered = shown.recovery.unwrap();
        assert_eq!(recovered.end, end, "{case}");
        assert_eq!(shown.violation.as_ref().map(|it| it.property.as_str()), property, "{case}");
        // A retrial is in no trace and no count.
        assert_eq!(shown.trace.steps.len(), recovered.steps as usize + 2, "{case}");
    }
}
