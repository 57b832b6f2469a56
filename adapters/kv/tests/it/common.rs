//! What the tests share: the target in a world, with the views of its nodes; every crash of a node.

#![allow(unreachable_pub, clippy::unwrap_used, reason = "a module of tests")]

use misrule_checks::Replication;
use misrule_kv::{Kv, View, kv, open};
use misrule_world::{
    Checker, Choice, Contract, DiskOutcome, DiskPreset, Effect, Keep, NodeId, Report, Run, Seen, Settings,
    Setup, Violation, Watch, World, text,
};
use std::cell::RefCell;
use std::path::Path;
use std::rc::Rc;

/// Keeps copies of the views.
struct Views(Rc<RefCell<Vec<View>>>);

impl Checker<Kv> for Views {
    fn reset(&mut self, seen: &Seen<'_, Kv>, _: &mut Report) {
        *self.0.borrow_mut() = seen.views.to_vec();
    }

    fn after(&mut self, seen: &Seen<'_, Kv>, _: &mut Report) {
        if let Some(node) = seen.node.map(usize::from) {
            self.0.borrow_mut()[node].clone_from(&seen.views[node]);
        }
    }
}

/// The disk presets under which a disk keeps its promises, with their names.
pub fn honest_disks() -> impl Iterator<Item = (DiskPreset, &'static str)> {
    DiskPreset::ALL.into_iter().filter(|(preset, _)| *preset != DiskPreset::LyingDisk)
}

/// The contract with another disk, in blocks of 64 bytes.
pub fn small_blocks(contract: Contract, disk: &str) -> Contract {
    contract.overridden(disk).unwrap().overridden("block=64").unwrap()
}

/// A world with the service in it.
pub struct Cluster {
    run: World<Kv, Replication<Kv>>,
    views: Rc<RefCell<Vec<View>>>,
    report: Report,
}

impl Cluster {
    pub fn new(setup: &Setup) -> Self {
        let (system, checker) = open(setup).unwrap();
        let views = Rc::default();
        let run = World::new(system, checker.with(Views(Rc::clone(&views))), setup.contract);
        Self { run, views, report: Report::default() }
    }

    pub fn view(&self, node: NodeId) -> View {
        self.views.borrow()[usize::from(node)].clone()
    }

    /// Starts anew and executes the choices, each of which must apply and pass.
    pub fn play(&mut self, seed: u64, choices: &[Choice]) {
        self.run.reset(seed, Watch::default(), &mut self.report);
        for choice in choices {
            assert_eq!(self.step(*choice), None, "{choice:?}");
        }
    }

    /// Executes a choice, which must apply; what fails.
    pub fn step(&mut self, choice: Choice) -> Option<Violation> {
        self.run.step(choice, &mut self.report);
        assert_eq!(self.report.effect, Effect::Applied, "{choice:?}");
        self.report.violation.take()
    }

    /// Executes choices up to the first that fails; the message of that failure.
    fn steps(&mut self, choices: impl IntoIterator<Item = Choice>) -> Option<String> {
        choices.into_iter().find_map(|choice| self.step(choice)).map(|violation| violation.message)
    }
}

/// A schedule of the folder `workloads`: its settings over those of the target, its seed, its choices.
pub struct Workload {
    pub setup: Setup,
    pub seed: u64,
    pub choices: Vec<Choice>,
}

/// Reads a workload, for the service with a planted bug or `none`.
pub fn workload(name: &str, bug: &str) -> Workload {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("workloads").join(format!("{name}.schedule"));
    let content = std::fs::read_to_string(path).unwrap();
    let (header, body) = text::parse_header(&content).unwrap();
    let target = kv();
    let mut given = header.settings.clone();
    // This property fails without a crash where entries count as stored too early.
    let more = [("bug", bug), ("without", "commit-has-quorum")];
    given.extend(more.map(|(name, value)| (name.to_owned(), value.to_owned())));
    let settings = Settings::resolve(&target.settings, &given).unwrap();
    let contract = target.contract.overridden(&header.contract).unwrap();
    let setup = Setup { settings, contract, lenses: Vec::new() };
    let run = target.open(&setup).unwrap();
    let file = text::parse_body(header, body, run.about().vocabulary).unwrap();
    Workload { setup, seed: file.header.seed, choices: file.schedule.choices }
}

/// What may be found on the disk of a node that stopped in a step, or behind it.
pub struct Legal<'a> {
    /// Views of the node: what one of them holds for durable must have survived.
    pub any: Vec<View>,
    /// The views that the node has had: what is not durable may be from any of them. A leader may replace
    /// entries that were durable, and until that is durable itself the old ones may come back.
    pub past: &'a [View],
}

