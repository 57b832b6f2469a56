//! What a program prints: its lines in their order, in bounded memory.

use misrule_launch::{excerpt, without_secrets};
use misrule_tracer::{Stepped, Switch};
use std::collections::VecDeque;
use std::mem::take;
use std::time::Duration;

/// The log that explains an exit: at most this many lines, from at most this long before the last line.
const TAIL: (usize, Duration) = (2_000, Duration::from_millis(100));
/// Roughly how much of a log an error quotes. Errors are cut at 2,000 characters.
const END_BYTES: usize = 800;
/// What a line costs besides its text.
const LINE_BYTES: usize = 64;
/// misrule gives up on a program that prints more.
const READ_MAX: usize = 128 << 20;
/// How much of an execution's log its trace keeps. Reports hold several copies of that.
const TRACED_MAX: usize = 8 << 20;

pub(crate) struct Line {
    pub(crate) text: String,
    /// Whether it is from standard output.
    pub(crate) is_output: bool,
    /// The bytes of its step up to its end, on both streams together.
    pub(crate) printed: usize,
}

/// The two streams of one program.
#[derive(Clone, Default)]
pub(crate) struct Output {
    /// The unfinished line of standard error, and that of standard output.
    open: [Vec<u8>; 2],
    read: usize,
    tail: VecDeque<(Duration, String)>,
}

impl Output {
    /// Takes the bytes of a step, and returns the lines that they complete.
    pub(crate) fn take(&mut self, stepped: &mut Stepped, now: Duration, has_ended: bool) -> Vec<Line> {
        let output = take(&mut stepped.output);
        let log = take(&mut stepped.log);
        let mut lines = Vec::new();
        let mut from = Switch { output: 0, log: 0 };
        for to in
            take(&mut stepped.switches).into_iter().chain([Switch { output: output.len(), log: log.len() }])
        {
            self.split(&output[from.output..to.output], true, from.output + from.log, &mut lines);
            self.split(&log[from.log..to.log], false, to.output + from.log, &mut lines);
            from = to;
        }
        if has_ended {
            self.split(b"\n", true, from.output + from.log, &mut lines);
            self.split(b"\n", false, from.output + from.log, &mut lines);
        }
        // A reason on standard error must stay the last line, although buffered output is flushed at the
        // exit.
        for is_output in [true, false] {
            for line in lines.iter().filter(|line| line.is_output == is_output) {
                if self.tail.len() == TAIL.0 {
                    self.tail.pop_front();
                }
                let text = without_secrets(&line.text);
                self.tail.push_back((now, text[..text.floor_char_boundary(2 * END_BYTES)].to_owned()));
            }
        }
        lines
    }

    fn split(&mut self, bytes: &[u8], is_output: bool, mut printed: usize, lines: &mut Vec<Line>) {
        for part in bytes.split_inclusive(|byte| *byte == b'\n') {
            printed += part.len();
            self.read += part.len() + LINE_BYTES;
            if self.is_flood() {
                return;
            }
            let open = &mut self.open[usize::from(is_output)];
            open.extend_from_slice(part);
            if part.ends_with(b"\n") {
                let text = String::from_utf8_lossy(open).trim_end().to_owned();
                open.clear();
                lines.extend((!text.is_empty()).then_some(Line { text, is_output, printed }));
            }
        }
    }

    /// Whether lines were left out.
    pub(crate) fn is_flood(&self) -> bool {
        self.read > READ_MAX
    }

    pub(crate) fn tail(&self) -> String {
        let last = self.tail.back().map_or_default(|(time, _)| *time);
        let first = self.tail.partition_point(|(time, _)| *time + TAIL.1 < last);
        self.tail.range(first..).map(|(_, line)| line.as_str()).collect::<Vec<_>>().join("\n")
    }

    /// Whether its last line came just before this time.
    pub(crate) fn is_recent(&self, now: Duration) -> bool {
        self.tail.back().is_some_and(|(time, _)| now <= *time + TAIL.1)
    }

    /// All the lines that it still has.
    pub(crate) fn lines(&self) -> impl Iterator<Item = &str> {
        self.tail.iter().map(|(_, line)| line.as_str())
    }

    /// The end of the log, to append to an error.
    pub(crate) fn end(&self) -> String {
        if self.tail.is_empty() {
            return "; it has logged nothing".to_owned();
        }
        let mut end = String::new();
        let mut lines = self.tail.iter().rev();
        while end.len() < END_BYTES
            && let Some((_, line)) = lines.next()
        {
            end = format!("\n{line:.300}{end}");
        }
        // A headline is the first line of a message, so that must have the reason.
        let headline = self.headline();
        if self.tail.len() == 1 { headline } else { format!("{headline}\nThe end of its log:{end}") }
    }

    /// The line that most likely says why the program has ended, to append to an error.
    pub(crate) fn headline(&self) -> String {
        excerpt(&self.tail()).lines().next().unwrap_or_default().to_owned()
    }
}

/// Counts the lines in the trace of an execution.
#[derive(Clone, Default)]
pub(crate) struct TracedLog(usize);

impl TracedLog {
    /// What the trace keeps of a line.
    pub(crate) fn admit<'a>(&mut self, line: &'a str) -> Option<&'a str> {
        if self.0 > TRACED_MAX {
            return None;
        }
        self.0 += line.len() + LINE_BYTES;
        Some(if self.0 > TRACED_MAX {
            "(the log is cut here, but misrule still checks each line)"
        } else {
            line
        })
    }
}
