//! Explains why a node has failed, from its exit status and its log.

use crate::cause::{Cause, is_indented};
use crate::lines::json_of;
use misrule_world::goals::Line;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;

/// Runtimes print the reason either before the stack or after it, so a long log keeps this many lines of each
/// end.
const END_LINES: usize = 15;
const LINE_CHARS: usize = 300;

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

/// The lines of a log that are the program's own.
fn own_lines(log: &str) -> Vec<&str> {
    let is_ours = |line: &str| {
        Line::parse(line).is_some() || json_of(line.as_bytes()).is_some() || is_notice_of_java(line)
    };
    let lines = log.lines().map(str::trim_end).filter(|line| !line.is_empty() && !is_ours(line.trim()));
    lines.map(|line| line.char_indices().nth(LINE_CHARS).map_or(line, |(end, _)| &line[..end])).collect()
}

/// The log that explains the end of a program: its `recent` part, or also the `earlier` one if the two have
/// cut a line or a stack in two.
pub fn explaining(earlier: &str, recent: &str) -> String {
    let is_explained = Cause::of(&own_lines(recent)).is_some_and(|cause| cause.is_certain);
    let has_stack = earlier.lines().rev().take(2).chain(recent.lines()).any(is_indented);
    let open_line = earlier.rsplit('\n').next().unwrap_or_default();
    [if recent.is_empty() || has_stack && !is_explained { earlier } else { open_line }, recent].concat()
}

/// What tells this end of a program from others, and is the same each time. The `log` `is_recent` if its
/// last line came just before the end. `stack` has the frames of a thread that got a signal, as the tracer
/// prints them.
pub fn signature(status: Option<ExitStatus>, log: &str, is_recent: bool, stack: &[String]) -> String {
    let signal = status.and_then(|status| status.signal());
    // A signal comes without warning, and a program may shut down for a while after an exception.
    let explains = |cause: &Cause| match signal {
        Some(_) => cause.is_certain && is_recent,
        None => cause.is_certain || is_recent,
    };
    let cause = Cause::of(&own_lines(log)).filter(explains);
    let unexplained = || match (signal, status.and_then(|status| status.code())) {
        (Some(signal), _) => {
            let mut own = stack.iter().filter(|frame| !frame.contains("(libc.") && !frame.contains("(libc-"));
            let function = own.find_map(|frame| Some(frame.split_once(' ')?.1.rsplit_once(" (")?.0));
            let place = function.filter(|name| *name != "??").map_or_default(|name| format!(" in {name}"));
            format!("signal {signal}{place}")
        }
        (None, code) => format!("exit code {}", code.unwrap_or_default()),
    };
    cause.map(|it| it.signature).filter(|it| !it.is_empty()).unwrap_or_else(unexplained)
}

/// The text to append to the description of a failure: the log line with the reason, and then the lines
/// around it.
pub fn excerpt(log: &str) -> String {
    let mut lines = own_lines(log);
    let Some(Cause { at, text, .. }) = Cause::of(&lines) else { return String::new() };
    let source = if at + 1 == lines.len() { "the last line of its log" } else { "its log says" };
    if lines.len() == 1 {
        return format!("; {source}: {text}");
    }
    if lines.len() > 2 * END_LINES {
        lines.drain(..at.saturating_sub(3).min(lines.len() - 2 * END_LINES));
    }
    let omitted = lines.len().saturating_sub(2 * END_LINES);
    let gap = format!("({omitted} more lines)");
    if omitted > 0 {
        lines.splice(END_LINES..END_LINES + omitted, [&*gap]);
    }
    format!("; {source}: {text}\n{}", lines.join("\n"))
}

#[cfg(test)]
mod tests {
    use super::{ExitStatus, ExitStatusExt, excerpt, explaining, signature};

    #[test]
    fn an_exit_has_one_signature_wherever_a_step_cuts_its_log() {
        let go = "up\npanic: gone\n\ngoroutine 2 [running]:\nmain.get(0x0)\n\tm.go:24\n";
        let python = "up\nTraceback (most recent call last):\n  File \"n.py\", line 1, in get\n    \
             f()\nKeyError: 7\n";
        for (log, expected) in [(go, "panic gone in main.get"), (python, "KeyError in get at f()")] {
            for cut in 0..=log.len() {
                let log = explaining(&log[..cut], &log[cut..]);
                assert_eq!(signature(None, &log, true, &[]), expected, "{cut}");
            }
        }
    }

    #[test]
    fn a_signal_is_known_by_its_function_unless_the_log_has_an_assertion() {
        let stack = ["#0 abort (libc.so.6+0x1)", "#1 take_slot (db+0x2)"].map(str::to_owned);
        let of = |raw, log| signature(Some(ExitStatus::from_raw(raw)), log, true, &stack);
        assert_eq!(of(11, "error: peer is slow"), "signal 11 in take_slot");
        assert_eq!(of(6, "Assertion `is_free' failed."), "Assertion is_free failed");
        assert_eq!(of(3 << 8, "no more slots"), "no more slots");
        assert_eq!(of(3 << 8, ""), "exit code 3");
        assert_eq!(signature(Some(ExitStatus::from_raw(3 << 8)), "n2 is up", false, &[]), "exit code 3");
    }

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
