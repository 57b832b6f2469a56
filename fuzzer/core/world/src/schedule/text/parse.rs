//! Reads schedules.

use super::choices::{Reader, value};
use super::error::ParseError;
use super::format_1::{Dialect, Written};
use super::header::{Body, parse_header};
use super::scan::{Content, Word, Words, is_digits};
use super::server_faults::parse_fault;
use super::{foreign, profile};
use crate::schedule::choice::server_fault::ServerFault;
use crate::schedule::choice::{Choice, ChoiceKind};
use crate::schedule::file::{Comment, CommentPlace, Header, STEPS_MAX, ScheduleFile, Tail};
use crate::schedule::vocabulary::Vocabulary;

/// Reads a schedule whose target is known: [`parse_header`] and [`parse_body`] in one.
///
/// # Errors
/// Text that is not a schedule over this vocabulary, with the place of the first error. Nothing is read.
pub fn parse(text: &str, vocabulary: &Vocabulary) -> Result<ScheduleFile, ParseError> {
    let (header, body) = parse_header(text)?;
    parse_body(header, body, vocabulary)
}

/// Reads the choices below a header, in the words of its target.
///
/// # Errors
/// A line that is not a choice over this vocabulary, a message that is named by its position, or text after
/// the tail.
pub fn parse_body(
    header: Header,
    body: Body<'_>,
    vocabulary: &Vocabulary,
) -> Result<ScheduleFile, ParseError> {
    Ok(read(header, body, vocabulary, Dialect::Counts, None)?.file)
}

/// Reads the choices below a header, in any format and dialect.
///
/// # Errors
/// A line that is not a choice over this vocabulary, a mix of dialects, or text after the tail.
pub fn parse_written(header: Header, body: Body<'_>, vocabulary: &Vocabulary) -> Result<Written, ParseError> {
    // No release wrote positions for a target with open kinds.
    let may_have_positions = body.format == 1 && !vocabulary.open_kinds;
    let dialect = if may_have_positions { Dialect::Either } else { Dialect::Counts };
    read(header, body, vocabulary, dialect, None)
}

/// With `wider`, it also reads [foreign choices](parse_foreign).
fn read(
    header: Header,
    body: Body<'_>,
    vocabulary: &Vocabulary,
    dialect: Dialect,
    mut wider: Option<&mut Vocabulary>,
) -> Result<Written, ParseError> {
    let Body { mut lines, comments, limits, format, .. } = body;
    let mut hint = None;
    let file = ScheduleFile { header, comments, ..ScheduleFile::default() };
    let mut written = Written { file, format, dialect, positions: Vec::new() };
    // The one blank line that sets the header apart is not kept, because it is always written.
    let mut ahead = lines.clone();
    if ahead.next().is_some_and(|line| line.whole().text.is_empty()) {
        lines = ahead;
    }
    for line in lines {
        let file = &mut written.file;
        match line.content() {
            Content::Comment(text) => keep_comment(file, CommentPlace::OwnLine, text),
            Content::Words(words) if matches!(file.schedule.choices.last(), Some(Choice::Recover { .. })) => {
                return Err(first(words)?.error("the end of the file, since the liveness phase comes last"));
            }
            Content::Words(words) if file.schedule.tail.is_some() && !first(words)?.is("recover") => {
                return Err(first(words)?.error("the end of the file, since the tail comes last"));
            }
            Content::Words(_) if file.schedule.choices.len() >= limits.choices => {
                return Err(line.too_many(format!("at most {} choices", limits.choices)));
            }
            Content::Words(words) => {
                read_line(&mut written, &mut hint, words, vocabulary, wider.as_deref_mut())?;
            }
        }
        if written.file.comments.len() > limits.choices {
            return Err(line.too_many(format!("at most {} comments and blank lines", limits.choices)));
        }
    }
    if written.dialect == Dialect::Either {
        written.dialect = hint.unwrap_or(Dialect::Either);
    }
    Ok(written)
}

fn keep_comment(file: &mut ScheduleFile, place: CommentPlace, text: &str) {
    let after = file.schedule.choices.len() + usize::from(file.schedule.tail.is_some());
    file.comments.push(Comment { after, place, text: text.to_owned() });
}

