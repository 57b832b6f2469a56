//! Runs the same schedules in a fresh process, and compares the results.

use super::Arguments;
use super::hangs;
use crate::exit::{Error, FOUND, OK};
use crate::session::Session;
use misrule_engine::{Difference, Schedules};
use misrule_world::{Run, Target};
use std::process::Command;

/// Runs in the fresh process. If `execution` is 0, prints the hash of each execution. Otherwise prints the
/// steps of that execution, each as a JSON array.
pub(super) fn answer(
    execution: u64,
    executions: u64,
    schedules: &Schedules,
    run: &mut dyn Run,
    session: &mut Session<'_>,
) -> Result<u8, Error> {
    if execution == 0 {
        for execution in 1..=executions {
            writeln!(session.out, "{}", schedules.hash(run, execution))?;
        }
    } else {
        for step in schedules.lines(run, execution).1 {
            writeln!(session.out, "{}", serde_json::Value::from(step))?;
        }
    }
    Ok(OK)
}

/// Compares with a fresh process.
pub(super) fn compare(
    arguments: &Arguments,
    session: &Session<'_>,
    target: &Target,
    schedules: &Schedules,
    run: &mut dyn Run,
) -> Result<Option<Difference>, Error> {
    let ask = |execution| ask(arguments, session, target, execution);
    let Some(hashes) = ask(0)? else { return Ok(None) };
    for execution in 1..=arguments.executions(target) {
        if hashes.get(execution as usize - 1) == Some(&schedules.hash(run, execution)) {
            continue;
        }
        let (choices, here) = schedules.lines(run, execution);
        let there = ask(execution)?.unwrap_or_default();
        let there: Vec<Vec<String>> =
            there.iter().map(|line| serde_json::from_str(line).unwrap_or_default()).collect();
        return Ok(Some(Difference::between(execution, choices, &here, &there)));
    }
    Ok(None)
}

/// Runs a fresh process and returns the lines of its output, or `None` if there is no program to start.
fn ask(
    arguments: &Arguments,
    session: &Session<'_>,
    target: &Target,
    execution: u64,
) -> Result<Option<Vec<String>>, Error> {
    let Some(program) = session.program.clone() else { return Ok(None) };
    let mut command = Command::new(program);
    misrule_host::project::share_scripts(&mut command);
    command.args(["check", target.name, "--fresh", &execution.to_string()]);
    command.args(["--executions", &arguments.executions(target).to_string()]);
    command.args(["--steps", &arguments.steps(target).to_string(), "--seed", &arguments.seed.to_string()]);
    command.args(["--faults", &arguments.faults]);
    command.args(arguments.contract.iter().map(|words| format!("--contract={words}")));
    command.args(arguments.set.iter().map(|(name, value)| format!("--set={name}={value}")));
    command.args(arguments.spec.given().words());
    command.arg(format!("--hang-after={}ms", arguments.hang_after.as_millis()));
    command.args(arguments.json.then_some("--json"));
    let output = command
        .output()
        .map_err(|error| Error::Internal(format!("a fresh process: {error}")).caused_by(&error))?;
    if !output.status.success() {
        let text = String::from_utf8_lossy(&output.stderr).into_owned();
        if let Some(report) = hangs::report_in(&text).filter(|_| output.status.code() == Some(FOUND.into())) {
            hangs::exit(report);
        }
        return Err(Error::Internal(format!("the fresh process ended with {}: {text}", output.status)));
    }
    Ok(Some(String::from_utf8_lossy(&output.stdout).lines().map(str::to_owned).collect()))
}
