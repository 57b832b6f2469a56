//! Matches log lines against the patterns for goals, fields of a view, events and failures.

use misrule_launch::WithoutSecrets;
use misrule_models::stable_hash;
use misrule_world::goals::{Kind, Line};
use misrule_world::observe::{self, Datum};
use misrule_world::{NodeId, ServerCounts, Violation};
use regex_lite::Regex;

pub(crate) const CLEAN: (&str, &str) = ("log-is-clean", "No line of a log matches an expression of `never`.");

/// Regular expressions, in the order of their names.
pub(crate) type Named = Vec<(String, Regex)>;

pub(crate) struct Patterns {
    pub(crate) goals: Named,
    pub(crate) never: Named,
    pub(crate) view: Named,
    pub(crate) events: Named,
}

/// The patterns that have seen nothing in this execution, each with its name in the settings.
#[derive(Clone, Default)]
pub(crate) struct Unmatched(Vec<(String, Option<Regex>)>);

impl Unmatched {
    pub(crate) fn begin(patterns: &Patterns, counts: &mut ServerCounts) -> Self {
        let mut all = Vec::new();
        for (table, named) in [("view", &patterns.view), ("events", &patterns.events)] {
            all.extend(
                named.iter().map(|(name, pattern)| (format!("{table}.{name}"), Some(pattern.clone()))),
            );
        }
        // `never` should not match, but it needs lines of the server to look at.
        all.extend((!patterns.never.is_empty()).then(|| ("never".to_owned(), None)));
        for (name, _) in &all {
            *counts.patterns.entry(name.clone()).or_default() += 1;
        }
        Self(all)
    }

    pub(crate) fn read(&mut self, line: &str, is_of_server: bool, counts: &mut ServerCounts) {
        let sees = |(_, pattern): &mut (String, Option<Regex>)| {
            pattern.as_ref().map_or(is_of_server, |pattern| pattern.is_match(line))
        };
        for (name, _) in self.0.extract_if(.., sees) {
            *counts.matched.entry(name).or_default() += 1;
        }
    }
}

/// A number, if the text is one.
pub(crate) fn datum(text: &str) -> Datum {
    text.parse().map_or_else(|_| Datum::Text(text.to_owned().into()), Datum::Int)
}

/// The first words of a line that are the same each time it is logged: no numbers, IDs or months.
fn words(line: &str) -> Vec<&str> {
    let is_word = |word: &&str| {
        word.len() > 3
            && word.bytes().skip(1).all(|byte| byte.is_ascii_lowercase())
            && !word.bytes().all(|byte| byte.is_ascii_hexdigit())
    };
    line.split(|c: char| !c.is_ascii_alphanumeric()).filter(is_word).take(12).collect()
}

pub(crate) fn shape(line: &str) -> u64 {
    stable_hash(&words(line))
}

/// Reports the command's success as a goal, so that the summary names an operator's command that never works.
pub(crate) fn report_operator(name: &str, has_succeeded: bool) {
    Line { kind: Kind::Sometimes, name: &format!("{name} succeeds"), holds: has_succeeded }.tell(0);
}

impl Patterns {
    /// Declares all goals, so that a campaign can name those that it has not reached.
    pub(crate) fn declare(&self) {
        for (name, _) in &self.goals {
            Line { kind: Kind::Sometimes, name, holds: false }.tell(0);
        }
    }

    pub(crate) fn violation(&self, line: &str, node: NodeId) -> Option<Violation> {
        let (name, _) = self.never.iter().find(|(_, pattern)| pattern.is_match(line))?;
        let line = WithoutSecrets(line);
        let violation = Violation::new("node", CLEAN.0, format!("{name} at n{}: {line:.300}", node + 1));
        Some(Violation { detail: name.clone(), ..violation })
    }

    /// `fields` has a value for each pattern of the view.
    pub(crate) fn read(&self, line: &str, node: NodeId, fields: &mut [String]) {
        for (name, _) in self.goals.iter().filter(|(_, pattern)| pattern.is_match(line)) {
            Line { kind: Kind::Sometimes, name, holds: true }.tell(node);
        }
        for ((_, pattern), field) in self.view.iter().zip(fields) {
            // `captures` is far slower than `is_match`, so it runs only on lines that match.
            if let Some(found) = pattern.is_match(line).then(|| pattern.captures(line)).flatten() {
                found
                    .iter()
                    .skip(1)
                    .flatten()
                    .next()
                    .map_or(&found[0], |group| group.as_str())
                    .clone_into(field);
            }
        }
        for (name, pattern) in self.events.iter().filter(|_| observe::is_followed()) {
            if let Some(found) = pattern.captures(line) {
                let groups = found
                    .iter()
                    .skip(1)
                    .map(|group| group.map_or(Datum::None, |group| datum(group.as_str())));
                observe::event(name, || {
                    [Datum::Int(i64::from(node) + 1)].into_iter().chain(groups).collect()
                });
            }
        }
    }
}
