//! The status as text: a block for terminals, a line for logs.

use misrule_files::status::{FailureStatus, Status};
use misrule_report::Style;
use misrule_report::terminal::{DIM, RED, clean, grouped};
use unicode_width::UnicodeWidthStr;

/// The most columns of the block.
const WIDTH_MAX: usize = 80;
/// The most lines of the block. Failures fill the lines that remain.
const LINES_MAX: usize = 9;
/// The width of the labels at the left.
const LABEL: usize = 11;
/// Longer names are cut, so that the counts behind them stay visible.
const NAME_MAX: usize = 32;

/// The status for a terminal of this width: at most 9 lines of at most 80 columns. Line ends are not part of
/// them.
pub fn block(status: &Status, width: usize, color: bool) -> Vec<String> {
    draw(status, width.min(WIDTH_MAX), color, false)
}

/// Like [`block`], but with all failures and their IDs, and without a limit on the width.
pub fn listing(status: &Status, color: bool) -> Vec<String> {
    draw(status, usize::MAX, color, true)
}

fn draw(status: &Status, width: usize, color: bool, lists_all: bool) -> Vec<String> {
    let mut lines = vec![
        ("campaign", format!("{} for {}", cut(&clean(&status.target), NAME_MAX), time(status))),
        ("progress", format!("{}, {}", executions(status), steps(status))),
        ("coverage", coverage(status)),
        ("failures", failures(status)),
    ];
    let mut below = vec![("workers", workers(status))];
    below.extend(minimizing(status).map(|text| ("minimizing", text)));
    below.extend(warnings(status).map(|text| ("warnings", text)));
    let room = LINES_MAX - lines.len() - below.len();
    lines.extend(latest(status, (!lists_all).then_some(room)).into_iter().map(|text| ("", text)));
    lines.extend(below);
    let style = if color { Style::Color } else { Style::Plain };
    let alarm = |label: &str| label == "warnings" || label == "failures" && status.new_failures() > 0;
    let draw = |(label, text): (&str, String)| {
        // `status` prints the warnings in full below.
        let width = if label == "warnings" { width.min(WIDTH_MAX) } else { width };
        let line = cut(&format!("{label:<LABEL$}{text}"), width);
        match line.split_at_checked(label.len()) {
            Some((shown, rest)) if !label.is_empty() => {
                style.paint(if alarm(label) { RED } else { DIM }, shown) + rest
            }
            _ => line,
        }
    };
    lines.into_iter().map(draw).collect()
}

/// The status in one line without colors, for logs.
pub fn line(status: &Status) -> String {
    let mut parts = vec![
        time(status),
        executions(status),
        format!("coverage: {}", coverage(status)),
        format!("failures: {}", failures(status)),
        format!("workers: {}", workers(status)),
    ];
    parts.extend(minimizing(status).map(|text| format!("minimizing {text}")));
    parts.join("; ")
}

/// How long the campaign has run, and what is left of its limits.
pub(super) fn time(status: &Status) -> String {
    let steps = status.steps_limit.map(|limit| (limit.saturating_sub(status.steps), "steps"));
    let executions =
        status.executions_limit.map(|limit| (limit.saturating_sub(status.executions), "executions"));
    let counts = [steps, executions].into_iter().flatten();
    let counts = counts.map(|(left, what)| format!("{} {what}", short(left)));
    let left: Vec<String> = status.seconds_left.map(duration).into_iter().chain(counts).collect();
    let left = if left.is_empty() { "no limit".to_owned() } else { left.join(" or ") + " left" };
    format!("{}, {left}", duration(status.seconds))
}

fn executions(status: &Status) -> String {
    let recent = &status.recent;
    count(status.executions, "execution") + &in_brackets(rate(recent.executions, recent.seconds))
}

fn steps(status: &Status) -> String {
    let recent = &status.recent;
    count(status.steps, "step") + &in_brackets(rate(recent.steps, recent.seconds))
}

