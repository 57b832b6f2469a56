//! Mistakes in the file of a bug that only show beside its target and its schedules.

use misrule_engine::bugs::Need;
use misrule_files::bugs::{BugFile, State};
use misrule_files::schedules::Loaded;
use misrule_host::files::quoted;
use misrule_world::Expectation;
use std::collections::BTreeSet;

/// A warning for each mistake. They are no errors, because a change of the code may have removed a name.
pub(crate) fn mistakes(file: &BugFile, corpus: &[Loaded<'_>]) -> Vec<String> {
    let own: Vec<&Loaded<'_>> = corpus.iter().filter(|entry| file.lists(&entry.path)).collect();
    let Some(bug) = own.first().map(|entry| file.as_bug(entry.target, corpus)) else { return Vec::new() };
    let fails = |entry: &&Loaded<'_>| matches!(entry.file.header.expect, Expectation::Fail { .. });
    let path = file.path.display();
    match (file.state, own.iter().any(fails)) {
        (State::Fixed, true) => vec![format!(
            "{path} says `fixed`, but a schedule of it still records the failure; it excuses nothing, and \
             `regress --fixed {}` closes it",
            quoted(&bug.name)
        )],
        (State::Open, true) => {
            let exists = |need: &Need| own.iter().any(|it| need.exists_in(it.target, it.run.vocabulary()));
            let named = bug.rules.iter().flat_map(|rule| rule.needs.iter().chain(&rule.unless));
            let unknown: BTreeSet<&Need> = named.filter(|need| !exists(need)).collect();
            let mut all: Vec<_> =
                unknown.iter().map(|need| format!("{path}: the target has no `{need}`")).collect();
            let is_named = |entry: &&Loaded<'_>| match &entry.file.header.expect {
                Expectation::Fail { property, .. } => {
                    bug.rules.iter().any(|it| it.properties.contains(property))
                }
                _ => false,
            };
            if !bug.rules.is_empty() && !own.iter().any(is_named) {
                all.push(format!("{path}: no rule names a property that its schedules break"));
            }
            all
        }
        (_, false) => Vec::new(),
    }
}
