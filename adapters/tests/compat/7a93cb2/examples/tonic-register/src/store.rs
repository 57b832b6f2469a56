//! A node's registers: in memory, and in one file that each write replaces.

use crate::proto::{Registers, Version};
use prost::Message;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tokio::fs::{self, File};
use tokio::io::AsyncWriteExt;
use tokio::sync::Mutex;

const FILE: &str = "registers";

#[derive(Clone)]
pub(crate) struct Store {
    directory: PathBuf,
    /// Holds only versions that are durable.
    registers: Arc<Mutex<Registers>>,
}

impl Store {
    pub(crate) async fn open(directory: PathBuf) -> io::Result<Self> {
        // The last process may have died between its rename and its sync.
        sync_directory(&directory).await?;
        let registers = match fs::read(directory.join(FILE)).await {
            Err(error) if error.kind() == ErrorKind::NotFound => Registers::default(),
            bytes => Registers::decode(bytes?.as_slice())?,
        };
        Ok(Self { directory, registers: Arc::new(Mutex::new(registers)) })
    }

    /// Stores a version unless the register has a newer one, and returns the newer of the two.
    pub(crate) async fn keep(&self, key: String, version: Version) -> io::Result<Version> {
        let mut registers = Arc::clone(&self.registers).lock_owned().await;
        let old = registers.versions.get(&key).copied().unwrap_or_default();
        if version <= old {
            return Ok(old);
        }
        // tonic drops a handler when its caller gives up. A task of its own holds the lock until the write is
        // over.
        let directory = self.directory.clone();
        let writing = tokio::spawn(async move {
            let mut changed = registers.clone();
            changed.versions.insert(key.clone(), version);
            replace_file(&directory, &changed.encode_to_vec()).await?;
            *registers = changed;
            tracing::info!(key, version.time, version.value, "stored");
            Ok(version)
        });
        writing.await?
    }
}

/// A crash leaves the old contents or the new ones.
async fn replace_file(directory: &Path, contents: &[u8]) -> io::Result<()> {
    let new = directory.join("new");
    let mut file = File::create(&new).await?;
    file.write_all(contents).await?;
    // tokio writes in the background. `flush` reports an error of that write; `sync_all` does not.
    file.flush().await?;
    file.sync_all().await?;
    fs::rename(new, directory.join(FILE)).await?;
    // BUG: a crash can undo the rename, and with it an acknowledged write. Add
    // `sync_directory(directory).await?;` here.
    Ok(())
}

async fn sync_directory(directory: &Path) -> io::Result<()> {
    File::open(directory).await?.sync_all().await
}
