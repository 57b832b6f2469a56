//! Which system calls make two executions of processes differ.

use misrule_engine::{Difference, replay};
use misrule_world::{Run, Schedule, Settings, Setup, Target, Timing, Watch};
use std::collections::BTreeSet;

/// The most calls that are reported. At startup, language runtimes read some values that differ harmlessly.
const CALLS_MAX: usize = 4;

/// Replays the schedule, and returns the step and the log line of each system call.
fn calls(run: &mut dyn Run, seed: u64, schedule: &Schedule) -> Vec<(usize, String)> {
    let replay = replay(run, seed, schedule, Watch { trace: true, ..Watch::default() }, true, &mut |_, _| {});
    let lines = replay
        .trace
        .steps
        .iter()
        .enumerate()
        .flat_map(|(at, step)| step.details.log.iter().map(move |line| (at, line)));
    lines.filter_map(|(at, line)| Some((at, line.split_once(Timing::CALL)?.1.to_owned()))).collect()
}

/// Describes the first calls whose results differ, as long as both executions make the same calls in the same
/// order. Calls of the step `last` come first.
fn differing(first: &[(usize, String)], second: &[(usize, String)], last: usize) -> Vec<String> {
    let parts =
        |line: &str| line.rsplit_once(" = ").map(|(call, result)| (call.to_owned(), result.to_owned()));
    let pairs = first.iter().zip(second).map_while(|((step, first), (_, second))| {
        let ((call, one), (other_call, other)) = parts(first).zip(parts(second))?;
        (call == other_call).then_some((*step, call, one, other))
    });
    let (mut all, earlier): (Vec<_>, Vec<_>) =
        pairs.filter(|(_, _, one, other)| one != other).partition(|(step, ..)| *step == last);
    all.extend(earlier);
    let mut named = BTreeSet::new();
    all.retain(|(_, call, ..)| named.insert(call.clone()));
    let words = |(step, call, one, other)| format!("in step {step}, {call} returned {one}, and then {other}");
    all.into_iter().take(CALLS_MAX).map(words).collect()
}

/// The likely cause, in lines for people.
pub(super) fn cause(target: &Target, setup: &Setup, seed: u64, found: &Difference) -> String {
    let mut given: Vec<_> =
        setup.settings.iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    given.retain(|(name, _)| name != "calls");
    given.push(("calls".to_owned(), "log".to_owned()));
    let settings = Settings::resolve(&target.settings, &given).ok();
    let Some(mut run) = settings.and_then(|settings| target.open(&Setup { settings, ..setup.clone() }).ok())
    else {
        return "misrule cannot tell: this target does not log its system calls".to_owned();
    };
    let schedule =
        Schedule { choices: found.choices[..found.step.min(found.choices.len())].to_vec(), tail: None };
    let [first, second] = [(); 2].map(|()| calls(&mut *run, seed, &schedule));
    let mut lines = differing(&first, &second, found.step);
    match run.enabled().timing().map(|timing| timing.inexact) {
        Some(Some(why)) => lines.insert(0, why.to_owned()),
        None if first.is_empty() => lines.push("misrule cannot tell: the nodes run in real time".to_owned()),
        _ if lines.is_empty() => {
            lines.push("misrule cannot tell: no system call had another result".to_owned());
            if std::fs::read_to_string("/proc/cpuinfo").is_ok_and(|text| !text.contains("cpuid_fault")) {
                let text =
                    "this processor cannot hide `rdrand`, which C++'s `std::random_device` and others use";
                lines.push(text.to_owned());
            }
        }
        _ => {}
    }
    lines.join("\n  ")
}
