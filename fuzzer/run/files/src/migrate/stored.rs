//! Brings the text of a stored schedule to today's words.
//!
//! Each line keeps its number, so that errors point into the user's file. A line that has lost its meaning
//! becomes a comment, such as `# format 6: trace 5bd1e9955bd1e995`.

use super::{names, server_faults};
use misrule_world::text::{Body, FORMAT, ParseError, parse_header, utf8};
use misrule_world::{Expectation, Header, Target};

/// The first format whose schedules were recorded on today's simulated machine. An earlier machine gave the
/// same steps another trace, so the trace hashes and digests of earlier formats say nothing about the target.
const FIRST_ON_THIS_MACHINE: u64 = 7;

/// What a migrated schedule says until a replay has given its failure today's fingerprint.
const OUTDATED: &str = "the fingerprint has no evidence";

/// The text of a schedule of any format, whose header has been read.
#[derive(Clone, Debug)]
pub struct Stored {
    /// Its header.
    pub header: Header,
    text: String,
    format: u64,
    /// Whether its contract had a word that only the first release wrote.
    pub(super) has_early_word: bool,
    /// Whether it was recorded on the simulated machine of an earlier release.
    pub(crate) is_of_earlier_machine: bool,
    /// Whether it records a failure that may have another fingerprint today.
    pub has_outdated_fingerprint: bool,
}

impl Stored {
    /// Reads the header. Its settings and its trace hash are as written, until [`of`](Self::of) knows the
    /// target.
    pub fn parse(bytes: &[u8]) -> Result<Self, ParseError> {
        let written = utf8(bytes)?;
        let text = edited(written, |_, line| {
            begins_with(line, "contract").then(|| misrule_host::migrate::contract(line))
        });
        let (header, body) = parse_header(&text)?;
        let format = body.format();
        let has_early_word = text != written;
        Ok(Self {
            header,
            format,
            has_early_word,
            is_of_earlier_machine: false,
            has_outdated_fingerprint: false,
            text,
        })
    }

    /// The schedule as this build of its target understands it.
    pub fn of(self, target: &Target) -> Result<Self, ParseError> {
        let has_machine = target.capabilities().has_machine;
        let is_earlier = has_machine && self.format < FIRST_ON_THIS_MACHINE;
        let numbers = self.body().header_lines().settings.clone();
        let text = edited(&self.text, |number, line| {
            if let Ok(at) = numbers.binary_search(&number) {
                let (written, value) = &self.header.settings[at];
                return match names::setting(target, written) {
                    Some(name) => (name != written).then(|| format!("set {name}={value}")),
                    None => Some(comment(self.format, line.trim())),
                };
            }
            if is_earlier
                && target.is_of_servers()
                && let Some(today) = server_faults::respelled(line)
            {
                return Some(today);
            }
            let is_void = is_earlier && (begins_with(line, "trace") || begins_with(line, "# digests/"));
            is_void.then(|| comment(self.format, line.trim().trim_start_matches("# ")))
        });
        let (header, _) = parse_header(&text)?;
        // `migrate` runs no programs, so it leaves a schedule without a hash of this machine.
        let is_trace = |line: &str| replaced_line(line).is_some_and(|line| begins_with(line, "trace"));
        let awaits_hash = has_machine && header.trace_hash.is_none() && text.lines().any(is_trace);
        let is_old = is_earlier || text.lines().any(marks_outdated);
        let has_outdated_fingerprint = matches!(&header.expect, Expectation::Fail { property, .. }
            if names::has_gained_evidence(target, property) && is_old);
        Ok(Self {
            header,
            text,
            is_of_earlier_machine: is_earlier || awaits_hash,
            has_outdated_fingerprint,
            ..self
        })
    }

    /// The whole text.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// The text below the header.
    ///
    /// # Panics
    /// Never: the header has been read before.
    pub fn body(&self) -> Body<'_> {
        parse_header(&self.text).expect("the header has been read before").1
    }

    /// Whether it has the format that this build writes.
    pub fn is_current(&self) -> bool {
        self.format == FORMAT
    }

    /// Whether its steps may name messages by position, so that only an execution can convert them.
    pub fn may_have_positions(&self) -> bool {
        self.format == 1
    }

    /// The text with the number of today's format, if it needs no execution to be converted. Call
    /// [`of`](Self::of) first.
    pub fn in_current_format(&self) -> Option<String> {
        let numbered = |_, line: &str| {
            begins_with(line, "misrule")
                .then(|| line.replacen(&self.format.to_string(), &FORMAT.to_string(), 1))
        };
        let mut text = edited(&self.text, numbered);
        if self.has_outdated_fingerprint && !self.is_current() {
            let line_end = if text.contains("\r\n") { "\r\n" } else { "\n" };
            let gap = if text.ends_with('\n') { "" } else { line_end };
            text = [&text, gap, &comment(self.format, OUTDATED), line_end].concat();
        }
        (!self.may_have_positions()).then_some(text)
    }
}

/// The comment that keeps a line of an earlier format.
pub(super) fn comment(format: u64, line: &str) -> String {
    format!("# format {format}: {line}")
}

/// The line of an earlier format that a comment keeps, if it is such a comment.
pub fn replaced_line(comment: &str) -> Option<&str> {
    let (format, line) = comment.trim().strip_prefix("# format ")?.split_once(": ")?;
    format.parse::<u64>().is_ok().then_some(line)
}

/// Whether a comment says that the schedule's fingerprint is outdated.
pub(crate) fn marks_outdated(comment: &str) -> bool {
    replaced_line(comment) == Some(OUTDATED)
}

fn begins_with(line: &str, keyword: &str) -> bool {
    line.trim().get(..keyword.len()).is_some_and(|start| start.eq_ignore_ascii_case(keyword))
}

/// The text with the lines that `replace` returns. It gets each line's number, counted from 1.
fn edited(text: &str, replace: impl Fn(usize, &str) -> Option<String>) -> String {
    let mut edited = String::with_capacity(text.len());
    for (number, whole) in (1..).zip(text.split_inclusive('\n')) {
        let line = whole.trim_end_matches(['\r', '\n']);
        edited.push_str(replace(number, line).as_deref().unwrap_or(line));
        edited.push_str(&whole[line.len()..]);
    }
    edited
}
