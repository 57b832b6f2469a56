//! The status as metrics, in the text format of Prometheus.

use misrule_files::status::Status;
use std::fmt::{Display, Write};

/// Failures beyond this number have no metric of their own: each label value is a time series that Prometheus
/// stores.
const FAILURES_MAX: usize = 100;

/// The metrics of a status. Each has the label `target`.
pub(super) fn metrics(status: &Status) -> String {
    let mut page = Page { text: String::new(), target: label("target", &status.target) };
    let known = status.failures.len() as u64 - status.new_failures();
    page.one("running_seconds_total", "Time that the campaign has run.", status.seconds);
    page.one("executions_total", "Executions.", status.executions);
    page.one("steps_total", "Executed steps.", status.steps);
    page.one("generations_total", "Finished generations.", status.generations);
    page.one("states", "Coverage points.", status.cells);
    page.one("seconds_since_new_state", "Time since the last new coverage point.", status.seconds_since_new);
    let counts =
        [("known=\"false\"".to_owned(), status.new_failures()), ("known=\"true\"".to_owned(), known)];
    page.each("failures", "Different failures; known ones are in the corpus.", counts);
    let found = status.failures.iter().take(FAILURES_MAX).map(|failure| {
        (format!("{},{}", label("id", &failure.id), label("property", &failure.property)), failure.count)
    });
    page.each("failure_found_total", "How often a failure was found.", found);
    page.one("workers", "Workers.", status.workers.len());
    let workers = || status.workers.iter().map(|worker| (label("worker", &worker.name), worker));
    let rates = workers().map(|(label, worker)| (label, worker.rate));
    page.each("worker_executions_per_second", "Executions per second over the last seconds.", rates);
    let restarts = workers().map(|(label, worker)| (label, worker.restarts));
    page.each("worker_restarts_total", "How often a worker died and was started again.", restarts);
    page.one("warnings", "Different warnings.", status.warnings.len());
    if let Some(left) = status.seconds_left {
        page.one("seconds_left", "Time until the campaign ends.", left);
    }
    page.text
}

struct Page {
    text: String,
    /// The label that all metrics have.
    target: String,
}

impl Page {
    fn one(&mut self, name: &str, help: &str, value: impl Display) {
        self.each(name, help, [(String::new(), value)]);
    }

    /// A metric with a value for each set of labels.
    fn each<V: Display>(&mut self, name: &str, help: &str, values: impl IntoIterator<Item = (String, V)>) {
        let kind = if name.ends_with("_total") { "counter" } else { "gauge" };
        let _ = writeln!(self.text, "# HELP misrule_{name} {help}\n# TYPE misrule_{name} {kind}");
        for (labels, value) in values {
            let comma = if labels.is_empty() { "" } else { "," };
            let _ = writeln!(self.text, "misrule_{name}{{{}{comma}{labels}}} {value}", self.target);
        }
    }
}

/// `name="value"`, escaped as the format demands. Other control characters are replaced, since people read
/// this page too.
fn label(name: &str, value: &str) -> String {
    let mut out = format!("{name}=\"");
    for letter in value.chars() {
        match letter {
            '\\' => out.push_str("\\\\"),
            '"' => out.push_str("\\\""),
            '\n' => out.push_str("\\n"),
            letter if letter.is_control() => out.push(char::REPLACEMENT_CHARACTER),
            letter => out.push(letter),
        }
    }
    out + "\""
}

#[cfg(test)]
mod tests {
    use super::metrics;
    use misrule_files::status::{FailureStatus, Status, WorkerStatus};
    use std::collections::BTreeSet;

    fn status() -> Status {
        let failure = |id: &str, property: &str, known| FailureStatus {
            id: id.to_owned(),
            property: property.to_owned(),
            known,
            count: 361,
            ..FailureStatus::default()
        };
        Status {
            target: "omnipaxos".to_owned(),
            seconds: 30.5,
            seconds_left: Some(9.5),
            executions: u64::MAX,
            failures: vec![
                failure("c605f74c", "a\"b\\c\nd\u{1b}[2Je", false),
                failure("0a", "no-panic", true),
            ],
            workers: vec![WorkerStatus { name: "1".to_owned(), rate: 1.5, restarts: 2, task: String::new() }],
            ..Status::default()
        }
    }

    /// The names in a text that look like metrics of ours.
    fn names(text: &str) -> BTreeSet<&str> {
        let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
        words.filter(|word| word.starts_with("misrule_")).collect()
    }

    #[test]
    fn the_format_is_that_of_prometheus() {
        let text = metrics(&status());
        for line in [
            "# TYPE misrule_executions_total counter",
            "misrule_executions_total{target=\"omnipaxos\"} 18446744073709551615",
            "misrule_running_seconds_total{target=\"omnipaxos\"} 30.5",
            "# TYPE misrule_failures gauge",
            "misrule_failures{target=\"omnipaxos\",known=\"false\"} 1",
            "misrule_failures{target=\"omnipaxos\",known=\"true\"} 1",
            "misrule_failure_found_total{target=\"omnipaxos\",id=\"c605f74c\",\
             property=\"a\\\"b\\\\c\\nd\u{fffd}[2Je\"} 361",
            "misrule_worker_restarts_total{target=\"omnipaxos\",worker=\"1\"} 2",
        ] {
            assert!(text.lines().any(|is| is == line), "no {line} in\n{text}");
        }
        let values = text.lines().filter(|line| !line.starts_with('#'));
        assert!(
            values.map(|line| line.rsplit_once(' ').unwrap().1).all(|value| value.parse::<f64>().is_ok())
        );
        // A scrape fails as a whole if a metric is described twice.
        let described = text.lines().filter(|line| line.starts_with("# TYPE"));
        assert_eq!(described.count(), names(&text).len());
    }

    #[test]
    fn the_dashboard_and_the_page_name_metrics_that_exist() {
        let text = metrics(&status());
        let docs = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../docs");
        let dashboard = std::fs::read_to_string(format!("{docs}/assets/grafana.json")).unwrap();
        let page = std::fs::read_to_string(format!("{docs}/guides/long-campaigns.md")).unwrap();
        serde_json::from_str::<serde_json::Value>(&dashboard).unwrap();
        assert!(names(&dashboard).len() >= 8, "{:?}", names(&dashboard));
        for name in names(&dashboard).union(&names(&page)) {
            assert!(names(&text).contains(name), "there is no metric {name}");
        }
    }
}
