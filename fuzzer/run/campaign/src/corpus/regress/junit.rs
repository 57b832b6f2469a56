//! The results of `regress` as JUnit XML.

use super::schedule::{Outcome, Tested};
use misrule_host::exit::{INPUT, OK, UNWRITTEN};
use misrule_host::files::quoted;
use misrule_report::junit::{Case, End, Problem, document};
use std::path::Path;

/// One suite per directory, one test per schedule.
pub fn junit(tested: &[Tested], program: &str) -> String {
    let case = |Tested { file, outcome, text, seconds, ran, .. }: &Tested| {
        let (word, code) = outcome.word_and_code();
        let next = format!("{program} replay {}", quoted(ran.saved.as_ref().unwrap_or(file)));
        let problem = Problem { kind: word.to_owned(), message: text.clone(), next };
        let end = match code {
            _ if *outcome == Outcome::Skipped => End::Skipped(text.clone()),
            OK => End::Passed,
            INPUT | UNWRITTEN => End::Error(problem),
            _ => End::Failure(problem),
        };
        let path = Path::new(file);
        let suite = path.parent().unwrap_or(Path::new("")).display().to_string();
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        Case { suite, name, seconds: *seconds, end }
    };
    document(&tested.iter().map(case).collect::<Vec<_>>())
}
