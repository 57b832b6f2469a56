//! Typed access to the tables of an experiment file, with a position for each error.

use misrule_host::exit::Error;
use misrule_host::project::settings;
pub(super) use misrule_host::toml_file::Source;
use misrule_host::toml_file::{self, Value, scalar};
use misrule_world::{did_you_mean, nearest};
use std::ops::Range;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// A table all of whose keys are known.
pub(super) struct Table<'a> {
    pub(super) source: Source<'a>,
    /// Where it begins.
    pub(super) at: Range<usize>,
    values: &'a DeTable<'a>,
}

/// Whether a key of the file is a spelling of `known`.
fn is_key(written: &str, known: &str) -> bool {
    toml_file::key(written) == known
}

impl<'a> Table<'a> {
    /// Refuses a key that is not among `known`.
    pub(super) fn new(
        source: Source<'a>,
        at: Range<usize>,
        table: &'a DeTable<'a>,
        known: &[&str],
    ) -> Result<Self, Error> {
        source.check_keys(table)?;
        let unknown = table.keys().filter(|key| !known.iter().any(|known| is_key(key.get_ref(), known)));
        if let Some(key) = unknown.min_by_key(|key| key.span().start) {
            let name = key.get_ref();
            let near = did_you_mean(nearest(name, known.iter().copied()));
            let text = format!("unknown key `{name}`{near}; known: {}", known.join(", "));
            return Err(source.error(&key.span(), &text));
        }
        Ok(Self { source, at, values: table })
    }

    pub(super) fn get(&self, key: &str) -> Option<&'a Value<'a>> {
        self.values.iter().find(|(written, _)| is_key(written.get_ref(), key)).map(|(_, value)| value)
    }

    /// An error at a value.
    pub(super) fn wrong(&self, value: &Value<'_>, text: &str) -> Error {
        self.source.error(&value.span(), text)
    }

    /// A text that is not empty.
    pub(super) fn text(&self, key: &str) -> Result<Option<String>, Error> {
        self.get(key).map(|value| self.one_text(key, value)).transpose()
    }

    fn one_text(&self, key: &str, value: &Value<'_>) -> Result<String, Error> {
        match value.get_ref().as_str() {
            Some("") => Err(self.wrong(value, &format!("`{key}` is empty"))),
            Some(text) => Ok(text.to_owned()),
            None => Err(self.wrong(value, &format!("`{key}` must be a string, in quotes"))),
        }
    }

    /// A text that must be there.
    pub(super) fn needed(&self, key: &str, why: &str) -> Result<String, Error> {
        self.must_have(key, why)?;
        Ok(self.text(key)?.unwrap_or_default())
    }

    /// Refuses a table without the key.
    pub(super) fn must_have(&self, key: &str, why: &str) -> Result<(), Error> {
        let missing = || self.source.error(&self.at, &format!("`{key}` is missing: {why}"));
        self.get(key).map(|_| ()).ok_or_else(missing)
    }

    /// One text or a list of them; a list must not be empty. Says whether it was a list.
    pub(super) fn texts(&self, key: &str) -> Result<Option<(Vec<String>, bool)>, Error> {
        let Some(value) = self.get(key) else { return Ok(None) };
        let Some(list) = value.get_ref().as_array() else {
            return Ok(Some((vec![self.one_text(key, value)?], false)));
        };
        if list.is_empty() {
            return Err(self.wrong(value, &format!("`{key}` is an empty list: give at least one value")));
        }
        let texts = list.iter().map(|value| self.one_text(key, value)).collect::<Result<_, _>>()?;
        Ok(Some((texts, true)))
    }

    /// A whole number, also as `1e6` or as a string such as `"1.5M"`.
    pub(super) fn count(&self, key: &str) -> Result<Option<(u64, &'a Value<'a>)>, Error> {
        let Some(value) = self.get(key) else { return Ok(None) };
        let wrong = |text: &str| self.wrong(value, &format!("`{key}`: {text}"));
        let text = scalar(value.get_ref()).filter(|text| !text.starts_with('-'));
        let text = text.ok_or_else(|| wrong("must be a whole number from 0"))?;
        let number = misrule_host::numbers::count(&text).map_err(|error| wrong(&error))?;
        Ok(Some((number, value)))
    }

