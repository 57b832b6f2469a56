//! The input of a report: an experiment's directory, or a CSV file of rows together with the experiment file.

use super::rows;
use crate::experiment::directory::{ENVIRONMENT, ExperimentDirectory};
use crate::experiment::file::File;
use crate::experiment::machine::Record;
use crate::experiment::row::Row;
use crate::experiment::{Experiment, named, spec};
use misrule_host::exit::Error;
use misrule_host::files::read_text;
use misrule_host::session::Session;
use std::path::{Path, PathBuf};

/// An experiment as it is registered, with its rows.
pub(crate) struct Source {
    pub(crate) experiment: Experiment,
    pub(crate) registration: String,
    /// Where and when it ran. A CSV file has no record.
    pub(crate) records: Vec<Record>,
    pub(crate) rows: Vec<Row>,
}

impl Source {
    pub(super) fn of_directory(folder: &ExperimentDirectory) -> Result<Self, Error> {
        let records = folder.records()?;
        let Some(Record { experiment, registration, .. }) = records.last().cloned() else {
            let place = folder.shown.join(ENVIRONMENT);
            return Err(Error::Input(format!(
                "{}:1: empty: this experiment has not run yet",
                place.display()
            )));
        };
        Ok(Self { experiment, registration, records, rows: folder.rows()? })
    }

    /// Reads the rows at `path`. The experiment file, `plan`, has their targets, budgets and baseline.
    pub(super) fn of_csv(session: &mut Session<'_>, path: &Path, plan: Option<&Path>) -> Result<Self, Error> {
        let text = read_text(session, path)?;
        let plan = plan.map_or_else(|| plan_of(session, path), |plan| Ok(plan.to_owned()))?;
        let mut experiment = File::read(&plan.display().to_string(), read_text(session, &plan)?)?.experiment;
        // Only the registration needs the specifications and the settings.
        let read = spec::read(session, &mut experiment, plan.parent().unwrap_or(Path::new("")));
        if let Err(error) = read.and_then(|()| named::resolve(session, &mut experiment, &plan)) {
            session.warn(&error.to_string())?;
        }
        let rows = rows::read(&path.display().to_string(), &text, &experiment)?;
        Ok(Self { registration: experiment.registration(), experiment, records: Vec::new(), rows })
    }
}

/// `NAME.toml` beside `NAME.csv`, or one directory above it.
fn plan_of(session: &Session<'_>, rows: &Path) -> Result<PathBuf, Error> {
    let beside = rows.with_extension("toml");
    let name = beside.file_name().unwrap_or_default().to_owned();
    let above = rows.with_file_name("..").join(&name);
    [beside, above].into_iter().find(|path| session.at(path).is_file()).ok_or_else(|| {
        Error::Input(format!(
            "{}: there is no {} beside it or one directory above; name its experiment file with --experiment",
            rows.display(),
            name.display()
        ))
    })
}
