//! The TLA+ specification that a campaign or a schedule follows: how it is named, read, found again and
//! copied.

#[cfg(feature = "tla")]
mod files;
mod find;
#[cfg_attr(not(feature = "tla"), path = "without_tla.rs")]
mod text;

#[cfg(feature = "tla")]
pub use files::{Paths, Read, read};

use crate::folder::write;
use misrule_host::deadline::with_heartbeat;
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_world::text::SpecLines;
use misrule_world::{Target, Violation, observe};
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};
use text::Text;

/// The directory of a run that has a copy of the specification.
pub const COPY: &str = "spec-copy";

/// What a build without TLA+ says when it is given a specification.
pub const NEEDS_FEATURE: &str = "this build reads no TLA+; enable the cargo feature `tla` of misrule";

/// The values of `--spec`, `--spec-config` and `--spec-only`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Given {
    /// The path of the module.
    pub module: Option<String>,
    /// The path of its configuration, unless that is the default.
    pub config: Option<String>,
    /// Whether the target's own checkers are off.
    pub only: bool,
}

impl Given {
    /// Reads the specification, if one is named.
    pub fn read(&self, session: &Session<'_>) -> Result<Option<Spec>, Error> {
        self.names(session)?.map(|names| Spec::read(session, names, self.only)).transpose()
    }

    /// Like [`read`](Self::read), for the campaign in `folder`, which may have begun in another working
    /// directory.
    pub fn find(&self, session: &Session<'_>, folder: &Path) -> Result<Option<Spec>, Error> {
        self.names(session)?.map(|names| find::find(session, &names, self.only, None, folder)).transpose()
    }

    /// These values as command-line arguments.
    pub fn words(&self) -> Vec<String> {
        let module = self.module.iter().map(|path| format!("--spec={path}"));
        let config = self.config.iter().map(|path| format!("--spec-config={path}"));
        module.chain(config).chain(self.only.then(|| "--spec-only".to_owned())).collect()
    }

    /// Whether the module is named and missing.
    pub fn is_missing(&self, session: &Session<'_>) -> bool {
        self.module.as_ref().is_some_and(|module| !session.at(Path::new(module)).exists())
    }

    fn names(&self, session: &Session<'_>) -> Result<Option<Names>, Error> {
        let Some(module) = &self.module else {
            let flag = self.config.as_ref().map(|_| "--spec-config").or(self.only.then_some("--spec-only"));
            return flag.map_or(Ok(None), |flag| Err(Error::Usage(format!("{flag} needs --spec"))));
        };
        let recorded = |path: &String| {
            if path.is_empty() || path.trim() != path || path.contains(char::is_control) {
                return Err(Error::Usage(format!("a schedule cannot record the path {path:?}")));
            }
            Ok(find::relative(session, Path::new(path)))
        };
        Ok(Some(Names { module: recorded(module)?, config: self.config.as_ref().map(recorded).transpose()? }))
    }
}

/// The parts of a specification that a campaign does not check.
#[derive(Clone, Debug, Default)]
pub struct Skipped {
    /// Sentences about parts that no verdict depends on.
    pub notes: Vec<String>,
    /// The properties that have a conjunct that no execution can break, such as liveness.
    pub properties: Vec<String>,
}

impl Skipped {
    /// A sentence for each note and each property.
    pub fn sentences(&self) -> Vec<String> {
        let properties =
            self.properties.iter().map(|name| format!("the property {name} is not checked whole"));
        self.notes.iter().cloned().chain(properties).collect()
    }
}

/// The paths of a module and of its configuration, unless that is the default.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Names {
    module: String,
    config: Option<String>,
}

/// Where the files were read.
#[derive(Clone, Debug, Default)]
enum Location {
    /// At the recorded paths.
    #[default]
    Named,
    /// At the recorded paths, resolved from another directory.
    Elsewhere(Names),
    /// In a run directory, since the originals are gone.
    Copy(Names),
}

/// A specification that was read. Workers get it whole, so the files may change while a campaign runs.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Spec {
    /// The paths as schedules record them.
    names: Names,
    only: bool,
    text: Text,
    #[serde(skip)]
    location: Location,
}

impl Spec {
    fn read(session: &Session<'_>, names: Names, only: bool) -> Result<Self, Error> {
        let text = Text::read(session, Path::new(&names.module), names.config.as_ref().map(Path::new))?;
        Ok(Self { names, only, text, location: Location::Named })
    }

    /// Finds the specification that the schedule at `path` records.
    pub(crate) fn of_schedule(session: &Session<'_>, lines: &SpecLines, path: &Path) -> Result<Self, Error> {
        let names = Names { module: lines.module.clone(), config: lines.config.clone() };
        find::find(session, &names, lines.only, Some(lines.hash), path.parent().unwrap_or(Path::new("")))
    }

    /// The flags that name it.
    pub fn given(&self) -> Given {
        Given { module: Some(self.names.module.clone()), config: self.names.config.clone(), only: self.only }
    }

