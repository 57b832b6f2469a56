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

pub(crate) use goals::times_counted;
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
    (EDGES, "the code edges that a step ran; for a program built to count them (docs/search.md)"),
    (
        "happens-before",
        "an event, the one before it at its node, the one that sent its message, and the one before that",
    ),
    ("trace", "the last three events of the execution, in order"),
    (GOALS, "the goals that a step reached, alone and in pairs (docs/goals.md)"),
];

/// The name of the lens of code coverage.
pub const EDGES: &str = "edges";
/// The name of the signal of step shapes.
pub const SHAPE: &str = "shape";

/// Makes keys of what a step did.
trait Signal {
    /// A new execution; the report is that of the start.
    fn start(&mut self, enabled: &Enabled, report: &Report);

    /// After each executed step.
    fn step(&mut self, enabled: &Enabled, report: &mut Report, emit: Emit);

    /// A copy of what it remembers of the execution.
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

/// Opens a target whose setup may name signals among its lenses. They come after all lenses of the target.
///
/// # Errors
/// Settings that conflict, a lens that the target does not have, or `edges` in a program that does not count
/// them.
pub fn open(target: &Target, setup: &Setup) -> Result<Box<dyn Run>, SetupError> {
    let is_signal = |name: &String| SIGNALS.iter().any(|(signal, _)| signal == name);
    let last_lens = setup.lenses.iter().rposition(|name| !is_signal(name));
    let (lenses, signal_names) = setup.lenses.split_at(last_lens.map_or(0, |last| last + 1));
    if signal_names.is_empty() {
        return target.open(setup);
    }
    if signal_names.iter().any(|name| name == EDGES) && misrule_edges::count() == 0 {
        let how = "MISRULE_EDGES=CRATES RUSTC_WRAPPER=$PWD/fuzzer/edges/rustc cargo build --release --target-dir target/edges";
        return Err(SetupError(format!("this program counts no code edges; one that does: {how}")));
    }
    let run = target.open(&Setup { lenses: lenses.to_vec(), ..setup.clone() })?;
    let vocabulary = run.about().vocabulary;
    let mut signals = Signals::new();
    for (at, name) in (lenses.len()..).zip(signal_names) {
        signals.extend(named(name, setup, vocabulary).map(|signal| (at as u8, signal)));
    }
    Ok(Box::new(Signalled { run, signals, on: false }))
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
struct Signalled {
    run: Box<dyn Run>,
    signals: Signals,
    /// Whether keys are asked for. In a recovery there are none.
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

impl Run for Signalled {
    misrule_world::forward_run!(run);

    fn reset(&mut self, seed: u64, watch: Watch, report: &mut Report) {
        self.run.reset(seed, watch, report);
        self.on = watch.keys;
        for (_, signal) in &mut self.signals {
            signal.start(self.run.enabled(), report);
        }
    }

    fn step(&mut self, choice: Choice, report: &mut Report) {
        self.run.step(choice, report);
        if !self.on || report.effect != Effect::Applied {
            return;
        }
        for (lens, signal) in &mut self.signals {
            signal.step(self.run.enabled(), report, Emit(*lens));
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
