//! Connects the targets that start programs with the command that runs them. Neither depends on the other,
//! and nothing here changes an execution's choices.

use std::fmt::Arguments;
use std::path::PathBuf;
use std::sync::atomic::AtomicBool;
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

/// The directories in which a target looks for the files that its commands name, when it is opened.
#[derive(Debug)]
pub struct SearchPath {
    /// These are searched before the working directory.
    pub before: Vec<PathBuf>,
    /// These are searched after it.
    pub after: Vec<PathBuf>,
}

/// The search path of this process.
pub fn search_path() -> MutexGuard<'static, SearchPath> {
    static PATH: Mutex<SearchPath> = Mutex::new(SearchPath { before: Vec::new(), after: Vec::new() });
    PATH.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Programs get only the variables that find their code, so that a replay does not depend on the shell.
pub const INHERITED: [&str; 24] = [
    "PATH",
    "LD_LIBRARY_PATH",
    "PYTHONPATH",
    "PYTHONHOME",
    "PYTHONUSERBASE",
    "PYENV_ROOT",
    "PYENV_VERSION",
    "NODE_PATH",
    "VOLTA_HOME",
    "GEM_HOME",
    "GEM_PATH",
    "RUBYLIB",
    "RBENV_VERSION",
    "JAVA_HOME",
    "CLASSPATH",
    "PERL5LIB",
    "ERL_LIBS",
    "LUA_PATH",
    "LUA_CPATH",
    "DOTNET_ROOT",
    "RUSTUP_HOME",
    "RUSTUP_TOOLCHAIN",
    "ASDF_DATA_DIR",
    "MISE_DATA_DIR",
];

/// The start of `{env:NAME}`, by which a value of the setting `env` takes a variable from the user's shell.
pub const VARIABLE_START: &str = "{env:";

/// The name of such a variable begins with this if it stands for a value of the command line.
pub const TYPED_PREFIX: &str = "MISRULE_ENV_";

/// Whether such a variable counts as empty if it is not set. Otherwise its target does not open.
pub static MAY_LACK_VARIABLES: AtomicBool = AtomicBool::new(false);

/// The variable with the path of a file to which targets add the real files that their programs run or read.
/// Each entry is the name of a group of nodes, an absolute path and a zero byte. The name is empty for a
/// program that is not under test, such as a start script. An entry with `-` before it cancels one without.
pub const SOURCES_FILE: &str = "MISRULE_SOURCES";

/// Returns the CPU time of killed programs that Linux does not add to this process. It is set once a target
/// has a program to start.
pub static ORPHANS_CPU_TIME: OnceLock<fn() -> Duration> = OnceLock::new();

/// The features of the processor that servers see. It is set once a target of servers has been opened.
pub static PROCESSOR_FEATURES: OnceLock<Vec<&'static str>> = OnceLock::new();

/// An event of step 0, in which a cluster starts.
#[derive(Clone, Copy, Debug)]
pub enum Startup<'a> {
    /// The cluster is not ready yet.
    Waits {
        /// The simulated time.
        now: Duration,
        /// What must happen next, in words that follow "waits for".
        awaited: &'static str,
    },
    /// A program has logged this line.
    Logged(Arguments<'a>),
    /// misrule has stopped the cluster before it was ready.
    Stopped,
    /// The cluster is ready, or has failed with a message of its own.
    Ended,
}

/// Shows a slow startup to the user.
pub static STARTUP_LISTENER: OnceLock<fn(Startup<'_>)> = OnceLock::new();

impl Startup<'_> {
    /// Passes the event to the listener, if there is one.
    pub fn report(self) {
        if let Some(listener) = STARTUP_LISTENER.get() {
            listener(self);
        }
    }
}
