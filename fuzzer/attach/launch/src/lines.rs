//! Splits a node's log into lines. A line may span several steps.

use misrule_world::goals::PREFIX;

/// Longer lines are truncated to this many bytes. No line that is meant for misrule is this long.
pub const LINE_MAX: usize = 1 << 20;

/// The lines of one node's log.
#[derive(Default)]
pub struct Lines {
    /// A line whose end has not been written yet.
    open: Vec<u8>,
}

impl Lines {
    /// Calls `each` for the lines that the new part of the log completes. A line without its `\n` was too
    /// long.
    pub fn read(&mut self, log: &[u8], mut each: impl FnMut(&[u8])) {
        for part in log.split_inclusive(|byte| *byte == b'\n') {
            self.open.extend(part.iter().take(LINE_MAX - self.open.len()));
            if part.ends_with(b"\n") {
                each(&self.open);
                self.open.clear();
            }
        }
    }
}

/// The JSON of a line that begins with `misrule: {`.
pub fn json_of(line: &[u8]) -> Option<&[u8]> {
    let line = line.strip_prefix("\u{feff}".as_bytes()).unwrap_or(line).trim_ascii_start();
    Some(line.strip_prefix(PREFIX.as_bytes())?.trim_ascii_start()).filter(|json| json.starts_with(b"{"))
}

#[cfg(test)]
mod tests {
    use super::{LINE_MAX, Lines};

    fn lines(parts: &[&[u8]]) -> Vec<String> {
        let mut reader = Lines::default();
        let mut lines = Vec::new();
        for part in parts {
            reader.read(part, |line| lines.push(String::from_utf8_lossy(line).into_owned()));
        }
        lines
    }

    #[test]
    fn lines_are_the_same_wherever_a_step_cuts_the_log() {
        let log = "é\n\nmisrule: always a true\nopen".as_bytes();
        for cut in 0..log.len() {
            assert_eq!(lines(&[&log[..cut], &log[cut..]]), ["é\n", "\n", "misrule: always a true\n"]);
        }
    }

    #[test]
    fn only_the_start_of_a_long_line_is_kept() {
        let long = "x".repeat(LINE_MAX);
        assert_eq!(lines(&[b"x", long.as_bytes(), b"x\nnext\n"]), [&long, "next\n"]);
    }
}
