//! The text of a specification, and all that needs the TLA+ crates.

use super::Skipped;
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_tla::Sources;
use misrule_world::Target;
use serde::{Deserialize, Serialize};
use std::path::Path;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Text(pub(super) Sources);

impl Text {
    pub(super) fn read(session: &Session<'_>, module: &Path, config: Option<&Path>) -> Result<Self, Error> {
        super::read(session, module, config).map(|read| Self(read.sources))
    }

    pub(super) fn hash(&self) -> u64 {
        self.0.digest()
    }

    /// Name and text of the user's files.
    pub(super) fn files(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.files().iter().filter(|file| !file.built_in).map(|file| (&*file.name, &*file.text))
    }

    pub(super) fn attach(&self, target: &Target, views: &[String], alone: bool) -> Result<Target, String> {
        let options = misrule_spec::Options { views: views.to_vec(), alone, ..Default::default() };
        misrule_spec::attach(target, &self.0, &options).map_err(|error| error.to_string())
    }

    /// Nothing if it cannot be loaded, which `attach` reports.
    pub(super) fn skipped(&self) -> Skipped {
        let skipped = |spec: misrule_tla::Spec| Skipped {
            notes: spec.notes().to_vec(),
            properties: spec.unfollowed_properties().into_iter().map(str::to_owned).collect(),
        };
        misrule_tla::Spec::load(&self.0).map(skipped).unwrap_or_default()
    }
}
