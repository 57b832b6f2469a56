//! The plain values from which reports are made.

use crate::choice::{Choice, Sent};
use crate::events::{Event, Events};
use serde::Serialize;
use serde_json::{Value, json};

/// A failure as reports show it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Failure {
    /// Short name: number, property and fingerprint.
    pub name: String,
    /// The checker that failed.
    pub checker: String,
    /// The property that does not hold.
    pub property: String,
    /// The first line of the checker's message.
    pub message: String,
    /// Why a specification refuses the step, or the end of a node's log, in lines that keep their layout.
    pub reasons: Vec<String>,
    /// The fingerprint, 16 hex digits.
    pub fingerprint: String,
    /// The cause, in one word.
    pub class: String,
    /// The evidence for the cause.
    pub evidence: String,
    /// Whether the regression corpus records it.
    pub known: bool,
    /// The open bug that excuses it.
    pub bug: Option<String>,
    /// How it differs from an open bug that has its property.
    pub unlike: Option<String>,
    /// What the base build does with its schedule.
    pub base: Option<String>,
    /// For each node of servers, its role and its host name. A node without either has an empty text.
    pub roles: Vec<String>,
    /// Target and version.
    pub target: String,
    /// Version and commit of misrule.
    pub build: String,
    /// Contract of the run.
    pub contract: String,
    /// Settings, defaults included.
    pub settings: Vec<(String, String)>,
    /// The settings that minimizing changed: name, value before, value after.
    pub shrunk: Vec<[String; 3]>,
    /// The unusual values that its execution drew, such as `nodes=5`.
    #[serde(skip)]
    pub settings_drawn: Vec<String>,
    /// The drawn values that the failure needs, if the minimizer has tried them all.
    #[serde(skip)]
    pub settings_needed: Option<Vec<String>>,
    /// The usual value of each drawn setting.
    #[serde(skip)]
    pub settings_usual: Vec<(String, String)>,
    /// Whether the target's nodes are programs that run as child processes.
    #[serde(skip)]
    pub starts_programs: bool,
    /// The seed of the target's own random draws.
    #[serde(skip)]
    pub seed: u64,
    /// How many nodes there are.
    pub nodes: u8,
    /// The length of the execution that found it.
    pub steps_found: usize,
    /// Executions that minimizing took.
    pub executions_minimize: u64,
    /// Whether no single choice can be left out.
    pub minimal: bool,
    /// How many replays reproduced it, and how many ran.
    pub replayed: (u32, u32),
    /// The steps of the minimized schedule, the start first.
    #[serde(skip)]
    pub steps: Vec<Step>,
    /// The number of the step that violates.
    pub violates: Option<usize>,
    /// Commands to paste, each with what it does.
    pub commands: Vec<(String, String)>,
    /// What the property promises, in one sentence; empty if the target does not say.
    pub meaning: String,
    /// Why it failed.
    pub explanation: Explanation,
}

/// Why a failure happened, as far as it can be derived from its schedule and replays of variants.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Explanation {
    /// The numbers of the steps that matter most, in order; the violating one is the last.
    pub steps: Vec<usize>,
    /// The fields that the violation is about, with their nodes: `n2.log`.
    pub fields: Vec<String>,
    /// For a panic, the numbers of the requests that led to it.
    pub requests: Vec<usize>,
    /// The message that was taken after a newer one of its link.
    pub late: Option<Late>,
    /// A schedule that differs in one place and does not fail.
    pub passing: Option<Passing>,
    /// The faults that the failure needs, a phrase each: `a link that reorders (n3->n2)`.
    pub needs: Vec<String>,
}

/// A message that was overtaken.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Late {
    /// The step that sent it.
    pub sent: usize,
    /// The step that took it.
    pub taken: usize,
    /// The step that took the newer message.
    pub newer_taken: usize,
    /// Its name, `AcceptSync@7`, and that of the newer one.
    pub names: [String; 2],
    /// The parts in which the two differ: name, value in the late one, value in the newer one.
    pub differs: Vec<[String; 3]>,
}

