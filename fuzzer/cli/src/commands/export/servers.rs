//! The formats that look into servers while their schedule replays.

use super::Arguments;
use crate::commands::{word, write_json};
use crate::exit::{Error, OK};
use crate::schedules::Loaded;
use crate::session::Session;
use misrule_engine::{FULL, apart, replay_watched};
use misrule_host::files::part;
use misrule_world::inspect::Inspector;
use misrule_world::{Run, outside};
use serde_json::json;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// An export in progress. It has a temporary name until it is complete.
struct Export<'a> {
    arguments: &'a Arguments,
    /// The final name, as the user gave it.
    out: &'a Path,
    part: PathBuf,
}

impl Drop for Export<'_> {
    fn drop(&mut self) {
        _ = fs::remove_file(&self.part);
    }
}

fn inspector(run: &dyn Run) -> Box<dyn Inspector + '_> {
    run.inspector().expect("other targets are refused before the replay")
}

impl Export<'_> {
    fn unwritten(&self, error: &io::Error) -> Error {
        Error::Write(format!("cannot write {}: {error}", self.out.display()))
    }

    fn start(&self, run: &dyn Run) -> io::Result<()> {
        File::create_new(&self.part)?.write_all(&inspector(run).start_capture())
    }

    fn after_step(&mut self, step: u32, run: &dyn Run) -> Result<(), Error> {
        let packets = inspector(run).take_packets(step);
        if !packets.is_empty() && self.arguments.step.is_none_or(|last| step <= last) {
            let file = File::options().append(true).open(&self.part);
            file.and_then(|mut file| file.write_all(&packets)).map_err(|error| self.unwritten(&error))?;
        }
        Ok(())
    }
}

pub(super) fn run(
    arguments: &Arguments,
    mut loaded: Loaded<'_>,
    session: &mut Session<'_>,
) -> Result<u8, Error> {
    let format = arguments.format.name();
    if loaded.run.inspector().is_none() {
        let name = loaded.target.name;
        return Err(Error::Usage(format!("--as {format} is for servers, and this schedule is of `{name}`")));
    }
    let out = arguments.out.as_ref().ok_or_else(|| Error::Usage(format!("--as {format} needs --out")))?;
    let mut export = Export { arguments, out, part: part(&session.at(out)) };
    export.start(&*loaded.run).map_err(|error| export.unwritten(&error))?;
    let mut written = Ok(());
    let mut last = 0;
    // The replay goes on to the end, so that its verdict and its trace hash vouch for the export.
    let replay = apart(&mut *loaded.run, |run| {
        replay_watched(
            run,
            loaded.file.header.seed,
            &loaded.file.schedule,
            FULL,
            false,
            &mut |step, run, _| {
                last = step;
                if written.is_ok() {
                    written = outside(|| export.after_step(step, run));
                }
            },
        )
    });
    let checked = loaded.inspect(replay, None);
    let step = arguments.step.unwrap_or(last);
    if step > last {
        written = Err(Error::Usage(format!("--step {step}: {} has steps 0 to {last}", loaded.path)));
    }
    if let Err(error) = written {
        // An error of the replay is the likelier cause.
        return checked.evaluated().and(Err(error));
    }
    fs::rename(&export.part, session.at(out)).map_err(|error| export.unwritten(&error))?;
    let out = out.display().to_string();
    // The export may explain the error, as when a cluster never becomes ready.
    let checked = checked.evaluated().inspect_err(|_| {
        _ = session.warn(&format!("{out} is written, although the replay has ended with an error"));
    })?;
    for note in &checked.notes {
        session.warn(note)?;
    }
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
        });
        write_json(session, &object)?;
    } else {
        let file = word(&loaded.path);
        let out = word(&out);
        writeln!(session.out, "file={file} out={out} step={step} steps={steps} verdict={}", checked.verdict)?;
    }
    Ok(OK)
}
