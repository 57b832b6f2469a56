//! A test that holds its schedule as text.

use misrule_files::{schedules, shown};
use misrule_host::session::Session;
use misrule_report::Style;
use misrule_report::terminal::{self, Detail, clean};
use misrule_world::Target;
use std::io::{self, Write};
use std::path::Path;

/// Replays a schedule and panics if a property fails, whatever the schedule's header expects.
/// `misrule export --as test` writes tests that call this. A specification that the schedule names is looked
/// for in the package and above it.
///
/// # Panics
/// A property fails, a choice no longer fits the program, or `schedule` is not a schedule of `target`.
#[track_caller]
#[expect(clippy::needless_pass_by_value, reason = "targets are made for this call")]
pub fn assert_passes(target: Target, schedule: &str) {
    let name = Path::new("schedule");
    let bytes = schedule.as_bytes();
    let spec = schedules::spec_of(&Session::silent(&[], &mut io::sink(), &mut io::sink()), name, bytes);
    let loaded = spec.and_then(|spec| schedules::parse_of(name.display().to_string(), bytes, &target, spec));
    let mut loaded = loaded.unwrap_or_else(|error| panic!("{error}"));
    let replay =
        loaded.replay(true, &mut |_, _| {}).evaluated().unwrap_or_else(|error| panic!("{error}")).replay;
    if let Some(violation) = &replay.violation {
        let steps = shown::steps(&replay.trace, loaded.target, loaded.run.vocabulary());
        let violates = steps.last().map(|step| step.number);
        let table = terminal::steps(&steps, violates, Detail::Short, Style::Plain);
        let message = clean(shown::headline(violation));
        let reasons = terminal::reasons(&shown::reasons(violation));
        panic!("{}: {message}\n\n{reasons}{table}", clean(&violation.property));
    }
    if let Some(drift) = loaded.first_drift(&replay) {
        panic!("{drift}");
    }
    if let Some(why) = replay.inconclusive().or_else(|| loaded.undecided()) {
        // The test harness would hide `eprintln!` in a test that passes.
        let _ = writeln!(io::stderr(), "warning: {why}");
    }
}