impl Legal<'_> {
    /// Why what a start has recovered is not legal.
    pub fn refuse(&self, recovered: &View) -> Option<String> {
        if let Some(error) = &recovered.error {
            return Some(format!("refuses its disk: {error}"));
        }
        let agree = |view: &View, index: u64| {
            view.log.digest(index).is_some_and(|digest| recovered.log.digest(index) == Some(digest))
        };
        let known = |index: u64| self.past.iter().chain(&self.any).any(|view| agree(view, index));
        let fits = |view: &View| {
            let promise = recovered.promise == view.promise;
            // The snapshot may be ahead of what had to be durable.
            let kept = recovered.log.base().index >= view.durable || agree(view, view.durable);
            promise && kept && recovered.log.base().index >= view.log.base().index
        };
        if self.any.iter().any(fits) && known(recovered.log.last()) && known(recovered.log.base().index) {
            return None;
        }
        let shown = |view: &View| {
            format!(
                "term {} vote {:?} snapshot {} log {} durable {}",
                view.promise.term,
                view.promise.vote,
                view.log.base().index,
                view.log.last(),
                view.durable
            )
        };
        let any: Vec<String> = self.any.iter().map(shown).collect();
        Some(format!("recovers {} and none of {any:?}", shown(recovered)))
    }
}

/// Counts of an exhaustive run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Crash points, between steps and in them.
    pub points: usize,
    /// Sets of units that the contract permits, over all points.
    pub sets: usize,
    /// Images of the disk that they leave.
    pub images: usize,
    /// The same for crashes in the start that follows.
    pub points_again: usize,
    pub images_again: usize,
}

/// What an exhaustive run does.
pub struct Exhaustive<'a> {
    pub workload: &'a Workload,
    pub setup: Setup,
    /// The node that crashes.
    pub node: NodeId,
    /// Whether the start after the crash crashes too, at each of its operations.
    pub twice: bool,
    /// Whether syncs go wrong, as the contract permits, and the node crashes behind the step.
    pub sync_outcomes: bool,
    /// Images and sets at each crash point of each step.
    pub each: Vec<(usize, usize, usize)>,
    pub counts: Counts,
    /// The views of the node before each choice, without a crash.
    past: Rc<[View]>,
}

/// The node that a choice calls.
fn called(choice: Choice) -> Option<NodeId> {
    match choice {
        Choice::Deliver(slot) => Some(slot.to),
        Choice::Timer { node, .. } | Choice::Local { node, .. } | Choice::Request { node, .. } => Some(node),
        _ => None,
    }
}

/// Syncs of one step, at most.
const SYNCS_MAX: u16 = 5;

/// Sets of units that are gone through at a point.
const LIMIT: usize = 1 << 20;

impl<'a> Exhaustive<'a> {
    pub fn new(workload: &'a Workload, node: NodeId) -> Self {
        let setup = workload.setup.clone();
        let (each, counts) = (Vec::new(), Counts::default());
        Self { workload, setup, node, twice: false, sync_outcomes: false, each, counts, past: Rc::default() }
    }

    /// Goes through every crash of the workload; the first that recovers to a state that is not legal, or
    /// fails a checker.
    pub fn run(&mut self) -> Option<String> {
        let mut cluster = Cluster::new(&self.setup);
        let before = |count| {
            self.replay(&mut cluster, count);
            cluster.view(self.node)
        };
        self.past = (0..=self.workload.choices.len()).map(before).collect();
        for at in 0..=self.workload.choices.len() {
            let wrong = self.between(&mut cluster, at);
            let wrong = wrong.or_else(|| self.inside(&mut cluster, at));
            let wrong = wrong.or_else(|| self.after_outcome(&mut cluster, at));
            if wrong.is_some() {
                return wrong.map(|wrong| format!("step {at}: {wrong}"));
            }
        }
        None
    }

    /// The first choices, so many, again.
    fn replay(&self, cluster: &mut Cluster, count: usize) {
        cluster.play(self.workload.seed, &self.workload.choices[..count]);
    }

    /// Crashes after so many choices.
    fn between(&mut self, cluster: &mut Cluster, count: usize) -> Option<String> {
        self.replay(cluster, count);
        let any = vec![cluster.view(self.node)];
        let node = self.node;
        let crash = |keep| vec![Choice::Crash { node, keep }];
        self.each_state(cluster, count, &crash, any, 0)
    }

