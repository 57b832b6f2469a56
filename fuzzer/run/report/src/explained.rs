//! A failure for terminals: what broke, the steps that matter, what should have happened, the cause, and what
//! to do next. No line is longer than 79 characters, unless a word or a command is.

use crate::choice::Choice;
use crate::clauses;
use crate::crashes::crash_effects;
use crate::events::Events;
use crate::indices::note_on_indices;
use crate::repeats::{Cycle, frequent};
use crate::rows::{Rows, requests};
use crate::terminal::{DIM, RED, Style, clean, counted, grouped, reasons};
use crate::values::{Failure, Field, Late, Step};
use crate::words::{answers, change, event, exchange, sentence, values, without_node, wrap};
use std::collections::BTreeMap;
use std::fmt::Write;

const WIDTH: usize = 79;
/// The longest event that has its effect beside it.
const EVENT_CHARS_MAX: usize = 38;
/// Where the text behind a heading begins.
const MARGIN: usize = 11;
/// A step lists this many of its last replies.
const ANSWERS_MAX: usize = 8;
/// At most this many differences between two messages are shown.
const PARTS_MAX: usize = 3;

/// The words for a known failure: `known`, or `known: BUG`.
pub fn known(is_known: bool, bug: Option<&str>) -> Option<String> {
    is_known.then(|| bug.map_or("known".to_owned(), |bug| format!("known: {}", clean(bug))))
}

/// The report of a failure.
pub fn failure(failure: &Failure, style: Style) -> String {
    let mut out = String::new();
    let known = known(failure.known, failure.bug.as_deref()).map_or(String::new(), |it| format!(" ({it})"));
    let (message, waits) = waits(failure);
    let title = format!("{}: {}{known}", clean(&failure.property), clean(message));
    for (at, line) in wrap(&title, WIDTH - 8).iter().enumerate() {
        let word = if at == 0 { style.paint(RED, "FAILED") } else { "      ".to_owned() };
        let _ = writeln!(out, "{word}  {line}");
    }
    out.push('\n');
    let cycle = Cycle::of(failure);
    let rows = Rows::of(failure, cycle.as_ref());
    steps(failure, &rows, style, &mut out);
    out.push('\n');
    out.push_str(&reasons(&failure.reasons));
    for (at, line) in waits.iter().enumerate() {
        section(if at == 0 { "waits" } else { "" }, &clean(line), &mut out);
    }
    if let Some(cycle) = &cycle {
        section("repeats", &cycle.describe(), &mut out);
    } else if is_stall(failure)
        && let Some(inputs) = frequent(failure)
    {
        section("repeats", &clean(&inputs), &mut out);
    }
    let requests = failure.steps.iter().filter(|step| failure.explanation.requests.contains(&step.number));
    for (at, step) in requests.enumerate() {
        let text = format!("{} in step {}", clean(&sentence(step)), step.number);
        section(if at == 0 { "request" } else { "" }, &text, &mut out);
    }
    if let Some(late) = &failure.explanation.late {
        messages(late, &mut out);
    }
    if !failure.starts_programs {
        out.extend(note(&failure.steps, failure.nodes));
    }
    facts(failure, rows.printed.len(), &mut out);
    out.push('\n');
    for (word, command) in &failure.commands {
        let _ = writeln!(out, "{word:<MARGIN$}{}", clean(command));
    }
    out
}

/// A warning for the reader of these steps, if a field of the `nodes` Rust nodes seems to count them from 0.
pub fn note(steps: &[Step], nodes: u8) -> Option<String> {
    let mut out = String::new();
    section("note", &note_on_indices(steps, nodes)?, &mut out);
    Some(out)
}

fn is_stall(failure: &Failure) -> bool {
    ["progress", "rate"].contains(&failure.checker.as_str())
}

/// The message, and for a stall the list of who waits for what.
fn waits(failure: &Failure) -> (&str, Vec<&str>) {
    if is_stall(failure) { clauses::list(&failure.message) } else { (&failure.message, Vec::new()) }
}

