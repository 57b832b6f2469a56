//! The file of a counterexample, and its copy in a run directory.

use super::formats::Problem;
use crate::folder::write;
use misrule_host::exit::Error;
use misrule_host::files::{read_text, read_text_up_to};
use misrule_host::session::Session;
use misrule_models::stable_hash;
use misrule_report::terminal::clean;
use serde::{Deserialize, Serialize};
use std::path::Path;

/// The file of a run that has a copy of the counterexample.
const COPY: &str = "counterexample-copy";

/// Leaves 16 KiB for each state of the longest behavior. Parsing a larger file would take seconds.
const BYTES_MAX: usize = 16 << 20;

/// A counterexample that was read. Workers get it whole, so the file may change while a campaign runs.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Counterexample {
    pub(super) path: String,
    pub(super) text: String,
}

impl Counterexample {
    /// Reads the file at `path`.
    pub fn read(session: &Session<'_>, path: &str) -> Result<Self, Error> {
        Ok(Self { path: path.to_owned(), text: read_text_up_to(session, Path::new(path), BYTES_MAX)? })
    }

    /// Reads the copy in the run directory of a campaign that began with the file at `path`.
    pub fn of_run(session: &Session<'_>, path: &str, folder: &Path) -> Result<Self, Error> {
        Ok(Self { path: path.to_owned(), text: read_text(session, &folder.join(COPY))? })
    }

    /// Writes the copy into a run directory.
    pub fn copy_to(&self, folder: &Path) -> Result<(), Error> {
        write(&folder.join(COPY), &self.text)
    }

    /// The path that the user has given.
    pub fn path(&self) -> &str {
        &self.path
    }

    /// A hash of the text.
    pub fn hash(&self) -> u64 {
        stable_hash(&self.text)
    }

    /// An error at an offset in the file.
    pub fn error(&self, problem: &Problem) -> Error {
        Error::Input(format!("{}:{}", self.path, clean(&problem.located(&self.text))))
    }
}
