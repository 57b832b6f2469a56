//! Reads the header of a schedule.

use super::error::{ParseError, ParseErrorKind};
use super::scan::{Content, Line, Lines, Word, Words, is_digits};
use super::{FORMAT, LIMITS, Limits};
use crate::schedule::contract::{Contract, ContractError};
use crate::schedule::file::{Comment, CommentPlace, Expectation, Header};
use crate::support::spelling::plain;

const MAGIC: &str = "misrule schedule";

/// The text after the header. It is not yet parsed, because its words depend on the target.
#[derive(Clone, Debug)]
pub struct Body<'a> {
    pub(super) lines: Lines<'a>,
    pub(super) comments: Vec<Comment>,
    pub(super) limits: Limits,
    pub(super) format: u64,
    header_lines: HeaderLines,
    spec: Option<(SpecLines, usize)>,
}

impl Body<'_> {
    /// The number on the first line.
    pub fn format(&self) -> u64 {
        self.format
    }

    /// The line numbers of the header's parts, for errors that show only once the target is known.
    pub fn header_lines(&self) -> &HeaderLines {
        &self.header_lines
    }

    /// The specification that the header names, and the number of its line.
    pub fn spec(&self) -> Option<(&SpecLines, usize)> {
        self.spec.as_ref().map(|(spec, line)| (spec, *line))
    }
}

/// The header lines that name the TLA+ specification against which the schedule is checked.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SpecLines {
    /// The digest of its files.
    pub hash: u64,
    /// The path of the root module.
    pub module: String,
    /// The path of the configuration, unless it is the module's own.
    pub config: Option<String>,
    /// Whether the target's own checkers are off.
    pub only: bool,
}

/// The lines of a header, counted from 1.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HeaderLines {
    /// The line of the target.
    pub target: usize,
    /// The line of each setting.
    pub settings: Vec<usize>,
    /// The line of the contract.
    pub contract: usize,
}

/// Reads the header of a schedule, so that its target can be found and opened. A byte order mark in front is
/// skipped. The caller checks that the target and the settings exist.
///
/// # Errors
/// Text that does not begin with a complete header of a known format, or that is too long.
pub fn parse_header(text: &str) -> Result<(Header, Body<'_>), ParseError> {
    parse_header_within(text, LIMITS)
}

pub(super) fn parse_header_within(text: &str, limits: Limits) -> Result<(Header, Body<'_>), ParseError> {
    let mut reader = Reader { lines: Lines::new(text), comments: Vec::new(), limits };
    let mut words = reader.words(&format!("`{MAGIC} {FORMAT}`"))?;
    let format = format_line(&mut words)?;
    reader.end(words)?;
    if text.len() > limits.bytes {
        return Err(words.line().too_many(format!("at most {} bytes", limits.bytes)));
    }
    let mut header = Header::default();
    let mut header_lines = HeaderLines::default();

    let mut words = reader.line("target")?;
    header_lines.target = words.line().number;
    words.need("the name of a target")?.text.clone_into(&mut header.target);
    let version = words.need("the version of the target")?;
    if version.text.len() > VERSION_MAX {
        return Err(version.error(format!("a version of at most {VERSION_MAX} characters")));
    }
    version.text.clone_into(&mut header.version);
    reader.end(words)?;
    let spec = reader.optional("spec").map(|words| spec_lines(words, &mut reader)).transpose()?;
    header_lines.contract = settings(&mut reader, &mut header, &mut header_lines)?;
    let mut words = reader.line("seed")?;
    header.seed = words.need("a seed")?.number(0, u64::MAX, "a seed")?;
    reader.end(words)?;
    if let Some(mut words) = reader.optional("expect") {
        header.expect = expectation(&mut words)?;
        reader.end(words)?;
    }
    if let Some(mut words) = reader.optional("trace") {
        header.trace_hash = Some(hash(words.need("the hash of the trace")?)?);
        reader.end(words)?;
    }
    let Reader { lines, comments, .. } = reader;
    Ok((header, Body { lines, comments, limits, format, header_lines, spec }))
}

/// Checks each word of a contract, and returns the contract in plain words.
fn contract(whole: Word<'_>) -> Result<String, ParseError> {
    let mut words = Vec::new();
    for part in whole.parts() {
        let word = plain(part.text);
        if word.is_empty() || Contract::default().put(&word).is_none() {
            let known = Contract::words().map(|(word, _)| word);
            return Err(part.error("a contract word").near(part.text, known));
        }
        words.push(word);
    }
    let text = words.join(",");
    if let Err(ContractError::Contradiction { why, .. }) = Contract::default().overridden(&text) {
        return Err(whole.error(format!("a contract that does not contradict itself ({why})")));
    }
    Ok(text)
}

/// The longest version. Warnings print it.
const VERSION_MAX: usize = 64;

/// Reads the first line and returns its format.
fn format_line(words: &mut Words<'_>) -> Result<u64, ParseError> {
    let line = words.line();
    let begins = MAGIC.split(' ').all(|magic| words.next().is_some_and(|word| word.is(magic)));
    if !begins {
        let whole = line.whole();
        // A file that ends inside the right words was cut off.
        let cut_off = line.is_open && MAGIC.starts_with(whole.text);
        let kind = if cut_off { ParseErrorKind::Truncated } else { ParseErrorKind::NotASchedule };
        return Err(whole.error_of(kind, format!("`{MAGIC} {FORMAT}`")));
    }
    let format = words.need("a format number")?;
    if !is_digits(format.text) {
        return Err(format.error("a format number"));
    }
    // A number beyond 64 bits counts as a newer format too.
    let number = format.text.parse().unwrap_or(u64::MAX);
    if number > FORMAT {
        return Err(format.error_of(ParseErrorKind::NewerFormat { number }, format!("format {FORMAT}")));
    }
    format.number(1, FORMAT, "a format")
}