/// Writes the rows, and a line for each gap between them.
fn steps(failure: &Failure, rows: &Rows<'_>, style: Style, out: &mut String) {
    let longest =
        rows.printed.iter().map(|step| event(step).chars().count()).filter(|chars| *chars <= EVENT_CHARS_MAX);
    let width = longest.max().unwrap_or(0);
    let mut next = 1;
    for step in &rows.printed {
        let between = step.number.saturating_sub(next);
        if between > 0 {
            let mut text = format!("           ... {between} {}", plural(between, "step"));
            let hidden = requests(failure).filter(|number| (next..step.number).contains(number)).count();
            if hidden > 0 {
                let _ = write!(text, ", with {}", counted(hidden as u64, "request"));
            }
            let _ = writeln!(out, "{}", style.paint(DIM, &text));
        }
        next = step.number + 1;
        row(step, failure, rows, width, style, out);
    }
}

fn row(step: &Step, failure: &Failure, rows: &Rows<'_>, width: usize, style: Style, out: &mut String) {
    let is_last = failure.violates == Some(step.number);
    let mark = if is_last { style.paint(RED, ">") } else { " ".to_owned() };
    let event = clean(&event(step));
    let _ = write!(out, " {mark}{:>4}  {:<3} {event:<width$}", step.number, step.place());
    let indent = MARGIN + 1 + width + 2;
    let effect = wrap(&effect(step, failure, rows), WIDTH.saturating_sub(indent));
    for (at, line) in effect.iter().enumerate().filter(|(_, line)| !line.is_empty()) {
        if at > 0 || event.chars().count() > width {
            let _ = write!(out, "\n{:indent$}{line}", "");
        } else {
            let _ = write!(out, "  {line}");
        }
    }
    out.truncate(out.trim_end_matches(' ').len());
    out.push('\n');
}

/// The last column of a row: the step's effects that are relevant to the failure.
fn effect(step: &Step, failure: &Failure, rows: &Rows<'_>) -> String {
    // A field that is relevant at one node is relevant at all nodes.
    let is_relevant = |name: &str| failure.explanation.fields.iter().any(|field| without_node(field) == name);
    // The length of a log says less than the log.
    let has_log = step.changes.iter().any(|field| without_node(&field.name) == "log");
    let repeats =
        |name: &str| name.ends_with("hash") || name.ends_with("digest") || has_log && name == "length";
    let changes: Vec<&Field> =
        step.changes.iter().filter(|field| !repeats(without_node(&field.name))).collect();
    let change = if failure.starts_programs { exchange } else { change };
    // A step that belongs to no node may change several nodes, so each change names its node.
    let change = |field: &Field| match (step.node, field.name.split_once('.')) {
        (None, Some((node, _))) if failure.starts_programs => format!("{node} {}", change(field)),
        _ => change(field),
    };
    let mut parts: Vec<String> = changes
        .iter()
        .filter(|field| is_relevant(without_node(&field.name)))
        .map(|field| change(field))
        .collect();
    let is_refused = matches!(&*failure.checker, "model" | "always") && failure.violates == Some(step.number);
    // Unless the explanation picked the step for a field or a message, any change may be the one that counts.
    let is_picked = rows.relevant.binary_search_by_key(&step.number, |it| it.number).is_ok();
    if parts.is_empty() && (!is_picked || sends(step, &rows.relevant, is_refused).is_empty()) {
        parts.extend(changes.iter().take(2).map(|field| change(field)));
    }
    parts.extend(step.struck.iter().cloned());
    parts.extend(sends(step, &rows.receivers, is_refused));
    // A steady load gets dozens of replies in one step, and a failure is at the last one.
    let earlier = answers(step).count().saturating_sub(ANSWERS_MAX);
    parts.extend((earlier > 1).then(|| format!("{earlier} requests end")));
    parts.extend(answers(step).skip(if earlier > 1 { earlier } else { 0 }));
    let reported: Vec<_> = step.events.iter().flat_map(Events::reported).collect();
    let earlier = reported.len().saturating_sub(ANSWERS_MAX);
    parts.extend((earlier > 0).then(|| counted(earlier as u64, "earlier event")));
    parts.extend(reported.into_iter().skip(earlier));
    parts.extend(crash_effects(step));
    clean(&parts.join(", "))
}

