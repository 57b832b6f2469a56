//! The environment variables of programs. A setting takes one from the user's shell as `{env:NAME}`, so files
//! hold only the name. The values may be secrets, so they are also kept out of what misrule quotes.

use misrule_world::programs::{INHERITED, MAY_LACK_VARIABLES, VARIABLE_START};
use misrule_world::scenario::marks;
use std::borrow::Cow;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::env;
use std::ffi::OsString;
use std::fmt::{self, Display};
use std::path::PathBuf;
use std::sync::atomic::Ordering;
use std::sync::{PoisonError, RwLock};

const FIXED: [(&str, &str); 3] = [("LANG", "C.UTF-8"), ("TZ", "UTC"), ("USER", "nobody")];
/// A shorter value, such as `1` or `leader`, also occurs by chance, and hiding it would garble logs.
const SECRET_BYTES_MIN: usize = 8;

/// Each line of the values that settings have taken, longest first, with the name of its variable. Like the
/// environment that they come from, they belong to the whole process.
static SECRETS: RwLock<BTreeMap<(Reverse<usize>, String), String>> = RwLock::new(BTreeMap::new());

/// The variables that every program has.
pub fn common_variables() -> impl Iterator<Item = (&'static str, OsString)> {
    let inherited = INHERITED.into_iter().filter_map(|name| Some((name, env::var_os(name)?)));
    inherited.chain(FIXED.map(|(name, value)| (name, value.into())))
}

/// The places in which those variables let programs look for their code.
pub(crate) fn search_paths() -> Vec<PathBuf> {
    let values: Vec<OsString> = INHERITED.into_iter().filter_map(env::var_os).collect();
    values.iter().flat_map(env::split_paths).filter(|path| path.is_absolute()).collect()
}

/// Checks that a key of the setting `env` can name a variable.
///
/// # Errors
/// It cannot.
pub fn check_variable(name: &str) -> Result<(), String> {
    let is_name = !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    if is_name { Ok(()) } else { Err(format!("`{name}` is no name of a variable")) }
}

/// Replaces each `{env:NAME}` by the value of that variable. `fill` may replace placeholders in the value.
///
/// # Errors
/// A variable is not set, or its name is malformed.
pub fn with_variables(mut text: &str, fill: impl Fn(String) -> String) -> Result<String, String> {
    let mut filled = String::new();
    while let Some((before, after)) = text.split_once(VARIABLE_START) {
        filled += before;
        // `${env:NAME}` is the syntax of other programs.
        if before.ends_with('$') {
            filled += VARIABLE_START;
            text = after;
            continue;
        }
        let (name, rest) = after.split_once('}').ok_or(format!("`{VARIABLE_START}` is not closed"))?;
        let value = value_of(name)?;
        let whole = fill(value.clone());
        // What replaces a placeholder is no secret, but the text around it may be one.
        let around = value.split('{').filter_map(|part| part.rsplit('}').next()).filter(|_| whole != value);
        let lines = around.chain([&*value]).flat_map(str::lines).filter(|it| it.len() >= SECRET_BYTES_MIN);
        let mut secrets = SECRETS.write().unwrap_or_else(PoisonError::into_inner);
        let forms = lines.flat_map(|line| [line.to_owned(), as_in_json(line)]);
        secrets.extend(forms.map(|form| ((Reverse(form.len()), form), name.to_owned())));
        filled += &whole;
        text = rest;
    }
    Ok(filled + text)
}

/// The text as it stands between the quotes of a string in JSON, which most programs reply with.
fn as_in_json(text: &str) -> String {
    text.replace('\\', r"\\").replace('"', "\\\"").replace('\t', r"\t")
}

fn value_of(name: &str) -> Result<String, String> {
    check_variable(name)?;
    match env::var_os(name) {
        Some(value) => value.into_string().map_err(|_| format!("the variable {name} is not UTF-8")),
        None if MAY_LACK_VARIABLES.load(Ordering::Relaxed) => Ok(String::new()),
        None => Err(format!("the variable {name} is not set; only its name is recorded, so export it")),
    }
}

/// The text with `{env:NAME}` in place of each value that a setting has taken from a variable. It is only
/// for printing: checkers and specifications must get the text as it is.
pub fn without_secrets(text: &str) -> Cow<'_, str> {
    let mut text = Cow::Borrowed(text);
    for ((_, value), name) in SECRETS.read().unwrap_or_else(PoisonError::into_inner).iter() {
        if text.contains(value) {
            text = text.replace(value, &format!("{VARIABLE_START}{name}}}")).into();
        }
    }
    text
}

/// The value of a view's field for the visitor that asks now: a scenario compares it, and all others print
/// it. The result must not be stored, since a later visitor may be of the other kind.
pub fn field_text(value: &str) -> Cow<'_, str> {
    if marks::is_on() { value.into() } else { without_secrets(value) }
}

/// The bytes with stars in place of those values. They keep their length, which a protocol may have stated.
pub fn masked(bytes: &[u8]) -> Cow<'_, [u8]> {
    let mut bytes = Cow::Borrowed(bytes);
    for (_, value) in SECRETS.read().unwrap_or_else(PoisonError::into_inner).keys() {
        for at in 0..bytes.len() {
            if bytes[at..].starts_with(value.as_bytes()) {
                bytes.to_mut()[at..at + value.len()].fill(b'*');
            }
        }
    }
    bytes
}

/// Like [`without_secrets`], for a text that may never be printed. A precision, as in `{:.300}`, cuts it only
/// afterward, so that no start of a secret is left.
pub struct WithoutSecrets<T>(pub T);

impl<T: Display> Display for WithoutSecrets<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&without_secrets(&self.0.to_string()))
    }
}

#[cfg(test)]
mod tests {
    use super::{WithoutSecrets, masked, with_variables, without_secrets};

    #[test]
    fn a_value_is_filled_in_by_its_name_and_hidden_again() {
        // Cargo sets this variable for tests.
        let secret = env!("CARGO_PKG_DESCRIPTION");
        let fill = |text| with_variables(text, |_| "what a node gets".to_owned());
        let filled = fill("a{env:CARGO_PKG_DESCRIPTION}b ${env:X} {x}").unwrap();
        assert_eq!(filled, "awhat a node getsb ${env:X} {x}");
        assert_eq!(without_secrets(&filled), filled);
        assert_eq!(format!("{:.14}", WithoutSecrets(format!("is {secret}"))), "is {env:CARGO_");
        let stars = "*".repeat(secret.len());
        assert_eq!(masked(format!("a{secret}{secret}").as_bytes()), format!("a{stars}{stars}").as_bytes());
        for (text, error) in [
            ("{env:NOBODY_SETS_THIS}", "the variable NOBODY_SETS_THIS is not set"),
            ("{env:PATH", "is not closed"),
            ("{env:A=B}", "`A=B` is no name"),
            ("{env:}", "`` is no name"),
        ] {
            assert!(fill(text).unwrap_err().contains(error), "{text}");
        }
    }
}