    /// A list of tables: `[[key]]`.
    pub(super) fn tables(&self, key: &str) -> Result<Vec<(Range<usize>, &'a DeTable<'a>)>, Error> {
        let Some(value) = self.get(key) else { return Ok(Vec::new()) };
        let wrong = |value| self.wrong(value, &format!("`{key}` must be a list of tables: [[{key}]]"));
        let list = value.get_ref().as_array().ok_or_else(|| wrong(value))?;
        let one = |value: &'a Value<'a>| {
            value.get_ref().as_table().map(|table| (value.span(), table)).ok_or_else(|| wrong(value))
        };
        list.iter().map(one).collect()
    }

    /// A table of lists of texts.
    pub(super) fn lists(&self, key: &str) -> Result<Vec<(String, Vec<String>)>, Error> {
        let Some(value) = self.get(key) else { return Ok(Vec::new()) };
        let wrong =
            |value| self.wrong(value, &format!("`{key}` must be a table: {{ name = [\"text\", \"text\"] }}"));
        let text =
            |item: &'a Value<'a>| item.get_ref().as_str().map(str::to_owned).ok_or_else(|| wrong(item));
        let one = |(name, value): (&Spanned<_>, &'a Value<'a>)| {
            let list = value.get_ref().as_array().filter(|list| !list.is_empty());
            let texts = list.ok_or_else(|| wrong(value))?.iter().map(text).collect::<Result<_, _>>()?;
            Ok((std::borrow::Cow::to_string(name.get_ref()), texts))
        };
        value.get_ref().as_table().ok_or_else(|| wrong(value))?.iter().map(one).collect()
    }

    /// A table of texts and whole numbers. Settings may also be tables, as in `misrule.toml`.
    pub(super) fn pairs(&self, key: &str) -> Result<Vec<(String, String)>, Error> {
        let Some(value) = self.get(key) else { return Ok(Vec::new()) };
        let table = value.get_ref().as_table();
        let table = table
            .ok_or_else(|| self.wrong(value, &format!("`{key}` must be a table: {{ name = \"value\" }}")))?;
        let one = |(name, value): (&Spanned<_>, &'a Value<'a>)| {
            let text = match value.get_ref() {
                DeValue::String(text) if key == "set" && text.contains('\n') => settings::one_line(text),
                DeValue::String(text) => text.to_string(),
                DeValue::Table(_) if key == "set" => settings::json(&self.source, value)?.to_string(),
                DeValue::Integer(number) if number.radix() == 10 => number.as_str().to_owned(),
                _ => return Err(self.wrong(value, "must be a text or a whole number")),
            };
            Ok((std::borrow::Cow::to_string(name.get_ref()), text))
        };
        table.iter().map(one).collect()
    }
}

#[cfg(test)]
mod tests {
    use crate::experiment::file::File;

    const CLEAN: &str = "question = \"q\"\nseed = 1\ncampaigns = 20\nexecutions = 1500000\n\
                         [[bug]]\ntarget = \"toy\"\nbudget = \"5400s\"\n[[bug]]\ntarget = \"other\"\n\
                         [[arm]]\nguidance = \"random\"\n";

    fn registration(text: String) -> Result<String, String> {
        let file = File::read("x.toml", text).map_err(|error| error.to_string())?;
        Ok(file.experiment.registration())
    }

    #[test]
    fn other_spellings_are_the_same_experiment() {
        let clean = registration(CLEAN.to_owned()).unwrap();
        for (from, to) in [
            ("\n", "\r\n"),
            ("target", "Target"),
            ("[[bug]]", "[[BUG]]"),
            ("1500000", "1.5e6"),
            ("1500000", "\"1.5M\""),
            ("1500000", "\"1,500,000\""),
            ("guidance", "strategy"),
            ("5400s", "1h30m"),
            ("5400s", "1.5 H"),
        ] {
            assert_eq!(registration(CLEAN.replace(from, to)).as_ref(), Ok(&clean), "{to}");
        }
    }

    #[test]
    fn a_key_in_two_spellings_is_refused() {
        let error = registration(CLEAN.replacen("[[bug]]", "[[Bug]]", 1)).unwrap_err();
        assert_eq!(error, "x.toml:8:3: duplicate key: `bug` is the same as `Bug`");
    }

    #[test]
    fn a_key_may_have_its_former_name_but_not_both() {
        let [former, today] =
            ["recovery", "liveness"].map(|key| registration(format!("{CLEAN}{key} = 'never'")));
        assert_eq!(former.as_ref().unwrap(), today.as_ref().unwrap());
        assert_ne!(today, registration(CLEAN.to_owned()));
        let error = registration(format!("{CLEAN}strategy = 'rounds'")).unwrap_err();
        assert!(error.starts_with("x.toml:11:1: unknown key `guidance`"), "{error}");
    }
}
