//! The names that failures of a target can have, and likely typos of them.
//!
//! No list has all names of a Rust target: a checker or a model makes up a name when it fails. So if the
//! target has a model or declares no property, only a likely typo is an error.

use misrule_files::resolve;
use misrule_host::exit::Error;
use misrule_search::until::digits;
use misrule_world::{Settings, Target};

/// The checkers of nodes that are processes.
const OF_PROCESSES: [&str; 2] = ["node", "workload"];

/// Shorter words are often one letter apart by chance, like a model's variable `mode` and `model`.
const TYPO_CHARS_MIN: usize = 5;

/// The first name that is neither declared, nor among `more`, nor a fingerprint, as an error. If the target
/// may have undeclared names, only likely mistakes count.
pub(crate) fn check_spelling(target: &Target, names: &[String], more: &[String]) -> Result<(), Error> {
    let known = known(target, more);
    let is_listed = !target.properties.is_empty() && !target.has_model() && !target.has_observer();
    let is_mistake = |name: &str| {
        name.is_empty()
            || name.contains(char::is_control)
            || is_listed
            || declares_all(target)
            || (name.chars().all(|it| it.is_ascii_hexdigit())
                && name.contains(|it: char| it.is_ascii_digit()))
            || known.iter().any(|known| is_typo(name, known))
    };
    let Some(name) = unknown(names, &known).find(|name| is_mistake(name)) else { return Ok(()) };
    let unknown = Error::unknown("property", name, known.iter().copied());
    Err(Error::Usage(format!(
        "{unknown}. You can also give a failure's ID, or all 16 lowercase digits of a fingerprint"
    )))
}

/// Whether the user's checker or assertions name properties, which are unknown until they fail.
pub(crate) fn has_own_properties(target: &Target, settings: &Settings) -> bool {
    let is_set = |(name, value)| {
        matches!(name, "checker" | "template" | "roles" | "antithesis") && !matches!(value, "" | "off")
    };
    target.is_of_servers() && settings.iter().any(is_set)
}

pub(crate) fn declares_all(target: &Target) -> bool {
    target.capabilities().starts_programs
}

pub(crate) fn known<'a>(target: &Target, more: &'a [String]) -> Vec<&'a str> {
    let mut known: Vec<&str> = resolve::properties(target);
    known.extend(more.iter().map(String::as_str));
    known.extend(OF_PROCESSES.iter().filter(|_| declares_all(target)));
    known
}

pub(crate) fn unknown<'a>(names: &'a [String], known: &[&str]) -> impl Iterator<Item = &'a str> {
    names.iter().map(String::as_str).filter(|name| digits(name).is_none() && !known.contains(name))
}

/// Whether two words differ only in case, in `_` for `-`, and in one letter or two swapped ones.
fn is_typo(name: &str, known: &str) -> bool {
    let letters = |word: &str| word.to_lowercase().replace('_', "-").chars().collect::<Vec<_>>();
    let mut one = letters(name);
    let mut other = letters(known);
    while !one.is_empty() && one.last() == other.last() {
        one.pop();
        other.pop();
    }
    let same = one.iter().zip(&other).take_while(|(one, other)| one == other).count();
    let is_one_edit = match (&one[same..], &other[same..]) {
        ([] | [_], [] | [_]) => true,
        ([first, second], swapped) => swapped == [*second, *first],
        _ => false,
    };
    is_one_edit && name.len() >= TYPO_CHARS_MIN
}
