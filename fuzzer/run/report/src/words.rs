//! Steps and values in words.

use crate::choice::{Choice, Link, Sent};
use crate::contrast::{contrast, window};
use crate::events::Events;
use crate::values::{Field, Step};
use std::borrow::Cow;
use textwrap::{Options, WordSplitter};

/// The name of the draw that preempts threads. Its value says nothing to a reader.
const PREEMPT: &str = "preempt";

/// Longer values are cut.
const VALUE_CHARS_MAX: usize = 24;
const EXCHANGE_CHARS_MAX: usize = 80;

/// What happened in a step, for a table that has the node in another column: `gets Vote@8 from n1`.
pub fn event(step: &Step) -> String {
    let Some(choice) = &step.typed else {
        return if step.is_start() { "all nodes start".to_owned() } else { step.choice.clone() };
    };
    let node = |node| step.name_of(node);
    let arrow = |link: &Link| format!("link {}->{}", node(link.from), node(link.to));
    match choice {
        Choice::Deliver(sent) if disconnection(step).is_some() => {
            format!("gets {} from {}, reconnected", sent.name(), node(sent.link.from))
        }
        Choice::Deliver(sent) => format!("gets {} from {}", sent.name(), node(sent.link.from)),
        Choice::Drop(sent) => format!("{} is lost", route(step, sent)),
        Choice::Duplicate(sent) => format!("{} is copied", route(step, sent)),
        Choice::Timer { name, .. } => format!("{name} (timer)"),
        Choice::Wait { time } => format!("all run {}", span(time.as_deref())),
        Choice::Server { fault, .. } => match (fault.part, &fault.what) {
            (Some(part), what) => format!("{part} {what}"),
            (None, what) => what.clone(),
        },
        Choice::Local { name, .. } => disconnection(step).unwrap_or(name).clone(),
        Choice::Request { operation, client: Some(by), .. } => format!("{} asks: {operation}", client(*by)),
        Choice::Request { operation, client: None, .. } => format!("asked: {operation}"),
        Choice::Retry { client: by, .. } => format!("{} asks again", client(*by)),
        Choice::Abandon { client: by } => format!("{} gives up", client(*by)),
        Choice::Crash { keep: None, .. } => "crashes".to_owned(),
        Choice::Crash { keep: Some(keep), .. } => format!("crashes, keep={keep}"),
        Choice::CrashAt { at, is_late: true, .. } => {
            format!("will crash just before disk operation {}", u32::from(*at) + 1)
        }
        Choice::CrashAt { at: 1, .. } => "will crash after 1 disk operation".to_owned(),
        Choice::CrashAt { at, .. } => format!("will crash after {at} disk operations"),
        Choice::Restart { .. } => "starts again".to_owned(),
        Choice::Cut(link) => format!("{} is cut", arrow(link)),
        Choice::Heal(link) => format!("{} works again", arrow(link)),
        Choice::Clog(link) if link.from == link.to => format!("{} stands still", node(link.to)),
        Choice::Unclog(link) if link.from == link.to => format!("{} moves again", node(link.to)),
        Choice::Clog(link) => format!("{} stands still", arrow(link)),
        Choice::Unclog(link) => format!("{} moves again", arrow(link)),
        Choice::Disk { outcome, at, .. } => format!("disk: {}", disk(outcome, *at)),
        Choice::Draw { name, .. } if name == PREEMPT => "will preempt threads".to_owned(),
        Choice::Draw { name, value, .. } => format!("will draw {name} {value}"),
        Choice::Jump { ticks, .. } => format!("clock jumps by {ticks:+}"),
        Choice::Recover { core } => format!("faults stop, {} must make progress", nodes(step, core)),
    }
}

/// What happened in a step, as a sentence without its period: `n2 gets Vote@8 from n1`. Names are between
/// backticks.
pub fn sentence(step: &Step) -> String {
    let Some(choice) = &step.typed else {
        return if step.is_start() { "All nodes start".to_owned() } else { step.choice.clone() };
    };
    let node = |node| step.name_of(node);
    let the = |link: &Link| format!("The link from {} to {}", node(link.from), node(link.to));
    match choice {
        Choice::Deliver(sent) => format!("{} {}", node(sent.link.to), event(step)),
        Choice::Drop(_) | Choice::Duplicate(_) | Choice::Abandon { .. } => event(step),
        Choice::Timer { node: at, name } => format!("Timer `{name}` fires at {}", node(*at)),
        Choice::Wait { time } => format!("All nodes run {}", span(time.as_deref())),
        Choice::Server { node: at, fault } => match (fault.part, &fault.what) {
            (Some(part), what) => format!("The {part} of {} {what}", node(*at)),
            (None, what) => format!("{} {what}", node(*at)),
        },
        Choice::Local { node: at, .. } if let Some(what) = disconnection(step) => {
            format!("{} is {what}", node(*at))
        }
        Choice::Local { node: at, name } => format!("{} does `{name}`", node(*at)),
        Choice::Request { node: at, operation, client: Some(by) } => {
            format!("{} asks {}: `{operation}`", client(*by), node(*at))
        }
        Choice::Request { node: at, operation, client: None } => {
            format!("{} gets the request `{operation}`", node(*at))
        }
        Choice::Retry { node: at, client: by } => format!("{} asks {} again", client(*by), node(*at)),
        Choice::Crash { node: at, .. } => format!("{} crashes", node(*at)),
        Choice::CrashAt { node: at, .. } => format!("{} will crash in its next call", node(*at)),
        Choice::Restart { node: at } => format!("{} restarts", node(*at)),
        Choice::Cut(link) => format!("{} is cut", the(link)),
        Choice::Heal(link) => format!("{} works again", the(link)),
        Choice::Clog(link) | Choice::Unclog(link) if link.from == link.to => event(step),
        Choice::Clog(link) => format!("{} holds its messages back", the(link)),
        Choice::Unclog(link) => format!("{} delivers again", the(link)),
        Choice::Disk { node: of, outcome, at } => {
            format!("Disk fault at {}: `{}`", node(*of), disk(outcome, *at))
        }
        Choice::Draw { node: at, name, .. } if name == PREEMPT => {
            format!("{} will preempt threads in its next call", node(*at))
        }
        Choice::Draw { node: at, name, value } => format!("{} will draw `{name} = {value}`", node(*at)),
        Choice::Jump { node: at, ticks } => format!("The clock of {} jumps by {ticks:+} ticks", node(*at)),
        Choice::Recover { core } => format!("Faults stop. {} must make progress", nodes(step, core)),
    }
}

