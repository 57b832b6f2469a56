//! Writes a followed execution as a TLA+ module and a configuration, so that TLC can confirm misrule's
//! result.
//!
//! The module steps through the recorded states by itself. Each claim is an invariant, so TLC names the one
//! that is false. A step is checked with `ENABLED`, which lets the action assign the `Frozen` variables
//! freely.

mod constants;

use crate::Recorded;
use misrule_tla::{Error, Follower, Following, Refusal, Sources, Span, Spec, Stage, Stop};
use std::fmt::Write;
use std::rc::Rc;

/// TLC only parses the mapping. It evaluates none of these.
const MISRULE: &str = r"---- MODULE Misrule ----
\* Placeholders that let TLC parse a mapping. In misrule, these operators are built in.
Skip == TRUE
Repeat(A) == A
Each(sequence, A(_)) == A(sequence[1])
Deviation(name, A) == A
====
";

/// The files with which TLC checks an execution, and what that check shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Export {
    /// The name of the module to check.
    pub module: String,
    /// The name and the text of each file.
    pub files: Vec<(String, String)>,
    /// The number of states in the behavior, intermediate ones included.
    pub states: usize,
    /// The claims that TLC confirms if it finds no error, a sentence each.
    pub claims: Vec<String>,
    /// The assumptions that TLC does not check, a sentence each.
    pub assumptions: Vec<String>,
}

/// Follows the records until the specification stops, and exports that behavior. Returns `None` if no copy of
/// the specification started.
///
/// # Errors
/// The mapping has an error.
pub fn export(spec: &Rc<Spec>, records: &[Recorded]) -> Result<Option<Export>, Error> {
    let mut follower = Follower::new(Rc::clone(spec), &Following { record: true, ..Following::default() })?;
    let stop = records.iter().try_for_each(|step| follower.step(&step.record));
    let stop = match stop.and_then(|()| follower.finish()) {
        Err(Stop::Error(error)) => return Err(error),
        outcome => outcome.err(),
    };
    let behavior = follower.behavior();
    let sources = spec.sources();
    let (parsed, _) = sources.parse().map_err(|problem| sources.locate(&problem))?;
    let writer = Writer {
        spec,
        words: sources.words(&parsed),
        follower: &follower,
        behavior: &behavior,
        stop: stop.as_ref(),
    };
    Ok((!behavior.is_empty()).then(|| writer.export()))
}

struct Writer<'a> {
    spec: &'a Spec,
    /// The identifiers and strings of all modules, in TLC's order.
    words: Vec<String>,
    follower: &'a Follower,
    behavior: &'a [Stage],
    stop: Option<&'a Stop>,
}

/// An invariant of the written module.
struct Claim {
    name: &'static str,
    sentence: String,
    definition: String,
}

