//! `check`, or `doctor`: checks that a target is deterministic, in this process and in a fresh one, and lists
//! its calls to the operating system.

mod calls;
mod fresh;
mod hangs;
mod progress;
mod saved;
mod sources;

use super::flags::{BUDGET, OUTPUT, RandomFlags, TARGET, WORKERS, setup};
use super::{SpecFlags, word, write_json};
use crate::exit::{DIVERGED, Error, OK};
use crate::schedules::{header, print};
use crate::session::Session;
use crate::{numbers, resolve};
use clap::Args;
use hangs::HangWatchdog;
use misrule_engine::{Difference, Schedules, tactics_in};
use misrule_files::spec::{attached, evaluated};
use misrule_interpose::{RecordedCall, record, recorded};
use misrule_world::{Expectation, Run, Schedule, Setup, Target};
use progress::{Phase, Progress};
use serde_json::json;
use std::time::Duration;

/// Checks that a target is deterministic, and names the cause if it is not
///
/// Runs random schedules twice in this process and once in a new one, and compares the traces. If they
/// differ, it prints the first difference and its likely cause, and exits with 3. If a step hangs, it names
/// the step, and exits with 1.
///
/// It also lists the target's calls to the operating system: random numbers, the time, files, threads and so
/// on. misrule makes random numbers and the time deterministic. For the other calls, it says what to change.
/// If nodes are processes, it names the system calls whose results differed.
#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  misrule check omnipaxos\n  misrule check mine --executions 1000 --steps 3000"
)]
pub(super) struct Arguments {
    /// The target, or a campaign of misrule.toml; optional if only one is registered
    #[arg(help_heading = TARGET)]
    target: Option<String>,
    /// Number of schedules [default: 100; 5 for servers]
    #[arg(long, value_name = "N", value_parser = numbers::some_count)]
    #[arg(help_heading = BUDGET)]
    executions: Option<u64>,
    /// Steps per schedule [default: 1000; 60 for servers]
    #[arg(long, value_name = "N", value_parser = numbers::length)]
    #[arg(help_heading = BUDGET)]
    steps: Option<u32>,
    #[command(flatten)]
    random: RandomFlags,
    /// Report a hang if a step takes longer than TIME
    #[arg(long, value_name = "TIME", default_value = "20s", value_parser = numbers::patience)]
    #[arg(help_heading = WORKERS)]
    hang_after: Duration,
    #[command(flatten)]
    spec: SpecFlags,
    /// Print one JSON object
    ///
    /// `hang` has the `step` that hangs, and the `choices` up to it.
    #[arg(long, help_heading = OUTPUT)]
    json: bool,
    /// For the new process: print the hash of each execution, or the steps of this one
    #[arg(long, hide = true, value_name = "EXECUTION")]
    fresh: Option<u64>,
}

impl Arguments {
    fn executions(&self, target: &Target) -> u64 {
        self.executions.unwrap_or(tactics_in(target.capabilities()).numbers().check_executions)
    }

    fn steps(&self, target: &Target) -> u32 {
        self.steps.unwrap_or(tactics_in(target.capabilities()).numbers().check_steps)
    }
}

/// A place where two executions differ.
struct Divergence {
    between: &'static str,
    found: Difference,
    /// The nondeterministic calls that nodes had made by then, latest first.
    suspects: Vec<RecordedCall>,
    /// The likely cause, if no call explains the difference.
    hint: String,
}

