//! `show`: a schedule as a table of steps.

use super::{SpecFlags, word, write_json};
use crate::exit::{Error, OK};
use crate::session::Session;
use crate::{numbers, schedules, shown};
use clap::Args;
use misrule_engine::explain::causes;
use misrule_files::commands::check_consent;
use misrule_report::Step;
use misrule_report::terminal::{self, Detail};
use serde_json::{Value, json};
use std::path::PathBuf;

/// Shows a schedule step by step, or why a step happened
#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  misrule show 63b7d7bb\n  \
                  misrule show found.schedule --why 17\n  misrule show found.schedule --full")]
pub(super) struct Arguments {
    /// The schedule, or a failure's ID
    file: PathBuf,
    /// Show only the steps that directly led to STEP
    #[arg(long, value_name = "STEP", value_parser = numbers::amount::<usize>)]
    why: Option<usize>,
    /// Print every step as its line of the schedule, with messages and disk operations
    #[arg(long)]
    full: bool,
    /// Run the command of a schedule from outside corpus/ and runs/, if its nodes are processes
    #[arg(long)]
    trust: bool,
    #[command(flatten)]
    spec: SpecFlags,
    /// Print one JSON object, with every step in full
    #[arg(long)]
    json: bool,
}

pub(super) fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    let spec = arguments.spec.read(session)?;
    let mut loaded = schedules::load_with(session, &arguments.file, None, spec.as_ref())?;
    check_consent(session, &loaded, arguments.trust)?;
    loaded.check_survives(&session.name)?;
    let checked = loaded.replay(true, &mut |_, _| {}).evaluated()?;
    for note in &checked.notes {
        session.warn(note)?;
    }
    let replay = &checked.replay;
    let all = shown::steps(&replay.trace, loaded.target, loaded.run.vocabulary());
    let last = all.len().saturating_sub(1);
    let violates = replay.violation.as_ref().map(|_| last);
    let note = misrule_report::note(&all, loaded.run.vocabulary().nodes);
    // Causes follow fields and delivered messages, and most steps of a server show neither.
    let is_opaque = loaded.target.is_of_servers();
    let steps = match arguments.why {
        Some(step) if step > last => {
            return Err(Error::Usage(format!("--why {step}: the schedule has steps 0 to {last}")));
        }
        Some(step) if is_opaque => all[..=step].to_vec(),
        Some(step) => causes(&replay.trace, step).iter().map(|at| all[*at].clone()).collect(),
        None => all,
    };
    let count = steps.iter().filter(|step| step.number > 0).count();
    if arguments.json {
        let violation = replay.violation.as_ref();
        let object = json!({
            "file": loaded.path,
            "target": loaded.target.name,
            "steps": replay.steps(),
            "shown": count,
            "verdict": checked.verdict(),
            "violation": violation.map(|it| json!({
                "step": last,
                "property": it.property,
                "message": it.message,
            })),
            "trace": steps.iter().map(Step::json).collect::<Value>(),
        });
        return write_json(session, &object).map(|()| OK);
    }
    if let Some(step) = arguments.why.filter(|_| is_opaque) {
        writeln!(session.out, "step {step} may follow from any earlier step: a server's state is hidden\n")?;
    } else if let Some(step) = arguments.why {
        writeln!(session.out, "step {step} follows directly from {} of {last} steps\n", steps.len() - 1)?;
    }
    if let Some(violation) = &replay.violation {
        write!(session.out, "{}", shown::violation(violation))?;
    }
    let detail = if arguments.full { Detail::Full } else { Detail::Short };
    session.out.styled(&terminal::steps(&steps, violates, detail, session.style))?;
    if let Some(note) = note.filter(|_| !loaded.target.capabilities().starts_programs) {
        write!(session.out, "\n{note}")?;
    }
    writeln!(
        session.out,
        "\nfile={} target={} steps={} shown={count} verdict={}",
        word(&loaded.path),
        word(loaded.target.name),
        replay.steps(),
        checked.verdict()
    )?;
    Ok(OK)
}
