//! Values as TLA+ text.

use super::Value;
use std::fmt::{self, Display, Formatter, Write};

fn list<T>(
    f: &mut Formatter<'_>,
    [open, between, close]: [&str; 3],
    items: impl IntoIterator<Item = T>,
    mut item: impl FnMut(&mut Formatter<'_>, T) -> fmt::Result,
) -> fmt::Result {
    f.write_str(open)?;
    for (index, each) in items.into_iter().enumerate() {
        f.write_str(if index == 0 { "" } else { between })?;
        item(f, each)?;
    }
    f.write_str(close)
}

fn is_field(key: &Value) -> bool {
    key.as_str().is_some_and(|name| {
        name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
            && name.chars().any(|c| c.is_ascii_alphabetic())
    })
}

impl Display for Value {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Model(name) => f.write_str(name.as_str()),
            Self::Bool(truth) => f.write_str(if *truth { "TRUE" } else { "FALSE" }),
            Self::Int(number) => write!(f, "{number}"),
            Self::Str(text) => list(f, ["\"", "", "\""], text.as_str().chars(), |f, c| match c {
                '"' | '\\' => write!(f, "\\{c}"),
                '\n' => f.write_str("\\n"),
                '\r' => f.write_str("\\r"),
                '\t' => f.write_str("\\t"),
                '\x0c' => f.write_str("\\f"),
                // TLA+ has no escape for these, and a terminal would obey them.
                _ if c.is_control() => f.write_char(char::REPLACEMENT_CHARACTER),
                _ => f.write_char(c),
            }),
            Self::Set(elements) => list(f, ["{", ", ", "}"], elements.iter(), |f, element| element.fmt(f)),
            Self::Seq(items) => list(f, ["<<", ", ", ">>"], items.iter(), |f, item| item.fmt(f)),
            Self::Fun(function) => {
                let pairs = function.domain().iter().zip(function.values());
                if function.domain().iter().all(is_field) {
                    list(f, ["[", ", ", "]"], pairs, |f, (key, value)| {
                        write!(f, "{} |-> {value}", key.as_str().unwrap_or_default())
                    })
                } else {
                    list(f, ["(", " @@ ", ")"], pairs, |f, (key, value)| write!(f, "{key} :> {value}"))
                }
            }
        }
    }
}

/// Takes text up to a number of characters, then fails, which stops the printing.
struct Cut(String, usize);

impl Write for Cut {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        for c in text.chars() {
            self.1 = self.1.checked_sub(1).ok_or(fmt::Error)?;
            self.0.push(c);
        }
        Ok(())
    }
}

impl Value {
    /// The text, cut with `...` after `limit` characters.
    pub fn brief(&self, limit: usize) -> String {
        let mut cut = Cut(String::new(), limit);
        if write!(cut, "{self}").is_ok() { cut.0 } else { cut.0 + " ..." }
    }
}
