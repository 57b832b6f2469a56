//! Writes a node's disk into a real directory.
//!
//! The server under test has chosen the names and the links. So each entry is created anew, in a directory
//! that this module has made, and no link leads out of the root.

use misrule_world::FileContent;
use misrule_world::inspect::{DiskEntry, EntryKind};
use std::collections::BTreeMap;
use std::fs::{self, DirBuilder, File};
use std::io;
use std::os::unix::fs::{DirBuilderExt, FileExt, OpenOptionsExt, symlink};
use std::path::{Component, Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

/// Nothing is setuid, and no other user may write.
const MODE_MAX: u32 = 0o755;
/// The user can always read the export, and delete it.
const DIRECTORY_MODE_MIN: u32 = 0o700;
const FILE_MODE_MIN: u32 = 0o400;
/// Linux follows this many links in one path.
const LINKS_MAX: u32 = 40;

type Kinds<'a> = BTreeMap<&'a Path, &'a EntryKind>;

/// Creates `root`, which stands for the node's `/`. Returns a note on each entry that is left out.
pub(super) fn write(root: &Path, entries: &[DiskEntry]) -> io::Result<Vec<String>> {
    fs::create_dir(root)?;
    let mut directories = BTreeMap::from([(Path::new("/"), root.to_owned())]);
    let mut first_names: BTreeMap<u64, PathBuf> = BTreeMap::new();
    let mut notes = Vec::new();
    let kinds: Kinds<'_> = entries.iter().map(|entry| (entry.path.as_path(), &entry.kind)).collect();
    for entry in entries {
        let shown = entry.path.display();
        let parent = entry.path.parent().filter(|parent| directories.contains_key(parent));
        let Some((parent, name)) = parent.zip(entry.path.file_name()) else {
            return Err(io::Error::other(format!("{shown} is in no directory of the disk")));
        };
        let real = directories[parent].join(name);
        match &entry.kind {
            EntryKind::Directory => {
                DirBuilder::new()
                    .mode(entry.attributes.mode & MODE_MAX | DIRECTORY_MODE_MIN)
                    .create(&real)?;
                directories.insert(&entry.path, real);
            }
            EntryKind::File(_) if let Some(first) = first_names.get(&entry.attributes.number) => {
                fs::hard_link(first, real)?;
            }
            EntryKind::File(content) => {
                write_file(&real, entry, content)?;
                first_names.insert(entry.attributes.number, real);
            }
            EntryKind::Link(target) => {
                let is_on_disk = |path: &PathBuf| path.ancestors().any(|above| kinds.contains_key(above));
                if let Some(absolute) = normalized(&parent.join(target), &kinds).filter(is_on_disk) {
                    symlink(relative(parent, &absolute), real)?;
                } else {
                    notes.push(format!(
                        "{shown} is left out: it links to {}, outside the disk",
                        target.display()
                    ));
                }
            }
            EntryKind::Special => notes.push(format!("{shown} is left out: it is a socket or a FIFO")),
        }
    }
    Ok(notes)
}

fn write_file(real: &Path, entry: &DiskEntry, content: &FileContent) -> io::Result<()> {
    let mode = entry.attributes.mode & MODE_MAX | FILE_MODE_MIN;
    let file = File::options().write(true).create_new(true).mode(mode).open(real)?;
    // Holes stay holes.
    for (offset, bytes) in content.data(0) {
        file.write_all_at(bytes, offset as u64)?;
    }
    file.set_len(content.len() as u64)?;
    file.set_modified(UNIX_EPOCH + Duration::from_nanos(entry.attributes.modified.try_into().unwrap_or(0)))
}

/// Removes each `..` from an absolute path, since in the export one could lead anywhere. The links before it
/// are followed as on the node. `None` if they form a loop.
fn normalized(path: &Path, kinds: &Kinds<'_>) -> Option<PathBuf> {
    let mut path = path.to_owned();
    'links: for _ in 0..LINKS_MAX {
        let mut result = PathBuf::from("/");
        let mut rest = path.components();
        while let Some(component) = rest.next() {
            match component {
                Component::Normal(name) => result.push(name),
                Component::ParentDir => _ = result.pop(),
                Component::RootDir | Component::CurDir | Component::Prefix(_) => {}
            }
            if let Some(EntryKind::Link(target)) = kinds.get(result.as_path())
                && rest.clone().any(|later| later == Component::ParentDir)
            {
                path = result.parent()?.join(target).join(rest);
                continue 'links;
            }
        }
        return Some(result);
    }
    None
}

/// The path from a directory to `target`. It first climbs real directories, and then only descends.
fn relative(directory: &Path, target: &Path) -> PathBuf {
    if directory == target {
        return PathBuf::from(".");
    }
    let shared =
        directory.components().zip(target.components()).take_while(|(one, other)| one == other).count();
    assert!(shared > 0, "both paths start at the root");
    let up = directory.components().skip(shared).map(|_| Component::ParentDir);
    up.chain(target.components().skip(shared)).collect()
}
