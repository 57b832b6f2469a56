//! Nothing of a run is left over: neither processes nor folders.

use rustix::process::Pid;
use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};

/// Waits until its standard input ends, which Linux sees to whatever becomes of misrule. Then it ends all processes of its group,
/// itself last, and removes the folder.
const SCRIPT: &str = r#"trap "" HUP INT TERM; read -r _; kill -TERM 0; rm -rf -- "$1"; kill -KILL 0"#;

/// A folder for the nodes of a run, and a process group in which they run. Both go with this value, and also if this process is
/// killed.
pub(crate) struct Guard {
    process: Child,
    folder: PathBuf,
}

impl Guard {
    pub(crate) fn start() -> io::Result<Self> {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let folder = loop {
            let count = COUNT.fetch_add(1, Ordering::Relaxed);
            let folder = std::env::temp_dir().join(format!("misrule-nodes-{}-{count}", std::process::id()));
            match fs::create_dir(&folder) {
                Ok(()) => break folder,
                // Of a process that had the same number, such as in a container that was killed.
                Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
                Err(error) => {
                    let text = format!("cannot make the folder {}: {error}", folder.display());
                    return Err(io::Error::new(error.kind(), text));
                }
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
        let process = process.inspect_err(|_| drop(fs::remove_dir(&folder)))?;
        Ok(Self { process, folder })
    }

    /// The folder of a node, and its log.
    pub(crate) fn places(&self, name: &str) -> (PathBuf, PathBuf) {
        (self.folder.join(name), self.folder.join(format!("{name}.log")))
    }

    /// Removes both.
    pub(crate) fn remove(&self, name: &str) {
        let (folder, log) = self.places(name);
        // What is left goes with the guard.
        let _ = fs::remove_dir_all(folder);
        let _ = fs::remove_file(log);
    }

    /// The process group in which nodes must run.
    pub(crate) fn group(&self) -> Pid {
        Pid::from_child(&self.process)
    }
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
        // It does not mind being asked to end.
        let script = r#"trap "" TERM; while :; do sleep 1000; done"#;
        let mut node = Command::new("sh").args(["-c", script]).process_group(group).spawn().unwrap();
        assert!(folder.exists() && node.try_wait().unwrap().is_none());
        drop(guard);
        assert!(node.wait().unwrap().signal().is_some());
        assert!(!folder.exists());
    }
}
