//! Stands in for `text.rs` in a build without TLA+: no specification can be read.

use super::{NEEDS_FEATURE, Skipped};
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_world::Target;
use serde::{Deserialize, Serialize};
use std::path::Path;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Text {}

impl Text {
    pub(super) fn read(_: &Session<'_>, module: &Path, _: Option<&Path>) -> Result<Self, Error> {
        Err(Error::Usage(format!("{}: {NEEDS_FEATURE}", module.display())))
    }

    pub(super) fn hash(&self) -> u64 {
        match *self {}
    }

    pub(super) fn files(&self) -> std::iter::Empty<(&str, &str)> {
        match *self {}
    }

    pub(super) fn attach(&self, _: &Target, _: &[String], _: bool) -> Result<Target, String> {
        match *self {}
    }

    pub(super) fn skipped(&self) -> Skipped {
        match *self {}
    }
}