/// Reads a line with a choice or the tail.
fn read_line(
    Written { file, dialect, positions, .. }: &mut Written,
    hint: &mut Option<Dialect>,
    mut words: Words<'_>,
    vocabulary: &Vocabulary,
    wider: Option<&mut Vocabulary>,
) -> Result<(), ParseError> {
    let word = first(words)?;
    words.next();
    if word.is("tail") {
        file.schedule.tail = Some(tail(&mut words)?);
    } else if let Some(kind) = ServerFault::ALL.into_iter().find(|kind| word.is(kind.word())) {
        // Another build may have had more nodes.
        let widest = wider.map(|wider| Vocabulary { nodes: foreign::WIDEST, ..wider.clone() });
        let vocabulary = widest.as_ref().unwrap_or(vocabulary);
        let node = Reader { words: &mut words, vocabulary, dialect, hint, position: None }.node()?;
        file.schedule.choices.push(parse_fault(kind, node, &mut words)?);
        file.lines.push(words.line().number);
    } else {
        let kind = choice_kind(word)?;
        let arguments = words;
        let mut reader = Reader { words: &mut words, vocabulary, dialect, hint, position: None };
        let read = reader.choice(kind);
        positions.extend(reader.position.map(|position| (file.schedule.choices.len(), position)));
        let choice = match (read, wider) {
            (Ok(choice), Some(_)) if words.comment().is_ok() => choice,
            (read, Some(wider)) => {
                let mut rest = arguments;
                match foreign::choice(kind, &mut rest, wider) {
                    Some(choice) => {
                        words = rest;
                        choice
                    }
                    // No target has such a choice. The error in this target's words helps more.
                    None => read?,
                }
            }
            (read, None) => read?,
        };
        file.schedule.choices.push(choice);
        file.lines.push(words.line().number);
    }
    if let Some(text) = words.comment()? {
        keep_comment(file, CommentPlace::SameLine, text);
    }
    Ok(())
}

fn first(mut words: Words<'_>) -> Result<Word<'_>, ParseError> {
    words.need("a choice")
}

fn choice_kind(word: Word<'_>) -> Result<ChoiceKind, ParseError> {
    if let Some(kind) = ChoiceKind::all().find(|kind| word.is(kind.word())) {
        return Ok(kind);
    }
    if ["misrule", "target", "set", "contract", "seed", "expect", "trace"].iter().any(|known| word.is(known))
    {
        return Err(word.error("a choice (the header ends above this line)"));
    }
    if is_digits(word.text) || word.text == ">" {
        return Err(word.error(
            "a choice (a report numbers its steps and leaves some out; use the failure's minimized.schedule)",
        ));
    }
    let known = ChoiceKind::all().map(ChoiceKind::word).chain(["tail"]);
    let known = known.chain(ServerFault::ALL.map(ServerFault::word));
    Err(word.error("a choice").near(word.text, known))
}

/// `seed=7 steps=300 faults=default`
fn tail(words: &mut Words<'_>) -> Result<Tail, ParseError> {
    let seed = value(words, "seed=")?.number(0, u64::MAX, "a seed")?;
    let steps = value(words, "steps=")?.number(0, u64::from(STEPS_MAX), "a number of steps")? as u32;
    let faults = profile::faults(value(words, "faults=")?)?;
    Ok(Tail { seed, steps, faults })
}

/// Like [`parse_body`], but also reads names, nodes and arguments that `vocabulary` lacks. Returns the
/// vocabulary with those names added at the end of its lists. A world skips choices that have them.
///
/// # Errors
/// A line that is a choice of no target, or text after the tail.
pub fn parse_foreign(
    header: Header,
    body: Body<'_>,
    vocabulary: &Vocabulary,
) -> Result<(ScheduleFile, Vocabulary), ParseError> {
    let mut wider = vocabulary.clone();
    let written = read(header, body, vocabulary, Dialect::Counts, Some(&mut wider))?;
    Ok((written.file, wider))
}
