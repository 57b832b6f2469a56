//! `export --as edn`: what the clients of a schedule saw, for Knossos and Elle.

use crate::exit::Error;
use crate::session::Session;
use misrule_history::jepsen::to_edn;
use misrule_history::specifications::Named;
use misrule_history::{History, Limits, Order, Value, read};
use misrule_world::{TraceStep, Vocabulary, histories};

/// The prefix of log lines that hold events of a history. Targets log their transactions, because a client's
/// call carries only numbers.
const LOGGED: &str = "history: ";

/// The history as EDN. Notes on standard error say how to check it.
pub(super) fn text(
    steps: &[&TraceStep],
    vocabulary: &Vocabulary,
    specification: Option<Named>,
    session: &mut Session<'_>,
) -> Result<String, Error> {
    let logged = steps.iter().flat_map(|step| &step.log).filter_map(|line| line.strip_prefix(LOGGED));
    let logged: Vec<&str> =
        logged.filter(|event| event.starts_with("{\"") && event.contains("\"txn\"")).collect();
    let history = if logged.is_empty() {
        histories::history(vocabulary, steps.iter().flat_map(|step| &step.clients))
            .map_err(|error| Error::Internal(error.to_string()))?
    } else {
        read(&logged.join("\n"))
            .map_err(|error| Error::Input(format!("the history in the target's log: {error}")))?
    };
    if history.operations().is_empty() {
        return Err(Error::Usage(
            "--as edn writes what clients saw, and this schedule has no client operation".to_owned(),
        ));
    }
    let fits = |named: &Named| {
        named.check(&history, Order::RealTime, Limits { stop_after_steps: 0, expired: &mut || true }).is_ok()
    };
    let exported = to_edn(&history, specification.filter(fits));
    let flags = match exported.specification {
        Some(named) => {
            Some(format!("{}{}", named.name(), if exported.is_independent { " --independent" } else { "" }))
        }
        None if logged.is_empty() => None,
        None => Some((if appends(&history) { "list-append" } else { "rw-register" }).to_owned()),
    };
    match flags {
        Some(flags) => writeln!(session.err, "check it with: {} history FILE --spec {flags}", session.name)?,
        None => session.warn(
            "the target names no specification for its operations, so they are written as plain numbers",
        )?,
    }
    if exported.has_failed_comparison {
        session.warn(
            "Knossos ignores a cas that found another value, so it may accept a history that misrule rejects",
        )?;
    }
    Ok(exported.text)
}

/// Whether the transactions are on lists.
fn appends(history: &History) -> bool {
    fn has_append(value: &Value) -> bool {
        let Value::List(parts) = value else { return false };
        parts.first() == Some(&"append".into()) || parts.iter().any(has_append)
    }
    history.operations().iter().any(|operation| has_append(&operation.argument))
}

#[cfg(test)]
mod tests {
    use super::{Session, TraceStep, Vocabulary, text};

    fn export(log: &[&str]) -> Option<String> {
        let step = TraceStep { log: log.iter().map(ToString::to_string).collect(), ..TraceStep::default() };
        let mut out = std::io::sink();
        let mut err = std::io::sink();
        text(&[&step], &Vocabulary::default(), None, &mut Session::silent(&[], &mut out, &mut err)).ok()
    }

    #[test]
    fn transactions_come_from_the_log() {
        let noise = "history: 3 entries";
        let asked = r#"history: {"f":"txn","process":4,"type":"invoke","value":[["append",1,2]]}"#;
        let expected = "{:index 0, :type :invoke, :process 4, :f :txn, :value [[:append 1 2]]}\n\
                        {:index 1, :type :info, :process 4, :f :txn, :value [[:append 1 2]]}\n";
        assert_eq!(export(&[noise, asked]).as_deref(), Some(expected));
        assert_eq!(export(&[noise]), None);
    }
}