/// The nearest schedule that passes: it was replayed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Passing {
    /// What is different, as a sentence: `n2 gets AcceptSync@7 before step 17`.
    pub change: String,
    /// The steps from the first that differs, with numbers of their own trace.
    #[serde(skip)]
    pub steps: Vec<Step>,
}

/// One step of a trace.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, each read alone")]
pub struct Step {
    /// Its number; 0 is the start.
    pub number: usize,
    /// The node at which the step happened, counted from 0.
    pub node: Option<u8>,
    /// The choice as a line of a schedule, for display.
    pub choice: String,
    /// The choice itself. The start, a model's actions and the steps of a `trace.jsonl` have only their text.
    #[serde(skip)]
    pub typed: Option<Choice>,
    /// The [label](Self::labelled) of its message.
    #[serde(skip)]
    pub label: Option<String>,
    /// Input, sends, disk operations and draws, a line each.
    pub effects: Vec<String>,
    /// Fields of the implementation that changed.
    pub changes: Vec<Field>,
    /// Fields of the model that changed.
    pub model: Vec<Field>,
    /// Lines that the target logged.
    pub log: Vec<String>,
    /// The lines of the log that tell how an earlier choice, such as a preemption, has taken effect.
    #[serde(skip)]
    pub struck: Vec<String>,
    /// The messages that it put onto links, in order.
    pub sent: Vec<Message>,
    /// The kind of each of those.
    #[serde(skip)]
    pub sent_kinds: Vec<&'static str>,
    /// The message that the choice was about, and what became of it.
    pub taken: Option<(Message, MessageOutcome)>,
    /// Whether the step belongs to a recovery. Such steps are computed, and have no line in the schedule.
    pub recovery: bool,
    /// Whether the node crashed before the step ended.
    #[serde(skip)]
    pub is_cut_by_crash: bool,
    /// Whether the first node is called `n0`, and not `n1`.
    #[serde(skip)]
    pub from_n0: bool,
    /// Whether the step's row lists the replies to clients. Servers need that, because none of their fields
    /// shows a reply.
    #[serde(skip)]
    pub shows_answers: bool,
    /// What happened inside the step, if the nodes are servers.
    #[serde(skip)]
    pub events: Option<Events>,
}

impl Step {
    /// The number in the name of a node.
    pub(crate) fn number_of(&self, node: u8) -> u32 {
        u32::from(node) + u32::from(!self.from_n0)
    }

    /// The name of a node: `n1`.
    pub(crate) fn name_of(&self, node: u8) -> String {
        format!("n{}", self.number_of(node))
    }

    /// The name of the step's node, such as `n1`, or `-` if it has none.
    pub fn place(&self) -> String {
        self.node.map_or_else(|| "-".to_owned(), |node| self.name_of(node))
    }

    /// The choice as tables show it: a step of a recovery is marked with `~`, and a label follows.
    pub fn shown_choice(&self) -> String {
        let label = self.label.as_ref().map_or_else(String::new, |label| format!(" ({label})"));
        format!("{}{}{label}", if self.recovery { "~ " } else { "" }, self.choice)
    }

    /// Names the step's message by the label in `effect`, if there is one. Packets of a tokio service have
    /// labels: `got 1->2 kv.Store/Put (48 bytes), port 32769 to 7000`. The label is parsed, because traces
    /// keep messages only as text.
    #[must_use]
    pub fn labelled(mut self, effect: Option<&String>) -> Self {
        let label = effect.and_then(|effect| {
            let (text, _) = effect.splitn(3, ' ').nth(2)?.rsplit_once(" bytes), port ")?;
            text.rsplit_once(" (").map(|(label, _)| label).filter(|label| !label.contains('"'))
        });
        if let Some(label) = label
            && let Some(sent) = self.typed.as_mut().and_then(Choice::message_mut)
        {
            label.clone_into(&mut sent.kind);
            self.label = Some(label.to_owned());
        }
        self
    }