/// The messages that a step sent to other steps that matter: `sends Vote to n1, n3`. Before a late crash
/// point, and in a step that the model or an `always!` refuses, a message matters even if nobody gets it.
fn sends(step: &Step, relevant: &[&Step], is_refused: bool) -> Vec<String> {
    let previous = relevant.iter().rfind(|it| it.number < step.number && it.node == step.node);
    let crashes_late =
        previous.is_some_and(|it| matches!(it.typed, Some(Choice::CrashAt { is_late: true, .. })));
    let mut by_kind: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for (at, sent) in step.sent.iter().enumerate() {
        let receiver =
            relevant.iter().find(|receiver| receiver.taken.is_some_and(|(taken, _)| taken == *sent));
        if receiver.is_some() || crashes_late || is_refused {
            let unlabeled = step.sent_kinds.get(at).copied().unwrap_or("a message");
            let kind = receiver.and_then(|receiver| receiver.message()).map_or(unlabeled, |sent| &sent.kind);
            by_kind.entry(kind).or_default().push(step.name_of(sent.to));
        }
    }
    by_kind.into_iter().map(|(kind, to)| format!("sends {kind} to {}", to.join(", "))).collect()
}

/// The message that came late, and the newer one.
fn messages(late: &Late, out: &mut String) {
    let width = late.names.iter().map(|name| name.chars().count()).max().unwrap_or(0);
    for (row, name) in late.names.iter().enumerate() {
        let part = |[name, old, new]: &[String; 3]| format!("{name} {}", values(old, new)[row]);
        let parts: Vec<String> = late.differs.iter().take(PARTS_MAX).map(part).collect();
        let title = if row == 0 { "message" } else { "" };
        let steps = late.taken - late.sent;
        let when = match row {
            0 => format!("on its way for {steps} {}", plural(steps, "step")),
            _ => "was taken before it".to_owned(),
        };
        let text = clean(&parts.join(", "));
        let text = if text.is_empty() { when } else { format!("{text}; {when}") };
        section(title, &format!("{name:<width$}  {text}"), out);
    }
}

fn facts(failure: &Failure, shown: usize, out: &mut String) {
    let explanation = &failure.explanation;
    let roles = (1..).zip(&failure.roles).filter(|(_, role)| !role.is_empty());
    let roles: Vec<_> = roles.map(|(number, role)| format!("n{number} {}", clean(role))).collect();
    if !roles.is_empty() {
        section("nodes", &roles.join(", "), out);
    }
    if !failure.meaning.is_empty() {
        section("rule", &clean(&failure.meaning), out);
    }
    if let Some(passing) = &explanation.passing {
        section("passes", &format!("if {} (replayed)", clean(&passing.change)), out);
    }
    if let Some(unlike) = &failure.unlike {
        section("new", &clean(unlike), out);
    }
    if let Some(base) = &failure.base {
        section("base", &clean(base), out);
    }
    section("cause", &format!("{}: {}", failure.class, clean(&failure.evidence)), out);
    let needs = match explanation.needs.join(", ") {
        needs if needs.is_empty() => "no fault".to_owned(),
        needs if failure.minimal => needs,
        // Only a schedule that has just been minimized is known to need all of its faults.
        needs => format!("at most {needs}"),
    };
    if failure.violates.is_some() {
        section("needs", &needs, out);
    }
    if !failure.contract.is_empty() {
        section(
            "contract",
            &format!(
                "{}; if your system guarantees more, this may not be your bug",
                clean(&failure.contract).replace(',', ", ")
            ),
            out,
        );
    }
    if failure.steps_found == 0 {
        let all = match failure.steps.iter().rfind(|step| step.recovery) {
            Some(last) => {
                let recovering = last.number - failure.scheduled_steps();
                format!("{} steps; the last {recovering} are the liveness phase", last.number)
            }
            None => failure.size(),
        };
        return section("shown", &format!("{shown} of {all}"), out);
    }
    let size = failure.size();
    let minimal = if failure.minimal { "" } else { ", perhaps not minimal" };
    let (same, all) = failure.replayed;
    let from = grouped(failure.steps_found as u64);
    let replays =
        if all == 0 { "not checked by replays".to_owned() } else { format!("fails {same} of {all} times") };
    if failure.minimal || failure.scheduled_steps() < failure.steps_found {
        section("minimized", &format!("from {from} to {size}{minimal}; {shown} shown; {replays}"), out);
    } else {
        section("length", &format!("{size}, not minimized; {shown} shown; {replays}"), out);
    }
    settings(failure, out);
}

