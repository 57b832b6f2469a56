//! Decides whether the protocol, the implementation or the adapter causes a failure, and gives the evidence.

mod spec;

use crate::examination_of;
use crate::execute::Chooser;
use crate::execution::{Execution, Unwatched, Watcher};
use crate::source::Source;
use crate::target::has_specification;
use crate::watch::{FULL, MODEL, PLAIN};
use misrule_models::Outcome;
use misrule_world::{Choice, Report, Run, Tally, Violation, Watch};
use serde::{Deserialize, Serialize};

/// The probable cause of a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Class {
    /// The protocol itself: its model breaks one of its own properties in the same steps.
    Protocol,
    /// The adapter is wrong: the run does not replay, or the checker itself failed.
    Adapter,
    /// The implementation does something that the protocol does not allow.
    Implementation,
    /// The evidence fits several causes.
    Unsure,
    /// Only the model reports a violation. The implementation is wrong, or the mapping misreports its steps.
    ImplementationOrMapping,
}

impl Class {
    /// The word in reports.
    pub fn name(self) -> &'static str {
        match self {
            Self::Protocol => "protocol",
            Self::Adapter => "adapter",
            Self::Implementation => "implementation",
            Self::Unsure => "not sure",
            Self::ImplementationOrMapping => "implementation or mapping",
        }
    }
}

/// Records the first model property that fails, and the model's counts over the traced steps.
#[derive(Default)]
struct PropertyWatch {
    broken: Option<&'static str>,
    /// Whether the model has refused a step, or its state has differed from the implementation's.
    has_objected: bool,
    /// The tally at the end of the trace, if the execution went on.
    traced: Option<Tally>,
}

impl PropertyWatch {
    fn tally(&mut self, run: &dyn Run) -> Tally {
        self.traced.take().unwrap_or_else(|| run.about().tally)
    }
}

impl Watcher for PropertyWatch {
    fn on_step(&mut self, _step: u32, _run: &dyn Run, report: &Report) {
        match report.model_property {
            Some(Report::MODEL_OBJECTS) => self.has_objected = true,
            property => self.broken = self.broken.or(property),
        }
    }

    fn on_recovery_step(&mut self, step: u32, run: &dyn Run, report: &Report) {
        self.on_step(step, run, report);
    }

    fn before_untraced_step(&mut self, run: &dyn Run) {
        self.traced.get_or_insert_with(|| run.about().tally);
    }
}

/// Delivers the oldest waiting message, at most this many times.
struct Drain(u32);

/// Enough for the messages in flight to have their effect. More would start to find unrelated bugs.
const DRAINED_MAX: u32 = 32;

/// Executes the choices of `first` without the model and the specification, and lets the messages in flight
/// arrive. A recovery ends a schedule, so no delivery can follow it.
fn drained(run: &mut dyn Run, seed: u64, choices: &[Choice], first: &Execution) -> Execution {
    let drain = &mut Drain(if first.recovery.is_some() { 0 } else { DRAINED_MAX });
    Execution::continued(run, seed, PLAIN, choices, Some(drain), &mut Unwatched)
}

impl Chooser for Drain {
    fn next(&mut self, run: &dyn Run) -> Option<Choice> {
        self.0 = self.0.checked_sub(1)?;
        let enabled = run.enabled();
        let links = (0..enabled.deliverable.len()).map(|link| enabled.ends(link));
        let open = links.filter(|(from, to)| enabled.reach(*from, *to) > 0);
        let fronts = open.filter_map(|(from, to)| enabled.links.waiting(from, to).next());
        let (oldest, _) = fronts.min_by_key(|(_, sent_at)| *sent_at)?;
        Some(Choice::Deliver(oldest))
    }
}

/// Classifies a minimized failure by executing it a few more times. Returns the class and one sentence of
/// evidence.
pub fn classify(run: &mut dyn Run, seed: u64, violation: &Violation, choices: &[Choice]) -> (Class, String) {
    let source = Source::of(violation);
    if source == Some(Source::CheckerPanic) {
        return (Class::Adapter, "the target's checker, model or mapping panicked".to_owned());
    }
    let is_followed = has_specification(run);
    if !examination_of(run).classifies_by_replay {
        let verdict = of_processes(violation);
        return if is_followed {
            spec::of_processes(run, seed, violation, choices, verdict)
        } else {
            verdict
        };
    }
    if !is_followed {
        return by_checkers(run, seed, FULL, violation, choices);
    }
    if matches!(source, Some(Source::SpecRefusal | Source::SpecInvariant)) {
        return spec::of_spec_violation(run, seed, violation, choices);
    }
    // A refusal of the specification must not cut the model short.
    let watch = if source == Some(Source::Conformance) { FULL } else { MODEL };
    let verdict = by_checkers(run, seed, watch, violation, choices);
    spec::with_spec_verdict(run, seed, choices, verdict)
}

/// The detail of a violation in which one node lacks data that another has.
#[doc(hidden)]
pub const MAY_LAG: &str = "another node has the data";

