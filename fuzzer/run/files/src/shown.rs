//! Traces and failures as reports show them.

use crate::schedules::Loaded;
use misrule_engine::explain::{self, Change as Differs};
use misrule_engine::{Class, Replay, Source, Trace, classify};
use misrule_host::deadline::{Deadline, EXPLAIN_FOR};
use misrule_host::files::quoted;
use misrule_report::{self as report, Field, Message, MessageOutcome, Step, words};
use misrule_world::inspect::{Event, EventKind, Events, Outcome};
use misrule_world::text::choice_line;
use misrule_world::{Change, Choice, MessageId, Numbering, Run, Setup, Target, Violation, Vocabulary};
use std::collections::BTreeMap;

/// The steps of a trace, the start first.
pub fn steps(trace: &Trace, target: &Target, vocabulary: &Vocabulary) -> Vec<Step> {
    let all = trace.steps.iter().enumerate();
    let mut steps: Vec<Step> = all.map(|(number, step)| one(number, step, target, vocabulary)).collect();
    number_namesakes(trace, &mut steps);
    steps
}

/// Gives their places to messages that would have one name, so that a reader sees their order.
fn number_namesakes(trace: &Trace, steps: &mut [Step]) {
    let mut namesakes: BTreeMap<_, Vec<(usize, MessageId)>> = BTreeMap::new();
    for (at, step) in steps.iter().enumerate() {
        if let Some((sent, id)) = step.message().zip(trace.steps[at].choice.and_then(|it| it.message())) {
            namesakes.entry((id.from, id.to, sent.name())).or_default().push((at, id));
        }
    }
    let are_several = |group: &Vec<(usize, MessageId)>| group.iter().any(|(_, id)| *id != group[0].1);
    for (at, id) in namesakes.into_values().filter(are_several).flatten() {
        let Some(sent) = steps[at].typed.as_mut().and_then(report::Choice::message_mut) else { continue };
        let batch = sent.step.and_then(|sender| trace.steps.get(sender)).map_or_default(|it| &it.sent[..]);
        let mut alike = batch.iter().filter(|it| (it.from, it.to, it.kind) == (id.from, id.to, id.kind));
        sent.place = alike.position(|it| *it == id).map(|place| place + 1);
    }
}

/// One step.
pub fn one(number: usize, step: &misrule_engine::Step, target: &Target, vocabulary: &Vocabulary) -> Step {
    let capabilities = target.capabilities();
    let told = &step.details;
    let numbering = vocabulary.numbering;
    let changes = match told.node {
        // The fields of a cluster already contain their nodes' names.
        _ if capabilities.is_of_servers => told.changes.iter().map(|change| field(None, change)).collect(),
        Some(node) => told.changes.iter().map(|change| field(Some(numbering.name(node)), change)).collect(),
        None => start(&told.changes, numbering),
    };
    let is_wait = step.choice.is_some_and(|choice| capabilities.is_wait(choice));
    Step {
        number,
        node: told.node.or(step.choice.and_then(|choice| choice.node())).filter(|_| !is_wait),
        choice: step.choice.map_or_else(|| "start".to_owned(), |made| choice(made, step.sent_at, vocabulary)),
        typed: step
            .choice
            .map(|made| misrule_host::choices::named(made, step.sent_at, capabilities, vocabulary)),
        label: None,
        effects: told.effects.clone(),
        changes,
        model: told.model.iter().map(|change| field(None, change)).collect(),
        log: told.log.clone(),
        struck: told.log.iter().filter(|it| misrule_world::log::is_of_choice(it)).cloned().collect(),
        sent: step.sent.iter().copied().map(message).collect(),
        sent_kinds: step.sent.iter().map_while(|id| vocabulary.kind_name(id.kind)).collect(),
        taken: step.choice.and_then(taken),
        recovery: step.recovery,
        is_cut_by_crash: step.is_cut_by_crash,
        from_n0: numbering == Numbering::FromZero,
        shows_answers: capabilities.has_waits,
        events: step.events.as_ref().map(events),
    }
    .labelled(told.effects.first())
}

fn events(Events { until, list, omitted, .. }: &Events) -> report::Events {
    report::Events {
        until: until.as_millis() as u64,
        list: list.iter().map(event).collect(),
        omitted: *omitted,
    }
}

