//! `rows.csv`: one line for each campaign, without its coverage, so that it is small enough to commit.

#[cfg(test)]
mod tests;

use super::csv::{self, Named};
use crate::experiment::Experiment;
use crate::experiment::row::{End, Row};
use ::csv::{Position, ReaderBuilder, StringRecord, Trim};
use misrule_host::exit::Error;
use misrule_host::text::place;
use serde_json::json;
use std::collections::BTreeMap;
use std::str::FromStr;

/// The columns without which there is no report.
const NEEDED: [&str; 7] = ["bug", "arm", "campaign", "end", "seconds", "executions", "steps"];

/// The text of the file, sorted so that more campaigns give a small difference.
pub(super) fn write(rows: &[Row]) -> String {
    let mut sorted: Vec<&Row> = rows.iter().collect();
    sorted.sort_by_key(|row| (&row.bug, &row.arm, row.campaign));
    csv::csv(&sorted.into_iter().map(named).collect::<Vec<_>>())
}

fn named(row: &Row) -> Named {
    vec![
        ("registration", json!(row.registration)),
        ("bug", json!(row.bug)),
        ("arm", json!(row.arm)),
        ("campaign", json!(row.campaign)),
        ("seed", json!(row.seed)),
        ("end", json!(row.end)),
        ("seconds", json!(row.seconds)),
        ("cpu_seconds", json!(row.cpu_seconds)),
        ("executions", json!(row.executions)),
        ("steps", json!(row.steps)),
        ("property", json!(row.property)),
        ("steps_execution", json!(row.steps_execution)),
        ("build", json!(row.build)),
        ("overran", json!(row.overran.then_some(true))),
    ]
}

/// Reads the file `name`, all of whose rows must belong to `experiment`.
pub(super) fn read(name: &str, text: &str, experiment: &Experiment) -> Result<Vec<Row>, Error> {
    let start = |record: &StringRecord| record.position().map_or(0, Position::byte) as usize;
    let line = |start: usize| {
        // A record's position is before the line ends and the empty lines that precede it.
        place(text, text.len() - text[start..].trim_start_matches(['\r', '\n']).len()).0
    };
    let wrong = |start, problem: String| Error::Input(format!("{name}:{}: {problem}", line(start)));
    let mut builder = ReaderBuilder::new();
    let reader = builder.has_headers(false).flexible(true).trim(Trim::All).from_reader(text.as_bytes());
    // One record at a time: a record takes many times its bytes, and a large wrong file fails early.
    let mut records = reader
        .into_records()
        .filter(|record| !record.as_ref().is_ok_and(|it| it.iter().all(str::is_empty)))
        .map(|record| record.map_err(|error| Error::Input(format!("{name}: {error}"))));
    let header = records.next().ok_or_else(|| Error::Input(format!("{name}:1: the file is empty")))??;
    let columns = columns(&header).map_err(|problem| wrong(start(&header), problem))?;
    let mut seen = BTreeMap::new();
    let mut rows = Vec::new();
    for record in records {
        let record = record?;
        let at = start(&record);
        if record.len() != header.len() {
            let problem = format!("the header has {} fields, and this row {}", header.len(), record.len());
            return Err(wrong(at, problem));
        }
        let row = Fields { columns: &columns, values: &record }.row(experiment);
        let row = row.map_err(|problem| wrong(at, problem))?;
        let Row { bug, arm, campaign, .. } = &row;
        if let Some(first) = seen.insert((bug.clone(), arm.clone(), *campaign), at).map(line) {
            let problem = format!("campaign {campaign} of bug `{bug}`, arm `{arm}` is also on line {first}");
            return Err(wrong(at, problem));
        }
        rows.push(row);
    }
    Ok(rows)
}

/// The position of each column.
fn columns(names: &StringRecord) -> Result<BTreeMap<String, usize>, String> {
    let mut columns = BTreeMap::new();
    for (at, name) in names.iter().enumerate().filter(|(_, name)| !name.is_empty()) {
        if columns.insert(name.to_lowercase().replace([' ', '-'], "_"), at).is_some() {
            return Err(format!("two columns are called `{name}`"));
        }
    }
    match NEEDED.iter().find(|name| !columns.contains_key(**name)) {
        Some(name) => Err(format!("no column `{name}`; the first line must have {}", NEEDED.join(","))),
        None => Ok(columns),
    }
}

