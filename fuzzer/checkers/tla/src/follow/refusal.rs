//! Why the specification does not allow a step or a state.

use super::Stop;
use super::mapping::{Input, Mapping};
use crate::error::{Place, Span};
use crate::eval::{Context, FalseFormula, Machine, Path, Probe, SHOWN, StepRules, with_values};
use crate::spec::Spec;
use crate::syntax::Name;
use crate::value::{State, Value};
use std::cmp::Reverse;
use std::fmt::{self, Write};
use std::rc::Rc;

/// The fuel for an explanation, which evaluates more than the step did.
const FUEL: i64 = 4 * super::STEP_FUEL;

/// A formula that is false where the execution needs it to be true.
#[derive(Clone, Debug)]
pub struct Refusal {
    /// The action that got furthest.
    pub action: Option<String>,
    /// The definition that contains the conjunct.
    pub definition: String,
    /// The invariant or the property, if the step itself was allowed.
    pub invariant: Option<String>,
    /// Whether `invariant` names a property.
    pub is_property: bool,
    /// The key of the copy, if the mapping has `Copies`.
    pub copy: Option<String>,
    /// The position of the false conjunct.
    pub place: Place,
    /// Its text, on one line.
    pub conjunct: String,
    /// Its operands, with their values.
    pub sides: Vec<(String, String)>,
    /// The parameters and bound names in it, with their values.
    pub bindings: Vec<(String, String)>,
    /// The conjunct, or its whole guard, as a self-contained formula for the root module. `None` if it needs
    /// more than `state` to be evaluated there.
    pub closed: Option<String>,
    /// Further lines of explanation: the other disjuncts, the enclosing guard, or another possible cause.
    pub context: Vec<String>,
    /// The state in which it is false.
    pub state: State,
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&self.invariant, &self.action) {
            (Some(property), _) if self.is_property => write!(f, "the property {property} is false")?,
            (Some(invariant), _) => write!(f, "the invariant {invariant} is false")?,
            (None, Some(action)) => {
                write!(f, "the specification does not allow this step; {action} got furthest")?;
            }
            (None, None) => write!(f, "the specification does not allow this step")?,
        }
        self.copy.iter().try_for_each(|key| write!(f, " (copy {key})"))?;
        write!(f, "\n{}, in {}, is false: {}", self.place, self.definition, self.conjunct)?;
        self.values().try_for_each(|value| write!(f, "\n  {value}"))?;
        self.context.iter().try_for_each(|line| write!(f, "\n{line}"))
    }
}

impl Refusal {
    /// The operands and bindings, each formatted like `x is 1`.
    fn values(&self) -> impl Iterator<Item = String> {
        let others = self.bindings.iter().filter(|(name, _)| self.sides.iter().all(|(side, _)| side != name));
        self.sides
            .iter()
            .chain(others)
            .filter(|(text, value)| text != value)
            .map(|(text, value)| format!("{text} is {value}"))
    }

    /// Formats the refusal on one line, as context for another refusal.
    fn as_context(&self, what: &str) -> String {
        let sides = self
            .sides
            .iter()
            .filter(|(text, value)| text != value)
            .map(|(text, value)| format!("{text} is {value}"));
        let parts: Vec<_> =
            std::iter::once(format!("{what} at {}: {}", self.place, self.conjunct)).chain(sides).collect();
        parts.join("; ")
    }
}

/// Joins source text into one line, and drops line comments.
fn one_line(text: &str) -> String {
    let code = text.lines().map(|line| {
        line.split_once("\\*")
            .filter(|(code, _)| code.matches('"').count() % 2 == 0)
            .map_or(line, |(code, _)| code)
    });
    let line = code
        .flat_map(str::split_whitespace)
        .collect::<Vec<_>>()
        .join(" ")
        .replace(char::is_control, "\u{fffd}");
    line.char_indices().nth(SHOWN).map_or_else(|| line.clone(), |(end, _)| format!("{} ...", &line[..end]))
}

impl Spec {
    fn closed(&self, miss: &FalseFormula, names: &[(&str, &Value)]) -> Option<String> {
        let is_visible = miss.is_closed
            && self.extended.contains(&miss.span.file)
            && names.iter().all(|(name, _)| *name != "@" && !self.defines(name));
        let mut text = is_visible.then(String::new)?;
        for (name, value) in names {
            write!(text, "{} {name} == {value}", if text.is_empty() { "LET" } else { "\n   " }).ok()?;
        }
        // Keep the indentation, because bulleted conjuncts depend on their columns.
        let indent = " ".repeat(self.sources().place(miss.span).column as usize - 1);
        Some(format!(
            "{text}{}\n{indent}{}",
            if names.is_empty() { "" } else { " IN" },
            self.sources().text(miss.span)
        ))
    }

