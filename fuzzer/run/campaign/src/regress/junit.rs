//! The results as JUnit XML, in the form that Jenkins, GitLab and others read.

use crate::entry::{Outcome, Tested};
use misrule_host::exit::{INPUT, OK};
use misrule_host::files::quoted;
use misrule_report::escape;
use misrule_report::terminal::clean;
use std::fmt::Write;
use std::path::Path;

/// One suite per directory, one test per schedule.
pub fn junit(tested: &[Tested], program: &str) -> String {
    let mut out = String::from("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n");
    let _ = writeln!(out, "<testsuites name=\"{}\"{}>", safe(program), totals(tested));
    for suite in tested.chunk_by(|a, b| folder(a) == folder(b)) {
        let name = safe(&folder(&suite[0]));
        let _ = writeln!(out, "  <testsuite name=\"{name}\"{}>", totals(suite));
        for Tested { file, outcome, text, seconds, ran, .. } in suite {
            let test = Path::new(file).file_name().unwrap_or_default().to_string_lossy();
            let test = safe(&test);
            let _ = write!(out, "    <testcase classname=\"{name}\" name=\"{test}\" time=\"{seconds:.3}\"");
            let (word, code) = outcome.word_and_code();
            if *outcome == Outcome::Skipped {
                let _ = writeln!(out, "><skipped message=\"{}\"/></testcase>", safe(text));
                continue;
            }
            if code == OK {
                out.push_str("/>\n");
                continue;
            }
            let element = if code == INPUT { "error" } else { "failure" };
            let text = safe(text);
            let file = ran.saved.as_ref().unwrap_or(file);
            let next = safe(&format!("{program} replay {}", quoted(file)));
            let _ =
                writeln!(out, ">\n      <{element} type=\"{word}\" message=\"{text}\">{next}</{element}>");
            out.push_str("    </testcase>\n");
        }
        out.push_str("  </testsuite>\n");
    }
    out.push_str("</testsuites>\n");
    out
}

fn folder(tested: &Tested) -> String {
    Path::new(&tested.file).parent().unwrap_or(Path::new("")).display().to_string()
}

/// The attributes of a suite that hold its counts and time.
fn totals(tested: &[Tested]) -> String {
    let codes = || tested.iter().map(|tested| tested.outcome.word_and_code().1);
    let errors = codes().filter(|code| *code == INPUT).count();
    let failures = codes().filter(|code| *code != OK).count() - errors;
    let seconds: f64 = tested.iter().map(|tested| tested.seconds).sum();
    format!(" tests=\"{}\" failures=\"{failures}\" errors=\"{errors}\" time=\"{seconds:.3}\"", tested.len())
}

/// Escapes text for XML, which forbids control characters, U+FFFE and U+FFFF.
fn safe(text: &str) -> String {
    escape(&clean(text)).replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}")
}
