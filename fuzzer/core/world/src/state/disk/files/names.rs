//! The names of files, and the operations on them.

use super::{FileId, Files};
use crate::schedule::contract::storage::StorageContract;
use crate::state::disk::error::DiskError;
use crate::state::disk::op::{Move, OpKind};

/// Names with their inodes, in the order of names.
pub(super) type Names = Vec<(String, u32)>;

fn find(names: &Names, name: &str) -> Result<usize, usize> {
    names.binary_search_by(|(known, _)| known.as_str().cmp(name))
}

pub(super) fn link(names: &mut Names, name: &str, inode: u32) {
    match find(names, name) {
        Ok(at) => names[at].1 = inode,
        Err(at) => names.insert(at, (name.to_owned(), inode)),
    }
}

/// Removes the name if it refers to this inode.
pub(super) fn unlink(names: &mut Names, name: &str, inode: u32) {
    if let Ok(at) = find(names, name)
        && names[at].1 == inode
    {
        names.remove(at);
    }
}

pub(super) fn exchange(names: &mut Names, moves: &[Move; 2]) {
    for moved in moves {
        unlink(names, &moved.from, moved.inode);
    }
    for moved in moves {
        link(names, &moved.to, moved.inode);
    }
}

impl Files {
    pub(crate) fn open(&self, name: &str) -> Result<FileId, DiskError> {
        let at = find(&self.names, name).map_err(|_| DiskError::NotFound)?;
        let inode = self.names[at].1;
        Ok((inode, self.inodes[inode as usize].generation))
    }

    /// The file's name, for traces.
    pub(crate) fn name(&self, inode: u32) -> &str {
        let found = self.names.iter().find(|(_, known)| *known == inode);
        found.map_or("(removed)", |(name, _)| name)
    }

    pub(crate) fn names(&self) -> &Names {
        &self.names
    }

    pub(crate) fn create(
        &mut self,
        name: &str,
        number: u64,
        contract: &StorageContract,
    ) -> Result<FileId, DiskError> {
        if find(&self.names, name).is_ok() {
            return Err(DiskError::Exists);
        }
        let file = self.allocate();
        self.link(file, name, number, contract).map(|()| file)
    }

    pub(crate) fn link(
        &mut self,
        file: FileId,
        name: &str,
        number: u64,
        contract: &StorageContract,
    ) -> Result<(), DiskError> {
        self.inode(file)?;
        let Err(at) = find(&self.names, name) else { return Err(DiskError::Exists) };
        self.names.insert(at, (name.to_owned(), file.0));
        self.submit(number, file.0, OpKind::Create(name.to_owned()), contract);
        Ok(())
    }

    pub(crate) fn rename(
        &mut self,
        from: &str,
        to: &str,
        number: u64,
        contract: &StorageContract,
    ) -> Result<u32, DiskError> {
        let (inode, _) = self.open(from)?;
        if from != to {
            unlink(&mut self.names, from, inode);
            link(&mut self.names, to, inode);
            self.submit(number, inode, OpKind::Rename(from.to_owned(), to.to_owned()), contract);
        }
        Ok(inode)
    }

    pub(crate) fn remove(
        &mut self,
        name: &str,
        number: u64,
        contract: &StorageContract,
    ) -> Result<u32, DiskError> {
        let (inode, _) = self.open(name)?;
        unlink(&mut self.names, name, inode);
        self.submit(number, inode, OpKind::Remove(name.to_owned()), contract);
        Ok(inode)
    }

    pub(crate) fn exchange(&mut self, moves: [Move; 2], number: u64, contract: &StorageContract) {
        exchange(&mut self.names, &moves);
        self.submit(number, moves[0].inode, OpKind::Exchange(Box::new(moves)), contract);
    }
}
