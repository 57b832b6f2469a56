//! The result of a campaign as JUnit XML: a test for the campaign, for each bug, and for each failure that no
//! bug excuses.

use super::summary::problems;
use misrule_campaign::{Finished, Verdict};
use misrule_files::failures::Record;
use misrule_files::shown;
use misrule_files::status::{BugStatus, Stage};
use misrule_host::files::quoted;
use misrule_report::junit::{Case, End, Problem, document};

pub(super) fn junit(finished: &Finished<'_>, program: &str) -> String {
    let options = &finished.plan.options;
    let suite = options.named.as_ref().map_or(finished.plan.target.name, |named| &named.tie.name);
    let case = |name, end| Case { suite: suite.to_owned(), name, seconds: 0.0, end };
    let run = quoted(&finished.folder.shown.display().to_string());
    let status = format!("{program} status {run}");
    let allows_known = options.allows_known();
    let mut cases = Vec::new();
    let records = finished.saved.iter().map(|saved| &saved.record);
    for record in records.filter(|record| record.bug.is_none()) {
        // Without the rest of its ID, a CI system can follow it from night to night.
        let name = format!("failure {} {:.8}", record.property, record.fingerprint);
        let number = cases.iter().filter(|it: &&Case| it.name.starts_with(&name)).count() + 1;
        let name = if number == 1 { name } else { format!("{name} ({number})") };
        cases.push(case(name, of_failure(record, allows_known, program)));
    }
    let of_bug =
        |bug: &BugStatus| case(format!("bug {}", bug.name), of_bug(bug, allows_known, program, &status));
    cases.extend(finished.bugs.iter().map(of_bug));
    let (word, _) = finished.verdict().word_and_code();
    let problems: Vec<&str> = problems(finished).collect();
    let problem = Problem { kind: word.to_owned(), message: problems.join("; "), next: status };
    let end = match finished.verdict() {
        Verdict::Unknown | Verdict::Interrupted => End::Error(problem),
        _ if finished.error.is_some() => End::Error(problem),
        Verdict::Fail | Verdict::Changed if !cases.iter().any(|it| matches!(it.end, End::Failure(_))) => {
            End::Failure(problem)
        }
        Verdict::Pass | Verdict::Fail | Verdict::Changed => End::Passed,
    };
    cases.insert(0, Case { seconds: finished.seconds, ..case("campaign".to_owned(), end) });
    document(&cases)
}

fn of_failure(record: &Record, allows_known: bool, program: &str) -> End {
    let headline = shown::split(&record.checker, &record.message).0.to_owned();
    let notes = [Some(headline), record.base.clone(), record.unlike.clone(), record.seen_before()];
    let message = notes.into_iter().flatten().collect::<Vec<_>>().join("; ");
    if record.known && allows_known {
        return End::Skipped(format!("known: {message}"));
    }
    let kind = if record.known { "known" } else { "new" }.to_owned();
    End::Failure(Problem { kind, message, next: format!("{program} replay {}", quoted(&record.path)) })
}

fn of_bug(bug: &BugStatus, allows_known: bool, program: &str, next: &str) -> End {
    let message = bug.in_words(program);
    match bug.state {
        Stage::Fixed => End::Passed,
        Stage::Ongoing if allows_known || bug.count == 0 => End::Skipped(message),
        state => End::Failure(Problem { kind: state.word().to_owned(), message, next: next.to_owned() }),
    }
}
