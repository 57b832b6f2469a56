//! The directories of a node, as it sees them. They are read from the disk at its first use of a path.

use super::names::{Entry, escape, unescape};
use crate::state::{Errno, Result, Rules, fail};
use libc::{ENAMETOOLONG, ENOENT, ENOTDIR};
use misrule_world::DiskFile;
use std::collections::{BTreeMap, BTreeSet};

/// Under `Rules::V1` a file's name on the disk is its whole path, with this for `/`.
const FLAT: char = '\\';

/// The number of a file or directory, until the node stops.
pub(super) type Inode = usize;

pub(super) const ROOT: Inode = 0;

/// `/tmp`, unless the root has an entry `tmp`. The root is also the working directory, so that name must stay
/// free.
const TEMPORARY: Inode = 1;

pub(super) struct Item {
    /// Its content, or the file that stands for a directory. The root and `/tmp` have none.
    pub(super) file: Option<DiskFile>,
    pub(super) directory: Option<Directory>,
    pub(super) is_linked: bool,
    /// How often it is open.
    pub(super) opens: u32,
}

#[derive(Default)]
pub(super) struct Directory {
    pub(super) id: String,
    pub(super) parent: Inode,
    pub(super) entries: BTreeMap<Vec<u8>, Inode>,
}

/// Where a path leads.
#[derive(Clone, Copy)]
pub(super) struct Found<'a> {
    pub(super) parent: Inode,
    /// `None` if the path ends in `.` or `..`, or is the root.
    pub(super) name: Option<&'a [u8]>,
    pub(super) inode: Option<Inode>,
    pub(super) ends_in_slash: bool,
}

impl Found<'_> {
    /// Refuses a last name that is too long.
    pub(super) fn checked(self) -> Result<Self> {
        if self.name.is_some_and(|name| name.len() > 255) { fail(ENAMETOOLONG) } else { Ok(self) }
    }
}

pub(super) struct Tree {
    pub(super) items: Vec<Item>,
    /// The ids that the disk has had since the node started.
    ids: BTreeSet<String>,
    rules: Rules,
}

impl Tree {
    /// The tree of these files, and the names of those that another one hides. A crash can leave a file and a
    /// directory with one name, or a directory under two.
    pub(super) fn read(files: &[(String, DiskFile)], rules: Rules) -> (Self, Vec<&str>) {
        let given = |id: &str| {
            let directory = Some(Directory { id: id.to_owned(), ..Directory::default() });
            Item { file: None, directory, is_linked: true, opens: 0 }
        };
        let mut tree =
            Self { items: vec![given(""), given("tmp")], ids: BTreeSet::from(["tmp".to_owned()]), rules };
        if rules == Rules::V1 {
            for (whole, file) in files {
                let (path, name) = whole.rsplit_once(FLAT).unwrap_or(("", whole));
                let parent = tree.make_flat(ROOT, path.split(FLAT).map(str::as_bytes));
                tree.add(parent, name.as_bytes(), Some(*file), None);
            }
            return (tree, Vec::new());
        }
        let mut children = BTreeMap::<&str, Vec<_>>::new();
        for (whole, file) in files {
            let entry = Entry::parse(whole);
            tree.ids.extend(entry.id.into_iter().chain([entry.parent]).map(str::to_owned));
            children.entry(entry.parent).or_default().push((whole.as_str(), entry, *file));
        }
        let mut open = vec![(TEMPORARY, "tmp"), (ROOT, "")];
        let mut hidden = Vec::new();
        let mut seen = BTreeSet::new();
        while let Some((parent, id)) = open.pop() {
            for (whole, entry, file) in children.remove(id).unwrap_or_default() {
                let name = unescape(entry.name);
                let is_taken = tree.lookup(parent, &name).is_some();
                if is_taken || entry.id.is_some_and(|id| !seen.insert(id)) {
                    hidden.push(whole);
                    continue;
                }
                let inode = tree.add(parent, &name, Some(file), entry.id.map(str::to_owned));
                open.extend(entry.id.map(|id| (inode, id)));
            }
        }
        (tree, hidden)
    }

    pub(super) fn directory(&self, inode: Inode) -> Result<&Directory> {
        self.items[inode].directory.as_ref().ok_or(Errno(ENOTDIR))
    }