    /// Crashes at each disk operation of a step.
    fn inside(&mut self, cluster: &mut Cluster, count: usize) -> Option<String> {
        let choice = *self.workload.choices.get(count)?;
        let node = self.node;
        self.replay(cluster, count);
        let before = cluster.view(node);
        assert_eq!(cluster.step(choice), None, "{choice:?}");
        let any = vec![before, cluster.view(node)];
        for at in 0.. {
            let crash = |keep| vec![Choice::CrashAt { node, at, keep }, choice];
            self.replay(cluster, count);
            if let Some(wrong) = cluster.steps(crash(Keep::NONE)) {
                return Some(wrong);
            }
            if cluster.run.enabled().is_up(node) {
                return None;
            }
            let wrong = self.each_state(cluster, count, &crash, any.clone(), usize::from(at) + 1);
            if wrong.is_some() {
                return wrong.map(|wrong| format!("crash at {at}: {wrong}"));
            }
        }
        None
    }

    /// Crashes after a step of which one sync has gone wrong.
    fn after_outcome(&mut self, cluster: &mut Cluster, count: usize) -> Option<String> {
        let choice = *self.workload.choices.get(count).filter(|_| self.sync_outcomes)?;
        let node = self.node;
        if called(choice) != Some(node) {
            return None;
        }
        self.replay(cluster, count);
        let before = cluster.view(node);
        assert_eq!(cluster.step(choice), None, "{choice:?}");
        let stopped = vec![before, cluster.view(node)];
        let disk = self.setup.contract.disk;
        for (outcome, at) in [DiskOutcome::SyncFails, DiskOutcome::SyncLies]
            .into_iter()
            .filter(|outcome| disk.allows(*outcome))
            .flat_map(|outcome| (1..=SYNCS_MAX).map(move |at| (outcome, at)))
        {
            let first = [Choice::Disk { node, outcome, at }, choice];
            let crash = |keep| first.into_iter().chain([Choice::Crash { node, keep }]).collect();
            self.replay(cluster, count);
            if let Some(wrong) = cluster.steps(first) {
                return Some(wrong);
            }
            let after = cluster.view(node);
            let any = if after.error.is_some() { stopped.clone() } else { vec![after] };
            let wrong = self.each_state(cluster, count, &crash, any, 0);
            if wrong.is_some() {
                return wrong.map(|wrong| format!("{} at {at}: {wrong}", outcome.word()));
            }
        }
        None
    }

    /// Starts the node from each state that the crash may leave.
    fn each_state(
        &mut self,
        cluster: &mut Cluster,
        count: usize,
        crash: &dyn Fn(Keep) -> Vec<Choice>,
        any: Vec<View>,
        point: usize,
    ) -> Option<String> {
        let past = Rc::clone(&self.past);
        let legal = &Legal { any, past: &past[..=count] };
        let node = self.node;
        let found = cluster.run.crash_states(node, LIMIT);
        assert!(found.complete, "{} units", found.units);
        self.each.push((point, found.sets, found.states.len()));
        self.counts.points += 1;
        self.counts.sets += found.sets;
        self.counts.images += found.states.len();
        for state in found.states {
            self.replay(cluster, count);
            let choices = crash(state.keep);
            let wrong = cluster
                .steps(choices.iter().copied().chain([Choice::Restart { node }]))
                .or_else(|| legal.refuse(&cluster.view(node)))
                .or_else(|| if self.twice { self.again(cluster, count, &choices, legal) } else { None });
            if let Some(wrong) = wrong {
                return Some(format!("keep={}: {wrong}", state.keep));
            }
        }
        None
    }

    /// Crashes at each disk operation of the start after a crash.
    fn again(
        &mut self,
        cluster: &mut Cluster,
        count: usize,
        crash: &[Choice],
        legal: &Legal<'_>,
    ) -> Option<String> {
        let node = self.node;
        for at in 0.. {
            let second = |keep| [Choice::CrashAt { node, at, keep }, Choice::Restart { node }];
            self.replay(cluster, count);
            for choice in crash.iter().copied().chain(second(Keep::NONE)) {
                assert_eq!(cluster.step(choice), None);
            }
            if cluster.run.enabled().is_up(node) {
                return None;
            }
            let found = cluster.run.crash_states(node, LIMIT);
            assert!(found.complete);
            self.counts.points_again += 1;
            self.counts.images_again += found.states.len();
            for state in found.states {
                self.replay(cluster, count);
                let last = [Choice::Restart { node }];
                let wrong = cluster.steps(crash.iter().copied().chain(second(state.keep)).chain(last));
                if let Some(wrong) = wrong.or_else(|| legal.refuse(&cluster.view(node))) {
                    return Some(format!("again at {at} keep={}: {wrong}", state.keep));
                }
            }
        }
        None
    }
}