    pub(crate) fn refusal(&self, miss: &FalseFormula, key: Option<&Value>) -> Refusal {
        let sources = self.sources();
        let mut names: Vec<(&str, &Value)> = Vec::new();
        for (span, value) in &miss.bindings {
            if names.iter().all(|(name, _)| *name != sources.text(*span)) {
                names.push((sources.text(*span), value));
            }
        }
        let encloses = |span: Span| {
            span.file == miss.span.file && span.start <= miss.span.start && miss.span.end <= span.end
        };
        let around = self
            .program
            .definitions
            .iter()
            .filter(|definition| !definition.name.is_empty() && encloses(definition.span));
        let guard = miss.guard.as_ref().map(|guard| self.refusal(guard, None));
        let disjuncts = miss
            .disjuncts
            .iter()
            .map(|other| self.refusal(other, None).as_context("also false: the disjunct"));
        Refusal {
            context: disjuncts
                .chain(guard.iter().map(|guard| guard.as_context("also false: the guard")))
                .collect(),
            action: miss.path.last.map(|label| self.labels()[usize::from(label)].name.clone()),
            definition: around
                .min_by_key(|definition| definition.span.start)
                .map_or("the module", |definition| &definition.name)
                .to_owned(),
            invariant: None,
            is_property: false,
            copy: key.map(|key| key.brief(SHOWN)),
            place: sources.place(miss.span),
            conjunct: one_line(sources.text(miss.span)),
            sides: miss
                .sides
                .iter()
                .map(|(span, value)| (one_line(sources.text(*span)), value.brief(SHOWN)))
                .collect(),
            bindings: names.iter().map(|(name, value)| ((*name).to_owned(), value.brief(SHOWN))).collect(),
            closed: guard.and_then(|guard| guard.closed).or_else(|| self.closed(miss, &names)),
            state: Rc::clone(&miss.path.state),
        }
    }
}

impl Mapping {
    /// Reports a false invariant, with a caveat if the state violates a `CONSTRAINT`. Invariants written for
    /// TLC may rely on such bounds, but executions do not respect them.
    pub(super) fn unless_beyond_bounds(&self, mut refusal: Refusal, state: &Context<'_>) -> Stop {
        let config = self.spec.config();
        let is_broken = |name: &&Name| {
            self.spec.named(name).and_then(|constraint| state.truth(constraint, None)) == Ok(false)
        };
        if let Some(Name { text, .. }) = config.constraints.iter().find(is_broken) {
            if let Some(set) = config
                .constants
                .iter()
                .map(|constant| &*constant.name.text)
                .find(|name| ["Nat", "Int", "Seq"].contains(name))
            {
                return Stop::Inconclusive(format!(
                    "an invariant is false beyond CONSTRAINT {text}; \
                     remove the replacement of {set} from the configuration"
                ));
            }
            refusal.context.push(format!(
                "this state is beyond CONSTRAINT {text}: check that the invariant does not assume that bound"
            ));
        }
        Stop::Invariant(Box::new(refusal))
    }

    /// If only a property `[][A]_v` forbids the step, returns its name and its false part.
    pub(super) fn broken_property(
        &self,
        candidates: &[Path],
        input: Input<'_>,
    ) -> Option<(&str, FalseFormula)> {
        let is_allowed = |machine: &Machine<'_>| {
            let reached = self.successors(machine, candidates, input).ok()?.all;
            Some(reached.iter().any(|path| self.agrees(machine, path, input) == Ok(true)))
        };
        let with_rules = |count: usize| {
            let mut machine = self.machine(FUEL);
            machine.table = None;
            machine.rules = machine.rules.map(|rules| StepRules { steps: &rules.steps[..count], ..rules });
            machine
        };
        if self.rules.steps.is_empty() || !is_allowed(&with_rules(0))? {
            return None;
        }
        let count =
            (1..=self.rules.steps.len()).find(|count| is_allowed(&with_rules(*count)) == Some(false))?;
        let [from, to] = self.rules.broken.take()?;
        let machine = self.machine(FUEL);
        let step = machine.between(&from, &to);
        let place = (0..count).rev().find(|place| step.allows(&self.rules.steps[*place]) == Ok(false))?;
        let mut miss = step.blame_along(&self.rules.steps[place]).ok()?;
        miss.path = to;
        miss.is_closed = false;
        Some((&self.rules.names[place], miss))
    }

    /// The one false guard without which the step would be allowed.
    fn only_obstacle(&self, candidates: &[Path], input: Input<'_>) -> Option<Rc<FalseFormula>> {
        let probe = Probe::waiving();
        let mut machine = self.machine(FUEL);
        machine.probe = Some(&probe);
        let reached = self.successors(&machine, candidates, input).ok()?.all;
        let agreeing = reached.into_iter().filter(|path| self.agrees(&machine, path, input) == Ok(true));
        agreeing.min_by_key(|path| path.labels.iter().count())?.waived
    }

    /// Why no candidate allows a step.
    pub(super) fn explain(&self, candidates: &[Path], input: Input<'_>) -> Rc<FalseFormula> {
        let probe = Probe::default();
        let mut machine = self.machine(FUEL);
        machine.probe = Some(&probe);
        let reached = self.successors(&machine, candidates, input).map_or_default(|paths| paths.all);
        let disagreement = |path: Path| {
            let agrees = self.agrees.as_ref()?;
            let steps = path.progress;
            let miss = with_values(input.arguments(), |env| {
                machine.at(&Path { progress: 0, ..path }).blame(agrees, env)
            });
            Some(((miss.path.progress, Reverse(steps)), miss))
        };
        let furthest = probe.furthest.take();
        match reached.into_iter().filter_map(disagreement).rev().max_by_key(|(rank, _)| *rank) {
            Some((_, miss)) => self.only_obstacle(candidates, input).unwrap_or_else(|| Rc::new(miss)),
            None => furthest.unwrap_or_else(|| {
                let span = self.spec.operators.get("Step").map_or(self.spec.title, |step| step.call.span);
                Rc::new(FalseFormula::bare(span, candidates[0].clone()))
            }),
        }
    }
}