fn event(Event { time, node, kind }: &Event) -> report::Event {
    use report::EventKind as Shown;
    let kind = match kind.clone() {
        EventKind::Disk(operation) => Shown::Disk(operation),
        EventKind::Asked { call, keys, text } => Shown::Asked { call: call.to_string(), keys, text },
        EventKind::Ended { call, outcome, value } => {
            let outcome = match outcome {
                Outcome::Ok => report::Outcome::Ok,
                Outcome::Missing => report::Outcome::Missing,
                Outcome::Mismatch => report::Outcome::Mismatch,
                Outcome::Failed => report::Outcome::Failed,
                Outcome::Unknown => report::Outcome::Unknown,
            };
            Shown::Ended { call: call.to_string(), outcome, value }
        }
        EventKind::Rejected(call) => Shown::Rejected(call.to_string()),
        EventKind::Started => Shown::Started,
        EventKind::Crashed => Shown::Crashed,
        EventKind::Held { function, hold } => Shown::Held { function, milliseconds: hold.as_millis() as u64 },
        EventKind::Killed => Shown::Killed,
        EventKind::Reported(text) => Shown::Reported(text),
    };
    report::Event { time: time.as_millis() as u64, node: *node, kind }
}

fn field(node: Option<String>, change: &Change) -> Field {
    let name = match node {
        Some(node) => of_node(&node, &change.field),
        None => change.field.clone(),
    };
    Field::new(name, change.before.clone(), change.after.clone())
}

/// Assigns the changes of step 0 to nodes. That step lists the views of all nodes in order, and each view
/// begins with the same field.
fn start(changes: &[Change], numbering: Numbering) -> Vec<Field> {
    let first = changes.first().map(|change| change.field.as_str());
    let mut node = 0;
    let mut fields = Vec::with_capacity(changes.len());
    for (at, change) in changes.iter().enumerate() {
        if at > 0 && Some(change.field.as_str()) == first {
            node += 1;
        }
        fields.push(field(Some(numbering.name(node)), change));
    }
    fields
}

/// The choice as a line of a schedule, where a message has the step that sent it in place of its count.
pub fn choice(choice: Choice, sent_at: Option<u32>, vocabulary: &Vocabulary) -> String {
    let line = choice_line(vocabulary, choice);
    match (sent_at, line.rsplit_once(' ')) {
        (Some(sent_at), Some((message, _))) => format!("{message}@{sent_at}"),
        _ => line,
    }
}

fn message(id: MessageId) -> Message {
    Message { from: id.from, to: id.to, number: u64::from(id.kind) << 32 | u64::from(id.count()) }
}

fn taken(choice: Choice) -> Option<(Message, MessageOutcome)> {
    let fate = match choice {
        Choice::Drop(_) => MessageOutcome::Dropped,
        Choice::Duplicate(_) => MessageOutcome::Copied,
        _ => MessageOutcome::Delivered,
    };
    choice.message().map(|id| (message(id), fate))
}

/// Splits a message after its first line. The rest explains a refusal, or is a node's log. The message of a
/// panic is not split.
pub fn split<'a>(checker: &str, message: &'a str) -> (&'a str, &'a str) {
    // This checker's message only repeats the property's name, which reports print before the first line.
    if checker == Source::ModelProperty.checker() && message.starts_with("the model's property ") {
        return ("the model violates this property", "");
    }
    let is_panic = [Source::Panic, Source::CheckerPanic].iter().any(|source| source.checker() == checker);
    message.split_once('\n').filter(|_| !is_panic).unwrap_or((message, ""))
}

/// The first line of what a violation says.
pub fn headline(violation: &Violation) -> &str {
    split(violation.checker, &violation.message).0
}

/// The lines after the [`headline`]. Tabs, which often indent stack traces, become spaces.
pub fn reasons(violation: &Violation) -> Vec<String> {
    split(violation.checker, &violation.message).1.lines().map(|line| line.replace('\t', "    ")).collect()
}

/// Formats a violation as the heading of a table of steps.
pub fn violation(violation: &Violation) -> String {
    report::terminal::violation(&violation.property, headline(violation))
        + &report::terminal::reasons(&reasons(violation))
}

