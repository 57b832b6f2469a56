//! Writes the packets, disks or cores of servers between two steps.

use super::{Arguments, Format, disk};
use crate::exit::Error;
use misrule_host::files::{part, rename_new};
use misrule_world::inspect::{CoreFile, Inspector};
use misrule_world::{NodeId, Run};
use serde::Serialize;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// A core file that was written.
#[derive(Serialize)]
pub(super) struct Core {
    pub(super) file: String,
    pub(super) program: String,
    /// Whether it shows the moment of a crash, and not the end of the step.
    crashed: bool,
}

/// An export in progress. It has a temporary name until it is complete.
pub(super) struct Export<'a> {
    arguments: &'a Arguments,
    /// The final name, as the user gave it.
    out: &'a Path,
    /// The same, for file operations.
    path: PathBuf,
    part: PathBuf,
    /// The cores of the processes that have crashed in the latest step.
    crashes: BTreeMap<NodeId, Vec<io::Result<CoreFile>>>,
    pub(super) cores: Vec<Core>,
    pub(super) warnings: Vec<String>,
}

impl Drop for Export<'_> {
    fn drop(&mut self) {
        _ = fs::remove_file(&self.part).or_else(|_| fs::remove_dir_all(&self.part));
    }
}

fn inspector(run: &dyn Run) -> Box<dyn Inspector + '_> {
    run.inspector().expect("other targets are refused before the replay")
}

fn unwritten(out: &Path) -> impl Fn(io::Error) -> Error {
    move |error| Error::Write(format!("cannot write {}: {error}", out.display()))
}

impl<'a> Export<'a> {
    pub(super) fn start(
        arguments: &'a Arguments,
        out: &'a Path,
        path: PathBuf,
        run: &dyn Run,
    ) -> Result<Self, Error> {
        let part = part(&path);
        let is_capture = arguments.format == Format::Pcapng;
        let created = if is_capture { File::create_new(&part).map(drop) } else { fs::create_dir(&part) };
        created.map_err(unwritten(out))?;
        let export = Self {
            arguments,
            out,
            path,
            part,
            crashes: BTreeMap::new(),
            cores: Vec::new(),
            warnings: Vec::new(),
        };
        if is_capture {
            export.append(&inspector(run).start_capture())?;
        } else if arguments.format == Format::Core {
            inspector(run).keep_crashes();
        }
        Ok(export)
    }

    fn append(&self, bytes: &[u8]) -> Result<(), Error> {
        let file = File::options().append(true).open(&self.part);
        file.and_then(|mut file| file.write_all(bytes)).map_err(unwritten(self.out))
    }

    pub(super) fn after_step(&mut self, step: u32, run: &dyn Run) -> Result<(), Error> {
        let packets = inspector(run).take_packets(step);
        if !packets.is_empty() && self.arguments.step.is_none_or(|last| step <= last) {
            self.append(&packets)?;
        }
        let nodes = 0..run.vocabulary().nodes;
        self.crashes = nodes.map(|node| (node, inspector(run).take_crashes(node))).collect();
        if self.arguments.step == Some(step) { self.write_nodes(step, run) } else { Ok(()) }
    }

    /// Completes the export, after the step `last` has ended the replay.
    pub(super) fn finish(&mut self, last: u32, run: &dyn Run) -> Result<(), Error> {
        match self.arguments.step {
            Some(step) if step > last => {
                return Err(Error::Usage(format!("--step {step}: the replay has steps 0 to {last}")));
            }
            Some(_) => {}
            None => self.write_nodes(last, run)?,
        }
        rename_new(&self.part, &self.path).map_err(unwritten(self.out))
    }

    fn write_nodes(&mut self, step: u32, run: &dyn Run) -> Result<(), Error> {
        let mut nodes = self.arguments.node.map_or(0..run.vocabulary().nodes, |node| node..node + 1);
        match self.arguments.format {
            Format::Disk => {
                nodes.try_for_each(|node| self.write_disk(node, run)).map_err(unwritten(self.out))
            }
            Format::Core => {
                nodes.try_for_each(|node| self.write_cores(node, step, run)).map_err(unwritten(self.out))?;
                let why = self.warnings.join("; ");
                let error = Error::Usage(format!("{why}; name an earlier step with --step"));
                if self.cores.is_empty() { Err(error) } else { Ok(()) }
            }
            _ => Ok(()),
        }
    }

    fn write_disk(&mut self, node: NodeId, run: &dyn Run) -> io::Result<()> {
        let name = format!("n{}", node + 1);
        let notes = disk::write(&self.part.join(&name), &inspector(run).tree_of(&run.stored_files(node)))?;
        self.warnings.extend(notes.iter().map(|note| format!("on {name}, {note}")));
        Ok(())
    }

    fn write_cores(&mut self, node: NodeId, step: u32, run: &dyn Run) -> io::Result<()> {
        let crashes = self.crashes.remove(&node).unwrap_or_default();
        let cores = inspector(run).cores(node)?;
        if crashes.is_empty() && cores.is_empty() {
            self.warnings.push(format!("n{} runs no server after step {step}", node + 1));
        }
        for (number, core) in (1..).zip(crashes) {
            self.write_core(&format!("n{}-crash-{number}.core", node + 1), core?, true)?;
        }
        for (number, core) in (1..).zip(cores) {
            self.write_core(&format!("n{}-{number}.core", node + 1), core, false)?;
        }
        Ok(())
    }

    fn write_core(&mut self, name: &str, core: CoreFile, crashed: bool) -> io::Result<()> {
        fs::write(self.part.join(name), core.bytes)?;
        let file = self.out.join(name).display().to_string();
        self.cores.push(Core { file, program: core.program.display().to_string(), crashed });
        Ok(())
    }
}
