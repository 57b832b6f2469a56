//! Merges the logs and the disk operations of all nodes.

use crate::events::{EventKind, Events};
use crate::values::Step;
use serde::Serialize;
use std::borrow::Cow;

/// The timeline has about this many bytes from the end of the log, and as many of disk operations.
const BYTES_MAX: usize = 3 << 20;
/// What a line costs on a page besides its text.
const LINE_BYTES: usize = 60;

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Line<'a> {
    step: usize,
    time: u64,
    node: Option<u8>,
    is_disk: bool,
    text: Cow<'a, str>,
}

pub(super) fn of(steps: &[Step]) -> Vec<Line<'_>> {
    let timed = || steps.iter().filter_map(|step| Some((step, step.events.as_ref()?)));
    let starts = std::iter::once(0).chain(timed().map(|(_, events)| events.until));
    let disk = timed().zip(starts).flat_map(|((step, events), start)| disk_operations(step, events, start));
    let log = steps.iter().flat_map(|step| step.log.iter().filter_map(|line| logged(step.number, line)));
    let mut lines = last(disk.collect(), "(earlier disk operations are left out; `show --full` has them)");
    lines.extend(last(log.collect(), "(earlier lines are left out; `replay --log` has them)"));
    // The sort is stable, so within a millisecond a write stays before the line that reports it.
    lines.sort_by_key(|line| (line.step, line.time));
    lines
}

/// The last lines that fit the page. `note` takes the place of the others.
fn last<'a>(mut lines: Vec<Line<'a>>, note: &'static str) -> Vec<Line<'a>> {
    let mut bytes = 0;
    let omitted = lines.iter().rposition(|line| {
        bytes += line.text.len() + LINE_BYTES;
        bytes > BYTES_MAX
    });
    if let Some(at) = omitted {
        lines[at] = Line { node: None, text: note.into(), ..lines[at] };
        lines.drain(..at);
    }
    lines
}

/// Splits a line such as `n2 1.250 ready`. Traces keep the log only as text.
fn logged(step: usize, line: &str) -> Option<Line<'_>> {
    const TEXT_MAX: usize = 2_000;
    let (node, rest) = line.strip_prefix('n')?.split_once(' ')?;
    let (seconds, text) = rest.split_once(' ')?;
    let time = seconds.replace('.', "").parse().ok()?;
    let text = if text.len() > TEXT_MAX { format!("{text:.TEXT_MAX$}…").into() } else { text.into() };
    Some(Line { step, time, node: node.parse::<u8>().ok()?.checked_sub(1), is_disk: false, text })
}

fn disk_operations<'a>(step: &'a Step, events: &'a Events, start: u64) -> Vec<Line<'a>> {
    let line = |time, node, text| Line { step: step.number, time, node, is_disk: true, text };
    let mut lines = Vec::from_iter(events.note_on_omitted().map(|note| line(start, None, note.into())));
    for event in &events.list {
        if let EventKind::Disk(text) = &event.kind {
            lines.push(line(event.time, Some(event.node), text.into()));
        }
    }
    // The effects have the operations of the step's own node, and then what each crash has lost.
    let mut crashes = events.list.iter().filter(|event| event.kind == EventKind::Crashed);
    let mut cause = events.list.iter().find(|event| event.kind == EventKind::Started && !step.is_start());
    for effect in &step.effects {
        if crate::crashes::names_crash(effect) {
            cause = crashes.next();
        } else if let Some(text) = effect.strip_prefix("disk ") {
            let time = cause.map_or(start, |event| event.time);
            lines.push(line(time, cause.map(|event| event.node).or(step.node), text.into()));
        }
    }
    lines
}
