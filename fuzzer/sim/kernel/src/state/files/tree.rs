//! The directories of a node, as it sees them. They are read from the disk at its first use of a path.

use super::names::{Entry, escape, unescape};
use crate::state::{Errno, Result};
use libc::ENOTDIR;
use misrule_world::{DiskFile, FileAttributes, StoredFile};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::sync::Arc;

/// The number of a file or directory, until the node stops.
pub type Inode = usize;

pub(super) const ROOT: Inode = 0;

/// `/tmp`, unless the root has an entry `tmp`. The root is also the working directory, so that name must stay
/// free.
pub(super) const TEMPORARY: Inode = 1;

/// The id of `/var/tmp`. No name is escaped like this.
pub(super) const VAR_TMP: &str = "var%2Ftmp";

/// The bits of a mode that are not its type.
pub(super) const PERMISSIONS: u32 = 0o7777;

/// The type of a file, with its bits in a mode.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the names say it")]
pub enum FileType {
    Fifo = 0o010_000,
    Directory = 0o040_000,
    Regular = 0o100_000,
    Link = 0o120_000,
    Socket = 0o140_000,
}

impl FileType {
    /// The type in the mode of a node's file.
    pub fn of(mode: u32) -> Self {
        let others = [Self::Directory, Self::Link, Self::Fifo, Self::Socket];
        others.into_iter().find(|other| *other as u32 == mode & !PERMISSIONS).unwrap_or(Self::Regular)
    }
}

/// Where a server's file is, with the minor number of that device.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Device {
    /// The simulated disk.
    #[default]
    Disk = 1,
    /// `/dev/shm`, which has no faults, and which a power loss empties.
    Memory = 2,
}

#[derive(Clone, Default)]
pub(super) struct Item {
    /// Its content, or the file that stands for it on the disk. The root and `/tmp` have none.
    pub(super) file: Option<DiskFile>,
    /// The content of a regular file in `/dev/shm`.
    pub(super) memory: Option<Arc<File>>,
    pub(super) directory: Option<Directory>,
    /// The target of a symbolic link.
    pub(super) target: Vec<u8>,
    pub(super) attributes: FileAttributes,
    pub(super) device: Device,
    /// How many names it has.
    pub(super) links: u32,
    /// Whether it can get a name although it has none, as after `O_TMPFILE`.
    pub(super) is_linkable: bool,
    /// How often it is open.
    pub(super) opens: u32,
}

impl Item {
    pub(super) fn file_type(&self) -> FileType {
        FileType::of(self.attributes.mode)
    }
}

#[derive(Clone, Default)]
pub(super) struct Directory {
    pub(super) id: String,
    pub(super) parent: Inode,
    pub(super) entries: BTreeMap<Vec<u8>, Inode>,
    pub(super) subdirectories: u32,
    /// Whether programs see the real machine's directory here. This one only leads to the node's own.
    pub(super) is_of_host: bool,
}

#[derive(Clone)]
pub(super) struct Tree {
    pub(super) items: Vec<Item>,
    /// The first items are directories that every node has, and that cannot be removed.
    pub(super) given: usize,
    /// The highest inode number so far.
    last_number: u64,
    /// The ids that the disk has had since the node started.
    ids: BTreeSet<String>,
}

impl Tree {
    /// The root and `/tmp`.
    pub(super) fn new() -> Self {
        let ids = BTreeSet::from(["tmp".to_owned()]);
        let mut tree = Self { items: Vec::new(), given: 2, last_number: 0, ids };
        for id in ["", "tmp"] {
            let inode = tree.add_unnamed(None, Some(id.to_owned()));
            tree.items[inode].links = 1;
        }
        tree
    }

    /// Adds `/var/tmp` and `/dev/shm`, as of this date.
    pub(super) fn mount_for_processes(&mut self, date: i64) {
        self.link(ROOT, b"tmp", TEMPORARY);
        let var = self.add(ROOT, b"var", "%2Fvar");
        let dev = self.add(ROOT, b"dev", "%2Fdev");
        self.add(var, b"tmp", VAR_TMP);
        let shm = self.add(dev, b"shm", "dev%2Fshm");
        self.items[shm].device = Device::Memory;
        self.given = self.items.len();
        for (inode, item) in self.items.iter_mut().enumerate() {
            item.attributes = new_attributes(item.attributes.number, FileType::Directory, 0o1777, date);
            item.directory.as_mut().expect("it is a directory").is_of_host =
                [ROOT, var, dev].contains(&inode);
        }
    }

