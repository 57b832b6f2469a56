//! An exception that has ended one thread of a program, while the program runs on.

use crate::cause::{Cause, is_indented};

/// How Python, Java, Ruby and Rust say so.
const MARKS: [&str; 4] =
    ["Exception in thread", "Exception ignored in thread", "terminated with exception", " panicked at "];

/// How much of its stack a report quotes. The log has all.
const QUOTED_LINES: usize = 12;

/// A thread that has died.
#[derive(Clone, Debug)]
pub struct DeadThread {
    /// Its exception.
    pub cause: Cause,
    /// The lines with its exception and its stack, each after a line break.
    pub quote: String,
}

impl DeadThread {
    /// Whether a line of a log begins to tell of one.
    pub fn begins(line: &str) -> bool {
        MARKS.iter().any(|words| line.contains(words))
    }

    /// The first in these lines.
    pub fn of(lines: &[&str]) -> Option<Self> {
        let lines = &lines[lines.iter().position(|line| Self::begins(line))?..];
        let cause = Cause::exception(lines, false)?;
        let stack = lines[cause.at + 1..].iter().take_while(|line| is_indented(line)).count();
        let own = lines[..=cause.at + stack].iter().skip((cause.at + 1).saturating_sub(QUOTED_LINES));
        let quote = own.take(QUOTED_LINES).map(|line| format!("\n{line:.200}")).collect::<Vec<_>>().concat();
        Some(Self { cause, quote })
    }

    /// The end of a headline, for a thread of the node with this name.
    pub fn clause(&self, node: &str) -> String {
        format!("; a thread of {node} has died: {:.300}", self.cause.text)
    }
}