    /// The lines for a schedule's header.
    pub fn lines(&self) -> SpecLines {
        let Names { module, config } = self.names.clone();
        SpecLines { hash: self.hash(), module, config, only: self.only }
    }

    /// A hash of the user's files.
    pub fn hash(&self) -> u64 {
        self.text.hash()
    }

    /// Whether the target's own checkers are off.
    pub fn is_only(&self) -> bool {
        self.only
    }

    /// The path from which the module was read.
    pub fn path(&self) -> &str {
        &self.found().module
    }

    fn found(&self) -> &Names {
        match &self.location {
            Location::Named => &self.names,
            Location::Elsewhere(names) | Location::Copy(names) => names,
        }
    }

    /// A note for the user, if only the copy in a run directory was found.
    pub fn missing(&self) -> Option<String> {
        let Location::Copy(copy) = &self.location else { return None };
        Some(format!(
            "the specification {} is missing; this is the run's copy, {}",
            self.names.module, copy.module
        ))
    }

    /// A copy that records the paths at which the files were found, for a schedule that moves to the working
    /// directory.
    #[must_use]
    pub fn as_found(&self) -> Self {
        Self { names: self.found().clone(), location: Location::Named, ..self.clone() }
    }

    /// The target, following this specification. `views` are the operators that it gets as lenses.
    pub fn attach(&self, target: &Target, views: &[String]) -> Result<Target, Error> {
        self.text.attach(target, views, self.only).map(with_heartbeat).map_err(|text| self.located(&text))
    }

    /// The parts of the specification that misrule skips.
    pub fn skipped(&self) -> Skipped {
        self.text.skipped()
    }

    /// An error that begins with `FILE:LINE:COLUMN`, with the user's path in place of the file's name. It is
    /// text, since it may come from a worker as the message of a violation.
    pub(crate) fn located(&self, text: &str) -> Error {
        let Names { module, config } = self.found();
        let module = Path::new(module);
        let config = config.as_ref().map_or_else(|| module.with_extension("cfg"), PathBuf::from);
        let with_path = self.text.files().find_map(|(name, _)| {
            let rest = text.strip_prefix(name).filter(|rest| rest.starts_with(':'))?;
            Some(format!("{}{rest}", path_of(name, module, &config).display()))
        });
        Error::Input(with_path.unwrap_or_else(|| text.to_owned()))
    }

    /// Writes the user's files into one directory, and returns the flags that name the copy.
    pub fn copy_to(&self, directory: &Path) -> Result<Given, Error> {
        std::fs::create_dir_all(directory)?;
        self.text.files().try_for_each(|(name, text)| write(&directory.join(name), text))?;
        let Names { module, config } = self.names.all_in(directory);
        Ok(Given { module: Some(module), config, only: self.only })
    }

    /// The text of its files.
    #[cfg(feature = "tla")]
    pub fn sources(&self) -> &misrule_tla::Sources {
        &self.text.sources
    }

    /// A copy that shows its states to a scenario, divided into these parts.
    #[cfg(feature = "tla")]
    pub(crate) fn reporting(&self, layout: misrule_spec::behavior::Layout) -> Self {
        let mut copy = self.clone();
        copy.text.layout = Some(Box::new(layout));
        copy
    }

    /// An error in one of its files, with the user's path to it.
    #[cfg(feature = "tla")]
    pub fn error(&self, error: &misrule_tla::Error) -> Error {
        self.located(&error.to_string())
    }
}

impl Names {
    fn map(&self, mut change: impl FnMut(&Path) -> String) -> Self {
        let mut change = |path: &String| change(Path::new(path));
        Self { module: change(&self.module), config: self.config.as_ref().map(change) }
    }

    /// The paths of copies in one directory.
    fn all_in(&self, directory: &Path) -> Self {
        self.map(|path| directory.join(path.file_name().unwrap_or_default()).display().to_string())
    }
}

/// The user's path to one of the files of a specification.
fn path_of(name: &str, module: &Path, config: &Path) -> PathBuf {
    if config.ends_with(name) { config.to_owned() } else { module.with_file_name(name) }
}

/// Returns an error if the violation is not a failure of the target: `spec` cannot be evaluated, a node made
/// a call that is not simulated, or the machine failed.
pub fn evaluated(spec: Option<&Spec>, violation: &Violation) -> Result<(), Error> {
    if let Some(cause) = misrule_world::machine::trouble_of(violation) {
        return Err(Error::Write(cause.to_owned()));
    }
    observe::error_of(violation).map_or(Ok(()), |text| Err(error(spec, text)))
}

/// The error for the text of a violation that [`evaluated`] refuses.
pub fn error(spec: Option<&Spec>, text: &str) -> Error {
    spec.map_or_else(|| Error::Input(text.to_owned()), |spec| spec.located(text))
}

/// The target, following `spec` if there is one.
pub fn attached(target: &Target, spec: Option<&Spec>, views: &[String]) -> Result<Target, Error> {
    spec.map_or_else(|| Ok(target.clone()), |spec| spec.attach(target, views))
}
