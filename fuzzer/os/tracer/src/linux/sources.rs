//! Lists the real files that a program runs or reads, and tells those of the service from those of its start
//! scripts.

use super::sys::Tid;
use super::thread::Id;
use crate::step::{Source, Usage};
use libc::c_int;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;

/// What one `execve` has started. The children of a process share it until they load another program.
#[derive(Clone, Debug, Default)]
struct Loaded {
    files: BTreeSet<PathBuf>,
    is_service: bool,
    /// Whether one of its processes has ended with another status than 0.
    has_failed: bool,
}

impl Loaded {
    fn sources(&self, usage: Usage) -> impl Iterator<Item = Source> {
        self.files.iter().map(move |path| Source { path: path.clone(), usage })
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Sources {
    loaded: Vec<Loaded>,
    /// For each process, a position in `loaded`.
    positions: BTreeMap<Id, usize>,
    /// What the current step reports.
    pub(super) new: Vec<Source>,
}

impl Sources {
    pub(super) fn forked(&mut self, parent: Id, child: Id) {
        let position = self.positions.get(&parent).copied();
        self.positions.extend(position.map(|position| (child, position)));
    }

    pub(super) fn loaded(&mut self, process: Id, tid: Tid) {
        self.leave(process);
        self.positions.insert(process, self.loaded.len());
        self.loaded.push(Loaded::default());
        self.note(process, fs::read_link(format!("/proc/{}/exe", tid.0)).ok(), false);
    }

    /// Whatever runs last is no helper, however it ends.
    pub(super) fn ended(&mut self, process: Id, status: c_int) {
        let Some(position) = self.positions.get(&process) else { return };
        if self.positions.len() > 1 {
            self.loaded[*position].has_failed |= status != 0;
            self.leave(process);
        }
    }

    /// A program that has done its work was a helper, such as one that waits for a database.
    fn leave(&mut self, process: Id) {
        if let Some(position) = self.positions.remove(&process).filter(|it| !self.loaded[*it].has_failed) {
            self.withdraw_if_ended(position);
        }
    }

    fn withdraw_if_ended(&mut self, position: usize) {
        let loaded = &mut self.loaded[position];
        if loaded.is_service && !self.positions.values().any(|other| *other == position) {
            self.new.extend(std::mem::take(loaded).sources(Usage::Withdrawn));
        }
    }

    pub(super) fn note(&mut self, process: Id, file: Option<PathBuf>, serves: bool) {
        let Some(&position) = self.positions.get(&process) else { return };
        if serves && !self.loaded[position].is_service {
            // A program that has failed may be the service, until another takes over, as in a loop of tries.
            (0..self.loaded.len()).for_each(|other| self.withdraw_if_ended(other));
            self.loaded[position].is_service = true;
            self.new.extend(self.loaded[position].sources(Usage::Service));
        }
        let Loaded { files, is_service, .. } = &mut self.loaded[position];
        // The link of a pipe, a socket or a simulated file is no path.
        if let Some(path) = file.filter(|path| path.is_absolute() && files.insert(path.clone())) {
            self.new.push(Source { path, usage: if *is_service { Usage::Service } else { Usage::Other } });
        }
    }
}
