//! Reads a module, its configuration and the modules beside it.

use super::path_of;
use crate::folder;
use misrule_host::exit::Error;
use misrule_host::files::read_text;
use misrule_host::session::Session;
use misrule_tla::Sources;
use std::path::{Path, PathBuf};

/// The files of a specification, and where they were.
#[derive(Clone, Debug)]
pub struct Read {
    /// Their text.
    pub sources: Sources,
    /// Their paths.
    pub paths: Paths,
}

/// The paths of a module and its configuration, as the user would type them.
#[derive(Clone, Debug)]
pub struct Paths {
    /// The module. Those that it extends are beside it.
    pub module: PathBuf,
    /// The configuration, which may not exist.
    pub config: PathBuf,
}

/// Reads a specification. The default configuration is the module's path with the ending `.cfg`, and counts
/// as empty if it is missing.
pub fn read(session: &Session<'_>, module: &Path, config: Option<&Path>) -> Result<Read, Error> {
    let beside = || module.with_extension("cfg");
    let paths = Paths { module: module.to_owned(), config: config.map_or_else(beside, Path::to_owned) };
    let optional = |path: &Path| session.at(path).exists().then(|| folder::read(session, path)).transpose();
    let root = folder::read(session, module)?;
    let settings = match config {
        None if !session.at(&paths.config).exists() => String::new(),
        _ => read_text(session, &paths.config)?,
    };
    let other = |name: &str| optional(&module.with_file_name(name)).map_err(|error| error.to_string());
    match Sources::gather((&name(module), &root), (&name(&paths.config), settings.as_bytes()), other) {
        Ok(sources) => Ok(Read { sources, paths }),
        Err(error) => Err(paths.error(&error, |file| session.at(&module.with_file_name(file)).exists())),
    }
}

fn name(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

impl Read {
    /// An error in one of the files, with the user's path to it.
    pub fn error(&self, error: &misrule_tla::Error) -> Error {
        let files = self.sources.files();
        self.paths.error(error, |name| files.iter().any(|file| file.name == name && !file.built_in))
    }
}

impl Paths {
    /// Formats an error with its path. `is_beside` is true for the user's modules; built-in modules have no
    /// path.
    fn error(&self, error: &misrule_tla::Error, is_beside: impl Fn(&str) -> bool) -> Error {
        let misrule_tla::Place { file, line, column } = &error.place;
        let is_users = self.config.ends_with(file) || is_beside(file);
        let path = if is_users { path_of(file, &self.module, &self.config) } else { PathBuf::from(file) };
        Error::Input(format!("{}:{line}:{column}: {}", path.display(), error.message))
    }
}
