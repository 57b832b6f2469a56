//! Reads a schedule of any corpus, in stages: its bytes, its header, and its steps on an opened target.

use misrule_files::failures::shrunk;
use misrule_files::folder;
use misrule_files::migrate::Stored;
use misrule_files::schedules::{self, Loaded};
use misrule_files::spec::Spec;
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_world::{Expectation, Header, Settings, Target};
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::path::Path;

/// A schedule as it was when it was read.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct CorpusFile {
    /// Its path as it is shown.
    pub(super) name: String,
    pub(super) bytes: Vec<u8>,
}

impl CorpusFile {
    pub(crate) fn read(session: &Session<'_>, path: &Path) -> Result<Self, Error> {
        Ok(Self { name: path.display().to_string(), bytes: folder::read(session, path)? })
    }

    pub(super) fn text(&self) -> Cow<'_, str> {
        String::from_utf8_lossy(&self.bytes)
    }

    /// Its header as it is written, if that can be read.
    pub(crate) fn header(&self) -> Option<Header> {
        schedules::header_of(&self.bytes)
    }

    pub(crate) fn records_failure(&self) -> bool {
        self.header().is_some_and(|header| matches!(header.expect, Expectation::Fail { .. }))
    }

    /// Its header in today's words. The target is not opened.
    pub(super) fn stored(&self, target: &Target) -> Result<Stored, Error> {
        schedules::stored_of(&self.name, &self.bytes, target)
    }

    /// Its steps, with the target opened as its header says.
    pub(super) fn load<'a>(&self, target: &'a Target, spec: Option<Spec>) -> Result<Loaded<'a>, Error> {
        schedules::parse_of(self.name.clone(), &self.bytes, target, spec)
    }

    /// Its `settings` as they were before its failure was minimized.
    pub(super) fn as_found(&self, target: &Target, settings: &Settings) -> Settings {
        shrunk::as_found(target, settings, self.text().lines())
    }
}
