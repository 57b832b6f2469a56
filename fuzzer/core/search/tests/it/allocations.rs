//! Steps allocate nothing once buffers have grown: the loop, the guidance that chooses, the archive that
//! enters keys, and all that the world does below them.

use crate::common::{setup, two_phase_commit};
use allocation_counter::measure;
use misrule_engine::{Chooser, Execution, IfDisabled, Mode, Unwatched, Watcher, execute};
use misrule_search::{Archive, STRATEGIES, Strategy, StrategyEntry, open};
use misrule_world::{Choice, FaultProfile, Report, Rng, Run, Setup, Target, Watch};

/// Steps that are counted.
const STEPS: u64 = 100_000;
/// Steps of one execution.
const LENGTH: u32 = 1_000;

struct Guided<'a> {
    guidance: &'a mut dyn Strategy,
    rng: &'a mut Rng,
    left: u32,
}

impl Chooser for Guided<'_> {
    fn next(&mut self, run: &dyn Run) -> Option<Choice> {
        self.left = self.left.checked_sub(1)?;
        self.guidance.pick(run, self.rng)
    }
}

/// Enters keys as the campaign does.
struct Entering<'a> {
    archive: &'a mut Archive,
    new: u64,
}

impl Watcher for Entering<'_> {
    fn on_step(&mut self, _step: u32, _run: &dyn Run, report: &Report) {
        let before = self.archive.cells().len();
        for key in &report.keys {
            self.archive.record_key(*key, 0);
        }
        self.new += (self.archive.cells().len() - before) as u64;
    }
}

/// All that executions use, made once.
struct Bench {
    run: Box<dyn Run>,
    guidance: Box<dyn Strategy>,
    archive: Archive,
    report: Report,
    execution: Execution,
    executions: u64,
}

/// `rounds` makes a sampler for each execution. The other strategies reuse all their buffers.
fn allowed_per_execution(guidance: &str) -> u64 {
    if guidance == "rounds" { 12 } else { 0 }
}

impl Bench {
    fn new(target: &Target, setup: &Setup, guidance: &str) -> Self {
        let entry = StrategyEntry::named(guidance).expect("a strategy");
        Self {
            run: open(target, setup).expect("a valid setup"),
            guidance: entry.make(FaultProfile::Default, 30_000, 0, false),
            archive: Archive::new(setup.lenses.len()),
            report: Report::default(),
            execution: Execution::default(),
            executions: 0,
        }
    }

    /// Executes this many steps drawn from `seed`. Returns the executed steps and the new cells.
    fn execute(&mut self, seed: u64, conformance: bool) -> (u64, u64) {
        // Plans have a generator of their own: how often they draw depends on what ran before.
        let mut rng = Rng::new(seed);
        let mut planning = Rng::new(seed);
        let mut steps = 0;
        let mut new = 0;
        let watch = Watch { keys: true, model: true, conformance, trace: false };
        while steps < STEPS {
            let plan = self.guidance.plan(&self.archive, &mut planning);
            self.archive.start_run();
            let mut chooser = Guided { guidance: &mut *self.guidance, rng: &mut rng, left: LENGTH };
            let mut entering = Entering { archive: &mut self.archive, new: 0 };
            let mode = Mode { seed, watch, if_disabled: IfDisabled::Skip };
            let Self { run, report, execution, .. } = self;
            execute(&mut **run, mode, &[], Some(&mut chooser), &mut entering, report, execution);
            new += entering.new;
            self.executions += 1;
            assert_eq!(self.execution.violation, None);
            steps += u64::from(self.execution.steps());
            let _ = self.guidance.learn(&plan, &self.execution);
        }
        (steps, new)
    }
}

fn counted(target: &Target, setup: &Setup, conformance: bool, guidance: &str) {
    let mut bench = Bench::new(target, setup, guidance);
    // The same executions twice: the first time grows what the second one needs.
    bench.execute(3, conformance);
    if guidance == "rounds" {
        // What it has learned about disks would change its executions.
        bench.guidance = Bench::new(target, setup, guidance).guidance;
    }
    let allowed = bench.executions * allowed_per_execution(guidance);
    let mut again = (0, 0);
    let found = measure(|| again = bench.execute(3, conformance));
    assert!(again.0 >= STEPS, "{again:?}");
    assert_eq!(again.1, 0, "every cell was met before");
    assert!(
        found.count_total <= allowed,
        "{} allocations in {} steps, not {allowed}",
        found.count_total,
        again.0
    );
}

#[test]
#[ignore = "slow"]
fn nightly_two_phase_commit_with_model_and_default_lenses() {
    let target = two_phase_commit();
    let setup = setup(&target, &[], &["pairs@model", "waiting@impl"]);
    counted(&target, &setup, true, "rounds");
    counted(&target, &setup, false, "rounds");
}

#[test]
#[ignore = "slow"]
fn two_phase_commit_with_every_lens() {
    let target = two_phase_commit();
    let lenses = target.lenses.clone();
    // Lenses of whole states meet new cells forever: the archive stops keeping them, and still allocates
    // nothing.
    counted(&target, &setup(&target, &[], &lenses), true, "rounds");
}

/// Learns and picks as in a campaign; keys are made and shown to the strategy, but no archive grows.
fn unarchived(bench: &mut Bench, rng: &mut Rng) -> u64 {
    let mut steps = 0;
    let mut planning = Rng::new(rng.next());
    let watch = Watch { keys: true, ..Watch::default() };
    while steps < STEPS / 4 {
        let plan = bench.guidance.plan(&bench.archive, &mut planning);
        let left = plan.tail.min(LENGTH);
        let mut chooser = Guided { guidance: &mut *bench.guidance, rng, left };
        let mode = Mode { seed: 3, watch, if_disabled: IfDisabled::Skip };
        let Bench { run, report, execution, .. } = bench;
        execute(&mut **run, mode, &[], Some(&mut chooser), &mut Unwatched, report, execution);
        steps += u64::from(bench.execution.steps());
        bench.executions += 1;
        let _ = bench.guidance.learn(&plan, &bench.execution);
    }
    steps
}

#[test]
#[ignore = "slow"]
fn no_strategy_and_no_signal_allocates_step_by_step() {
    let target = two_phase_commit();
    // The others draw from recipes, with the sampler of `rounds`.
    for strategy in STRATEGIES.iter().filter(|it| !["mixed", "frontier"].contains(&it.name)) {
        let setup = setup(&target, &[], &["pairs@impl", "happens-before", "trace", "shape"]);
        let mut bench = Bench::new(&target, &setup, strategy.name);
        let mut rng = Rng::new(3);
        (0..3).for_each(|_| {
            unarchived(&mut bench, &mut rng);
        });
        let mut steps = 0;
        bench.executions = 0;
        let found = measure(|| steps = unarchived(&mut bench, &mut rng));
        // Executions differ, so that now and then a buffer grows.
        let many =
            found.count_total > steps / 1_000 + bench.executions * allowed_per_execution(strategy.name);
        assert!(!many, "{}: {} allocations in {steps} steps", strategy.name, found.count_total);
    }
}
