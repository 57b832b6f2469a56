//! Projects for nodes in any language, and for servers: the installed `misrule` runs them, so there is
//! nothing to compile.

use super::source::{Source, install_step};
use super::write;
use crate::exit::Error;
use std::path::Path;

pub(super) struct Project {
    /// The campaign in the project's `misrule.toml`.
    pub(super) campaign: &'static str,
    files: &'static [(&'static str, &'static str)],
    /// The steps of its CI job that install what nodes need.
    prepare: &'static str,
}

pub(super) const NODES: Project = Project {
    campaign: "store",
    files: &[
        ("README.md", include_str!("process/README.md")),
        ("corpus/lin-kv/write-by-way-of-n2.schedule", include_str!("process/write-by-way-of-n2.schedule")),
        ("misrule.toml", include_str!("process/misrule.toml")),
        ("store.py", include_str!("process/store.py")),
    ],
    prepare: "",
};

pub(super) const SERVER: Project = Project {
    campaign: "etcd",
    files: &[
        ("README.md", include_str!("server/README.md")),
        ("misrule.toml", include_str!("server/misrule.toml")),
        (
            "corpus/server/write-survives-a-power-loss.schedule",
            include_str!("server/write-survives-a-power-loss.schedule"),
        ),
    ],
    prepare: "      - run: sudo apt-get update && sudo apt-get install -y etcd-server\n",
};

pub(super) const APP: Project = Project {
    campaign: "shop",
    files: &[
        ("README.md", include_str!("app/README.md")),
        ("api.py", include_str!("app/api.py")),
        ("corpus/server/worker-is-killed.schedule", include_str!("app/worker-is-killed.schedule")),
        ("migrate.py", include_str!("app/migrate.py")),
        ("misrule.toml", include_str!("app/misrule.toml")),
        ("postgres.sh", include_str!("app/postgres.sh")),
        ("tests/test_shop.py", include_str!("app/tests/test_shop.py")),
        ("worker.py", include_str!("app/worker.py")),
    ],
    prepare: "      - run: sudo apt-get update && sudo apt-get install -y postgresql python3-psycopg\n",
};

impl Project {
    /// Writes it into an empty directory. Only its CI file needs a `source`.
    pub(super) fn write(&self, source: Option<&Source>, folder: &Path) -> Result<(), Error> {
        let (key, step) = install_step(source);
        let workflow = include_str!("process/misrule.yml")
            .replace("@key@", &key)
            .replace("@campaign@", self.campaign)
            .replace("      # @install@\n", &(step + self.prepare));
        write(&folder.join(".github/workflows/misrule.yml"), &workflow)?;
        write(&folder.join(".gitignore"), "/runs\n")?;
        self.files.iter().try_for_each(|(path, text)| write(&folder.join(path), text))
    }
}
