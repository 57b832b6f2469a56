//! `model check` of a TLA+ specification.

use super::{Check, word, write_json};
use crate::exit::{Error, FOUND, OK, UNKNOWN};
use crate::session::Session;
use misrule_models::{Bound, Kind, Verdict};
use misrule_report::terminal::clean;
use misrule_tla::{Broken, Counterexample, Explored, Limits, Spec, Stage};
use serde_json::{Map, Value, json};
use std::path::Path;

/// Stands among the invariants. No TLA+ definition can have this name.
const NO_DEADLOCK: &str = "no-deadlock";

/// The result, ready to print.
struct Checked<'a> {
    name: &'a str,
    spec: &'a Spec,
    found: Explored,
    /// The invariants, and [`NO_DEADLOCK`] unless that is off.
    properties: Vec<&'a str>,
    /// The temporal properties.
    skipped: Vec<&'a str>,
}

pub(super) fn run(check: &Check, name: &str, session: &mut Session<'_>) -> Result<u8, Error> {
    let instance = &check.instance;
    if instance.size.is_some() || instance.contract.is_some() || !instance.set.is_empty() {
        let text =
            "a TLA+ specification takes its constants from --config, not from --size, --set or --contract";
        return Err(Error::Usage(text.to_owned()));
    }
    let read = misrule_files::spec::read(session, Path::new(name), check.config.as_deref())?;
    let spec = Spec::load(&read.sources).map_err(|error| read.error(&error))?;
    for note in spec.notes() {
        session.warn(&clean(note))?;
    }
    let config = spec.config();
    let deadlock = !check.no_deadlock && config.check_deadlock != Some(false);
    let limits = Limits { max_states: check.states_max.into(), deadlock };
    let found = spec.explore(&limits).map_err(|error| read.error(&error))?;
    let properties = spec.invariants().iter().map(String::as_str).chain(deadlock.then_some(NO_DEADLOCK));
    let skipped = config.properties.iter().map(|name| name.text.as_str()).collect();
    let checked = Checked { name, spec: &spec, found, properties: properties.collect(), skipped };
    if check.json {
        write_json(session, &checked.as_json())?;
    } else {
        checked.write(session)?;
    }
    Ok(checked.outcome().1)
}

impl Checked<'_> {
    fn outcome(&self) -> (&'static str, u8) {
        match (&self.found.counterexample, self.found.complete) {
            (Some(_), _) => ("fail", FOUND),
            (None, false) => ("unknown", UNKNOWN),
            (None, true) => ("pass", OK),
        }
    }

    /// In steps, as for Rust models. TLC counts states.
    fn depth(&self) -> u64 {
        self.found.depth.saturating_sub(1)
    }

    fn is_cut(&self) -> bool {
        self.outcome().1 == UNKNOWN
    }

    /// A property's verdict, and the behavior that violates it. The search ends at the first violation.
    fn verdict(&self, property: &str) -> (Verdict, &[Stage]) {
        match &self.found.counterexample {
            Some(Counterexample { broken, behavior }) => {
                let name = match broken {
                    Broken::Invariant(name) => name,
                    Broken::Deadlock => NO_DEADLOCK,
                };
                if name == property { (Verdict::Violated, behavior) } else { (Verdict::Undecided, &[]) }
            }
            None if self.found.complete => (Verdict::Holds, &[]),
            None => (Verdict::Undecided, &[]),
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

    /// Each action, and how often it was taken.
    fn actions(&self) -> impl Iterator<Item = (&str, u64)> {
        let all = self.spec.labels().iter().zip(&self.found.taken);
        all.filter(|(label, _)| !label.deviation).map(|(label, taken)| (label.name.as_str(), *taken))
    }

    fn as_json(&self) -> Value {
        let property = |name: &&str| {
            let (verdict, behavior) = self.verdict(name);
            let path: Vec<String> = behavior.iter().skip(1).map(|stage| self.action(stage)).collect();
            let state = |stage: &Stage| {
                let values = stage.state.iter().map(|value| json!(value.to_string()));
                Value::Object(self.spec.variables().iter().cloned().zip(values).collect::<Map<_, _>>())
            };
            json!({
                "name": name,
                "kind": Kind::Always.name(),
                "verdict": verdict.name(),
                "path": path,
                "behavior": behavior.iter().map(state).collect::<Vec<_>>(),
            })
        };
        let actions = self.actions().map(|(name, taken)| json!({ "name": name, "taken": taken }));
        json!({
            "model": self.name,
            "size": null,
            "states": self.found.states,
            "transitions": self.found.generated,
            "depth": self.depth(),
            "bound": self.is_cut().then_some(Bound::States.name()),
            "properties": self.properties.iter().map(property).collect::<Vec<_>>(),
            "skipped": self.skipped,
            "actions": actions.collect::<Vec<_>>(),
            "notes": self.spec.notes(),
        })
    }

    fn write(&self, session: &mut Session<'_>) -> Result<(), Error> {
        for name in &self.properties {
            let (verdict, behavior) = self.verdict(name);
            writeln!(session.out, "{:<9} {name:<32} {}", Kind::Always.name(), verdict.name())?;
            self.write_behavior(behavior, session)?;
        }
        for name in &self.skipped {
            writeln!(session.out, "{:<9} {name:<32} skipped", "temporal")?;
        }
        let (verdict, code) = self.outcome();
        let never: Vec<&str> =
            self.actions().filter(|(_, taken)| *taken == 0).map(|(name, _)| name).collect();
        if code == OK && !never.is_empty() {
            writeln!(session.out, "never taken: {}", never.join(", "))?;
        }
        if self.is_cut() {
            session.warn(&format!("states beyond the limit of {} were left out", Bound::States.name()))?;
        }
        let Explored { states, generated, .. } = &self.found;
        let model = word(self.name);
        let depth = self.depth();
        writeln!(
            session.out,
            "model={model} states={states} transitions={generated} depth={depth} verdict={verdict}"
        )?;
        Ok(())
    }

    /// The initial state in full, then each action with the variables that it changed.
    fn write_behavior(&self, behavior: &[Stage], session: &mut Session<'_>) -> Result<(), Error> {
        for (number, stage) in behavior.iter().enumerate() {
            let before = number.checked_sub(1).map(|at| &behavior[at].state);
            let action = if before.is_some() { self.action(stage) } else { "(initial state)".to_owned() };
            writeln!(session.out, "  {number:>4}  {}", clean(&action))?;
            for (at, (name, value)) in self.spec.variables().iter().zip(stage.state.iter()).enumerate() {
                if before.is_none_or(|before| before[at] != *value) {
                    writeln!(session.out, "          {name} = {}", clean(&value.to_string()))?;
                }
            }
        }
        Ok(())
    }
}