impl Writer<'_> {
    fn export(&self) -> Export {
        let sources = self.spec.sources();
        let own =
            sources.files().iter().zip(0..).filter(|(file, at)| !file.built_in && *at != Sources::CONFIG);
        let mut files: Vec<_> = own.map(|(file, _)| (file.name.clone(), file.text.clone())).collect();
        let root = files[0].0.rsplit_once('.').map_or(&*files[0].0, |(stem, _)| stem).to_owned();
        files[0].0 = format!("{root}.tla");
        let has = |files: &[(String, String)], module: &str| {
            files.iter().any(|(name, _)| name.eq_ignore_ascii_case(&format!("{module}.tla")))
        };
        if !has(&files, "Misrule") {
            files.push(("Misrule.tla".to_owned(), MISRULE.to_owned()));
        }
        let mut module = format!("{root}Behavior");
        while has(&files, &module) {
            module.push('_');
        }
        let (claims, assumptions) = self.claims();
        let mut body = self.steps();
        for Claim { sentence, definition, .. } in &claims {
            let _ = write!(body, "\n\\* {sentence}\n{definition}\n");
        }
        let declared = constants::undeclared(self.spec, &body);
        let mut text = format!("---- MODULE {module} ----\n");
        text += "\\* Written by misrule. If TLC finds no error, the claims at the end are true.\n";
        for assumption in &assumptions {
            let _ = writeln!(text, "\\* {assumption}");
        }
        let _ = writeln!(text, "EXTENDS {root}, Integers, TLC");
        let _ = writeln!(text, "CONSTANTS {}", [&[constants::ORDER], &declared[..]].concat().join(", "));
        let _ = write!(text, "VARIABLE MisruleAt\n\n{body}====\n");
        let mut config =
            constants::section(self.spec, &declared, &self.words) + "INIT MisruleInit\nNEXT MisruleNext\n";
        for claim in &claims {
            let _ = writeln!(config, "INVARIANT {}", claim.name);
        }
        files.extend([(format!("{module}.tla"), text), (format!("{module}.cfg"), config)]);
        let claims = claims.into_iter().map(|claim| claim.sentence).collect();
        Export { module, files, states: self.behavior.len(), claims, assumptions }
    }

    /// A formula of the specification. It must start a line, since its lists are aligned for that.
    fn quoted(&self, span: Span) -> String {
        let sources = self.spec.sources();
        let indent = if span.file == Sources::CONFIG { 2 } else { sources.place(span).column as usize - 1 };
        " ".repeat(indent) + sources.text(span)
    }

    /// The states, the rule that leads to each, and the specification that walks through them.
    fn steps(&self) -> String {
        let variables = self.spec.variables();
        let last = self.behavior.len();
        let mut text = "\\* The variables that change in each state. The first state has all.\n".to_owned();
        text += "MisruleChanges == <<\n";
        for (at, stage) in self.behavior.iter().enumerate() {
            let is_new =
                |index: &usize| at == 0 || self.behavior[at - 1].state[*index] != stage.state[*index];
            // SANY warns of a record's field that is named like a variable.
            let field = |index: usize| format!("\"{}\" :> {}", variables[index], stage.state[index]);
            let fields: Vec<String> = (0..variables.len()).filter(is_new).map(field).collect();
            let record = if fields.is_empty() { "<<>>".to_owned() } else { fields.join(" @@\n  ") };
            let _ = writeln!(text, "  \\* {}\n  {record}{}", at + 1, if at + 1 < last { "," } else { "" });
        }
        text += ">>\n\n\\* The action that leads to each state.\nMisruleDeviation(MisruleName) == TRUE\n";
        let next = self.spec.written().next.map(|span| self.quoted(span));
        let _ = writeln!(text, "MisruleAnyAction ==\n{}", next.as_deref().unwrap_or("FALSE"));
        text += "MisruleRule(MisruleK) ==\n  CASE MisruleK = 1 -> FALSE\n";
        for at in 1..last {
            let _ = writeln!(text, "    [] MisruleK = {} -> {}", at + 1, self.rule(at));
        }
        text +=
            "\nMisruleValue(MisruleName, MisruleOld) ==\n  LET MisruleNew == MisruleChanges[MisruleAt + 1]\n";
        text += "  IN IF MisruleName \\in DOMAIN MisruleNew THEN MisruleNew[MisruleName] ELSE MisruleOld\n";
        text += "MisruleInit ==\n  /\\ MisruleAt = 1\n";
        for name in variables {
            let _ = writeln!(text, "  /\\ {name} = MisruleChanges[1].{name}");
        }
        let _ = writeln!(text, "MisruleNext ==\n  IF MisruleAt = {last}");
        let _ = writeln!(
            text,
            "  THEN UNCHANGED <<{}>>",
            [&["MisruleAt".to_owned()], variables].concat().join(", ")
        );
        text += "  ELSE /\\ MisruleAt' = MisruleAt + 1\n";
        for name in variables {
            let _ = writeln!(text, "       /\\ {name}' = MisruleValue(\"{name}\", {name})");
        }
        text
    }

    fn deviation(&self, stage: &Stage) -> Option<&str> {
        let mut labels = stage.labels.iter().map(|at| &self.spec.labels()[*at]);
        labels.find(|label| label.deviation).map(|label| label.name.as_str())
    }

    /// The action that leads to a state, on one line.
    fn rule(&self, at: usize) -> String {
        let stage = &self.behavior[at];
        if let Some(name) = self.deviation(stage) {
            format!("MisruleDeviation({})", self.spec.string(name))
        } else if !stage.calls.is_empty() {
            stage.calls.join(" /\\ ")
        } else if stage.state == self.behavior[at - 1].state {
            format!("UNCHANGED <<{}>>", self.spec.variables().join(", "))
        } else {
            "MisruleAnyAction".to_owned()
        }
    }

    fn claims(&self) -> (Vec<Claim>, Vec<String>) {
        let mut claims = Vec::new();
        let mut assumptions = Vec::new();
        let conjunction = |spans: &[Span]| match spans {
            [name] if name.file == Sources::CONFIG => self.quoted(*name),
            _ => spans
                .iter()
                .map(|span| format!("(\n{})", self.quoted(*span)))
                .collect::<Vec<_>>()
                .join(" /\\ "),
        };
        match self.spec.written().init.as_deref().map(conjunction) {
            Some(init) => claims.push(Claim {
                name: "MisruleStarts",
                sentence: "The first state is an initial state.".to_owned(),
                definition: format!("MisruleStarts == MisruleAt = 1 => (\n{init})"),
            }),
            None => assumptions.push(
                "The first state is not checked: misrule cannot name the initial predicate.".to_owned(),
            ),
        }
        claims.push(self.follows());
        let deviations = self.behavior.iter().filter(|stage| self.deviation(stage).is_some()).count();
        if deviations > 0 {
            assumptions.push(format!("Deviations are taken as given: {deviations} of the steps."));
        }
        if self.follower.has_copies() {
            assumptions.push("The behavior is that of one copy of the specification.".to_owned());
        }
        match self.stop {
            Some(Stop::Refused(refusal) | Stop::Invariant(refusal)) => {
                match self.stops(refusal) {
                    Some(claim) => claims.push(claim),
                    None => assumptions.push(format!(
                        "The conjunct at {} is not checked: it is no predicate of one state.",
                        refusal.place
                    )),
                }
                assumptions
                    .push("TLC checks this behavior only, not that every other choice fails too.".to_owned());
            }
            Some(_) => {
                assumptions.push("The behavior ends where the execution became inconclusive.".to_owned());
            }
            None => {}
        }
        (claims, assumptions)
    }

    fn follows(&self) -> Claim {
        let last = self.behavior.len();
        let mut definition = format!("MisruleFollows == MisruleAt < {last} => ENABLED (\n");
        for name in self.spec.variables() {
            let assignment = format!("{name}' = MisruleValue(\"{name}\", {name})");
            let _ = if self.follower.has_frozen() {
                writeln!(definition, "  /\\ IF \"{name}\" \\in Frozen THEN TRUE ELSE {assignment}")
            } else {
                writeln!(definition, "  /\\ {assignment}")
            };
        }
        definition += "  /\\ MisruleRule(MisruleAt + 1))";
        let sentence = "Each step is an action, stuttering or a deviation.".to_owned();
        Claim { name: "MisruleFollows", sentence, definition }
    }

    fn stops(&self, refusal: &Refusal) -> Option<Claim> {
        let (sentence, predicate) = match refusal.invariant.as_ref().filter(|_| !refusal.is_property) {
            Some(name) => (format!("The last state violates {name}."), name),
            None => (
                format!("The conjunct at {} is false in the last state.", refusal.place),
                refusal.closed.as_ref()?,
            ),
        };
        let definition = format!("MisruleStops == MisruleAt = {} => ~(\n{predicate}\n)", self.behavior.len());
        Some(Claim { name: "MisruleStops", sentence, definition })
    }
}
