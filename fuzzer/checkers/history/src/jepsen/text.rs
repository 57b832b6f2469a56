//! Jepsen's `history.txt`: process, type, function, value and perhaps an error on one line, separated by
//! tabs.

use super::event::Event;
use super::{Problem, Visit, edn, is_comment};

/// Whether a line starts like an event.
pub(super) fn is_event(line: &str) -> bool {
    let mut words = line.split_whitespace();
    let (Some(process), Some(kind)) = (words.next(), words.next()) else { return false };
    let is_client = process.parse::<u64>().is_ok();
    (is_client && kind.starts_with(':'))
        || (!process.starts_with(['{', '[', '(']) && [":invoke", ":ok", ":fail", ":info"].contains(&kind))
}

/// Whether a line looks like an event, possibly a damaged one, rather than the continuation of an error
/// message.
fn resembles_event(line: &str) -> bool {
    let is_kind = |word: &str| {
        let word = word.trim_matches(|c: char| !c.is_alphabetic());
        ["invoke", "ok", "fail", "info"].iter().any(|kind| word.eq_ignore_ascii_case(kind))
    };
    let mut words = line.split_whitespace();
    let first = words.next().unwrap_or_default();
    let has_client = first.trim_end_matches(',').parse::<u64>().is_ok();
    is_event(line)
        || (first.starts_with(':') && is_kind(first))
        || (has_client && (line.contains('\t') || words.next().is_some_and(is_kind)))
}

pub(super) fn each_event<'a>(text: &'a str, visit: Visit<'_, 'a>) -> Result<(), Problem<'a>> {
    // Jepsen does not quote an error, so its text may go on for more lines.
    let mut is_in_error = false;
    for line in text.lines().map(edn::blank) {
        if line.is_empty() || is_comment(line) || (is_in_error && !resembles_event(line)) {
            continue;
        }
        if !is_event(line) {
            return Err(Problem::expected("an event such as `0 :invoke :write 7`", line));
        }
        let mut event = Event::new(line);
        let mut rest = line;
        for name in ["process", "type", "f", "value"] {
            event.set(name, edn::form(&mut rest)?)?;
        }
        is_in_error = !rest.trim().is_empty();
        if is_in_error {
            event.set("error", rest.trim())?;
        }
        visit(&event)?;
    }
    Ok(())
}