/// Whether a field has this name, perhaps with the apostrophe that keeps a spreadsheet from evaluating it.
fn is_name(field: &str, name: &str) -> bool {
    field == name.trim() || (field.contains('\'') && field == csv::without_formulas(name).trim())
}

/// The fields of a row by the names of their columns.
struct Fields<'a> {
    columns: &'a BTreeMap<String, usize>,
    values: &'a StringRecord,
}

impl Fields<'_> {
    fn row(&self, experiment: &Experiment) -> Result<Row, String> {
        let bug = self.one_of("bug", &experiment.bugs, |bug| &bug.name)?;
        let arm = self.one_of("arm", &experiment.arms, |arm| &arm.name)?;
        let ends = [("found", End::Found), ("censored", End::Censored), ("lost", End::Lost)];
        let truths = [("true", true), ("false", false)];
        Ok(Row {
            registration: self.text("registration").to_owned(),
            bug: bug.name.clone(),
            arm: arm.name.clone(),
            campaign: self.count("campaign")?,
            seed: self.optional("seed", Self::count)?.unwrap_or_default(),
            end: self.word("end", &ends)?,
            overran: !self.text("overran").is_empty() && self.word("overran", &truths)?,
            seconds: self.seconds("seconds")?,
            cpu_seconds: self.optional("cpu_seconds", Self::seconds)?,
            executions: self.count("executions")?,
            steps: self.count("steps")?,
            property: Some(self.text("property").to_owned()).filter(|text| !text.is_empty()),
            steps_execution: self.optional("steps_execution", Self::count)?,
            target: bug.target.clone(),
            build: self.text("build").to_owned(),
            ..Row::default()
        })
    }

    /// The field, which is empty if there is no such column.
    fn text(&self, column: &str) -> &str {
        self.columns.get(column).map_or("", |at| &self.values[*at])
    }

    fn wrong(&self, column: &str, expected: &str) -> String {
        match self.text(column) {
            "" => format!("`{column}` is empty; expected {expected}"),
            text => format!("`{column}` is `{text}`; expected {expected}"),
        }
    }

    fn optional<T>(
        &self,
        column: &str,
        read: fn(&Self, &str) -> Result<T, String>,
    ) -> Result<Option<T>, String> {
        (!self.text(column).is_empty()).then(|| read(self, column)).transpose()
    }

    fn count<T: FromStr>(&self, column: &str) -> Result<T, String> {
        // A data frame saves a column with gaps as real numbers.
        let text = self.text(column);
        let digits = text.strip_suffix(".0").unwrap_or(text);
        digits.parse().map_err(|_| self.wrong(column, "a whole number such as 1200"))
    }

    fn seconds(&self, column: &str) -> Result<f64, String> {
        let seconds = self.text(column).parse().ok().filter(|value| (0.0..f64::INFINITY).contains(value));
        seconds.ok_or_else(|| self.wrong(column, "a number of seconds such as 1.25"))
    }

    fn word<T: Copy>(&self, column: &str, words: &[(&str, T)]) -> Result<T, String> {
        let found = words.iter().find(|(word, _)| word.eq_ignore_ascii_case(self.text(column)));
        let known = || words.iter().map(|(word, _)| *word).collect::<Vec<_>>().join(" or ");
        found.map(|(_, value)| *value).ok_or_else(|| self.wrong(column, &known()))
    }

    fn one_of<'e, T>(&self, column: &str, all: &'e [T], name: fn(&T) -> &str) -> Result<&'e T, String> {
        let field = self.text(column);
        all.iter().find(|one| is_name(field, name(one))).ok_or_else(|| {
            let known: Vec<&str> = all.iter().map(name).collect();
            self.wrong(column, &format!("one of the experiment file: {}", known.join(", ")))
        })
    }
}
