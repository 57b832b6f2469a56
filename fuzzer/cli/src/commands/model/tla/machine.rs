//! The files, environment and programs that a specification asks for.

use crate::session::Session;
use misrule_host::clock::Stopwatch;
use misrule_tla::{Outside, Ran};
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{Read, Write};
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The largest file that a specification can read. It becomes one value, which takes a few times its size in
/// memory.
const BYTES_MAX: u64 = 1 << 30;

pub(super) struct Machine {
    directory: PathBuf,
    is_trusted: bool,
    since: Stopwatch,
    /// Caches the files that were read: all workers must get the same text, even from a pipe.
    texts: Mutex<BTreeMap<String, Arc<str>>>,
}

impl Machine {
    pub(super) fn new(session: &Session<'_>, is_trusted: bool) -> Self {
        Self {
            directory: session.folder.clone(),
            is_trusted,
            since: Stopwatch::start(),
            texts: Mutex::default(),
        }
    }

    fn texts(&self) -> MutexGuard<'_, BTreeMap<String, Arc<str>>> {
        self.texts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Refuses a side effect without `--trust`. Otherwise clears the cache, since the effect may change any
    /// file.
    fn allow(&self, effect: &str) -> Result<(), String> {
        if !self.is_trusted {
            return Err(format!("the specification would {effect}; pass --trust to allow that"));
        }
        self.texts().clear();
        Ok(())
    }
}

impl Outside for Machine {
    fn variables(&self) -> Vec<(String, String)> {
        let text = |text: std::ffi::OsString| text.to_string_lossy().into_owned();
        std::env::vars_os().map(|(name, value)| (text(name), text(value))).collect()
    }

    fn read(&self, path: &str) -> Result<Arc<str>, String> {
        let mut texts = self.texts();
        if let Some(text) = texts.get(path) {
            return Ok(Arc::clone(text));
        }
        let unreadable = |error: std::io::Error| format!("cannot read {path}: {error}");
        let file = File::open(self.directory.join(path)).map_err(unreadable)?;
        let mut bytes = Vec::new();
        let fits = file.metadata().map_err(unreadable)?.len() <= BYTES_MAX
            && file.take(BYTES_MAX + 1).read_to_end(&mut bytes).map_err(unreadable)? as u64 <= BYTES_MAX;
        if !fits {
            return Err(format!("{path} is larger than {} MiB; --trace has no such limit", BYTES_MAX >> 20));
        }
        let text: Arc<str> =
            misrule_host::text::decode(&bytes).map_err(|error| format!("{path}:{error}"))?.into();
        texts.insert(path.to_owned(), Arc::clone(&text));
        Ok(text)
    }

    fn write(&self, path: &str, text: &str, appends: bool) -> Result<(), String> {
        self.allow(&format!("write {path}"))?;
        let file = File::options()
            .create(true)
            .write(true)
            .append(appends)
            .truncate(!appends)
            .open(self.directory.join(path));
        file.and_then(|mut file| file.write_all(text.as_bytes()))
            .map_err(|error| format!("cannot write {path}: {error}"))
    }

    fn run(&self, command: &[String], variables: &[(String, String)]) -> Result<Ran, String> {
        let (program, arguments) = command.split_first().ok_or("the command is empty")?;
        self.allow(&format!("run {program}"))?;
        let mut child = Command::new(program);
        child.args(arguments).envs(variables.iter().cloned()).stdin(Stdio::null());
        // `directory` is empty for the working directory, and an empty path is invalid here.
        child.current_dir(self.directory.join("."));
        let output = child.output().map_err(|error| format!("cannot run {program}: {error}"))?;
        let [out, err] =
            [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes).into_owned());
        Ok(Ran { code: output.status.code().unwrap_or(-1), out, err })
    }

    fn seconds(&self) -> u64 {
        self.since.elapsed().as_secs()
    }
}
