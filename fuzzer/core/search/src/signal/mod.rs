//! Signals: coverage from what a step did. A lens, in contrast, reads the state after it.
//!
//! Users name signals among the lenses, and the archive treats their keys alike. A wrapper around the world
//! adds them to each step's report.

mod edges;
mod event;
mod goals;
mod happens_before;
mod shape;
mod trace;

pub(crate) use goals::{ALONE, SUBJECT, times_counted};
pub use goals::{GOALS, concerns_goal, has_goals, times_reached};

use edges::Edges;
use happens_before::HappensBefore;
use misrule_world::{
    Choice, Effect, Enabled, FacetId, Key, Report, Run, Setup, SetupError, Snapshot, Target, Vocabulary,
    Watch,
};
use shape::Shape;
use trace::Trace;

/// The signals that exist, with one sentence each. Any target has them.
pub const SIGNALS: [(&str, &str); 5] = [
    (SHAPE, "the kinds of a step's input, messages and disk operations; how many requests were answered"),
    (EDGES, "the code edges that a step ran; for a program built to count them (docs/guides/coverage.md)"),
    (
        "happens-before",
        "an event, the one before it at its node, the one that sent its message, and the one before that",
    ),
    ("trace", "the last three events of the execution, in order"),
    (GOALS, "the goals that a step reached, alone and in pairs (docs/guides/coverage.md)"),
];

/// The signals that a user may want. The others are baselines from the literature, for experiments.
pub const COMMON_SIGNALS: [&str; 3] = [SHAPE, EDGES, GOALS];

/// The name of the lens of code coverage.
pub const EDGES: &str = "edges";
/// The name of the signal of step shapes.
pub const SHAPE: &str = "shape";

/// Computes keys from the effects of a step.
trait Signal {
    /// Called at the start of an execution.
    fn start(&mut self, enabled: &Enabled);

    /// Called after each executed step.
    fn step(&mut self, run: &dyn Run, report: &mut Report, emit: Emit);

    /// A copy of the signal's state, for a snapshot.
    fn copy(&self) -> Box<dyn Signal>;
}

/// Adds a signal's keys to a report; it holds the signal's position among the lenses.
#[derive(Clone, Copy)]
struct Emit(u8);

impl Emit {
    fn key(self, report: &mut Report, facet: u8, code: u64) {
        report.keys.push(Key { lens: self.0, facet, code });
    }
}

/// The facet whose cells count how far an execution has grown, if the setup has one.
pub(crate) fn growth_facet(setup: &Setup) -> Option<FacetId> {
    setup.lenses.iter().position(|name| name == SHAPE).map(|lens| (lens as u8, shape::GROWTH))
}

/// Opens a target whose setup may name signals among its lenses.
///
/// # Errors
/// Settings that conflict, a lens that the target does not have, or a signal that has nothing to read.
pub fn open(target: &Target, setup: &Setup) -> Result<Box<dyn Run>, SetupError> {
    let is_own = |name: &String| SIGNALS.iter().all(|(signal, _)| signal != name);
    if setup.lenses.iter().all(is_own) {
        return target.open(setup);
    }
    if setup.lenses.iter().any(|name| name == EDGES) && misrule_edges::count() == 0 {
        let how = "MISRULE_EDGES=CRATES RUSTC_WRAPPER=$PWD/fuzzer/edges/rustc \
                   cargo build --release --target-dir target/edges";
        return Err(SetupError(format!("this program counts no code edges; one that does: {how}")));
    }
    let (positions, lenses) =
        (0..).zip(setup.lenses.iter().cloned()).filter(|(_, name)| is_own(name)).unzip();
    let run = target.open(&Setup { lenses, ..setup.clone() })?;
    let vocabulary = run.vocabulary();
    let signal = |(at, name): (u8, &String)| Some((at, named(name, setup, vocabulary)?));
    let signals = (0..).zip(&setup.lenses).filter_map(signal).collect();
    Ok(Box::new(WithSignals { run, positions, signals, on: false }))
}

fn named(name: &str, setup: &Setup, vocabulary: &Vocabulary) -> Option<Box<dyn Signal>> {
    match name {
        SHAPE => Some(Box::new(Shape::new(vocabulary))),
        EDGES => Some(Box::new(Edges)),
        "happens-before" => Some(Box::new(HappensBefore::default())),
        "trace" => Some(Box::new(Trace::default())),
        GOALS => Some(Box::new(goals::Goals::new(setup))),
        _ => None,
    }
}

/// Signals, each with its position among the lenses.
type Signals = Vec<(u8, Box<dyn Signal>)>;

/// A world with signals.
struct WithSignals {
    run: Box<dyn Run>,
    /// For each lens of the target, its position among all.
    positions: Vec<u8>,
    signals: Signals,
    /// Whether to compute keys. A recovery has none.
    on: bool,
}

/// A snapshot of a world with signals.
struct Saved {
    run: Snapshot,
    signals: Signals,
}

fn copies(signals: &Signals) -> Signals {
    signals.iter().map(|(lens, signal)| (*lens, signal.copy())).collect()
}

impl WithSignals {
    /// Translates the target's own lens numbers into positions among all lenses and signals.
    fn renumber(&self, report: &mut Report) {
        for key in &mut report.keys {
            key.lens = self.positions.get(usize::from(key.lens)).copied().unwrap_or(u8::MAX);
        }
    }
}

impl Run for WithSignals {
    misrule_world::forward_run!(run);

    fn reset(&mut self, seed: u64, watch: Watch, report: &mut Report) {
        self.run.reset(seed, watch, report);
        self.renumber(report);
        self.on = watch.keys;
        for (_, signal) in &mut self.signals {
            signal.start(self.run.enabled());
        }
    }

    fn step(&mut self, choice: Choice, report: &mut Report) {
        self.run.step(choice, report);
        if !self.on || report.effect != Effect::Applied {
            return;
        }
        self.renumber(report);
        for (lens, signal) in &mut self.signals {
            signal.step(&*self.run, report, Emit(*lens));
        }
    }

    fn save(&self) -> Option<Snapshot> {
        let run = self.run.save()?;
        Some(Snapshot::new(Saved { run, signals: copies(&self.signals) }))
    }

    fn restore(&mut self, snapshot: &Snapshot, watch: Watch) -> bool {
        let Some(saved) = snapshot.get::<Saved>() else { return false };
        if !self.run.restore(&saved.run, watch) {
            return false;
        }
        self.signals = copies(&saved.signals);
        self.on = watch.keys;
        true
    }

    fn recover(&mut self, core: u32, report: &mut Report) {
        self.on = false;
        self.run.recover(core, report);
    }
}
