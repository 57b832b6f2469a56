//! Explains why a node has failed, from its exit status and its log.

use crate::lines::json_of;
use misrule_world::goals::Line;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;

/// Runtimes print the reason either before the stack or after it, so a long log keeps this many lines of each
/// end.
const END_LINES: usize = 15;
const LINE_CHARS: usize = 300;
/// Words that mark the line with the reason, the most reliable first.
const REASONS: [&str; 5] = ["panic", "fatal", "exception", "error", "assert"];

/// How a process has ended, in words that follow its name.
pub fn describe_exit(status: ExitStatus) -> String {
    match (status.signal(), status.code()) {
        (Some(signal), _) => format!("ended by signal {signal}"),
        (None, Some(code)) => format!("ended by itself with exit code {code}"),
        (None, None) => "ended by itself".to_owned(),
    }
}

/// Whether the exit code is one that shells, `env` and the loader use if they cannot find or run a program.
pub fn lacks_a_program(status: ExitStatus) -> bool {
    matches!(status.code(), Some(126 | 127))
}

/// Whether the JVM has printed the line to list the options that misrule gives it. It explains no failure,
/// and may have the path of a folder that differs in each run.
pub fn is_notice_of_java(line: &str) -> bool {
    line.starts_with("Picked up JAVA_TOOL_OPTIONS: -XX:-UsePerfData ")
}

/// The text to append to the description of a failure: the log line with the reason, and then the lines
/// around it.
pub fn excerpt(log: &str) -> String {
    let is_ours = |line: &str| {
        Line::parse(line).is_some() || json_of(line.as_bytes()).is_some() || is_notice_of_java(line)
    };
    let lines = log.lines().map(str::trim_end).filter(|line| !line.is_empty() && !is_ours(line.trim()));
    let mut lines: Vec<String> = lines.map(|line| line.chars().take(LINE_CHARS).collect()).collect();
    let Some(last) = lines.len().checked_sub(1) else { return String::new() };
    let at = reason(&lines).unwrap_or(last);
    let headline = match lines[at].trim() {
        line if at == last => format!("; the last line of its log: {line}"),
        // Rust names the place, and gives the message on the next line.
        line if line.ends_with(':') => format!("; its log says: {line} {}", lines[at + 1].trim()),
        line => format!("; its log says: {line}"),
    };
    if last == 0 {
        return headline;
    }
    if lines.len() > 2 * END_LINES {
        lines.drain(..at.saturating_sub(3).min(lines.len() - 2 * END_LINES));
    }
    if lines.len() > 2 * END_LINES {
        let middle = END_LINES..lines.len() - END_LINES;
        lines.splice(middle.clone(), [format!("({} more lines)", middle.len())]);
    }
    format!("{headline}\n{}", lines.join("\n"))
}

/// The position of the line that gives the reason, unless that is the last one.
fn reason(lines: &[String]) -> Option<usize> {
    // Python prints the reason last.
    if lines.iter().any(|line| line.starts_with("Traceback (most recent call last)")) {
        return None;
    }
    // Lines of a stack are indented, and a logged message may have such a word in its JSON.
    let says = |line: &String, word| {
        !line.starts_with([' ', '\t'])
            && line.split('{').next().unwrap_or_default().to_lowercase().contains(word)
    };
    // Go indents only the file, below the function.
    let is_frame =
        |at: usize| lines.get(at + 1).is_some_and(|next| next.starts_with('\t') && next.contains(".go:"));
    REASONS.into_iter().find_map(|word| (0..lines.len()).find(|at| says(&lines[*at], word) && !is_frame(*at)))
}

#[cfg(test)]
mod tests {
    use super::excerpt;

    #[test]
    fn the_reason_is_found_before_and_after_the_stack() {
        for (log, reason) in [
            (
                "got {\"type\":\"error\"}\npanic: boom\n\ngoroutine 1 [running]:\nmain.f()\n\tm.go:3",
                "says: panic: boom",
            ),
            (
                "error: early\nTraceback (most recent call last):\n  File \"n.py\"\nKeyError: 'x'",
                "log: KeyError: 'x'",
            ),
            (
                "thread 'main' panicked at n.rs:2:5:\nboom\nnote: run with",
                "says: thread 'main' panicked at n.rs:2:5: boom",
            ),
            (
                "n.js:1\n  throw new Error('x')\n  ^\nError: x\n    at f (n.js:1)\nNode.js v20",
                "says: Error: x",
            ),
            (
                "fatal error: fault\ngoroutine 1 [running]:\nruntime.sigpanic()\n\tsignal.go:8 +0x1",
                "says: fatal error: fault",
            ),
            ("one\ntwo\nmisrule: sometimes goal true", "log: two"),
        ] {
            let excerpt = excerpt(log);
            assert!(excerpt.lines().next().unwrap().ends_with(reason), "{excerpt}");
            assert!(excerpt.contains(log.lines().next().unwrap()), "{excerpt}");
        }
        assert_eq!(excerpt("\n"), "");
    }

    #[test]
    fn a_long_log_keeps_the_reason_and_the_end() {
        let log = format!("{}panic: boom\n{}the end", "noise\n".repeat(100), "\tframe\n".repeat(100));
        let excerpt = excerpt(&log);
        assert_eq!(excerpt.lines().count(), 32, "{excerpt}");
        assert!(excerpt.contains("\npanic: boom\n") && excerpt.ends_with("the end"), "{excerpt}");
    }
}
