//! Which real directories take new files, and where among the node's own files those go.

use super::DATA;
use super::home::{Home, Shown};
use crate::host_tmp::TEMPORARY;
use std::path::{Path, PathBuf};

/// As on Linux, `/run` is in memory, so a power loss empties it.
pub(crate) const UPPER_OF_RUN: &str = "/dev/shm/.run";
pub(crate) const UPPER_OF_LOCKS: &str = "/dev/shm/.run/lock";
const UPPER_OF_HOME: &str = "/var/tmp/.home";

/// Campaigns write in this directory of a project while nodes run. A program that saw it would not replay.
const RUNS: &str = "runs";

#[derive(Clone)]
pub(crate) struct Overlay {
    place: PathBuf,
    upper: PathBuf,
    /// Whether the real machine's files show through.
    pub(crate) shows_real: bool,
}

/// The directories outside a node's own in which its programs can write.
#[derive(Clone, Default)]
pub struct Overlays {
    /// An overlay inside another one comes before it.
    all: Vec<Overlay>,
    project: Option<PathBuf>,
    home: Option<Home>,
}

impl Overlays {
    /// Programs start in the `project`, if there is one, and its new files go to [`DATA`].
    pub fn new(project: Option<PathBuf>) -> Self {
        let mut all = Vec::new();
        let mut add = |place: &Path, upper: &str, shows_real| {
            let is_above_own = TEMPORARY.iter().chain([&DATA]).any(|own| Path::new(own).starts_with(place));
            if place.is_absolute() && (!is_above_own || place == "/var") {
                all.push(Overlay { place: place.into(), upper: upper.into(), shows_real });
            }
        };
        if let Some(project) = &project {
            add(project, DATA, true);
        }
        add("/run".as_ref(), UPPER_OF_RUN, false);
        add("/var/run".as_ref(), UPPER_OF_RUN, false);
        add("/var/lock".as_ref(), UPPER_OF_LOCKS, false);
        add(&PathBuf::from(std::env::var_os("HOME").unwrap_or_default()), UPPER_OF_HOME, true);
        add("/var".as_ref(), "/var/tmp/.var", true);
        let home = all.iter().find(|overlay| overlay.upper == *UPPER_OF_HOME);
        let home = home.map(|overlay| Home { place: overlay.place.clone(), shared: Vec::new() });
        Self { all, project, home }
    }

    /// Shows these paths of the real home directory, besides the code there. They start at that directory.
    pub fn share_of_home(&mut self, paths: Vec<PathBuf>) {
        if let Some(home) = &mut self.home {
            home.shared = paths;
        }
    }

    /// The path from the real home directory of the file that a program has missed at this path of its node.
    pub fn hidden_of_home<'a>(&self, missed: &'a Path) -> Option<&'a Path> {
        let home = self.home.as_ref()?;
        missed.strip_prefix(UPPER_OF_HOME).ok().filter(|rest| home.place.join(rest).exists())
    }

    /// The working directory of programs, unless that is [`DATA`].
    pub fn project(&self) -> Option<&Path> {
        self.project.as_deref()
    }

    pub(crate) fn hides(&self, path: &Path) -> bool {
        let in_project = self.project().and_then(|project| path.strip_prefix(project).ok());
        in_project.is_some_and(|it| it.starts_with(RUNS)) || self.shown_of_home(path) == Shown::Nothing
    }

    /// Whether a real directory may have names that must not be listed.
    pub(crate) fn hides_in(&self, directory: &Path) -> bool {
        self.project() == Some(directory) || self.shown_of_home(directory) == Shown::Part
    }

    fn shown_of_home(&self, path: &Path) -> Shown {
        self.home.as_ref().map_or(Shown::Whole, |home| home.shown(path))
    }

    /// The overlay that has a path, and the path in its upper directory.
    pub(crate) fn of(&self, path: &Path) -> Option<(&Overlay, PathBuf)> {
        let is_own = |overlay: &Overlay| path.starts_with("/var/tmp") && overlay.place == *"/var";
        self.all.iter().filter(|overlay| !is_own(overlay)).find_map(|overlay| {
            Some((overlay, overlay.upper.iter().chain(path.strip_prefix(&overlay.place).ok()?).collect()))
        })
    }
}
