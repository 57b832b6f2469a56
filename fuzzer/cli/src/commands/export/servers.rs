//! The formats that look into servers while their schedule replays.

use super::inspected::{Core, Export};
use super::{Arguments, as_json};
use crate::commands::{word, write_json};
use crate::exit::{Error, INTERRUPTED, OK};
use crate::interrupt;
use crate::schedules::Loaded;
use crate::session::Session;
use misrule_engine::{FULL, Replay, apart, replay_watched};
use misrule_host::files::quoted;
use misrule_report::terminal::{clean, counted};
use misrule_world::{cancel, outside};
use serde_json::json;
use std::rc::Rc;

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

/// Returns the replay, and its last step if the export is complete. `None` after Ctrl-C.
fn replay_into(export: &mut Export<'_>, loaded: &mut Loaded<'_>) -> Option<(Replay, Result<u32, Error>)> {
    let file = &loaded.file;
    // The nodes live until `apart` returns.
    apart(&mut *loaded.run, |run| {
        let mut written = Ok(0);
        // The replay goes on to the end, so that its verdict and its trace hash vouch for the export.
        let replay =
            replay_watched(run, file.header.seed, &file.schedule, FULL, false, &mut |step, run, _| {
                if written.is_ok() && !interrupt::requested() {
                    written = outside(|| export.after_step(step, run)).map(|()| step);
                }
            });
        let finish = |last| outside(|| export.finish(last, run)).map(|()| last);
        (!interrupt::requested()).then(|| (replay, written.and_then(finish)))
    })
}

pub(super) fn run(
    arguments: &Arguments,
    mut loaded: Loaded<'_>,
    session: &mut Session<'_>,
) -> Result<u8, Error> {
    check(arguments, &loaded)?;
    let format = arguments.format.name();
    let out = arguments.out.as_ref().ok_or_else(|| Error::Usage(format!("--as {format} needs --out")))?;
    // Ctrl-C must not leave half an export behind.
    if session.program.is_some() {
        interrupt::install();
    }
    let mut export = Export::start(arguments, out, session.at(out), &*loaded.run)?;
    let is_canceled: cancel::Check = Rc::new(interrupt::requested);
    let Some((replay, written)) = cancel::during(&is_canceled, || replay_into(&mut export, &mut loaded))
    else {
        return session.warn("interrupted; nothing is written").map(|()| INTERRUPTED);
    };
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
    let last = written?;
    for note in checked.notes.iter().chain(&export.warnings) {
        session.warn(&clean(note))?;
    }
    let step = arguments.step.unwrap_or(last);
    let steps = checked.replay.steps();
    if arguments.json {
        let mut object = as_json(arguments, &loaded, &checked);
        object["step"] = step.into();
        object["cores"] = json!(export.cores);
        write_json(session, &object)?;
    } else {
        for core in &export.cores {
            writeln!(session.out, "{}", gdb_command(core))?;
        }
        let file = word(&loaded.path);
        let out = word(&out);
        writeln!(
            session.out,
            "file={file} out={out} step={step} steps={steps} verdict={}",
            checked.verdict()
        )?;
    }
    Ok(OK)
}
