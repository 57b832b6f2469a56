//! Reads the scenarios of `misrule.toml`. Each is a table `[[scenario]]` with a `name` and its `stages`.

use crate::exit::Error;
use crate::files::read_text;
use crate::session::Session;
use crate::text::place;
use crate::toml_file::{self, Source, Value};
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use toml::de::DeTable;

/// The key of the tables. With single brackets, it is the name of a campaign.
const KEY: &str = "scenario";

/// A scenario as its file has it. The stages are checked when a campaign runs it.
#[derive(Clone, Debug)]
pub struct WrittenScenario {
    /// Its name.
    pub name: String,
    /// Its stages.
    pub stages: Vec<String>,
    file: String,
    /// The text of the file, which all its scenarios share.
    text: Arc<str>,
    /// The byte at which the text of each stage begins. Only an error counts the lines before it.
    starts: Vec<usize>,
}

impl WrittenScenario {
    /// An error at a byte of a stage, which counts from 0.
    pub fn error(&self, stage: usize, offset: usize, problem: &str) -> Error {
        let (line, column) = place(&self.text, self.starts[stage]);
        let (lines, columns) = place(&self.stages[stage], offset);
        let column = if lines == 1 { column + columns - 1 } else { columns };
        Error::Input(format!("{}:{}:{column}: {problem}", self.file, line + lines - 1))
    }
}

/// Whether an entry at the top of the file holds scenarios.
pub(super) fn is_scenarios(key: &str, value: &Value<'_>) -> bool {
    toml_file::key(key) == KEY && value.get_ref().is_array()
}

/// The scenarios in the file at `path`.
///
/// # Errors
/// The first mistake, with its position.
pub fn scenarios_in(session: &Session<'_>, path: &Path) -> Result<Vec<WrittenScenario>, Error> {
    let text: Arc<str> = read_text(session, path)?.into();
    let source = Source { name: &path.display().to_string(), text: &text };
    let file = source.parse()?;
    let lists = file.iter().filter(|(key, value)| is_scenarios(key.get_ref(), value));
    let mut all = Vec::new();
    let mut names = BTreeSet::new();
    for entry in lists.filter_map(|(_, value)| value.get_ref().as_array()).flatten() {
        let problem = "a scenario is a table below a line [[scenario]], with `name` and `stages`";
        let table = entry.get_ref().as_table().ok_or_else(|| source.error(&entry.span(), problem))?;
        let scenario = read(&source, &text, entry, table)?;
        if !names.insert(scenario.name.clone()) {
            return Err(
                source.error(&entry.span(), &format!("a second scenario is named `{}`", scenario.name))
            );
        }
        all.push(scenario);
    }
    Ok(all)
}

fn read(
    source: &Source<'_>,
    text: &Arc<str>,
    entry: &Value<'_>,
    table: &DeTable<'_>,
) -> Result<WrittenScenario, Error> {
    const KEYS: [&str; 2] = ["name", "stages"];
    source.check_keys(table)?;
    if let Some(key) = table.keys().find(|key| !KEYS.contains(&toml_file::key(key.get_ref()).as_str())) {
        return Err(source.error(&key.span(), &Error::unknown("key", key.get_ref(), KEYS).to_string()));
    }
    let get = |wanted: &str| {
        let found = table.iter().find(|(key, _)| toml_file::key(key.get_ref()) == wanted);
        found
            .map(|it| it.1)
            .ok_or_else(|| source.error(&entry.span(), &format!("this scenario lacks `{wanted}`")))
    };
    let name = get("name")?;
    let is_word =
        |it: &&str| !it.is_empty() && it.chars().all(|it| it.is_ascii_alphanumeric() || "-_".contains(it));
    let problem = "the name of a scenario is a string of letters, digits, `-` and `_`";
    let name = name.get_ref().as_str().filter(is_word).ok_or_else(|| source.error(&name.span(), problem))?;
    let stages = get("stages")?;
    let problem = "`stages` must be a list of strings, one for each stage";
    let list = stages.get_ref().as_array().filter(|list| !list.is_empty());
    let mut scenario = WrittenScenario {
        name: name.to_owned(),
        stages: Vec::new(),
        file: source.name.to_owned(),
        text: Arc::clone(text),
        starts: Vec::new(),
    };
    for stage in list.ok_or_else(|| source.error(&stages.span(), problem))? {
        let text = stage.get_ref().as_str().ok_or_else(|| source.error(&stage.span(), problem))?;
        // A string with escapes does not occur in the file, so its positions are only close.
        let start = stage.span().start + source.text[stage.span()].find(text).unwrap_or(1);
        scenario.stages.push(text.to_owned());
        scenario.starts.push(start);
    }
    Ok(scenario)
}