    /// Adds the files of a disk, and returns the names of those that another one hides. A crash can leave a
    /// file and a directory with one name, or a directory under two.
    pub(super) fn read<'a>(&mut self, files: &'a [StoredFile]) -> Vec<&'a str> {
        let mut children = BTreeMap::<&str, Vec<_>>::new();
        for stored in files {
            let entry = Entry::parse(&stored.name);
            self.ids.extend(entry.id.into_iter().chain([entry.parent]).map(str::to_owned));
            self.last_number = self.last_number.max(stored.attributes.as_ref().map_or(0, |it| it.number));
            children.entry(entry.parent).or_default().push((entry, stored));
        }
        let mut open: Vec<Inode> = (0..self.given).rev().collect();
        let mut hidden = Vec::new();
        let mut seen = BTreeSet::new();
        let mut by_number = BTreeMap::new();
        while let Some(parent) = open.pop() {
            let id = self.directory(parent).expect("it has an id").id.as_str();
            for (entry, stored) in children.remove(id).unwrap_or_default() {
                let name = unescape(entry.name);
                let is_taken = self.lookup(parent, &name).is_some();
                if is_taken || entry.id.is_some_and(|id| !seen.insert(id)) {
                    hidden.push(stored.name.as_str());
                    continue;
                }
                let inode = match &stored.attributes {
                    Some(known) => {
                        *by_number.entry(known.number).or_insert_with(|| self.restore(stored, entry.id))
                    }
                    None => self.restore(stored, entry.id),
                };
                self.link(parent, &name, inode);
                open.extend(entry.id.map(|_| inode));
            }
        }
        hidden
    }

    fn restore(&mut self, stored: &StoredFile, id: Option<&str>) -> Inode {
        let inode = self.add_unnamed(Some(stored.file), id.map(str::to_owned));
        let item = &mut self.items[inode];
        if let Some(attributes) = &stored.attributes {
            item.attributes.clone_from(attributes);
        }
        if item.file_type() == FileType::Link {
            item.target.resize(stored.content.len(), 0);
            stored.content.read(0, &mut item.target);
        }
        inode
    }

    pub(super) fn directory(&self, inode: Inode) -> Result<&Directory> {
        self.items[inode].directory.as_ref().ok_or(Errno(ENOTDIR))
    }

    pub(super) fn lookup(&self, parent: Inode, name: &[u8]) -> Option<Inode> {
        self.directory(parent).ok()?.entries.get(name).copied()
    }

    /// Adds a file, or a directory with that id. It has the permissions of all files of a tokio node.
    pub(super) fn add_unnamed(&mut self, file: Option<DiskFile>, id: Option<String>) -> Inode {
        self.last_number += 1;
        let attributes = match id {
            Some(_) => new_attributes(self.last_number, FileType::Directory, 0o755, 0),
            None => new_attributes(self.last_number, FileType::Regular, 0o644, 0),
        };
        let directory = id.map(|id| Directory { id, ..Directory::default() });
        self.items.push(Item { file, directory, attributes, ..Item::default() });
        self.items.len() - 1
    }

    fn add(&mut self, parent: Inode, name: &[u8], id: &str) -> Inode {
        let inode = self.add_unnamed(None, Some(id.to_owned()));
        self.link(parent, name, inode);
        inode
    }

    pub(super) fn link(&mut self, parent: Inode, name: &[u8], inode: Inode) {
        self.unlink(parent, name);
        let item = &mut self.items[inode];
        item.links += 1;
        item.is_linkable = false;
        let is_directory = item.directory.is_some();
        if let Some(directory) = &mut item.directory {
            directory.parent = parent;
        }
        if let Some(directory) = &mut self.items[parent].directory {
            directory.entries.insert(name.to_vec(), inode);
            directory.subdirectories += u32::from(is_directory);
        }
    }

    pub(super) fn unlink(&mut self, parent: Inode, name: &[u8]) {
        let Some(inode) = self.lookup(parent, name) else { return };
        let is_directory = self.directory(inode).is_ok();
        let directory = self.items[parent].directory.as_mut().expect("it has an entry");
        directory.entries.remove(name);
        directory.subdirectories -= u32::from(is_directory);
        self.items[inode].links -= 1;
        self.release(inode);
    }

    /// Frees a file in memory that nobody can reach. Its mappings stay valid.
    pub(super) fn release(&mut self, inode: Inode) {
        let item = &mut self.items[inode];
        if item.links == 0 && item.opens == 0 {
            item.memory = None;
        }
    }

    /// An id for a new directory.
    pub(super) fn new_id(&mut self, name: &[u8]) -> String {
        let name = escape(name);
        let id = if self.ids.contains(&name) { format!("{name}~{}", self.ids.len()) } else { name };
        if self.ids.insert(id.clone()) { id } else { self.new_id(format!("{id}~").as_bytes()) }
    }

    /// The name on the disk of a file, or of the directory with that id.
    pub(super) fn on_disk(&self, parent: Inode, name: &[u8], id: Option<&str>) -> String {
        let parent = self.directory(parent).map_or("", |directory| &directory.id);
        Entry { parent, name: &escape(name), id }.print()
    }

    /// Whether a directory is `outer`, or below it.
    pub(super) fn is_within(&self, inner: Inode, outer: Inode) -> bool {
        let above = |inode: &Inode| (*inode != ROOT).then_some(self.directory(*inode).ok()?.parent);
        std::iter::successors(Some(inner), above).any(|inode| inode == outer)
    }

    /// The absolute path of a directory; empty for the root.
    pub(super) fn path(&self, inode: Inode) -> Vec<u8> {
        let Some(parent) = self.directory(inode).ok().map(|own| own.parent).filter(|_| inode != ROOT) else {
            return Vec::new();
        };
        let name = self
            .directory(parent)
            .ok()
            .and_then(|parent| parent.entries.iter().find(|entry| *entry.1 == inode));
        let unnamed: &[u8] = if inode == TEMPORARY { b"tmp" } else { b"(removed)" };
        [&self.path(parent)[..], b"/", name.map_or(unnamed, |entry| entry.0)].concat()
    }
}

pub(super) fn new_attributes(
    number: u64,
    file_type: FileType,
    permissions: u32,
    date: i64,
) -> FileAttributes {
    let mode = file_type as u32 | permissions & PERMISSIONS;
    FileAttributes {
        number,
        mode,
        reserved: 0,
        created: date,
        accessed: date,
        modified: date,
        changed: date,
        extended: BTreeMap::new(),
    }
}
