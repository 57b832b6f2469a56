//! A project for nodes in any language: the installed `misrule` runs them, so there is nothing to compile.

use super::source::{Source, install_step};
use super::write;
use crate::exit::Error;
use std::path::Path;

/// The campaign in its `misrule.toml`.
pub(super) const CAMPAIGN: &str = "store";

const FILES: [(&str, &str); 5] = [
    (".gitignore", "/runs\n"),
    ("README.md", include_str!("process/README.md")),
    ("corpus/lin-kv/write-by-way-of-n2.schedule", include_str!("process/write-by-way-of-n2.schedule")),
    ("misrule.toml", include_str!("process/misrule.toml")),
    ("store.py", include_str!("process/store.py")),
];

/// Writes the project into an empty directory. Only its CI file needs a `source`.
pub(super) fn project(source: Option<&Source>, folder: &Path) -> Result<(), Error> {
    let (key, step) = install_step(source);
    let workflow =
        include_str!("process/misrule.yml").replace("@key@", &key).replace("      # @install@\n", &step);
    write(&folder.join(".github/workflows/misrule.yml"), &workflow)?;
    FILES.iter().try_for_each(|(path, text)| write(&folder.join(path), text))
}