    fn lookup(&self, parent: Inode, name: &[u8]) -> Option<Inode> {
        self.directory(parent).ok()?.entries.get(name).copied()
    }

    /// Adds a file, or a directory with that id.
    pub(super) fn add(
        &mut self,
        parent: Inode,
        name: &[u8],
        file: Option<DiskFile>,
        id: Option<String>,
    ) -> Inode {
        let directory = id.map(|id| Directory { id, ..Directory::default() });
        self.items.push(Item { file, directory, is_linked: false, opens: 0 });
        self.link(parent, name, self.items.len() - 1);
        self.items.len() - 1
    }

    pub(super) fn link(&mut self, parent: Inode, name: &[u8], inode: Inode) {
        self.unlink(parent, name);
        if let Some(directory) = &mut self.items[parent].directory {
            directory.entries.insert(name.to_vec(), inode);
        }
        self.items[inode].is_linked = true;
        if let Some(directory) = &mut self.items[inode].directory {
            directory.parent = parent;
        }
    }

    pub(super) fn unlink(&mut self, parent: Inode, name: &[u8]) {
        if let Some(inode) =
            self.items[parent].directory.as_mut().and_then(|parent| parent.entries.remove(name))
        {
            self.items[inode].is_linked = false;
        }
    }

    /// An id for a new directory.
    pub(super) fn new_id(&mut self, parent: Inode, name: &[u8]) -> String {
        if self.rules == Rules::V1 {
            return self.on_disk(parent, name, None);
        }
        let name = escape(name);
        let id = if self.ids.contains(&name) { format!("{name}~{}", self.ids.len()) } else { name };
        if self.ids.insert(id.clone()) { id } else { self.new_id(parent, format!("{id}~").as_bytes()) }
    }

    /// Under `Rules::V1`, makes the directories of a path that do not exist.
    pub(super) fn make_flat<'a>(&mut self, from: Inode, names: impl Iterator<Item = &'a [u8]>) -> Inode {
        names.filter(|name| !matches!(*name, b"" | b".")).fold(from, |parent, name| {
            let above =
                self.directory(parent).ok().filter(|_| name == b"..").map(|directory| directory.parent);
            above.or(self.lookup(parent, name)).unwrap_or_else(|| {
                let id = self.new_id(parent, name);
                self.add(parent, name, None, Some(id))
            })
        })
    }

    /// The name on the disk of a file, or of the directory with that id.
    pub(super) fn on_disk(&self, parent: Inode, name: &[u8], id: Option<&str>) -> String {
        let parent = self.directory(parent).map_or("", |directory| &directory.id);
        match self.rules {
            Rules::V1 if parent.is_empty() => String::from_utf8_lossy(name).into_owned(),
            Rules::V1 => format!("{parent}{FLAT}{}", String::from_utf8_lossy(name)),
            Rules::V2 | Rules::V3 => Entry { parent, name: &escape(name), id }.print(),
        }
    }

    /// Follows a path from a directory.
    pub(super) fn find<'a>(&self, from: Inode, path: &'a [u8]) -> Result<Found<'a>> {
        if path.is_empty() {
            return fail(ENOENT);
        }
        let start = if path[0] == b'/' { ROOT } else { from };
        let mut found =
            Found { parent: start, name: None, inode: Some(start), ends_in_slash: path.ends_with(b"/") };
        for name in path.split(|byte| *byte == b'/').filter(|name| !name.is_empty()) {
            found.parent = found.checked()?.inode.ok_or(Errno(ENOENT))?;
            let directory = self.directory(found.parent)?;
            (found.name, found.inode) = match name {
                b"." => (None, Some(found.parent)),
                b".." => (None, Some(directory.parent)),
                _ if !self.items[found.parent].is_linked => return fail(ENOENT),
                b"tmp"
                    if path[0] == b'/'
                        && found.parent == ROOT
                        && self.rules >= Rules::V2
                        && !directory.entries.contains_key(name) =>
                {
                    (None, Some(TEMPORARY))
                }
                _ => (Some(name), directory.entries.get(name).copied()),
            };
        }
        Ok(found)
    }

    /// Whether a directory is `outer`, or below it.
    pub(super) fn is_within(&self, inner: Inode, outer: Inode) -> bool {
        let above = |inode: &Inode| Some(self.directory(*inode).ok()?.parent).filter(|_| *inode != ROOT);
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
