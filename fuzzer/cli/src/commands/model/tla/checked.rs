//! The result of a check, for people and for programs.

use super::watch::StopReason;
use crate::commands::word;
use crate::exit::{Error, FOUND, OK, UNKNOWN};
use crate::session::Session;
use misrule_models::{Bound, Kind, Verdict};
use misrule_report::terminal::clean;
use misrule_tla::{Broken, Counterexample, Explored, Limits, Spec, Stage, TraceMismatch};
use serde_json::{Map, Value, json};

/// These two are listed among the invariants. No TLA+ definition can have such a name.
const NO_DEADLOCK: &str = "no-deadlock";
const ASSERTIONS: &str = "no-failed-assert";
const TEMPORAL: &str = "temporal";
const FINALLY: &str = "finally";
/// How many states of a recorded trace are printed.
const LAST_STATES: usize = 3;

pub(super) struct Checked<'a> {
    pub name: &'a str,
    pub spec: &'a Spec,
    pub found: Explored,
    pub limits: Limits,
    pub is_simulation: bool,
    pub stop_reason: Option<StopReason>,
}

/// An invariant, property or postcondition that is checked.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Requirement<'a> {
    kind: &'static str,
    name: &'a str,
}

impl<'a> Requirement<'a> {
    fn always(name: &'a str) -> Self {
        Self { kind: Kind::Always.name(), name }
    }

    fn of(broken: &'a Broken) -> Self {
        match broken {
            Broken::Invariant(name) => Self::always(name),
            Broken::Deadlock => Self::always(NO_DEADLOCK),
            Broken::Assertion(_) => Self::always(ASSERTIONS),
            Broken::Property(name) => Self { kind: TEMPORAL, name },
            Broken::Postcondition(name) => Self { kind: FINALLY, name },
        }
    }
}