pub(super) fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    let target = session.target_or_only(arguments.target.as_deref())?;
    let spec = arguments.spec.read(session)?;
    let hangs = HangWatchdog::watch(arguments, session, target);
    let target = &hangs.watched(&attached(target, spec.as_ref(), &[])?);
    let RandomFlags { seed, ref contract, ref faults, ref set } = arguments.random;
    let mut setup = setup(target, set, contract.as_deref())?;
    let faults = resolve::faults(session, faults)?;
    setup.lenses = resolve::usable(target, &setup.settings).into_iter().map(str::to_owned).collect();
    let mut one = open(target, &setup)?;
    let executions = arguments.executions(target);
    let steps = arguments.steps(target);
    let schedules = Schedules { seed, steps, faults };
    if let Some(execution) = arguments.fresh {
        return fresh::answer(execution, executions, &schedules, &mut *one, session);
    }
    let mut other = open(target, &setup)?;
    record();
    if session.rewrite {
        session.err.rewrite(&format!(
            "running {executions} schedules of {steps} steps, twice here and once in a new process"
        ))?;
    }
    // An error would end both executions alike, and so pass.
    let mut error = None;
    let mut choices = Vec::new();
    let mut progress = Progress::start(executions);
    let checked = schedules.check(&mut *one, &mut *other, executions, &mut |first| {
        error = first.violation.as_ref().and_then(|violation| evaluated(spec.as_ref(), violation).err());
        choices.clone_from(&first.choices);
        progress.advance(Phase::Twice, session);
        error.is_none()
    });
    let asked = recorded();
    let digest = checked.as_ref().ok().map(|hash| format!("{hash:016x}"));
    let differs = match (error, checked) {
        (Some(Error::Input(text)), _) if target.is_of_servers() => {
            let header = header(target, &setup, seed, Expectation::None);
            let schedule = print(&*one, header, spec.as_ref(), Schedule { choices, tail: None });
            Err(Error::Input(format!("{text}\n{}", saved::hint(session, &schedule))))
        }
        (Some(error), _) => Err(error),
        (None, Err(found)) => Ok(Some(("two executions in one process", *found))),
        (None, Ok(_)) => fresh::compare(arguments, session, target, &schedules, &mut *one, &mut progress)
            .map(|found| found.map(|found| ("this process and a fresh one", found))),
    };
    if session.rewrite {
        session.err.rewrite("")?;
    }
    let differs = differs?.map(|(between, found)| {
        let suspects = sources::suspects(&mut *one, seed, &found);
        let hint = if target.capabilities().starts_programs {
            calls::cause(target, &setup, seed, &found)
        } else {
            sources::hint(&found.first, &found.second).to_owned()
        };
        Divergence { between, found, suspects, hint }
    });
    drop(hangs);
    report(arguments, session, target, digest.as_deref(), &asked, differs.as_ref())
}

fn open(target: &Target, setup: &Setup) -> Result<Box<dyn Run>, Error> {
    target.open(setup).map_err(|error| Error::Usage(error.to_string()))
}

fn report(
    arguments: &Arguments,
    session: &mut Session<'_>,
    target: &Target,
    digest: Option<&str>,
    asked: &[RecordedCall],
    differs: Option<&Divergence>,
) -> Result<u8, Error> {
    let processes = 1 + u8::from(session.program.is_some());
    let verdict = if differs.is_some() { "diverged" } else { "pass" };
    if arguments.json {
        let difference = differs.map(|Divergence { between, found, suspects, hint }| {
            json!({
                "between": between,
                "execution": found.execution,
                "step": found.step,
                "first": found.first,
                "second": found.second,
                "causes": suspects.iter().map(sources::json).collect::<Vec<_>>(),
                "hint": suspects.is_empty().then_some(hint),
            })
        });
        let object = json!({
            "target": target.name,
            "verdict": verdict,
            "executions": arguments.executions(target),
            "steps": arguments.steps(target),
            "seed": arguments.random.seed,
            "processes": processes,
            "digest": digest,
            "sources": asked.iter().map(sources::json).collect::<Vec<_>>(),
            "difference": difference,
        });
        write_json(session, &object)?;
    } else {
        if let Some(Divergence { between, found, suspects, hint }) = differs {
            writeln!(session.out, "{between} differ in {}", sources::place(found))?;
            writeln!(session.out, "\nlikely cause")?;
            sources::print_causes(session, suspects, hint)?;
            writeln!(session.out)?;
        }
        sources::print(session, asked)?;
        writeln!(
            session.out,
            "target={} verdict={verdict} executions={} steps={} seed={} processes={processes} digest={}",
            word(target.name),
            arguments.executions(target),
            arguments.steps(target),
            arguments.random.seed,
            digest.unwrap_or("none")
        )?;
    }
    Ok(if differs.is_some() { DIVERGED } else { OK })
}
