//! Parses the file of a bug.

use super::{BugFile, FORMAT, State, name_in};
use crate::migrate;
use misrule_engine::bugs::{NEIGHBORS, Need, Rule};
use misrule_host::exit::Error;
use misrule_host::toml_file::{self, Source, Value};
use std::ops::Range;
use std::path::Path;

const KEYS: [&str; 7] = ["format", "state", "since", "link", "schedules", "failing-neighbors", "excuse"];
const RULE_KEYS: [&str; 5] = ["properties", "details", "needs", "fails-in", "unless"];

/// The entries of a table, by the usual spelling of their keys.
struct Table<'a> {
    source: Source<'a>,
    /// Where a missing key is reported.
    span: Range<usize>,
    entries: Vec<(String, &'a Value<'a>)>,
}

impl<'a> Table<'a> {
    fn new(source: Source<'a>, value: &'a Value<'a>, known: &[&str]) -> Result<Self, Error> {
        let problem = "a rule is a table below a line [[excuse]]";
        let table = value.get_ref().as_table().ok_or_else(|| source.error(&value.span(), problem))?;
        source.check_keys(table)?;
        let mut entries = Vec::new();
        for (written, value) in table {
            let key = toml_file::key(written.get_ref());
            if !known.contains(&key.as_str()) {
                let problem = Error::unknown("key", written.get_ref(), known.iter().copied()).to_string();
                return Err(source.error(&written.span(), &problem));
            }
            entries.push((key, value));
        }
        Ok(Self { source, span: value.span(), entries })
    }

    fn get(&self, key: &str) -> Option<&'a Value<'a>> {
        self.entries.iter().find(|(own, _)| own == key).map(|(_, value)| *value)
    }

    fn require(&self, key: &str) -> Result<&'a Value<'a>, Error> {
        self.get(key).ok_or_else(|| self.source.error(&self.span, &format!("`{key}` is missing")))
    }

    /// A string, or a date without quotes.
    fn text(&self, key: &str) -> Result<String, Error> {
        let Some(value) = self.get(key) else { return Ok(String::new()) };
        let text =
            toml_file::scalar(value.get_ref()).or_else(|| Some(value.get_ref().as_datetime()?.to_string()));
        text.ok_or_else(|| self.source.error(&value.span(), &format!("`{key}` must be a string")))
    }

    /// A list of strings, each read by `parse`. It is empty if the key is missing.
    fn list<T>(&self, key: &str, parse: impl Fn(&str) -> Result<T, String>) -> Result<Vec<T>, Error> {
        let Some(value) = self.get(key) else { return Ok(Vec::new()) };
        let wrong =
            |at: &Value<'_>| self.source.error(&at.span(), &format!("`{key}` must be a list of strings"));
        let item = |item: &Value<'_>| {
            let text = item.get_ref().as_str().ok_or_else(|| wrong(item))?;
            parse(text.trim()).map_err(|problem| self.source.error(&item.span(), &problem))
        };
        value.get_ref().as_array().ok_or_else(|| wrong(value))?.iter().map(item).collect()
    }
}

pub(super) fn parse(path: &Path, text: String) -> Result<BugFile, Error> {
    let source = Source { name: &path.display().to_string(), text: &text };
    let whole = source.parse_as_value()?;
    // A later format may have other keys, so its number is checked first.
    if let Some(format) = whole.get_ref().get("format")
        && !(1..=FORMAT).any(|known| toml_file::scalar(format.get_ref()) == Some(known.to_string()))
    {
        return Err(source.error(&format.span(), &format!("this build reads only formats up to {FORMAT}")));
    }
    let table = Table::new(source, &whole, &KEYS)?;
    table.require("format")?;
    table.require("schedules")?;
    let word = table.text("state")?;
    let states = [State::Open, State::Fixed].into_iter();
    let span = table.require("state")?.span();
    let state = { states }.find(|state| word.trim().eq_ignore_ascii_case(state.word()));
    let plain = table.entries.iter().filter(|(key, _)| key != "excuse");
    let bug = BugFile {
        path: path.to_owned(),
        name: name_in(path).unwrap_or_default().to_owned(),
        state: state.ok_or_else(|| source.error(&span, "`state` is \"open\" or \"fixed\""))?,
        since: table.text("since")?,
        link: table.text("link")?,
        schedules: table.list("schedules", file_name)?,
        failing_neighbors: failing_neighbors(&table)?,
        rules: rules(&table)?,
        text: String::new(),
        spans: plain.map(|(key, value)| (key.clone(), value.span())).collect(),
    };
    Ok(BugFile { text, ..bug })
}

fn file_name(text: &str) -> Result<String, String> {
    let is_name = Path::new(text).file_name().is_some_and(|name| name == text);
    is_name
        .then(|| text.to_owned())
        .ok_or_else(|| format!("`{text}` is not the name of a file beside this one"))
}

fn protocol_step(text: &str) -> Result<Need, String> {
    let step = text.parse().ok().filter(Need::is_protocol_step);
    step.ok_or_else(|| format!("`{text}` is not `deliver KIND`, `timer NAME` or `local NAME`"))
}

fn failing_neighbors(table: &Table<'_>) -> Result<Option<u32>, Error> {
    let Some(value) = table.get("failing-neighbors") else { return Ok(None) };
    let count = toml_file::scalar(value.get_ref()).and_then(|text| text.parse().ok());
    let problem = format!("`failing-neighbors` is a number from 0 to {NEIGHBORS}");
    count
        .filter(|count| *count <= NEIGHBORS)
        .map(Some)
        .ok_or_else(|| table.source.error(&value.span(), &problem))
}

fn rules(file: &Table<'_>) -> Result<Vec<Rule>, Error> {
    let Some(value) = file.get("excuse") else { return Ok(Vec::new()) };
    let wrong = || file.source.error(&value.span(), "write each rule below a line [[excuse]]");
    let tables = value.get_ref().as_array().ok_or_else(wrong)?;
    let format = file.text("format")?;
    let today = |rule| migrate::rule(&format, rule);
    tables.iter().map(|value| rule(&Table::new(file.source, value, &RULE_KEYS)?).map(today)).collect()
}

fn rule(table: &Table<'_>) -> Result<Rule, Error> {
    let text = |text: &str| Ok(text.to_owned());
    let properties = table.list("properties", text)?;
    if properties.is_empty() {
        let at = table.require("properties")?.span();
        return Err(table.source.error(&at, "a rule needs at least one property"));
    }
    // A forgotten list must not excuse every failure of the property.
    table.require("needs")?;
    Ok(Rule {
        properties,
        details: table.list("details", text)?,
        needs: table.list("needs", str::parse::<Need>)?,
        fails_in: table.list("fails-in", protocol_step)?,
        unless: table.list("unless", str::parse::<Need>)?,
    })
}