/// The text for a count of 0, which can still grow unless the campaign has ended.
fn none(status: &Status) -> String {
    if status.ended.is_some() { "none" } else { "none yet" }.to_owned()
}

fn in_brackets(rate: Option<String>) -> String {
    rate.map_or_else(String::new, |rate| format!(" ({rate})"))
}

/// How many coverage points there are, and whether there are still new ones.
fn coverage(status: &Status) -> String {
    let all = count(status.cells, "point");
    let recent = &status.recent;
    if status.cells == 0 {
        none(status)
    } else if (1..status.cells).contains(&recent.cells) {
        // In the first minute all points are recent, which says nothing about growth.
        let minute = recent.seconds >= 59.0;
        let span = if minute { "minute".to_owned() } else { duration(recent.seconds) };
        format!("{all}, {} new in the last {span}", short(recent.cells))
    } else if status.seconds_since_new >= 1.0 {
        format!("{all}, none new for {}", duration(status.seconds_since_new))
    } else {
        all
    }
}

fn failures(status: &Status) -> String {
    let new = status.new_failures();
    let known = status.failures.len() as u64 - new;
    match (new, known) {
        (0, 0) => none(status),
        (new, 0) => format!("{} new", grouped(new)),
        (0, known) => format!("none new, {} known", grouped(known)),
        (new, known) => format!("{} new, {} known", grouped(new), grouped(known)),
    }
}

/// The failures that were found last, new ones before known ones. With a limit on lines, they have no IDs,
/// and the last line may count the rest.
fn latest(status: &Status, room: Option<usize>) -> Vec<String> {
    let all = status.failures.len();
    let listed = room.filter(|room| all > *room).map_or(all, |room| room - 1);
    let (known, new): (Vec<_>, Vec<_>) = status.failures.iter().rev().partition(|failure| failure.known);
    let shown: Vec<(String, &FailureStatus)> =
        new.into_iter().chain(known).take(listed).map(|failure| (name(failure), failure)).collect();
    let width = shown.iter().map(|(name, _)| columns(name)).max().unwrap_or(0);
    let row = |(name, failure): (String, &FailureStatus)| {
        let gap = " ".repeat(width - columns(&name));
        let times = if failure.count == 1 { "once".to_owned() } else { count(failure.count, "time") };
        let known = misrule_report::known(failure.known, failure.bug.as_deref());
        let mut known = known.map_or(String::new(), |words| format!(", {words}"));
        known.extend(failure.on_base.then_some(": also on the base"));
        if let Some(day) = failure.first_seen.as_ref().filter(|_| failure.bug.is_none()) {
            known = format!("{known}, first seen {}", clean(day));
        }
        let id = failure.failure.as_ref().unwrap_or(&failure.id);
        let id = if room.is_none() { format!("{:<15}  ", clean(id)) } else { String::new() };
        format!("{id}{name}{gap}  {times}, {}{known}", count(failure.steps, "step"))
    };
    let more = (listed < all).then(|| format!("and {} more", all - listed));
    shown.into_iter().map(row).chain(more).collect()
}

/// How many workers there are, how fast one is, and how often one died.
fn workers(status: &Status) -> String {
    let workers = status.workers.len();
    if workers == 0 {
        return none(status);
    }
    let per_minute: f64 = status.workers.iter().map(|worker| worker.rate * 60.0).sum();
    let rate = rate(floor(per_minute) / workers as u64, 60.0).unwrap_or_default();
    let each = if workers > 1 { " each" } else { "" };
    let restarts = match status.restarts() {
        0 => String::new(),
        restarts => format!(", {}", count(restarts, "restart")),
    };
    format!("{}, {rate}{each}{restarts}", grouped(workers as u64))
}

