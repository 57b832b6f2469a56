//! `export --as tla`: writes a directory in which TLC can confirm the verdict of the schedule's
//! specification.

use super::{Arguments, as_json};
use crate::commands::{word, write_json};
use crate::exit::{Error, OK};
use crate::folder;
use crate::schedules::{Checked, Loaded};
use crate::session::Session;
use misrule_host::files::quoted;
use misrule_report::terminal::clean;
use misrule_spec::Probe;
use misrule_spec::export::{Export, export};
use misrule_tla::Spec;
use misrule_world::Schedule;
use serde_json::json;
use std::fs;
use std::path::Path;
use std::rc::Rc;

pub(super) fn run(
    arguments: &Arguments,
    loaded: &Loaded<'_>,
    checked: &Checked,
    session: &mut Session<'_>,
) -> Result<u8, Error> {
    let Some(out) = &arguments.out else {
        return Err(Error::Usage(
            "--as tla writes several files: name a new directory with --out".to_owned(),
        ));
    };
    let export = behavior(loaded, &Schedule { choices: checked.replay.choices.clone(), tail: None })?;
    write(&session.at(out), &export)?;
    let out = out.display().to_string();
    let steps = checked.replay.steps();
    if arguments.json {
        let mut object = as_json(arguments, loaded, checked);
        object["module"] = json!(export.module);
        object["files"] = export.files.iter().map(|(name, _)| name.as_str()).collect();
        object["states"] = json!(export.states);
        object["claims"] = json!(export.claims);
        object["assumptions"] = json!(export.assumptions);
        write_json(session, &object)?;
        return Ok(OK);
    }
    // TLC prefers the modules in its working directory to those beside the one that it checks.
    writeln!(
        session.out,
        "With tla2tools.jar in CLASSPATH, and the CommunityModules if you extend one, run:"
    )?;
    writeln!(
        session.out,
        "  cd {} && java -XX:+UseParallelGC tlc2.TLC {}",
        quoted(&out),
        quoted(&export.module)
    )?;
    writeln!(session.out, "\nIf TLC finds no error, it confirms:")?;
    for claim in &export.claims {
        writeln!(session.out, "  {}", clean(claim))?;
    }
    for assumption in &export.assumptions {
        writeln!(session.out, "{}", clean(assumption))?;
    }
    let file = word(&loaded.path);
    let out = word(&out);
    let states = export.states;
    writeln!(
        session.out,
        "\nfile={file} out={out} steps={steps} states={states} verdict={}",
        checked.verdict()
    )?;
    Ok(OK)
}

fn behavior(loaded: &Loaded<'_>, schedule: &Schedule) -> Result<Export, Error> {
    let Some(attached) = &loaded.spec else {
        return Err(Error::Usage(format!("{} has no specification: name one with --spec", loaded.path)));
    };
    let spec = Rc::new(Spec::load(attached.sources()).map_err(|error| attached.error(&error))?);
    let mut probe = Probe::open(&loaded.attached, &loaded.setup, Rc::clone(&spec))
        .map_err(|error| Error::Usage(error.to_string()))?;
    let recording = probe.record(loaded.file.header.seed, schedule);
    let export = export(&spec, &recording.steps).map_err(|error| attached.error(&error))?;
    export.ok_or_else(|| Error::Input(format!("{}: no step of it reaches the specification", loaded.path)))
}

fn write(directory: &Path, export: &Export) -> Result<(), Error> {
    fs::create_dir(directory)
        .map_err(|error| Error::Write(format!("cannot create {}: {error}", directory.display())))?;
    export.files.iter().try_for_each(|(name, text)| folder::write(&directory.join(name), text))
}
