//! Lets programs make files in `/run`, `/var`, the home directory and the project, whose real files stay
//! read-only. A new file lies in a directory of the node, its *upper* directory.

use crate::call::{Error, Result};
use crate::entry::{Child, Entry};
use crate::host_tmp::is_code;
use crate::lookup::{Found, Intent, Overlaid, RealPath};
use crate::site::overlays::{UPPER_OF_LOCKS, UPPER_OF_RUN};
use crate::site::{OUTBOX, OUTBOX_DIRECTORY};
use crate::state::SimulatedSyscalls;
use crate::synthetic::NIX_PROGRAMS;
use misrule_kernel::State;
use misrule_kernel::files::{FileType, Follow, Location, Lookup, Mode};
use std::collections::BTreeMap;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

impl SimulatedSyscalls {
    fn locate_upper(&self, path: &Path) -> Result<Lookup> {
        self.on_files(|state| state.locate(None, path.as_os_str().as_bytes(), Follow::Never))
    }

    pub(crate) fn upper_directory(&self, path: &Path) -> Option<Location> {
        let Ok(Lookup::Inside(location)) = self.locate_upper(path) else { return None };
        (FileType::of(self.status_at(&location).ok()?.mode) == FileType::Directory).then_some(location)
    }

    /// Makes an upper directory and those above it. The program believes them to be old, so they are synced.
    fn make_upper(&self, path: &Path) -> Result<()> {
        let Some(parent) = path.parent().filter(|_| self.upper_directory(path).is_none()) else {
            return Ok(());
        };
        self.make_upper(parent)?;
        let Lookup::Inside(location) = self.locate_upper(path)? else {
            return Err(Error::Code(libc::ENOENT));
        };
        let make = |state: &mut State| state.make_at(&location, FileType::Directory, 0o755, &[]);
        self.on_files(|state| state.stand_in_for(path.as_os_str().as_bytes(), make))?;
        self.sync_upper(parent)
    }

    fn sync_upper(&self, path: &Path) -> Result<()> {
        let Some(location) = self.upper_directory(path) else { return Ok(()) };
        self.on_files(|state| {
            let id = state.open_at(&location, Mode { reads: true, ..Mode::default() }, 0)?;
            let synced = state.sync(id, true);
            state.close_file(id);
            synced
        })
    }

    /// Syncs the names that the node has added to a real directory. `None` if no overlay has that.
    pub(crate) fn sync_overlaid(&self, directory: &Path) -> Option<Result<()>> {
        let (_, upper) = self.site.overlays.of(directory)?;
        Some(self.sync_upper(&upper))
    }

    /// Whether a program can make files in this directory, which is none of the node's own.
    pub(crate) fn is_overlaid_directory(&self, path: &Path) -> bool {
        self.site.overlays.of(path).is_some() && self.site.entry_at(path).is_none() && path.is_dir()
    }

    /// `None` if no overlay has the path, which has no `.` or `..`.
    pub(crate) fn overlaid(&self, path: &Path, intent: Intent) -> Result<Option<Overlaid>> {
        let Some((overlay, upper)) = self.site.overlays.of(path) else { return Ok(None) };
        if !overlay.shows_real {
            return self.overlaid_in_run(path, upper, intent);
        }
        if self.site.entry_at(path).is_some() {
            return Ok(None);
        }
        let is_made = match self.locate_upper(&upper)? {
            Lookup::Inside(location) => location.exists(),
            Lookup::Outside(_) => true,
            Lookup::Broken { .. } => false,
        };
        let directory = self.upper_directory(&upper).filter(|_| is_made);
        let is_real = |path: &Path| path.symlink_metadata().is_ok() && !self.site.overlays.hides(path);
        if !is_real(path) || is_made && directory.is_none() {
            if intent == Intent::Change
                && path.parent().is_some_and(|parent| is_real(parent) && parent.is_dir())
            {
                upper.parent().map_or(Ok(()), |parent| self.make_upper(parent))?;
            }
            return Ok(Some(Overlaid::Upper(upper)));
        }
        let merged = if intent == Intent::Read { self.merged(path, directory.as_ref())? } else { None };
        Ok(Some(Overlaid::Found(match merged {
            Some(children) => Found::Synthetic(path.to_owned(), Entry::Directory(children)),
            None => Found::Real(RealPath { path: path.to_owned(), rewritten: None, is_by_link: false }),
        })))
    }

    /// The upper directory of `/run` is made at the first write, since most programs only look there.
    fn overlaid_in_run(&self, path: &Path, upper: PathBuf, intent: Intent) -> Result<Option<Overlaid>> {
        let is_mounted = self.site.mounts.iter().any(|(place, _)| path.starts_with(place));
        if is_mounted || path == OUTBOX || path.starts_with(NIX_PROGRAMS) || is_code(path) {
            return Ok(None);
        }
        if intent == Intent::Change || upper == *UPPER_OF_LOCKS {
            self.make_upper(UPPER_OF_LOCKS.as_ref())?;
            let outboxes = self.site.overlays.of(OUTBOX_DIRECTORY.as_ref()).filter(|_| self.site.has_outbox);
            outboxes.map_or(Ok(()), |(_, directory)| self.make_upper(&directory))?;
        }
        Ok(self.upper_directory(UPPER_OF_RUN.as_ref()).map(|_| Overlaid::Upper(upper)))
    }

    /// The names in a real directory and in its upper one. `None` if the real one can stand for both.
    fn merged(&self, real: &Path, upper: Option<&Location>) -> Result<Option<Vec<Child>>> {
        let list = |upper| {
            self.on_files(|state| {
                let id = state.open_at(upper, Mode { reads: true, ..Mode::default() }, 0)?;
                let listed = state.list_for_program(id);
                state.close_file(id);
                listed
            })
        };
        let mut own = upper.map_or(Ok(Vec::new()), list)?;
        own.retain(|(name, _)| !matches!(&name[..], b"." | b".."));
        let overlays = &self.site.overlays;
        let differs = !own.is_empty() || overlays.hides_in(real);
        let Some(entries) = differs.then(|| fs::read_dir(real).ok()).flatten() else { return Ok(None) };
        let real = entries
            .flatten()
            .filter(|it| !overlays.hides(&it.path()))
            .filter_map(|it| Some((it.file_name().into_string().ok()?, it.metadata().ok()?.mode())));
        let own =
            own.into_iter().map(|(name, status)| (String::from_utf8_lossy(&name).into_owned(), status.mode));
        let all: BTreeMap<_, _> = real.chain(own).collect();
        Ok(Some(all.into_iter().map(|(name, mode)| Child { name, file_type: mode & libc::S_IFMT }).collect()))
    }
}
