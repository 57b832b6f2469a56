//! Removes the processes and folders of a run, however the run ends.

use rustix::process::Pid;
use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};

/// Waits until its standard input closes, which happens even if misrule is killed. Then it ends all processes
/// of its group, itself last, and removes the folder.
const SCRIPT: &str = r#"trap "" HUP INT TERM; read -r _; kill -TERM 0; rm -rf -- "$1"; kill -KILL 0"#;

/// A disk that cannot take this much more counts as full.
const PROBE_BYTES: usize = 64 << 10;

/// A folder for the nodes of a run, and a process group in which they run. Both are removed when this value
/// is dropped or this process is killed.
pub struct Guard {
    process: Child,
    folder: PathBuf,
}

impl Guard {
    /// Makes the folder, and starts the process that leads the group.
    ///
    /// # Errors
    /// The folder or the process cannot be made.
    pub fn start() -> io::Result<Self> {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let folder = loop {
            let count = COUNT.fetch_add(1, Ordering::Relaxed);
            // Nodes have the path in their memory, so its length must not change from run to run.
            let folder =
                std::env::temp_dir().join(format!("misrule-nodes-{:07}-{count:06}", std::process::id()));
            match fs::create_dir(&folder) {
                Ok(()) => break folder,
                // Left by an earlier process with the same ID, for example in a container that was killed.
                Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
                Err(error) => return Err(unwritable(&folder, &error)),
            }
        };
        let process = Command::new("/bin/sh")
            .args(["-c", SCRIPT, "misrule-guard"])
            .arg(&folder)
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .process_group(0)
            .spawn();
        let process = process.map_err(|error| {
            let _ = fs::remove_dir(&folder);
            io::Error::new(
                error.kind(),
                format!("/bin/sh, which cleans up after nodes, cannot be started: {error}"),
            )
        })?;
        Ok(Self { process, folder })
    }

    /// The folder of a node.
    pub fn folder(&self, name: &str) -> PathBuf {
        self.folder.join(name)
    }

    /// Checks that the folder is still writable, and its disk not full.
    ///
    /// # Errors
    /// A file cannot be written there.
    pub fn probe(&self) -> io::Result<()> {
        let file = self.folder.join("probe");
        let written = fs::write(&file, vec![1; PROBE_BYTES]);
        let _ = fs::remove_file(file);
        written.map_err(|error| unwritable(&self.folder, &error))
    }

    /// The process group in which nodes must run.
    pub fn group(&self) -> Pid {
        Pid::from_child(&self.process)
    }
}

/// Adds the folder's path and a remedy to a write error.
pub fn unwritable(folder: &Path, error: &io::Error) -> io::Error {
    let text =
        format!("cannot write to {}: {error}; TMPDIR says where nodes keep their files", folder.display());
    io::Error::new(error.kind(), text)
}

impl Drop for Guard {
    fn drop(&mut self) {
        drop(self.process.stdin.take());
        let _ = self.process.wait();
    }
}

#[cfg(test)]
mod tests {
    use super::Guard;
    use std::os::unix::process::{CommandExt, ExitStatusExt};
    use std::process::Command;

    #[test]
    fn processes_and_folder_go_with_the_guard() {
        let guard = Guard::start().unwrap();
        let folder = guard.folder.clone();
        std::fs::write(folder.join("file"), "x").unwrap();
        let group = guard.group().as_raw_nonzero().get();
        // The script ignores SIGTERM.
        let script = r#"trap "" TERM; while :; do sleep 1000; done"#;
        let mut node = Command::new("sh").args(["-c", script]).process_group(group).spawn().unwrap();
        assert!(folder.exists() && node.try_wait().unwrap().is_none());
        drop(guard);
        assert!(node.wait().unwrap().signal().is_some());
        assert!(!folder.exists());
    }
}
