//! The formats that look into servers while their schedule replays.

use super::Arguments;
use super::inspected::{Core, Export};
use crate::commands::{word, write_json};
use crate::exit::{Error, OK};
use crate::schedules::Loaded;
use crate::session::Session;
use misrule_engine::{FULL, apart, replay_watched};
use misrule_host::files::quoted;
use misrule_report::terminal::{clean, counted};
use misrule_world::outside;
use serde_json::json;

/// Refuses a schedule that does not have what the flags ask for.
fn check(arguments: &Arguments, loaded: &Loaded<'_>) -> Result<(), Error> {
    if loaded.run.inspector().is_none() {
        let format = arguments.format.name();
        let name = loaded.target.name;
        return Err(Error::Usage(format!("--as {format} is for servers, and this schedule is of `{name}`")));
    }
    let nodes = loaded.run.vocabulary().nodes;
    if let Some(node) = arguments.node.filter(|node| *node >= nodes) {
        let nodes = counted(nodes.into(), "node");
        return Err(Error::Usage(format!("--node n{}: {} has {nodes}", node + 1, loaded.path)));
    }
    Ok(())
}

fn gdb_command(core: &Core) -> String {
    clean(&format!("gdb {} {}", quoted(&core.program), quoted(&core.file)))
}

pub(super) fn run(
    arguments: &Arguments,
    mut loaded: Loaded<'_>,
    session: &mut Session<'_>,
) -> Result<u8, Error> {
    check(arguments, &loaded)?;
    let format = arguments.format.name();
    let out = arguments.out.as_ref().ok_or_else(|| Error::Usage(format!("--as {format} needs --out")))?;
    let mut export = Export::start(arguments, out, session.at(out), &*loaded.run)?;
    let file = &loaded.file;
    let mut last = 0;
    // The nodes live until `apart` returns.
    let (replay, written) = apart(&mut *loaded.run, |run| {
        let mut written = Ok(());
        // The replay goes on to the end, so that its verdict and its trace hash vouch for the export.
        let replay =
            replay_watched(run, file.header.seed, &file.schedule, FULL, false, &mut |step, run, _| {
                last = step;
                if written.is_ok() {
                    written = outside(|| export.after_step(step, run));
                }
            });
        (replay, written.and_then(|()| outside(|| export.finish(last, run))))
    });
    let checked = loaded.inspect(replay, None).evaluated();
    let out = out.display().to_string();
    // The export may explain the error, as when a cluster never becomes ready.
    if checked.is_err() && written.is_ok() {
        session.warn(&format!("{out} is written, although the replay has ended with an error"))?;
        for note in &export.warnings {
            session.warn(&clean(note))?;
        }
        for core in &export.cores {
            session.warn(&format!("to open a core, run: {}", gdb_command(core)))?;
        }
    }
    let checked = checked?;
    written?;
    for note in checked.notes.iter().chain(&export.warnings) {
        session.warn(&clean(note))?;
    }
    let step = arguments.step.unwrap_or(last);
    let steps = checked.replay.steps();
    if arguments.json {
        let object = json!({
            "file": loaded.path,
            "format": format,
            "out": out,
            "step": step,
            "steps": steps,
            "verdict": checked.verdict,
            "text": null,
            "cores": export.cores,
        });
        write_json(session, &object)?;
    } else {
        for core in &export.cores {
            writeln!(session.out, "{}", gdb_command(core))?;
        }
        let file = word(&loaded.path);
        let out = word(&out);
        writeln!(session.out, "file={file} out={out} step={step} steps={steps} verdict={}", checked.verdict)?;
    }
    Ok(OK)
}
