//! What all TOML files share: parsing, the spelling of keys, and errors of the form
//! `FILE:LINE:COLUMN: PROBLEM`.

use crate::exit::Error;
use crate::text::{pasted, place};
use std::ops::Range;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// The parser takes over 60 times a file's size in memory. Files that people write are far below this.
const BYTES_MAX: usize = 1 << 20;

/// A value with its position.
pub type Value<'a> = Spanned<DeValue<'a>>;

/// A TOML file, as [`files::read_text`](crate::files::read_text) returns it.
#[derive(Clone, Copy, Debug)]
pub struct Source<'a> {
    /// Its name, for messages.
    pub name: &'a str,
    /// Its text.
    pub text: &'a str,
}

impl<'a> Source<'a> {
    /// The top-level table.
    ///
    /// # Errors
    /// The text is too large, or not TOML. The message quotes no value, since a value may hold a password.
    pub fn parse(&self) -> Result<DeTable<'a>, Error> {
        if self.text.len() > BYTES_MAX {
            return Err(Error::Input(format!("{}: larger than {} MiB", self.name, BYTES_MAX >> 20)));
        }
        DeTable::parse(self.text).map(Spanned::into_inner).map_err(|error| {
            let at = error.span().unwrap_or_default();
            let problem = error.message().trim_end().replace('\n', "; ");
            let line = self.text.lines().nth(place(self.text, at.start).0 - 1).unwrap_or_default();
            let hint = Self::hint(line).map_or_else(String::new, |hint| format!("; {hint}"));
            self.error(&at, &format!("{problem}{hint}"))
        })
    }

    /// The likely cause of a syntax error in `line`.
    fn hint(line: &str) -> Option<String> {
        let line = line.split_once(" #").map_or(line, |(line, _)| line);
        let value = line.split_once('=').map(|(_, value)| value.trim());
        let hint = match value {
            Some("True" | "TRUE" | "False" | "FALSE") => "write true and false in lower case",
            Some(value) if value.starts_with(char::is_alphanumeric) && DeValue::parse(value).is_err() => {
                "put the value in quotes"
            }
            Some(value) if value.contains(":\\") => "put a path with backslashes in single quotes",
            _ => return pasted(line),
        };
        Some(hint.to_owned())
    }

    /// Like [`parse`](Self::parse), for a reader that treats the file like the tables in it.
    ///
    /// # Errors
    /// Those of `parse`.
    pub fn parse_as_value(&self) -> Result<Value<'a>, Error> {
        Ok(Spanned::new(0..0, DeValue::Table(self.parse()?)))
    }

    /// An error at a position of the file.
    pub fn error(&self, at: &Range<usize>, problem: &str) -> Error {
        let (line, column) = place(self.text, at.start);
        Error::Input(format!("{}:{line}:{column}: {problem}", self.name))
    }

    /// Refuses a table that has one [`key`] in two spellings.
    ///
    /// # Errors
    /// The position of the later one.
    pub fn check_keys(&self, table: &DeTable<'_>) -> Result<(), Error> {
        let mut keys: Vec<_> =
            table.keys().map(|name| (key(name.get_ref()), name.span().start, name)).collect();
        keys.sort_by(|a, b| (&a.0, a.1).cmp(&(&b.0, b.1)));
        let twice = keys.windows(2).find(|pair| pair[0].0 == pair[1].0);
        twice.map_or(Ok(()), |pair| {
            let first = pair[0].2;
            let second = pair[1].2;
            let problem =
                format!("duplicate key: `{}` is the same as `{}`", second.get_ref(), first.get_ref());
            Err(self.error(&second.span(), &problem))
        })
    }
}

/// The usual spelling of a key: `Stop_After` is `stop-after`.
pub fn key(written: &str) -> String {
    written.to_ascii_lowercase().replace('_', "-")
}

/// A string or a number, as it would be typed on the command line.
pub fn scalar(value: &DeValue<'_>) -> Option<String> {
    match value {
        DeValue::String(text) => Some(text.to_string()),
        DeValue::Integer(number) => {
            let parsed = i128::from_str_radix(number.as_str(), number.radix());
            Some(parsed.map_or_else(|_| number.to_string(), |number| number.to_string()))
        }
        DeValue::Float(number) => Some(number.to_string()),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::{Source, scalar};

    #[test]
    fn syntax_errors_name_their_cause() {
        for (text, starts, says) in [
            ("a = 1\nb = “x”", "x.toml:2:5: ", "typographic quote “"),
            ("a = [\"x\", ‘y’]", "x.toml:1:11: ", "typographic quote ‘"),
            ("[a]\n\u{a0}\u{a0}b = 1", "x.toml:2:1: ", "U+00A0"),
            ("time = 1h30m", "x.toml:1:", "put the value in quotes"),
            ("steps = 1,000,000 # many", "x.toml:1:", "put the value in quotes"),
            ("quiet = True", "x.toml:1:9: ", "in lower case"),
            ("out = \"D:\\Users\"", "x.toml:1:", "single quotes"),
            ("```toml\na = 1\n```", "x.toml:1:", "delete this Markdown fence"),
            ("a = 1\na = 2", "x.toml:2:1: ", "duplicate key"),
            ("a-b = 1\nA_B = 2", "x.toml:2:1: ", "`A_B` is the same as `a-b`"),
        ] {
            let source = Source { name: "x.toml", text };
            let error = source.parse().and_then(|table| source.check_keys(&table)).unwrap_err().to_string();
            assert!(error.starts_with(starts) && error.contains(says), "{text}: {error}");
        }
    }

    #[test]
    fn numbers_become_arguments() {
        let text = "a = 0x10\nb = 1_000\nc = 1.5e6\nd = 18446744073709551615\ne = true";
        let table = Source { name: "", text }.parse().unwrap();
        let values: Vec<String> = table.values().filter_map(|value| scalar(value.get_ref())).collect();
        assert_eq!(values, ["16", "1000", "1.5e6", "18446744073709551615"]);
    }
}
