//! Sources of nondeterminism: a target's calls to the operating system, with advice on each.

use crate::exit::Error;
use crate::session::Session;
use misrule_engine::{Difference, replay};
use misrule_interpose::{IS_ACTIVE, Kind, RecordedCall, record, recorded};
use misrule_world::{Run, Schedule, Watch};
use serde_json::{Value, json};

/// How misrule handles a call, or what the user must change.
fn advice(kind: Kind) -> &'static str {
    match kind {
        Kind::Entropy | Kind::Process => "fixed",
        Kind::Clock => "fixed; `misrule::world::set_time` sets the time, as `on_timer` does",
        Kind::Sleep => "fixed: returns at once, and the clocks move on",
        Kind::Thread => "refused: nodes have no threads. Run tasks with misrule-executor",
        Kind::File => "not fixed: keep files on `cx.disk()`, and read others before the target is made",
        Kind::Network => "refused: nodes have no real sockets. Send messages with `cx.send`",
        Kind::Environment => "not fixed: read it before the target is made, or make it a setting",
        Kind::Machine => "not fixed: make it a setting",
    }
}

/// The nondeterministic calls that nodes made up to the step that differs, latest first.
pub(super) fn suspects(run: &mut dyn Run, seed: u64, found: &Difference) -> Vec<RecordedCall> {
    let choices = found.choices[..found.step.min(found.choices.len())].to_vec();
    record();
    replay(run, seed, &Schedule { choices, tail: None }, Watch::default(), false, &mut |_, _| {});
    recorded().into_iter().filter(|asked| !asked.kind.is_fixed()).collect()
}

pub(super) fn json(asked: &RecordedCall) -> Value {
    json!({
        "call": asked.call,
        "place": asked.place,
        "called_by": asked.callers,
        "count": asked.count,
        "fixed": asked.kind.is_fixed(),
        "advice": advice(asked.kind),
    })
}

/// Prints each call site, with its count and advice.
pub(super) fn print(session: &mut Session<'_>, asked: &[RecordedCall]) -> Result<(), Error> {
    if !IS_ACTIVE {
        writeln!(
            session.out,
            "This system is not Linux with glibc: random numbers and the time are not fixed.\n"
        )?;
    }
    if asked.is_empty() {
        return Ok(());
    }
    writeln!(session.out, "the target asks the system for")?;
    for asked in asked {
        print_one(session, asked)?;
    }
    if !asked.iter().any(|asked| asked.place.contains(".rs:")) {
        let profile = "debug = \"line-tables-only\"";
        writeln!(session.out, "  For line numbers, add `{profile}` to the profile in Cargo.toml.")?;
    }
    Ok(writeln!(session.out)?)
}

fn print_one(session: &mut Session<'_>, asked: &RecordedCall) -> Result<(), Error> {
    let caller = asked.callers.first().map_or_else(String::new, |caller| format!(" (called by {caller})"));
    writeln!(session.out, "  `{}` in {}{caller}", asked.call, asked.place)?;
    let count = match (asked.count, asked.is_truncated) {
        (1, false) => "once".to_owned(),
        (1, true) => "once or more".to_owned(),
        (count, false) => format!("{count} times"),
        (count, true) => format!("{count} times or more"),
    };
    Ok(writeln!(session.out, "      {count}, {}", advice(asked.kind))?)
}

/// Where two executions differ, with the lines of both.
pub(super) fn place(found: &Difference) -> String {
    let Difference { execution, step, first, second, .. } = found;
    if first == second {
        return format!("schedule {execution}, but not when it runs again");
    }
    format!("schedule {execution}, step {step}\n  first   {first}\n  second  {second}")
}

/// Prints what probably makes two executions differ.
pub(super) fn print_causes(
    session: &mut Session<'_>,
    suspects: &[RecordedCall],
    hint: &str,
) -> Result<(), Error> {
    for suspect in suspects {
        print_one(session, suspect)?;
    }
    // Variables rarely change while a process runs, and many crates read some.
    if suspects.iter().all(|suspect| suspect.kind == Kind::Environment) {
        let or = if suspects.is_empty() { "" } else { "or, unless the target sets these variables, " };
        writeln!(session.out, "  {or}{hint}")?;
    }
    Ok(())
}

/// The likely cause of a difference that no call explains.
pub(super) fn hint(first: &str, second: &str) -> &'static str {
    if first == second {
        return "only the first executions of a process differ: look for a `static` that is set once, such \
                as a `OnceLock`";
    }
    let numbers = |line: &str| {
        let words = line.split(|c: char| !c.is_ascii_alphanumeric());
        words.filter_map(number).collect::<Vec<_>>()
    };
    let differing = numbers(first).into_iter().zip(numbers(second)).find(|(first, second)| first != second);
    match differing {
        Some((first, second)) if is_address(first) && is_address(second) => {
            "an address in memory: look for `{:p}`, `as *const` and `as usize`, and for code that hashes \
             or sorts pointers"
        }
        Some((first, second)) if first < second && !is_address(second) => {
            "a number that grows from one execution to the next: look for a `static` or a \
             `thread_local!` that counts"
        }
        _ => {
            "no call accounts for it: look for a `static` or a `thread_local!` that outlives an \
             execution, and for addresses that are hashed or compared"
        }
    }
}

/// Parses a decimal or hexadecimal number.
fn number(word: &str) -> Option<u64> {
    match word.strip_prefix("0x") {
        Some(digits) => u64::from_str_radix(digits, 16).ok(),
        None => word.parse().ok(),
    }
}

/// Whether a number may be an address of a program on Linux: stack, heap and code are far up, below 2^47.
fn is_address(number: u64) -> bool {
    (1 << 40..1 << 47).contains(&number)
}

#[cfg(test)]
mod tests {
    use super::{Difference, hint, place};

    #[test]
    fn a_difference_that_does_not_return_has_no_step() {
        let lines = [vec!["start".to_owned()]];
        let found = Difference::between(1, Vec::new(), &lines, &lines);
        assert_eq!(place(&found), "schedule 1, but not when it runs again");
    }

    #[test]
    fn numbers_tell_what_they_are() {
        for (first, second, word) in [
            ("the execution has ended", "the execution has ended", "only the first"),
            ("value: - -> 140737488347136", "value: - -> 140737488351232", "address"),
            ("at: - -> 0x7ffd1000a010", "at: - -> 0x7ffd2000a010", "address"),
            ("count: 3 -> 4", "count: 3 -> 5", "grows"),
            ("name: - -> a", "name: - -> b", "no call"),
        ] {
            assert!(hint(first, second).contains(word), "{first}");
        }
    }
}
