use super::{campaign, failure};
use misrule::{Actor, Actors, Below, Campaign, Choice, Context, Model, ModelLens, Refusal, Report, Step};
use misrule::{Target, TargetBuilder, Watch, cluster, fields};

#[derive(serde::Deserialize)]
enum Request {
    Guess(Below<4>),
}

/// A combination lock. A wrong digit starts it over, so chance alone does not open it.
#[derive(Clone, Debug)]
struct Lock {
    depth: u32,
}

impl Actor for Lock {
    type Message = ();
    type Timer = ();

    fn start(_: &mut Context<()>) -> Self {
        Self { depth: 0 }
    }

    fn receive(&mut self, _: u8, (): (), _: &mut Context<()>) {}
}

fn locks() -> TargetBuilder<Actors<Lock>> {
    cluster::<Lock>("locks", 2).snapshots().on_request(|node, Request::Guess(Below(digit)), cx| {
        node.depth = if digit == node.depth % 4 { node.depth + 1 } else { 0 };
        if node.depth == 2 {
            cx.store(());
            cx.broadcast(());
        }
    })
}

#[test]
#[ignore = "slow"]
fn nightly_each_kind_of_closure_guides_to_a_state_that_chance_misses() {
    let closed = || locks().invariant("closed", |nodes| nodes[0].depth.max(nodes[1].depth) < 12);
    let opens = |builder: TargetBuilder<_>, strategy| {
        let campaign = Campaign::new(builder.target()).strategy(strategy).seed(1).steps(600_000);
        !campaign.minimize(false).run().failures().is_empty()
    };
    assert!(!opens(closed(), "rounds"));
    assert!(opens(closed().cover("depth", |node| node.depth), "frontier"));
    assert!(opens(closed().cover_pairs("depth", |a, b| a.depth.max(b.depth)), "frontier"));
    assert!(opens(closed().cover_cluster("depth", |all| all.iter().map(|it| it.depth).max()), "frontier"));
    assert!(opens(closed().maximize("depth", |node, _| node.depth), "frontier"));
    assert!(opens(closed().minimize("left", |node, _| 12 - node.depth), "frontier"));
}

#[test]
fn the_points_of_a_lens_do_not_depend_on_the_other_lenses() {
    let target = locks().cover("few", |node| node.depth % 3).cover("many", |node| node.depth).target();
    let points = |lenses: &[&str]| {
        let mut run = target.open(&target.setup(&[], "", lenses).unwrap()).unwrap();
        let mut report = Report::default();
        let mut points = Vec::new();
        run.reset(1, Watch { keys: true, ..Watch::default() }, &mut report);
        for step in 0..400 {
            run.step(
                Choice::Request { node: 0, operation: 0, argument: step % 4, client: u8::MAX },
                &mut report,
            );
            points.extend(report.keys.iter().map(|key| (key.lens, step)));
        }
        points
    };
    let (few, many): (Vec<_>, Vec<_>) =
        points(&["few@impl", "many@impl"]).into_iter().partition(|it| it.0 == 0);
    assert_eq!((few, many.len()), (points(&["few@impl"]), 400));
}

/// Allows a lock to announce itself only at this depth.
#[derive(Clone)]
struct Announces(u32);

#[derive(Clone, Default, PartialEq, Eq, Hash)]
struct Depths {
    depths: [u32; 2],
}
fields!(Depths { depths });

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Action {
    Advance(usize),
    Reset(usize),
    Announce(usize),
}

impl Model for Announces {
    type State = Depths;
    type Action = Action;

    fn initial(&self, out: &mut Vec<Depths>) {
        out.push(Depths::default());
    }

    fn step(&self, state: &mut Depths, action: &Action) -> Step<Depths> {
        match *action {
            Action::Advance(node) => state.depths[node] += 1,
            Action::Reset(node) => state.depths[node] = 0,
            Action::Announce(node) if state.depths[node] == self.0 => {}
            Action::Announce(_) => return Step::Refused(Refusal("wrong depth")),
        }
        Step::Taken
    }

    fn lenses() -> Vec<ModelLens<Depths>> {
        vec![ModelLens::of_action("moves", |state: &Depths, action: &Action| (state.depths, action.clone()))]
    }
}

fn modelled(depth: u32) -> Target {
    let builder = locks().model(Announces(depth), |step, act| {
        let node = usize::from(step.node);
        if step.after.depth > step.before.depth {
            act(Action::Advance(node));
        } else if step.started || step.request::<Request>().is_some() {
            act(Action::Reset(node));
        }
        if !step.sent.is_empty() {
            act(Action::Announce(node));
        }
    });
    builder.target()
}

#[test]
fn a_model_without_a_projection_judges_and_survives_crashes_inside_steps() {
    campaign(modelled(2)).faults("heavy").steps(30_000).run().assert_ok();
    assert_eq!(failure(campaign(modelled(3))).property, "wrong-depth");
}

#[test]
fn a_lens_reads_each_action() {
    let target = modelled(2);
    let mut run = target.open(&target.setup(&[], "", &["moves@model"]).unwrap()).unwrap();
    let mut report = Report::default();
    run.reset(1, Watch { keys: true, model: true, ..Watch::default() }, &mut report);
    let keys = [3, 3, 0, 1].map(|argument| {
        run.step(Choice::Request { node: 0, operation: 0, client: u8::MAX, argument }, &mut report);
        report.keys.clone()
    });
    assert!(keys[0] == keys[1] && keys[1] != keys[2] && keys[3].len() == 2, "{keys:?}");
}

#[test]
fn a_mapping_sees_notices_and_time_and_goes_on_after_a_crash_without_effect() {
    let builder = locks().on_timer(|_, (), _| {}).on_disconnect(|_, _, _| {});
    let target = builder.model(Announces(9), |step, act| {
        if step.disconnected() == Some(1) && step.now().as_secs() == 1 {
            act(Action::Announce(0));
        }
    });
    let schedule = "misrule schedule 5;target locks 0.0.0;contract tcp;seed 1;crash 1 at=0;request 1 Guess 3;\
                    restart 1;crash 2;request 1 Guess 0;request 1 Guess 1;local 1 disconnected;";
    let replay = || misrule::assert_passes(target.target(), &schedule.replace(';', "\n"));
    let text = std::panic::catch_unwind(std::panic::AssertUnwindSafe(replay)).unwrap_err();
    assert!(text.downcast::<String>().unwrap().starts_with("wrong-depth"));
}
