//! Writes schedules.

use super::choices::choice_line;
use super::{FORMAT, SpecLines};
use crate::schedule::choice::Choice;
use crate::schedule::file::{Comment, CommentPlace, Expectation, Header, ScheduleFile, Tail};
use crate::schedule::vocabulary::Vocabulary;
use std::fmt::Write as _;

/// A schedule as text, in the one canonical form: equal schedules give equal text.
///
/// The text parses to the same schedule if the vocabulary has all its choices, the comments are in order, and
/// no name or header word holds white space. Values of settings may. A comment that lacks its `#` gets one,
/// so it never becomes a choice.
pub fn print(file: &ScheduleFile, vocabulary: &Vocabulary) -> String {
    print_with_spec(file, None, vocabulary)
}

/// Like [`print()`], with the lines of a specification. Its paths read back if each is one line,
/// without white space at its ends.
pub fn print_with_spec(file: &ScheduleFile, spec: Option<&SpecLines>, vocabulary: &Vocabulary) -> String {
    let mut out = String::new();
    write_header(&mut out, &file.header, spec);
    let mut comments: Vec<&Comment> = file.comments.iter().collect();
    comments.sort_by_key(|comment| (comment.after, comment.place));
    let mut comments = comments.into_iter().peekable();

    let choices = &file.schedule.choices;
    let is_recovery = |choice: &Choice| matches!(choice, Choice::Recover { .. });
    let explicit = choices.len() - usize::from(choices.last().is_some_and(is_recovery));
    let line = |choice: &Choice| choice_line(vocabulary, *choice);
    // A recovery comes last, behind the tail too.
    let lines = choices[..explicit].iter().map(line).chain(file.schedule.tail.map(tail_line));
    let mut lines = lines.chain(choices[explicit..].iter().map(line)).enumerate().peekable();
    if lines.peek().is_some() || comments.peek().is_some() {
        out.push('\n');
    }
    while let Some(comment) = comments.next_if(|comment| comment.after == 0) {
        write_comment_lines(&mut out, &comment.text);
    }
    for (at, line) in lines {
        out.push_str(&line);
        let is_here = |comment: &&Comment| comment.after == at + 1;
        while let Some(comment) =
            comments.next_if(|comment| is_here(comment) && comment.place == CommentPlace::SameLine)
        {
            write_comment_behind(&mut out, &comment.text);
        }
        out.push('\n');
        while let Some(comment) = comments.next_if(is_here) {
            write_comment_lines(&mut out, &comment.text);
        }
    }
    for comment in comments {
        write_comment_lines(&mut out, &comment.text);
    }
    out
}

fn write_header(out: &mut String, header: &Header, spec: Option<&SpecLines>) {
    let mut line = |line: std::fmt::Arguments<'_>| {
        // Writing to a string cannot fail.
        let _ = writeln!(out, "{line}");
    };
    line(format_args!("misrule schedule {FORMAT}"));
    line(format_args!("target {} {}", header.target, header.version));
    if let Some(SpecLines { hash, module, config, only }) = spec {
        line(format_args!("spec {hash:016x} {module}"));
        if let Some(config) = config {
            line(format_args!("spec-config {config}"));
        }
        if *only {
            line(format_args!("checkers off"));
        }
    }
    for (name, value) in &header.settings {
        line(format_args!("set {name}={value}"));
    }
    line(format_args!("contract {}", header.contract));
    line(format_args!("seed {}", header.seed));
    match &header.expect {
        Expectation::None => {}
        Expectation::Pass => line(format_args!("expect pass")),
        Expectation::Fail { property, fingerprint } => {
            line(format_args!("expect fail {property} {fingerprint}"));
        }
    }
    if let Some(hash) = &header.trace_hash {
        line(format_args!("trace {hash}"));
    }
}

fn tail_line(tail: Tail) -> String {
    format!("tail seed={} steps={} faults={}", tail.seed, tail.steps, tail.faults)
}

/// Comment lines of their own; several when the text holds line ends.
fn write_comment_lines(out: &mut String, text: &str) {
    for line in text.split('\n').map(str::trim) {
        if !line.is_empty() && !line.starts_with('#') {
            out.push_str("# ");
        }
        write_readable(out, line);
        out.push('\n');
    }
}

/// Escapes control characters. A NUL makes git take the file for binary, and an escape reaches the terminal.
fn write_readable(out: &mut String, text: &str) {
    for letter in text.chars() {
        if letter.is_control() && letter != '\t' {
            out.extend(letter.escape_default());
        } else {
            out.push(letter);
        }
    }
}

/// A comment at the end of a choice's line.
fn write_comment_behind(out: &mut String, text: &str) {
    let text = text.trim().replace('\n', " ");
    let text = text.strip_prefix('#').unwrap_or(&text);
    out.push_str(" #");
    write_readable(out, text);
}
