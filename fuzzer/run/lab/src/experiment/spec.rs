//! The TLA+ specifications of an experiment. They are read once: the registration covers their content, and
//! campaigns get a copy.

use super::table::Table;
use super::{Cell, Experiment};
use misrule_files::spec::{Given, Spec};
use misrule_host::exit::Error;
use misrule_host::session::Session;
use serde::{Deserialize, Serialize};
use std::path::Path;

/// The specification of a bug or an arm.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Specification {
    /// With paths relative to the experiment's file.
    #[serde(flatten)]
    given: Given,
    /// A hash of its files, once they are read.
    hash: String,
    #[serde(skip)]
    read: Option<Spec>,
}

impl PartialEq for Specification {
    fn eq(&self, other: &Self) -> bool {
        (&self.given, &self.hash) == (&other.given, &other.hash)
    }
}

impl Specification {
    /// Reads the keys `spec`, `spec-config` and `spec-only` of a table.
    pub(super) fn of(table: &Table<'_>) -> Result<Option<Self>, Error> {
        let only = table.get("spec-only").map(|value| {
            value.get_ref().as_bool().ok_or_else(|| table.wrong(value, "`spec-only` must be true or false"))
        });
        let module = table.text("spec")?;
        let config = table.text("spec-config")?;
        let given = Given { module, config, only: only.transpose()?.unwrap_or(false) };
        if given == Given::default() {
            return Ok(None);
        }
        table.must_have("spec", "`spec-config` and `spec-only` belong to it")?;
        Ok(Some(Self { given, hash: String::new(), read: None }))
    }
}

/// Reads the specifications of an experiment whose file is in `base`.
pub(crate) fn read(session: &Session<'_>, experiment: &mut Experiment, base: &Path) -> Result<(), Error> {
    let of_bugs = experiment.bugs.iter_mut().map(|bug| &mut bug.options);
    let of_arms = experiment.arms.iter_mut().map(|arm| &mut arm.options);
    for spec in of_bugs.chain(of_arms).filter_map(|options| options.spec.as_mut()) {
        let below = |path: &Option<String>| path.as_ref().map(|path| base.join(path).display().to_string());
        let given =
            Given { module: below(&spec.given.module), config: below(&spec.given.config), ..spec.given };
        spec.read = given.read(session)?;
        spec.hash = spec.read.iter().map(|read| format!("{:016x}", read.hash())).collect::<Vec<_>>().concat();
    }
    Ok(())
}

/// The flags that give the campaigns of a cell their specification; none if they have none.
#[derive(Default)]
pub(crate) struct Flags {
    /// These name a copy, which no edit changes while the experiment runs.
    pub(crate) run: Vec<String>,
    /// These name the original, for people.
    pub(crate) shown: Vec<String>,
}

impl Flags {
    /// Copies the cell's specification into `scratch`.
    pub(crate) fn of(cell: Cell<'_>, scratch: &Path) -> Result<Self, Error> {
        let Some(spec) = cell.spec().and_then(|spec| spec.read.as_ref()) else { return Ok(Self::default()) };
        let copy = spec.copy_to(&scratch.join(format!("spec-{:016x}", spec.hash())))?;
        Ok(Self { run: copy.words(), shown: spec.given().words() })
    }
}
