//! Runs the same schedules in a fresh process, and compares the results.

use super::Arguments;
use super::hangs;
use super::progress::{Phase, Progress};
use crate::commands::flags::RandomFlags;
use crate::exit::{Error, FOUND, OK};
use crate::session::Session;
use misrule_engine::{Difference, Schedules};
use misrule_world::{Run, Target};
use std::io::{self, BufRead, BufReader, Read};
use std::path::Path;
use std::process::{Command, ExitStatus, Stdio};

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
            // The other process counts these lines as its progress.
            session.out.flush()?;
        }
    } else {
        for step in schedules.lines(run, execution).1 {
            writeln!(session.out, "{}", serde_json::Value::from(step))?;
        }
    }
    Ok(OK)
}

/// Compares with a fresh process, if there is a program to start.
pub(super) fn compare(
    arguments: &Arguments,
    session: &mut Session<'_>,
    target: &Target,
    schedules: &Schedules,
    run: &mut dyn Run,
    progress: &mut Progress,
) -> Result<Option<Difference>, Error> {
    let Some(program) = session.program.clone() else { return Ok(None) };
    let command = |execution| command(&program, arguments, target, execution);
    let hashes = ask(command(0), || progress.advance(Phase::Fresh, session))?;
    for execution in 1..=arguments.executions(target) {
        if hashes.get(execution as usize - 1) == Some(&schedules.hash(run, execution)) {
            progress.advance(Phase::Compared, session);
            continue;
        }
        let (choices, here) = schedules.lines(run, execution);
        let there = ask(command(execution), || {})?;
        let there: Vec<Vec<String>> =
            there.iter().map(|line| serde_json::from_str(line).unwrap_or_default()).collect();
        return Ok(Some(Difference::between(execution, choices, &here, &there)));
    }
    Ok(None)
}

/// The command whose process calls [`answer`].
fn command(program: &Path, arguments: &Arguments, target: &Target, execution: u64) -> Command {
    let RandomFlags { seed, contract, faults, set } = &arguments.random;
    let mut command = Command::new(program);
    misrule_host::project::share_scripts(&mut command);
    command.args(["check", target.name, "--fresh", &execution.to_string()]);
    command.args(["--executions", &arguments.executions(target).to_string()]);
    command.args(["--steps", &arguments.steps(target).to_string(), "--seed", &seed.to_string()]);
    command.args(["--faults", faults]);
    command.args(contract.iter().map(|words| format!("--contract={words}")));
    command.args(set.iter().map(|(name, value)| format!("--set={name}={value}")));
    command.args(arguments.spec.given().words());
    command.arg(format!("--hang-after={}ms", arguments.hang_after.as_millis()));
    command.args(arguments.json.then_some("--json"));
    command.stdin(Stdio::null());
    command
}

/// Runs a fresh process and returns the lines of its output. `on_line` is called as each one arrives.
fn ask(command: Command, on_line: impl FnMut()) -> Result<Vec<String>, Error> {
    let Ended { status, lines, errors } = follow(command, on_line)
        .map_err(|error| Error::Internal(format!("a fresh process: {error}")).caused_by(&error))?;
    if !status.success() {
        if let Some(report) = hangs::report_in(&errors).filter(|_| status.code() == Some(FOUND.into())) {
            hangs::exit(report);
        }
        return Err(Error::Internal(format!("the fresh process ended with {status}: {errors}")));
    }
    Ok(lines)
}

struct Ended {
    status: ExitStatus,
    lines: Vec<String>,
    errors: String,
}

fn follow(mut command: Command, mut on_line: impl FnMut()) -> io::Result<Ended> {
    let (mut errors, errors_end) = io::pipe()?;
    // A process that fills one pipe would block while the other one is read.
    let errors = std::thread::Builder::new().spawn(move || {
        let mut bytes = Vec::new();
        errors.read_to_end(&mut bytes).map(|_| bytes)
    })?;
    let mut child = command.stdout(Stdio::piped()).stderr(errors_end).spawn()?;
    // The command holds the pipe open.
    drop(command);
    let output = BufReader::new(child.stdout.take().expect("the output is piped"));
    let text = |line: Vec<u8>| String::from_utf8_lossy(&line).trim_end_matches('\r').to_owned();
    let lines: io::Result<_> =
        output.split(b'\n').inspect(|_| on_line()).map(|line| line.map(text)).collect();
    let status = child.wait()?;
    let errors = errors.join().expect("reading does not panic")?;
    Ok(Ended { status, lines: lines?, errors: String::from_utf8_lossy(&errors).into_owned() })
}

#[cfg(all(test, unix))]
mod tests {
    use std::io::Write;
    use std::process::Command;

    #[test]
    fn a_line_is_counted_while_the_process_still_runs() {
        let (input, mut answers) = std::io::pipe().unwrap();
        // The second answer may come after the process has ended.
        let _reader = input.try_clone().unwrap();
        let mut command = Command::new("sh");
        command.args(["-c", "head -c 200000 /dev/zero >&2; echo one; read -r it; echo $it"]).stdin(input);
        let ended = super::follow(command, || answers.write_all(b"two\n").unwrap()).unwrap();
        assert_eq!(ended.lines, ["one", "two"]);
        assert_eq!(ended.errors.len(), 200_000);
    }
}