impl Checked<'_> {
    pub(super) fn outcome(&self) -> (&'static str, u8) {
        match &self.found {
            Explored { counterexample: Some(_), .. } => ("fail", FOUND),
            _ if self.bound().is_some() || self.is_empty() => ("unknown", UNKNOWN),
            Explored { unchecked, .. } if unchecked.is_empty() || !self.limits.liveness => ("pass", OK),
            _ => ("unknown", UNKNOWN),
        }
    }

    /// Whether there was no state to check. A model without variables only has assumptions.
    fn is_empty(&self) -> bool {
        let config = self.spec.config();
        let needs_states = !self.spec.variables().is_empty()
            || !config.invariants.is_empty()
            || !config.properties.is_empty();
        self.found.states == 0 && self.found.counterexample.is_none() && needs_states
    }

    /// The depth in steps, as for Rust models. TLC counts states.
    fn depth(&self) -> u64 {
        self.found.depth.saturating_sub(1)
    }

    /// The limit at which the search has left states out.
    fn bound(&self) -> Option<&'static str> {
        let Explored { complete, exited, counterexample, .. } = &self.found;
        (!complete && !exited && counterexample.is_none()).then_some(match self.stop_reason {
            Some(StopReason::Memory(_)) => "memory",
            Some(StopReason::Interrupt) => "interrupt",
            None => Bound::States.name(),
        })
    }

    pub(super) fn warnings(&self) -> Vec<String> {
        let stop = match (self.stop_reason, self.bound()) {
            (Some(StopReason::Memory(mib)), _) => {
                Some(format!("the check stopped at {mib} MiB; raise --memory, or try --simulate"))
            }
            (Some(StopReason::Interrupt), _) => Some("the check was interrupted".to_owned()),
            (None, Some(bound)) => {
                Some(format!("states beyond the limit of {bound} were left out; raise --states-max"))
            }
            (None, None) => self
                .found
                .exited
                .then(|| "the specification has ended the search with TLCSet(\"exit\", TRUE)".to_owned()),
        };
        let unchecked = self.found.unchecked.iter().filter(|_| self.limits.liveness).map(|property| {
            format!(
                "the property {} is not checked whole: {}; --skip-liveness accepts that",
                property.name, property.why
            )
        });
        let empty = self.is_empty().then_some("no state satisfies the initial predicate and the constraints");
        let vacuous = self
            .found
            .is_vacuous
            .then_some("liveness holds only because no fair behavior stays within the constraints");
        let vacuity = empty.into_iter().chain(vacuous).map(str::to_owned);
        let cautions = self.spec.cautions(&self.limits).into_iter().filter(|_| self.outcome().1 == OK);
        stop.into_iter().chain(unchecked).chain(vacuity).chain(cautions).collect()
    }

    fn requirements(&self) -> Vec<Requirement<'_>> {
        let config = self.spec.config();
        let invariants = self.spec.invariants().iter().map(String::as_str);
        let always = invariants.chain(self.limits.deadlock.then_some(NO_DEADLOCK)).map(Requirement::always);
        let properties =
            config.properties.iter().map(|name| Requirement { kind: TEMPORAL, name: &name.text });
        let postconditions =
            config.postconditions.iter().map(|name| Requirement { kind: FINALLY, name: &name.text });
        let mut requirements: Vec<_> = always.chain(properties).chain(postconditions).collect();
        let broken = self.found.counterexample.as_ref().map(|found| Requirement::of(&found.broken));
        requirements.extend(broken.filter(|broken| !requirements.contains(broken)));
        requirements
    }

    /// The verdict on a requirement, and the behavior that violates it. The check ends at the first
    /// violation.
    fn verdict(&self, requirement: Requirement<'_>) -> (&'static str, Option<&Counterexample>) {
        let Explored { complete, exited, counterexample, unchecked, .. } = &self.found;
        let is_open = counterexample.as_ref().is_some_and(|found| match found.broken {
            Broken::Postcondition(_) => requirement.kind == FINALLY,
            _ => requirement.kind != Kind::Always.name(),
        });
        match counterexample {
            Some(found) if Requirement::of(&found.broken) == requirement => {
                (Verdict::Violated.name(), Some(found))
            }
            _ if requirement.kind == TEMPORAL
                && unchecked.iter().any(|property| property.name == requirement.name) =>
            {
                ("skipped", None)
            }
            _ if is_open || self.is_empty() || !(*complete || *exited) => (Verdict::Undecided.name(), None),
            _ if self.is_simulation || *exited => ("held", None),
            _ => (Verdict::Holds.name(), None),
        }
    }

    /// The action that led to a stage, and those that it called.
    fn action(&self, stage: &Stage) -> String {
        if !stage.calls.is_empty() {
            return stage.calls.join(" > ");
        }
        let names: Vec<&str> = stage.labels.iter().map(|at| self.spec.labels()[*at].name.as_str()).collect();
        if names.is_empty() { "(no named action)".to_owned() } else { names.join(" > ") }
    }

    /// The variables of a state, or the fields of its `ALIAS`.
    fn shown(&self, found: &Counterexample, place: usize) -> Vec<(String, misrule_tla::Value)> {
        match found.aliases[place].as_ref().and_then(misrule_tla::Value::pairs) {
            Some(fields) => fields
                .map(|(name, value)| (name.as_str().unwrap_or_default().to_owned(), value.clone()))
                .collect(),
            None => self
                .spec
                .variables()
                .iter()
                .cloned()
                .zip(found.behavior[place].state.iter().cloned())
                .collect(),
        }
    }

    /// The first state that is printed. A recorded trace may be long, and the user has it.
    fn first_shown(found: &Counterexample) -> usize {
        if found.obstacle.is_some() { found.behavior.len().saturating_sub(LAST_STATES) } else { 0 }
    }

    fn requirement_as_json(&self, requirement: Requirement<'_>) -> Value {
        let (verdict, found) = self.verdict(requirement);
        let mut object = json!({
            "name": requirement.name,
            "kind": requirement.kind,
            "verdict": verdict,
            "path": [],
            "behavior": [],
        });
        let Some(found) = found else { return object };
        let first = Self::first_shown(found);
        let state = |place: usize| {
            let fields =
                self.shown(found, place).into_iter().map(|(name, value)| (name, json!(value.to_string())));
            Value::Object(fields.collect::<Map<_, _>>())
        };
        object["path"] = found.behavior.iter().skip(first + 1).map(|stage| self.action(stage)).collect();
        object["behavior"] = (first..found.behavior.len()).map(state).collect();
        object["cycle"] = json!(found.cycle.filter(|_| found.obstacle.is_none()));
        if let Broken::Assertion(error) = &found.broken {
            object["message"] = error.to_string().into();
        }
        if let Some(reason) = &found.reason {
            object["message"] = reason.to_string().into();
        }
        if let Some(TraceMismatch { line, refusal }) = &found.obstacle {
            object["file"] = json!(line.as_ref().map(|(file, _)| file));
            object["line"] = json!(line.as_ref().map(|(_, line)| line));
            object["message"] = refusal.to_string().into();
        }
        object
    }

    pub(super) fn as_json(&self) -> Value {
        let labels = self.spec.labels().iter().zip(&self.found.taken).filter(|(label, _)| !label.deviation);
        let actions = labels.map(|(label, taken)| json!({ "name": label.name, "taken": taken }));
        let (skipped, checked): (Vec<_>, Vec<_>) = self
            .requirements()
            .into_iter()
            .partition(|requirement| self.verdict(*requirement).0 == "skipped");
        json!({
            "model": self.name,
            "size": null,
            "verdict": self.outcome().0,
            "states": self.found.states,
            "transitions": self.found.generated,
            "depth": self.depth(),
            "behaviors": self.is_simulation.then_some(self.found.initial),
            "bound": self.bound(),
            "properties": checked.into_iter().map(|it| self.requirement_as_json(it)).collect::<Vec<_>>(),
            "skipped": skipped.iter().map(|requirement| requirement.name).collect::<Vec<_>>(),
            "actions": actions.collect::<Vec<_>>(),
            "never_taken": self.found.never_taken,
            "notes": self.spec.notes().iter().cloned().chain(self.warnings()).collect::<Vec<_>>(),
        })
    }

    pub(super) fn write(&self, session: &mut Session<'_>) -> Result<(), Error> {
        for requirement in self.requirements() {
            let (verdict, found) = self.verdict(requirement);
            writeln!(session.out, "{:<9} {:<32} {verdict}", requirement.kind, requirement.name)?;
            found.into_iter().try_for_each(|found| self.write_behavior(found, session))?;
        }
        let (verdict, code) = self.outcome();
        let Explored { states, initial, generated, never_taken, .. } = &self.found;
        if code != FOUND && !never_taken.is_empty() {
            writeln!(session.out, "never taken: {}", never_taken.join(", "))?;
        }
        let behaviors = if self.is_simulation { format!(" behaviors={initial}") } else { String::new() };
        let model = word(self.name);
        let depth = self.depth();
        writeln!(
            session.out,
            "model={model}{behaviors} states={states} transitions={generated} depth={depth} verdict={verdict}"
        )?;
        Ok(())
    }

    /// The first state in full, then each action with what it changed, then how the behavior ends.
    fn write_behavior(&self, found: &Counterexample, session: &mut Session<'_>) -> Result<(), Error> {
        let mut before = Vec::new();
        for (number, stage) in found.behavior.iter().enumerate().skip(Self::first_shown(found)) {
            let action = if number > 0 { self.action(stage) } else { "(initial state)".to_owned() };
            writeln!(session.out, "  {number:>4}  {}", clean(&action))?;
            let shown = self.shown(found, number);
            for (name, value) in shown.iter().filter(|field| !before.contains(*field)) {
                let text = if found.obstacle.is_some() { value.brief(400) } else { value.to_string() };
                writeln!(session.out, "          {} = {}", clean(name), clean(&text))?;
            }
            before = shown;
        }
        let end = match (&found.obstacle, found.cycle, &found.broken) {
            (Some(TraceMismatch { line: Some((file, line)), refusal }), ..) => {
                format!("{file}:{line}: {refusal}")
            }
            (Some(TraceMismatch { refusal, .. }), ..) => refusal.to_string(),
            (_, Some(place), _) if place + 1 == found.behavior.len() => {
                "(and stays in this state forever)".to_owned()
            }
            (_, Some(place), _) => {
                format!("(this is state {place} again; the steps from there repeat forever)")
            }
            (.., Broken::Assertion(error)) => error.to_string(),
            _ => found.reason.as_ref().map_or_default(ToString::to_string),
        };
        Ok(end.lines().try_for_each(|line| writeln!(session.out, "        {}", clean(line)))?)
    }
}