/// Reads the rest of `spec`, then `spec-config` and `checkers`, and returns the number of the first line too.
fn spec_lines(mut words: Words<'_>, reader: &mut Reader<'_>) -> Result<(SpecLines, usize), ParseError> {
    let digits = hash(words.need("the hash of the specification")?)?;
    let mut spec = SpecLines {
        hash: u64::from_str_radix(&digits, 16).unwrap_or_default(),
        module: words.need_rest("the path of a module")?.text.to_owned(),
        ..SpecLines::default()
    };
    if let Some(mut words) = reader.optional("spec-config") {
        spec.config = Some(words.need_rest("the path of a configuration")?.text.to_owned());
    }
    if let Some(mut words) = reader.optional("checkers") {
        let word = words.need("`off`")?;
        if !word.is("off") {
            return Err(word.error("`off`"));
        }
        spec.only = true;
        reader.end(words)?;
    }
    Ok((spec, words.line().number))
}

/// Reads the settings and the contract, and returns the contract's line.
fn settings(
    reader: &mut Reader<'_>,
    header: &mut Header,
    header_lines: &mut HeaderLines,
) -> Result<usize, ParseError> {
    const EXPECTED: &str = "`set` or `contract`";
    loop {
        let mut words = reader.words(EXPECTED)?;
        let word = words.need(EXPECTED)?;
        match plain(word.text).as_str() {
            "contract" => {
                header.contract = contract(words.need_joined("the contract", &[",", "=", "+", "%"])?)?;
                reader.end(words)?;
                return Ok(words.line().number);
            }
            "set" if header.settings.len() >= reader.limits.settings => {
                return Err(words.line().too_many(format!("at most {} settings", reader.limits.settings)));
            }
            "set" => {
                let whole = words.need_rest("a setting like `nodes=3`")?;
                let (name, value) = whole
                    .split_once("=")
                    .filter(|(name, value)| !name.text.is_empty() && !value.text.is_empty())
                    .ok_or_else(|| whole.error("a setting like `nodes=3`"))?;
                if header.settings.iter().any(|(known, _)| known == name.text) {
                    return Err(name.error("each setting once"));
                }
                header.settings.push((name.text.to_owned(), value.text.to_owned()));
                header_lines.settings.push(words.line().number);
            }
            _ => return Err(word.error(EXPECTED).near(word.text, ["set", "contract"])),
        }
    }
}

fn expectation(words: &mut Words<'_>) -> Result<Expectation, ParseError> {
    let word = words.need("`pass` or `fail`")?;
    let expect = match plain(word.text).as_str() {
        "pass" => Expectation::Pass,
        "fail" => Expectation::Fail {
            property: words.need("the property that fails")?.text.to_owned(),
            fingerprint: hash(words.need("the fingerprint of the failure")?)?,
        },
        _ => return Err(word.error("`pass` or `fail`").near(word.text, ["pass", "fail"])),
    };
    Ok(expect)
}

fn hash(word: Word<'_>) -> Result<String, ParseError> {
    if word.text.len() == 16 && word.text.bytes().all(|byte| byte.is_ascii_hexdigit()) {
        Ok(word.text.to_ascii_lowercase())
    } else {
        Err(word.error("16 hex digits (0-9, a-f)"))
    }
}

/// The lines of a header, comments put aside.
struct Reader<'a> {
    lines: Lines<'a>,
    comments: Vec<Comment>,
    limits: Limits,
}

impl<'a> Reader<'a> {
    /// Ends a line. Only a comment may follow.
    fn end(&mut self, words: Words<'_>) -> Result<(), ParseError> {
        words.comment()?.map_or(Ok(()), |text| self.keep(words.line(), text))
    }

    fn keep(&mut self, line: Line<'_>, comment: &str) -> Result<(), ParseError> {
        if self.comments.len() >= self.limits.choices {
            return Err(line.too_many(format!("at most {} comments", self.limits.choices)));
        }
        self.comments.push(Comment { after: 0, place: CommentPlace::OwnLine, text: comment.to_owned() });
        Ok(())
    }

    /// The next line that is no comment.
    fn words(&mut self, expected: &str) -> Result<Words<'a>, ParseError> {
        loop {
            let Some(line) = self.lines.next() else { return Err(self.lines.ends_before(expected)) };
            match line.content() {
                Content::Words(words) => return Ok(words),
                Content::Comment("") => {}
                Content::Comment(text) => self.keep(line, text)?,
            }
        }
    }

    /// The rest of the next line, which must begin with `keyword`.
    fn line(&mut self, keyword: &str) -> Result<Words<'a>, ParseError> {
        let expected = format!("`{keyword}`");
        let mut words = self.words(&expected)?;
        let word = words.need(&expected)?;
        if word.is(keyword) { Ok(words) } else { Err(word.error(expected).near(word.text, [keyword])) }
    }

    /// The rest of the next line if it begins with `keyword`; else nothing is read.
    fn optional(&mut self, keyword: &str) -> Option<Words<'a>> {
        let mut ahead = Reader { lines: self.lines.clone(), comments: Vec::new(), ..*self };
        let mut words = ahead.words(keyword).ok()?;
        words.next().filter(|word| word.is(keyword))?;
        self.lines = ahead.lines;
        self.comments.append(&mut ahead.comments);
        Some(words)
    }
}