/// Which of the drawn settings the failure needs, and what minimizing did to the others.
fn settings(failure: &Failure, out: &mut String) {
    let drawn = &failure.settings_drawn;
    if !drawn.is_empty() {
        let text = match &failure.settings_needed {
            None => format!("drew {}", drawn.join(" ")),
            Some(needed) if needed.is_empty() => format!("needs none of the {} drawn", drawn.len()),
            Some(needed) => {
                format!("needs {} of the {} drawn: {}", needed.len(), drawn.len(), needed.join(" "))
            }
        };
        section("settings", &clean(&text), out);
    }
    // The minimizer returns a drawn setting to its usual value if it can, and shrinks it from there.
    let listed = failure.settings_needed.as_ref().unwrap_or(drawn);
    let change = |(name, to): &(String, String)| {
        let usual = failure.settings_usual.iter().find(|(known, _)| known == name).map(|(_, usual)| usual);
        let found = failure.shrunk.iter().find(|it| it[0] == *name).map(|it| &it[1]);
        let now = format!("{name}={to}");
        let from = usual.filter(|_| !listed.contains(&now)).or(found)?;
        (from != to).then(|| format!("{now} (was {from})"))
    };
    let changes: Vec<String> = failure.settings.iter().filter_map(change).collect();
    if !changes.is_empty() {
        section("shrunk", &clean(&changes.join(", ")), out);
    }
}

/// A heading with its text, in lines.
fn section(title: &str, text: &str, out: &mut String) {
    for (at, line) in wrap(text, WIDTH - MARGIN).iter().enumerate() {
        let title = if at == 0 { title } else { "" };
        let _ = writeln!(out, "{title:<MARGIN$}{line}");
    }
}

fn plural(count: usize, word: &str) -> String {
    if count == 1 { word.to_owned() } else { format!("{word}s") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_needed_setting_that_shrank_names_its_drawn_value() {
        let pair = |name: &str, value: &str| (name.to_owned(), value.to_owned());
        let failure = Failure {
            settings: vec![pair("chunk", "32"), pair("keys", "4"), pair("nodes", "2")],
            shrunk: vec![["chunk", "40", "32"].map(str::to_owned), ["nodes", "5", "2"].map(str::to_owned)],
            settings_drawn: ["chunk=40", "keys=4", "nodes=5"].map(str::to_owned).to_vec(),
            settings_needed: Some(["chunk=32", "keys=4"].map(str::to_owned).to_vec()),
            settings_usual: vec![pair("chunk", "1"), pair("keys", "1"), pair("nodes", "3")],
            ..Failure::default()
        };
        let mut out = String::new();
        settings(&failure, &mut out);
        assert!(out.ends_with("\nshrunk     chunk=32 (was 40), nodes=2 (was 3)\n"), "{out}");
    }

    #[test]
    fn a_schedule_as_found_is_not_called_minimized() {
        for (number, minimal, expected) in [
            (132, false, "\nlength     132 steps, not minimized; 1 shown;"),
            (7, false, "\nminimized  from 132 to 7 steps, perhaps not minimal;"),
            (1, true, "\nminimized  from 132 to 1 step; 1 shown;"),
        ] {
            let steps = vec![Step { number, ..Step::default() }];
            let found = Failure { steps, steps_found: 132, minimal, ..Failure::default() };
            let text = failure(&found, Style::Plain);
            assert!(text.contains(expected), "{text}");
        }
    }

    #[test]
    fn a_row_names_a_crash_inside_its_step_and_the_lost_writes() {
        let lost = "disk kept 0 of 1 units not synced";
        let cases: [(bool, &[&str], &str); 6] = [
            (false, &[lost, "disk lost 0 write wal 88+48"], "loses 1 unsynced write"),
            (false, &["disk kept 1 of 3 records not synced"], "loses 2 unsynced writes"),
            (false, &["disk kept 1 of 1 units not synced", "disk kept 0 create new"], ""),
            (true, &[], "crashes during this step"),
            (true, &[lost], "crashes during this step, loses 1 unsynced write"),
            (true, &["n2 passes its crash point", lost], "n2 loses power, loses 1 unsynced write"),
        ];
        for (is_cut_by_crash, effects, expected) in cases {
            let effects = effects.iter().map(ToString::to_string).collect();
            let step = Step { effects, is_cut_by_crash, ..Step::default() };
            let failure = Failure::default();
            assert_eq!(effect(&step, &failure, &Rows::of(&failure, None)), expected);
        }
    }
}
