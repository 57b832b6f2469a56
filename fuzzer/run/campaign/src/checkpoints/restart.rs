//! Suggests a command for a campaign that cannot be resumed because its code has changed.

use crate::corpus::coverage::OWN;
use crate::options::Options;
use crate::plan::Plan;
use misrule_files::folder::Folder;
use misrule_files::resolve;
use misrule_host::files::quoted;
use misrule_host::session::Session;
use serde_json::Value;

/// The command that starts a campaign with the same options from the schedules of this one, if it has kept
/// any.
pub(super) fn restart_command(session: &Session<'_>, plan: &Plan<'_>, folder: &Folder) -> Option<String> {
    let corpus = plan.options.corpus.clone().unwrap_or_else(|| folder.shown.join(OWN));
    session.at(&corpus).is_dir().then_some(())?;
    let set = resolve::stated(plan.target, &plan.setup.settings);
    let usual = Options { set: set.clone(), corpus: Some(corpus.clone()), ..Options::default() };
    let usual = Plan::resolve(session, plan.target, &usual).ok()?.options;
    let keys = |options: &Options| [options.search_keys(), options.budget_keys()].concat();
    let own = Options { set, corpus: Some(corpus), ..plan.options.clone() };
    let mut words = vec![session.name.clone(), "fuzz".to_owned(), plan.target.name.to_owned()];
    for ((key, value), (_, usual)) in keys(&own).into_iter().zip(keys(&usual)) {
        // The same seed would repeat the same executions.
        if key == "seed" || value == usual && key != "corpus" {
            continue;
        }
        for value in value.as_array().cloned().unwrap_or_else(|| vec![value]) {
            match value {
                Value::Null | Value::Bool(false) => {}
                Value::Bool(true) => words.push(format!("--{key}")),
                Value::String(text) => words.extend([format!("--{key}"), quoted(&text)]),
                number => words.extend([format!("--{key}"), number.to_string()]),
            }
        }
    }
    words.extend(plan.options.limits.workers.map(|workers| format!("--workers {workers}")));
    Some(words.join(" "))
}