/// `disconnected from n2`, if a connection of the node has ended in the step.
fn disconnection(step: &Step) -> Option<&String> {
    step.effects.iter().find(|line| line.starts_with("disconnected from "))
}

/// The replies that clients got in a step: `c1#2 is answered 7`.
pub(crate) fn answers(step: &Step) -> impl Iterator<Item = String> {
    let rejected = step.events.iter().flat_map(Events::rejected).map(|call| (call, "wrongly"));
    let accepted = step.effects.iter().filter_map(|line| line.split_once(" answered "));
    accepted.chain(rejected).map(|(call, answer)| match answer {
        "nothing" => format!("{call} is answered"),
        "failed" => format!("{call} fails"),
        _ => match step.events.as_ref().and_then(|events| events.value_of(call)) {
            Some(value) => format!("{call} is answered {}", window(value, 0, VALUE_CHARS_MAX)),
            None => format!("{call} is answered {answer}"),
        },
    })
}

/// `Vote@8 from n1 to n2`.
fn route(step: &Step, sent: &Sent) -> String {
    let node = |node| step.name_of(node);
    format!("{} from {} to {}", sent.name(), node(sent.link.from), node(sent.link.to))
}

fn span(time: Option<&str>) -> String {
    match time {
        None => "until replies".to_owned(),
        Some("quiet") => "until quiet".to_owned(),
        Some(time) => format!("for {time}"),
    }
}

fn disk(outcome: &str, at: u16) -> String {
    if at == 1 { outcome.to_owned() } else { format!("{outcome} at={at}") }
}

fn nodes(step: &Step, nodes: &[u8]) -> String {
    let names = |run: &[u8]| match run {
        [first, _, .., last] if nodes.len() > 7 => {
            format!("{} to {}", step.name_of(*first), step.name_of(*last))
        }
        _ => run.iter().map(|node| step.name_of(*node)).collect::<Vec<_>>().join(", "),
    };
    nodes.chunk_by(|one, next| one.checked_add(1) == Some(*next)).map(names).collect::<Vec<_>>().join(", ")
}

fn client(client: u8) -> String {
    format!("c{}", u32::from(client) + 1)
}

/// The name of the message that a step delivers, drops or duplicates: `Vote@8`. Empty for other steps.
pub fn message(step: &Step) -> String {
    step.message().map_or_default(Sent::name)
}

/// A change without its node: `log 1 -> 1 2`.
pub(crate) fn change(field: &Field) -> String {
    let [before, after] = values(&field.before, &field.after);
    format!("{} {before} -> {after}", without_node(&field.name))
}

/// Like [`change`] for a node that is a process. Its fields `served` and `replied` describe its last
/// exchange, which is unrelated to the previous one, so only the new value is shown.
pub(crate) fn exchange(field: &Field) -> String {
    if matches!(without_node(&field.name), "served" | "replied") && field.after.contains([' ', '_']) {
        return field.after.chars().take(EXCHANGE_CHARS_MAX).collect();
    }
    change(field)
}

/// The name of a field without its node.
pub(crate) fn without_node(name: &str) -> &str {
    name.split_once('.').map_or(name, |(_, name)| name)
}

/// Two values to compare, cut if they are long.
pub(crate) fn values(one: &str, other: &str) -> [String; 2] {
    contrast([one, other], VALUE_CHARS_MAX)
}

/// Text in lines of at most `width` columns. A word that is longer has a line of its own.
pub fn wrap(text: &str, width: usize) -> Vec<String> {
    // Names such as `no-dir-sync` stay whole, so that they can be copied.
    let options = Options::new(width).break_words(false).word_splitter(WordSplitter::NoHyphenation);
    textwrap::wrap(text, options).into_iter().map(Cow::into_owned).collect()
}
