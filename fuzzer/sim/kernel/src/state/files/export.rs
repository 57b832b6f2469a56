//! Lists a server's disk as its programs see it, without a running node.

use super::tree::{Device, FileType, ROOT, Tree};
use misrule_world::{FileAttributes, FileContent, StoredFile};
use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

/// A file under one of its names.
#[derive(Debug)]
pub struct Listed {
    /// The absolute path in the node.
    pub path: PathBuf,
    /// The type.
    pub file_type: FileType,
    /// The mode, the times, and the inode number, which hard links share. The disk has no times for `/tmp`,
    /// `/var` and `/var/tmp`, so theirs are 0.
    pub attributes: FileAttributes,
    /// The target of a symbolic link.
    pub target: Option<PathBuf>,
    /// The length of a regular file, and its data between the holes.
    pub content: Option<FileContent>,
}

/// The tree of these files, in the order of paths, so each directory comes before its entries.
/// `Run::stored_files` gives the files of any node between two steps, and `DiskHandle::stored_files` those of
/// the node that runs.
pub fn list_disk(files: &[StoredFile]) -> Vec<Listed> {
    let mut tree = Tree::new();
    tree.mount_for_processes(0);
    tree.read(files);
    tree.unlink(ROOT, b"dev");
    let contents: BTreeMap<u64, &FileContent> =
        files.iter().filter_map(|file| Some((file.attributes.as_ref()?.number, &file.content))).collect();
    let mut listed = Vec::new();
    let mut open = vec![(PathBuf::from("/"), ROOT)];
    while let Some((path, inode)) = open.pop() {
        let item = &tree.items[inode];
        debug_assert_eq!(item.device, Device::Disk);
        let entries = item.directory.iter().flat_map(|directory| directory.entries.iter().rev());
        open.extend(entries.map(|(name, inode)| (path.join(OsStr::from_bytes(name)), *inode)));
        let file_type = item.file_type();
        let target = (file_type == FileType::Link).then(|| OsStr::from_bytes(&item.target).into());
        let content = contents
            .get(&item.attributes.number)
            .copied()
            .filter(|_| file_type == FileType::Regular)
            .cloned();
        if inode != ROOT {
            listed.push(Listed { path, file_type, attributes: item.attributes.clone(), target, content });
        }
    }
    listed
}