/// The class if nodes are processes. It needs no execution: processes have no adapter or model, and a replay
/// may differ.
pub(crate) fn of_processes(violation: &Violation) -> (Class, String) {
    let (class, evidence) = match Source::of(violation) {
        Some(Source::CheckerPanic | Source::Panic) => {
            (Class::Adapter, "misrule itself panicked; please report it")
        }
        Some(Source::SpecRefusal | Source::SpecInvariant) => (
            Class::ImplementationOrMapping,
            "the specification objects; check that the mapping reports the last step correctly",
        ),
        Some(Source::Progress | Source::Rate) => {
            (Class::Unsure, "implementation, unless the nodes need longer than misrule waited")
        }
        _ if violation.detail == MAY_LAG => (
            Class::Unsure,
            "implementation, unless the node only lags: another has the data, so try a higher `patience`",
        ),
        _ => (Class::Implementation, "the nodes' program or its configuration breaks the rule"),
    };
    (class, evidence.to_owned())
}

/// The class according to the target's checkers and its Rust model, which `watched` turns on.
fn by_checkers(
    run: &mut dyn Run,
    seed: u64,
    watched: Watch,
    violation: &Violation,
    choices: &[Choice],
) -> (Class, String) {
    let source = Source::of(violation);
    let before = run.about().tally;
    let mut watch = PropertyWatch::default();
    let first = Execution::watched(run, seed, watched, choices, &mut watch);
    let after = watch.tally(run);
    let second = Execution::of(run, seed, watched, choices);
    // All evidence below comes from replays, so it is worthless if they differ.
    if first.choices != second.choices || first.violation != second.violation {
        return (Class::Adapter, "two replays in a row differ".to_owned());
    }
    let followed = after.steps_followed - before.steps_followed;
    let walked = after.steps_walked - before.steps_walked;
    if after.events.count(Outcome::Unmapped) > before.events.count(Outcome::Unmapped) {
        let text = "the implementation takes a step that the mapping does not know: either it must not, \
                    or the mapping lacks it";
        return (Class::Unsure, text.to_owned());
    }
    // The protocol is to blame only if the model took every step. After a refusal it is in another state.
    if let Some(property) = watch.broken.filter(|_| followed == walked) {
        let text = format!(
            "its model takes the same {walked} steps and breaks `{property}`; either the protocol is wrong, \
             or it needs more than this contract promises"
        );
        return (Class::Protocol, text);
    }
    if matches!(source, Some(Source::Refusal | Source::Conformance | Source::ModelProperty)) {
        // A checker that needs no mapping may run only beside the model, and fail just before it.
        if let Some(other) = first.violation.as_ref().filter(|it| Source::of(it).is_none()) {
            return by_model("model", Some(other), 0);
        }
        // The mapping may be wrong. So let the messages in flight arrive, and see whether a checker that
        // needs no mapping fails too.
        let second = drained(run, seed, choices, &first);
        // A violation that shows without the model comes from a checker of the target that shares a name with
        // ours.
        if second.violation.as_ref() != Some(violation) {
            let later = second.steps().saturating_sub(first.steps());
            return by_model("model", second.violation.as_ref(), later);
        }
    }
    if followed == 0 {
        let text = "implementation or adapter; there is no model here that could tell them apart";
        return (Class::Unsure, text.to_owned());
    }
    let source_with_model = first.violation.as_ref().and_then(Source::of);
    if watch.has_objected || matches!(source_with_model, Some(Source::Refusal | Source::Conformance)) {
        return (Class::Implementation, format!("the protocol's model objects too, at step {followed}"));
    }
    without_objection(violation, followed, walked)
}

/// The class of a failure to which the model has no objection. That does not clear the protocol or the
/// adapter, because the model may lack the property, and the state that it is about.
fn without_objection(violation: &Violation, followed: u64, walked: u64) -> (Class, String) {
    let model = match Source::of(violation) {
        // No protocol asks for a panic.
        Some(Source::Panic) => {
            let text =
                format!("it panics; the protocol's model takes {walked} steps before that and refuses none");
            return (Class::Implementation, text);
        }
        Some(Source::Progress | Source::Rate) => "does not check progress".to_owned(),
        _ if walked < followed => format!("skips {} of the {followed} steps", followed - walked),
        _ => format!("takes the same {walked} steps, but may not check `{}`", violation.property),
    };
    (Class::Unsure, format!("implementation, protocol or adapter; the model {model}"))
}

/// The class of a failure that `checker`, the model or the specification, reports. `independent` is the
/// violation that shows without that checker, `later` steps after it.
fn by_model(checker: &str, independent: Option<&Violation>, later: u32) -> (Class, String) {
    let Some(independent) = independent.filter(|it| Source::of(it) != Some(Source::CheckerPanic)) else {
        let text =
            format!("only the {checker} objects; check that the mapping reports the last step correctly");
        return (Class::ImplementationOrMapping, text);
    };
    let when = match later {
        0 => "in the same steps".to_owned(),
        1 => "one delivery later".to_owned(),
        _ => format!("{later} deliveries later"),
    };
    (Class::Implementation, format!("without the {checker}, `{}` fails {when}", independent.property))
}