/// What is being minimized, and how far that is.
fn minimizing(status: &Status) -> Option<String> {
    let mut all = status.failures.iter().filter(|failure| failure.minimizing);
    let first = all.next()?;
    let from = if first.steps_found > first.steps {
        format!("{} -> ", short(first.steps_found))
    } else {
        String::new()
    };
    let more = match all.count() {
        0 => String::new(),
        more => format!(", and {more} more"),
    };
    Some(format!("{}: {from}{}{more}", name(first), count(first.steps, "step")))
}

fn warnings(status: &Status) -> Option<String> {
    let last = clean(status.warnings.last()?);
    let count = status.warnings.len();
    Some(if count == 1 { last } else { format!("{count}, the last: {last}") })
}

fn name(failure: &FailureStatus) -> String {
    cut(&clean(&failure.property), NAME_MAX)
}

/// `1 step`, `2 steps`.
pub(crate) fn count(number: u64, what: &str) -> String {
    format!("{} {what}{}", short(number), if number == 1 { "" } else { "s" })
}

/// A rate per second, or per minute if it is low. `None` during the first second.
pub(super) fn rate(count: u64, seconds: f64) -> Option<String> {
    let milliseconds = Some(u128::from(floor(seconds * 1_000.0))).filter(|time| *time >= 1_000)?;
    let per = |time: u128| u64::try_from(u128::from(count) * time / milliseconds).unwrap_or(u64::MAX);
    Some(match per(1_000) {
        0..10 => format!("{}/min", short(per(60_000))),
        rate => format!("{}/s", short(rate)),
    })
}

/// `12 s`, `4 min 5 s`, `2 h 14 min`, `3 d 4 h`.
pub fn duration(seconds: f64) -> String {
    let seconds = floor(seconds);
    let (whole, unit, part, smaller) = match seconds {
        0..60 => (seconds, "s", 0, ""),
        60..3_600 => (seconds / 60, "min", seconds % 60, "s"),
        3_600..86_400 => (seconds / 3_600, "h", seconds / 60 % 60, "min"),
        _ => (seconds / 86_400, "d", seconds / 3_600 % 24, "h"),
    };
    let whole = format!("{} {unit}", short(whole));
    if part == 0 { whole } else { format!("{whole} {part} {smaller}") }
}

/// The faults that a failure needs: `with crash+drop`.
pub fn faults<'a>(words: impl Iterator<Item = &'a str>) -> String {
    let words: Vec<&str> = words.collect();
    if words.is_empty() { "without faults".to_owned() } else { format!("with {}", words.join("+")) }
}

/// When something happened, counted from the start of the campaign: `after 12 s`.
pub(super) fn moment(seconds: f64) -> String {
    if seconds < 1.0 { "in the first second".to_owned() } else { format!("after {}", duration(seconds)) }
}

/// A number of at most six digits, or its first three: `182,995`, `12.3 M`, `1.92 G`.
pub(super) fn short(number: u64) -> String {
    if number < 1_000_000 {
        return grouped(number);
    }
    let zeros = number.ilog10();
    let digits = (number / 10_u64.pow(zeros - 2)).to_string();
    let (whole, rest) = digits.split_at(zeros as usize % 3 + 1);
    let point = if rest.is_empty() { "" } else { "." };
    format!("{whole}{point}{rest} {}", ["M", "G", "T", "P", "E"][zeros as usize / 3 - 2])
}

#[expect(clippy::cast_sign_loss, reason = "what is below 0 or no number becomes 0")]
fn floor(value: f64) -> u64 {
    value as u64
}

/// The columns of a text in a terminal that shows characters of ambiguous width as wide. A line that wraps
/// would break the redrawing of the block.
fn columns(text: &str) -> usize {
    text.width_cjk()
}

/// The text, or as much of it as fits before an ellipsis.
fn cut(text: &str, width: usize) -> String {
    if columns(text) <= width {
        return text.to_owned();
    }
    let shortened = text.char_indices().map(|(end, _)| format!("{}…", &text[..end]));
    shortened.take_while(|text| columns(text) <= width).last().unwrap_or_default()
}

#[cfg(test)]
mod tests;