/// The report of a replay, without cause or explanation. If nothing failed, it has only the steps and the
/// setup.
pub fn replayed(
    target: &Target,
    setup: &Setup,
    run: &dyn Run,
    seed: u64,
    replay: &Replay,
) -> report::Failure {
    let steps = steps(&replay.trace, target, run.vocabulary());
    let violation = replay.violation.as_ref();
    let text = |of: fn(&Violation) -> &str| violation.map_or_else(String::new, |found| of(found).to_owned());
    report::Failure {
        checker: text(|violation| violation.checker),
        property: text(|violation| &violation.property),
        message: text(headline),
        reasons: violation.map_or_default(reasons),
        starts_programs: target.capabilities().starts_programs,
        target: format!("{} {}", target.name, target.version),
        contract: setup.contract.to_string(),
        settings: setup.settings.iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect(),
        seed,
        nodes: run.enabled().nodes,
        roles: run.inspector().map_or_default(|servers| servers.roles()),
        violates: violation.and(steps.last()).map(|step| step.number),
        steps,
        ..report::Failure::default()
    }
}

/// The failure that the replay of a schedule shows.
pub fn failure(loaded: &mut Loaded<'_>, replay: &Replay, program: &str) -> Option<report::Failure> {
    let violation = replay.violation.as_ref()?;
    let deadline = Deadline::if_slow(loaded.target, EXPLAIN_FOR);
    let mut run = deadline.wrap_run(&mut *loaded.run, loaded.target.capabilities().is_slow);
    let verdict = classify(&mut run, loaded.file.header.seed, violation, &replay.choices);
    classified(loaded, replay, verdict, program, &deadline)
}

/// Like [`failure`], if the class is known. The explanation may be incomplete if `deadline` expires.
pub fn classified(
    loaded: &mut Loaded<'_>,
    replay: &Replay,
    (class, evidence): (Class, String),
    program: &str,
    deadline: &Deadline,
) -> Option<report::Failure> {
    let violation = replay.violation.as_ref()?;
    let seed = loaded.file.header.seed;
    let shown = replayed(&loaded.attached, &loaded.setup, &*loaded.run, seed, replay);
    let mut run = deadline.wrap_run(&mut *loaded.run, loaded.target.capabilities().is_slow);
    Some(report::Failure {
        meaning: meaning(&loaded.attached, &violation.property).to_owned(),
        class: class.name().to_owned(),
        evidence,
        explanation: explanation(loaded.target, &mut run, seed, replay, &shown.steps),
        commands: vec![("all steps".to_owned(), format!("{program} show {}", quoted(&loaded.path)))],
        ..shown
    })
}

/// What a property of the target promises.
pub fn meaning(target: &Target, property: &str) -> &'static str {
    target.properties.iter().find(|(name, _)| *name == property).map_or("", |(_, meaning)| meaning)
}

/// Why the failure that a replay shows happened.
pub fn explanation(
    target: &Target,
    run: &mut dyn Run,
    seed: u64,
    replay: &Replay,
    shown: &[Step],
) -> report::Explanation {
    let found = explain::explain(run, seed, replay);
    let late = found.late.map(|late| report::Late {
        names: [late.taken, late.newer_taken].map(|step| words::message(&shown[step])),
        sent: late.sent,
        taken: late.taken,
        newer_taken: late.newer_taken,
        differs: late.differs,
    });
    let vocabulary = run.vocabulary();
    let passing = found.passing.map(|passing| report::Passing {
        change: differs(passing.change, shown),
        steps: steps(&passing.trace, target, vocabulary).split_off(passing.change.first()),
    });
    report::Explanation {
        steps: found.steps,
        fields: found
            .fields
            .iter()
            .map(|(node, field)| of_node(&vocabulary.numbering.name(*node), field))
            .collect(),
        requests: found.requests,
        late,
        passing,
        needs: found.needs,
    }
}

/// What is different in a schedule that passes: `Append@7 arrives before Append@9`.
fn differs(change: Differs, shown: &[Step]) -> String {
    match change {
        Differs::Earlier { step, before } => {
            let [late, early] = [step, before].map(|at| &shown[at]);
            if [late, early].iter().all(|step| step.taken.is_some()) {
                format!("{} arrives before {}", words::message(late), words::message(early))
            } else {
                format!("step {step} comes before step {before}")
            }
        }
        Differs::KeepsAll { step } => format!("the crash in step {step} loses nothing that was not synced"),
    }
}

fn of_node(node: &str, field: &str) -> String {
    format!("{node}.{field}")
}

#[cfg(test)]
mod tests {
    use super::{Source, Violation, violation};

    #[test]
    fn a_headline_names_a_property_of_the_model_once() {
        let message = "the model's property one-leader does not hold";
        let found = Violation::new(Source::ModelProperty.checker(), "one-leader", message);
        assert_eq!(violation(&found).trim_end(), "FAILED  one-leader: the model violates this property");
    }
}
