//! Follows paths through the tree, by the rules of `path_resolution(7)`.

use super::tree::{FileType, Inode, ROOT, TEMPORARY, Tree};
use crate::state::{Errno, Result, State, fail};
use libc::{EACCES, ELOOP, ENAMETOOLONG, ENOENT};

/// Linux follows this many symbolic links in one path.
const LINKS_MAX: u32 = 40;
const NAME_MAX: usize = 255;

/// Whether a call follows a symbolic link at the end of its path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Follow {
    /// As `stat`.
    Always,
    /// Only if a slash comes after it, as `lstat`.
    BeforeSlash,
    /// Only if no slash comes after it, as `open` with `O_CREAT`.
    WithoutSlash,
    /// As `unlink`.
    Never,
}

/// The last part of a path.
#[derive(Clone, Debug)]
pub(super) enum Last {
    Name(Vec<u8>),
    Dot,
    DotDot,
    /// The root, or a file that was not found by its name.
    Nothing,
}

/// A place in the tree, where a file is or can be made. It is valid until the tree changes.
#[derive(Clone, Debug)]
pub struct Location {
    pub(super) parent: Inode,
    pub(super) last: Last,
    pub(super) inode: Option<Inode>,
    pub(super) ends_in_slash: bool,
    /// Whether a server's program asks. Permissions bind nobody else.
    pub(super) is_for_program: bool,
}

impl Location {
    /// The location of a file that a program has open.
    pub fn of(inode: Inode) -> Self {
        Self {
            parent: inode,
            last: Last::Nothing,
            inode: Some(inode),
            ends_in_slash: false,
            is_for_program: true,
        }
    }

    /// Whether a file is there.
    pub fn exists(&self) -> bool {
        self.inode.is_some()
    }

    pub(super) fn name(&self) -> Option<&[u8]> {
        if let Last::Name(name) = &self.last { Some(name) } else { None }
    }

    /// The file that is there. Refuses a last name that is too long.
    pub(super) fn checked(&self) -> Result<Option<Inode>> {
        if self.name().is_some_and(|name| name.len() > NAME_MAX) {
            fail(ENAMETOOLONG)
        } else {
            Ok(self.inode)
        }
    }
}

/// Where a path leads.
pub enum Lookup {
    /// All its directories exist.
    Inside(Location),
    /// One of its directories does not exist.
    Broken {
        /// The place of that directory.
        missing: Location,
        /// The rest of the path, from a slash on.
        rest: Vec<u8>,
    },
    /// It leaves the node's own files, for this absolute path on the real machine.
    Outside(Vec<u8>),
}

/// The first name of a path, and what comes after it.
fn split(path: &[u8]) -> Option<(&[u8], &[u8])> {
    let path = &path[path.iter().position(|byte| *byte != b'/')?..];
    Some(path.split_at(path.iter().position(|byte| *byte == b'/').unwrap_or(path.len())))
}

impl Tree {
    /// Checks `R_OK`, `W_OK` and `X_OK`. The user of all programs owns all files.
    pub(super) fn permit(&self, asker: &Location, inode: Inode, wanted: i32) -> Result<()> {
        let granted = (self.items[inode].attributes.mode >> 6).cast_signed();
        if asker.is_for_program && granted & wanted != wanted { fail(EACCES) } else { Ok(()) }
    }

    /// Follows a path from a directory, after `links` symbolic links.
    pub(super) fn walk(
        &self,
        from: Inode,
        path: &[u8],
        follow: Follow,
        is_for_program: bool,
        links: u32,
    ) -> Result<Lookup> {
        let is_absolute = *path.first().ok_or(Errno(ENOENT))? == b'/';
        let start = Location::of(if is_absolute { ROOT } else { from });
        let mut found = Location { ends_in_slash: path.ends_with(b"/"), is_for_program, ..start };
        let is_of_host = |inode| is_for_program && self.directory(inode).is_ok_and(|it| it.is_of_host);
        let outside = |inode, rest: &[u8]| Lookup::Outside([&self.path(inode)[..], b"/", rest].concat());
        let mut rest = path;
        while let Some((name, after)) = split(rest) {
            let Some(parent) = found.checked()? else {
                return Ok(Lookup::Broken { missing: found, rest: rest.to_vec() });
            };
            self.step(&mut found, parent, name, is_absolute)?;
            rest = after;
            let Some(inode) = found.inode else {
                // A program may remove `/node`, and make it again.
                if is_of_host(parent) && (parent != ROOT || name != b"node") {
                    return Ok(outside(parent, &[name, rest].concat()));
                }
                continue;
            };
            let follows = match follow {
                Follow::Always => true,
                Follow::BeforeSlash => found.ends_in_slash,
                Follow::WithoutSlash => !found.ends_in_slash,
                Follow::Never => false,
            };
            let item = &self.items[inode];
            if item.file_type() == FileType::Link && (follows || split(rest).is_some()) {
                if links == LINKS_MAX {
                    return fail(ELOOP);
                }
                return self.walk(parent, &[&item.target, rest].concat(), follow, is_for_program, links + 1);
            }
        }
        Ok(match found.inode {
            Some(inode) if is_of_host(inode) => outside(inode, b""),
            _ => Lookup::Inside(found),
        })
    }

    /// Moves `found` to a name in a directory.
    fn step(&self, found: &mut Location, parent: Inode, name: &[u8], is_absolute: bool) -> Result<()> {
        let directory = self.directory(parent)?;
        self.permit(found, parent, libc::X_OK)?;
        let entry = directory.entries.get(name).copied();
        found.parent = parent;
        (found.last, found.inode) = match name {
            b"." => (Last::Dot, Some(parent)),
            b".." => (Last::DotDot, Some(directory.parent)),
            _ if self.items[parent].links == 0 => return fail(ENOENT),
            // A tokio node's `/tmp` has no name that could be removed, just like `..`.
            b"tmp" if is_absolute && parent == ROOT && entry.is_none() => (Last::DotDot, Some(TEMPORARY)),
            _ => (Last::Name(name.to_vec()), entry),
        };
        Ok(())
    }
}

#[expect(clippy::missing_errors_doc, reason = "as in the system calls")]
impl State {
    /// Follows a path for a server's program. A relative path needs the directory `from`.
    pub fn locate(&mut self, from: Option<Inode>, path: &[u8], follow: Follow) -> Result<Lookup> {
        self.tree()?.walk(from.unwrap_or(ROOT), path, follow, true, 0)
    }

    /// The file at a location.
    pub fn existing(&mut self, found: &Location) -> Result<Inode> {
        let inode = found.checked()?.ok_or(Errno(ENOENT))?;
        if found.ends_in_slash {
            self.tree()?.directory(inode)?;
        }
        Ok(inode)
    }

    /// The absolute path of a location that has a name or is a directory.
    pub fn path_at(&mut self, found: &Location) -> Result<Vec<u8>> {
        let tree = self.tree()?;
        Ok(match (found.name(), found.inode) {
            (Some(name), _) => [&tree.path(found.parent)[..], b"/", name].concat(),
            (None, Some(ROOT) | None) => b"/".to_vec(),
            (None, Some(inode)) => tree.path(inode),
        })
    }
}
