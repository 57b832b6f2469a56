//! A user's wrapper of `Run` knows only the released methods, and must not hide anything from a campaign.

use misrule_world::{
    About, BootError, Checker, Choice, Context, CrashStates, Enabled, ExtraCounts, Fields, Input, NodeId,
    Recovery, Report, Run, Seen, Snapshot, Standing, System, Violation, Vocabulary, Watch, target,
};
use std::fmt::Display;

struct Idle(Vocabulary);

#[derive(Clone, Default)]
struct View;

impl Fields for View {
    fn fields(&self, _: &mut dyn FnMut(&str, &dyn Display)) {}
}

impl System for Idle {
    type Node = ();
    type Message = ();
    type View = View;

    fn vocabulary(&self) -> &Vocabulary {
        &self.0
    }

    fn boot(&self, _: &mut Context<()>) -> Result<(), BootError> {
        Ok(())
    }

    fn handle(&self, (): &mut (), _: Input<()>, _: &mut Context<()>) {}

    fn view(&self, (): &(), _: &mut View) {}

    fn kind(&self, (): &()) -> u8 {
        0
    }
}

#[derive(Default)]
struct CountsStarts(ExtraCounts);

impl Checker<Idle> for CountsStarts {
    fn reset(&mut self, _: &Seen<'_, Idle>, _: &mut Report) {
        self.0.traffic.messages += 1;
    }

    fn after(&mut self, _: &Seen<'_, Idle>, _: &mut Report) {}

    fn extra_counts(&self) -> ExtraCounts {
        self.0.clone()
    }
}

/// Forwards the methods that have no default.
struct ByHand(Box<dyn Run>);

impl Run for ByHand {
    fn reset(&mut self, seed: u64, watch: Watch, report: &mut Report) {
        self.0.reset(seed, watch, report);
    }

    fn enabled(&self) -> &Enabled {
        self.0.enabled()
    }

    fn step(&mut self, choice: Choice, report: &mut Report) {
        self.0.step(choice, report);
    }

    fn end(&mut self) {
        self.0.end();
    }

    fn save(&self) -> Option<Snapshot> {
        self.0.save()
    }

    fn restore(&mut self, snapshot: &Snapshot, watch: Watch) -> bool {
        self.0.restore(snapshot, watch)
    }

    fn crash_states(&self, node: NodeId, limit: usize) -> CrashStates {
        self.0.crash_states(node, limit)
    }

    fn recovery(&self) -> Option<Recovery> {
        self.0.recovery()
    }

    fn recover(&mut self, core: u32, report: &mut Report) {
        self.0.recover(core, report);
    }

    fn standing(&self) -> Result<Standing, Violation> {
        self.0.standing()
    }

    fn stall(&self) -> String {
        self.0.stall()
    }

    fn take_armed(&mut self) -> u32 {
        self.0.take_armed()
    }

    fn about(&self) -> About<'_> {
        self.0.about()
    }
}

#[test]
fn the_counts_of_processes_get_past_wrappers() {
    let vocabulary = || Vocabulary { nodes: 1, kinds: vec!["none"], ..Vocabulary::default() };
    let target = target("idle", move |_| Ok((Idle(vocabulary()), CountsStarts::default())))
        .wrapped(|run| Ok(Box::new(ByHand(run))))
        .wrapped(|run| Ok(Box::new(ByHand(run))));
    let mut run = target.open(&target.setup(&[], "", &[]).unwrap()).unwrap();
    for starts in 1..=2 {
        run.reset(0, Watch::default(), &mut Report::default());
        assert_eq!(run.extra_counts().traffic.messages, starts);
    }
}