    /// The step as a line of `trace.jsonl` and in the output of `--json`. A node has the number of its name
    /// there.
    pub fn json(&self) -> Value {
        let fields = |fields: &[Field]| -> Value {
            let one =
                |field: &Field| json!({ "field": field.name, "before": field.before, "after": field.after });
            fields.iter().map(one).collect()
        };
        let mut object = json!({
            "step": self.number,
            "node": self.node.map(|node| self.number_of(node)),
            "choice": self.choice,
            "recovery": self.recovery,
            "effects": self.effects,
            "changes": fields(&self.changes),
            "model": fields(&self.model),
        });
        if let Some(events) = &self.events {
            object["events"] = events.list.iter().map(Event::json).collect();
            object["events_omitted"] = events.omitted.into();
        }
        object
    }

    pub(crate) fn is_start(&self) -> bool {
        self.number == 0
    }

    /// The message that it delivers, drops or duplicates.
    pub fn message(&self) -> Option<&Sent> {
        self.typed.as_ref()?.message()
    }
}

impl Failure {
    /// The length of the schedule in words, with the length of its liveness phase if it has one.
    pub(crate) fn size(&self) -> String {
        let steps = self.scheduled_steps();
        let size = if steps == 1 { "1 step".to_owned() } else { format!("{steps} steps") };
        match self.steps.iter().rfind(|step| step.recovery) {
            Some(last) => format!("{size} and {} of the liveness phase", last.number - steps),
            None => size,
        }
    }

    /// The step with this number.
    pub(crate) fn step(&self, number: usize) -> Option<&Step> {
        self.steps.binary_search_by_key(&number, |step| step.number).ok().map(|at| &self.steps[at])
    }

    /// The step that sent the message of `step`.
    pub(crate) fn sender(&self, step: &Step) -> Option<&Step> {
        self.step(step.message()?.step.filter(|sent| *sent < step.number)?)
    }

    /// The number of steps that have a line in the schedule.
    pub(crate) fn scheduled_steps(&self) -> usize {
        self.steps.iter().rfind(|step| !step.recovery).map_or(0, |step| step.number)
    }
}

/// A message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Message {
    /// Sender, counted from 0.
    pub from: u8,
    /// Receiver.
    pub to: u8,
    /// Identifies the message on its link.
    pub number: u64,
}

/// What happened to a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum MessageOutcome {
    /// It was handed to its receiver.
    Delivered,
    /// It was lost by a choice.
    Dropped,
    /// It was copied, and is still in flight.
    Copied,
}

/// A field that changed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Field {
    /// The field, with its node.
    pub name: String,
    /// Before; empty when it was not there.
    pub before: String,
    /// After.
    pub after: String,
}

impl Field {
    /// A field that changed from `before` to `after`.
    pub fn new(name: impl Into<String>, before: impl Into<String>, after: impl Into<String>) -> Self {
        Self { name: name.into(), before: before.into(), after: after.into() }
    }
}

#[cfg(test)]
mod tests {
    use super::{Choice, Step};
    use crate::choice::sent;
    use crate::words::event;

    #[test]
    fn a_label_stands_for_the_kind_except_in_the_schedule_line() {
        let (choice, typed) =
            ("deliver 1->2 Data@7".to_owned(), Some(Choice::Deliver(sent(0, 1, "Data", 7))));
        let plain = Step { choice, typed, ..Step::default() };
        let with = |effect: &str| plain.clone().labelled(Some(&effect.to_owned()));
        let step = with("got 1->2 reply to GET /a (b) (9 bytes), port 80 to 32769");
        assert_eq!(event(&step), "gets reply to GET /a (b)@7 from n1");
        assert_eq!(step.shown_choice(), "deliver 1->2 Data@7 (reply to GET /a (b))");
        assert_eq!(step.json()["choice"], "deliver 1->2 Data@7");
        assert_eq!(with("got 1->2 Data \"PUT k0\"... (99 bytes), port 80 to 32769"), plain);
    }
}
