//! Results as JUnit XML, in the form that Jenkins, GitLab and others read.

use crate::html::escape;
use crate::terminal::clean;
use std::fmt::Write;

/// One test.
#[derive(Clone, Debug)]
pub struct Case {
    /// The name of its suite. The tests of a suite are adjacent.
    pub suite: String,
    /// Its own name.
    pub name: String,
    /// How long it took.
    pub seconds: f64,
    /// How it ended.
    pub end: End,
}

/// How a test ended.
#[derive(Clone, Debug)]
pub enum End {
    /// It passed.
    Passed,
    /// It does not count, for this reason.
    Skipped(String),
    /// The code under test failed.
    Failure(Problem),
    /// The test has no result.
    Error(Problem),
}

/// Why a test did not pass.
#[derive(Clone, Debug)]
pub struct Problem {
    /// A word for its kind.
    pub kind: String,
    /// What happened.
    pub message: String,
    /// The command to run next.
    pub next: String,
}

/// Tells our files from those of other test runners, which often have the same path.
pub const MARK: &str = "<testsuites name=\"misrule\"";

/// The file for these tests.
pub fn document(cases: &[Case]) -> String {
    let mut out = String::from("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n");
    let _ = writeln!(out, "{MARK}{}>", totals(cases));
    for suite in cases.chunk_by(|one, other| one.suite == other.suite) {
        let _ = writeln!(out, "  <testsuite name=\"{}\"{}>", safe(&suite[0].suite), totals(suite));
        for case in suite {
            write_case(case, &mut out);
        }
        out.push_str("  </testsuite>\n");
    }
    out + "</testsuites>\n"
}

fn write_case(Case { suite, name, seconds, end }: &Case, out: &mut String) {
    let [suite, name] = [suite, name].map(|text| safe(text));
    let _ = write!(out, "    <testcase classname=\"{suite}\" name=\"{name}\" time=\"{seconds:.3}\"");
    // Jenkins shows the attribute `message`, but GitLab only the element's text.
    let inside = |element: &str, Problem { kind, message, next }: &Problem| {
        let [kind, message, next] = [kind, message, next].map(|text| safe(text));
        let start = format!("<{element} type=\"{kind}\" message=\"{message}\">");
        format!(">\n      {start}{message}\n{next}</{element}>\n    </testcase>\n")
    };
    let rest = match end {
        End::Passed => "/>\n".to_owned(),
        End::Skipped(why) => format!("><skipped message=\"{0}\">{0}</skipped></testcase>\n", safe(why)),
        End::Failure(problem) => inside("failure", problem),
        End::Error(problem) => inside("error", problem),
    };
    out.push_str(&rest);
}

/// The attributes of a suite that hold its counts and time.
fn totals(cases: &[Case]) -> String {
    let failures = cases.iter().filter(|case| matches!(case.end, End::Failure(_))).count();
    let errors = cases.iter().filter(|case| matches!(case.end, End::Error(_))).count();
    let seconds: f64 = cases.iter().map(|case| case.seconds).sum();
    format!(" tests=\"{}\" failures=\"{failures}\" errors=\"{errors}\" time=\"{seconds:.3}\"", cases.len())
}

/// Escapes text for XML, which forbids control characters, U+FFFE and U+FFFF.
fn safe(text: &str) -> String {
    escape(&clean(text)).replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}")
}

#[cfg(test)]
mod tests {
    use super::{Case, End, Problem, document};

    #[test]
    fn the_text_of_each_result_says_what_has_happened() {
        let problem = Problem { kind: "new".into(), message: "a < b".into(), next: "replay it".into() };
        for (end, text) in [
            (End::Failure(problem.clone()), ">a &lt; b\nreplay it</failure>"),
            (End::Error(problem), ">a &lt; b\nreplay it</error>"),
            (End::Skipped("a < b".into()), ">a &lt; b</skipped>"),
        ] {
            let xml = document(&[Case { suite: "s".into(), name: "n".into(), seconds: 0.0, end }]);
            assert!(xml.contains(&format!("message=\"a &lt; b\"{text}")), "{xml}");
        }
    }
}
