//! The command that starts a node.

use crate::variables::common_variables;
use misrule_world::programs::{ORPHANS_CPU_TIME, search_path};
use rustix::fs::{Access, access};
use std::cell::OnceCell;
use std::ffi::OsStr;
use std::fmt::{self, Display};
use std::fs;
use std::io::Read;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Variables that make nodes behave alike on all machines.
const DEFAULT_ENV: [(&str, &str); 7] = [
    // These languages seed the order of their hash maps for each process.
    ("PYTHONHASHSEED", "0"),
    ("PERL_HASH_SEED", "0"),
    ("PERL_PERTURB_KEYS", "0"),
    // Python would write its caches to the real machine, and the next execution would find them.
    ("PYTHONDONTWRITEBYTECODE", "1"),
    // A thread for each core makes steps slow. With one alone, Go's handlers wait for a timer while it reads
    // its input.
    ("GOMAXPROCS", "2"),
    ("TOKIO_WORKER_THREADS", "2"),
    // In real time, nothing shows what io_uring waits for.
    ("UV_USE_IO_URING", "0"),
];

/// The file extensions of scripts.
const SCRIPTS: [&str; 9] = [".py", ".js", ".mjs", ".ts", ".rb", ".pl", ".lua", ".php", ".jar"];

/// A program with its arguments. Paths are made absolute, since each node runs in a folder of its own.
pub struct Program {
    words: Vec<String>,
    /// Set if the program or its interpreter is a shim: a script that picks the version to start, as in
    /// pyenv, rbenv and asdf. A shim can take ten times as long as the program itself. The value is the index
    /// of the first word that the shim passes on as an argument.
    shim: Option<usize>,
    /// The program that the shim starts, once it is known.
    resolved: OnceCell<PathBuf>,
}

impl Program {
    /// Parses a command such as `python3 broadcast.py`. Quotes work as in a shell; no other shell syntax
    /// does. `is_own` recognizes the arguments that name files on the node's simulated disk.
    ///
    /// # Errors
    /// The command is malformed, or its program, interpreter or script is missing.
    pub fn parse(command: &str, is_own: &dyn Fn(&str) -> bool) -> Result<Self, String> {
        let _ = ORPHANS_CPU_TIME.set(misrule_tracer::orphans_cpu_time);
        let words = shlex::split(command).ok_or("a quote is not closed")?;
        let program = words.first().ok_or("the command is empty")?;
        let place =
            executable(program).ok_or_else(|| format!("there is no executable program `{program}`"))?;
        if let Some(missing) = interpreter(&place).filter(|interpreter| executable(interpreter).is_none()) {
            return Err(format!("its first line names the interpreter {missing:?}, which is not there"));
        }
        // A missing script would end each node at once, which looks like a bug in the node.
        let script = words[1..].iter().find(|word| !word.starts_with('-'));
        let is_script = |word: &&String| !word.contains([' ', ':']) && has_ending_of_script(word);
        if let Some(script) = script.filter(is_script).filter(|word| !is_own(word) && !located(word).exists())
        {
            return Err(format!("there is no file `{script}`"));
        }
        let is_shim = |place: &PathBuf| place.parent().is_some_and(|folder| folder.ends_with("shims"));
        let of_script = interpreter(&place).and_then(|interpreter| executable(&interpreter));
        let shim = if is_shim(&place) { Some(1) } else { of_script.filter(is_shim).map(|_| 0) };
        let whole = |(at, word): (usize, String)| {
            let path = located(&word);
            // A folder that is named without a slash is no file that the program reads, but perhaps a
            // subcommand.
            let is_path = word.contains('/') || at > 0 && (path.is_file() || word == ".");
            match std::path::absolute(path) {
                Ok(path) if is_path && path.exists() && !is_own(&word) => path.to_string_lossy().into_owned(),
                _ => word,
            }
        };
        let words = words.into_iter().enumerate().map(whole).collect();
        Ok(Self { words, shim, resolved: OnceCell::new() })
    }

    /// The command that starts the program, under the tracer if `is_traced`. It has no home directory yet.
    pub fn command(&self, is_traced: bool) -> Command {
        let resolved = self.resolved.get().map(PathBuf::as_path).zip(self.shim);
        let (program, first) = resolved.unwrap_or((Path::new(&self.words[0]), 1));
        let mut command = if is_traced { misrule_tracer::command(program) } else { Command::new(program) };
        command.args(&self.words[first..]);
        command.env_clear().envs(common_variables()).envs(DEFAULT_ENV);
        command
    }

    /// The absolute paths among its words.
    pub(crate) fn files(&self) -> impl Iterator<Item = &Path> {
        self.words.iter().map(Path::new).filter(|path| path.is_absolute())
    }

    /// The program, its interpreter, and the scripts among its arguments.
    pub(crate) fn code(&self) -> impl Iterator<Item = PathBuf> {
        let program = executable(&self.words[0]);
        let of_script = program.as_deref().and_then(interpreter).and_then(|name| executable(&name));
        let scripts = self.files().filter(|path| has_ending_of_script(&path.to_string_lossy()));
        program.into_iter().chain(of_script).chain(scripts.map(PathBuf::from))
    }

    /// Whether the program or its interpreter is the shim of a version manager, such as pyenv.
    pub fn is_shim(&self) -> bool {
        self.shim.is_some()
    }

    /// Finds the real program from a process that the command has started, so that later starts skip the
    /// shim.
    pub fn resolve_shim(&self, process: u32) {
        let Some(first) = self.shim else { return };
        let line = fs::read(format!("/proc/{process}/cmdline")).unwrap_or_default();
        let mut words = line.split(|byte| *byte == 0).filter(|word| !word.is_empty());
        // Use `argv[0]`, not the executable: the interpreter of a virtual environment is a symbolic link, and
        // finds its environment by the link's path.
        let program = Path::new(OsStr::from_bytes(words.next().unwrap_or_default()));
        if program.is_absolute() && words.eq(self.words[first..].iter().map(String::as_bytes)) {
            let _ = self.resolved.set(program.to_owned());
        }
    }
}

pub(crate) fn has_ending_of_script(word: &str) -> bool {
    SCRIPTS.iter().any(|end| word.ends_with(end))
}

/// The file that a word of a command may name: in the project, or in the working directory.
pub fn located(word: &str) -> PathBuf {
    let path = search_path();
    let here = PathBuf::new();
    let mut places = path.before.iter().chain([&here]).chain(&path.after).map(|folder| folder.join(word));
    places.find(|place| place.exists()).unwrap_or_else(|| word.into())
}

/// Where a shell would find the program.
fn executable(program: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH").filter(|_| !program.contains('/')).unwrap_or_default();
    // A program with a slash is not searched for, as if `PATH` had one empty entry.
    let program = if program.contains('/') { located(program) } else { program.into() };
    let mut places = std::env::split_paths(&path).map(|folder| folder.join(&program));
    places.find(|place| place.is_file() && access(place, Access::EXEC_OK).is_ok())
}

/// The program that a script's `#!` line names, directly or through `env`.
fn interpreter(script: &Path) -> Option<String> {
    /// Linux reads no more of the line.
    const LINE_MAX: u64 = 256;
    let mut start = Vec::new();
    fs::File::open(script).ok()?.take(LINE_MAX).read_to_end(&mut start).ok()?;
    // A carriage return stays in the name, as it does for Linux.
    let line = start.strip_prefix(b"#!")?.split(|byte| *byte == b'\n').next()?;
    let words: Vec<&str> =
        str::from_utf8(line).ok()?.split([' ', '\t']).filter(|word| !word.is_empty()).collect();
    match words[..] {
        [env, program] if env.ends_with("/env") && !program.starts_with('-') => Some(program.to_owned()),
        [program, ..] => Some(program.to_owned()),
        [] => None,
    }
}

/// The command.
impl Display for Program {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.words.join(" "))
    }
}

#[cfg(test)]
mod tests {
    use super::Program;

    fn parse(command: &str) -> Result<Program, String> {
        Program::parse(command, &|_| false)
    }

    #[test]
    fn files_get_their_whole_path() {
        let words = parse("sh -c 'a b' Cargo.toml nothing.txt src").unwrap().words;
        let file = std::env::current_dir().unwrap().join("Cargo.toml");
        assert_eq!(words, ["sh", "-c", "a b", file.to_str().unwrap(), "nothing.txt", "src"]);
        for command in ["sh -c 'exec python3 node.py'", "sh -c true a.jar:b.jar", "sh run node.py"] {
            assert!(parse(command).is_ok(), "{command}");
        }
    }

    #[test]
    #[cfg(all(target_os = "linux", not(misrule_portable)))]
    fn a_shim_is_left_out_once_it_has_shown_what_it_starts() {
        use std::fs;
        use std::os::unix::fs::PermissionsExt;
        use std::process::Stdio;

        let folder = std::env::temp_dir().join(format!("misrule-shims-{}", std::process::id()));
        let shim = folder.join("shims/cat");
        fs::create_dir_all(shim.parent().unwrap()).unwrap();
        let link = folder.join("cat");
        std::os::unix::fs::symlink("/bin/cat", &link).unwrap();
        fs::write(&shim, format!("#!/bin/sh\nexec '{}' \"$@\"\n", link.display())).unwrap();
        fs::set_permissions(&shim, fs::Permissions::from_mode(0o755)).unwrap();
        let program = parse(&format!("{} -u", shim.display())).unwrap();
        let mut child = program.command(false).stdin(Stdio::piped()).spawn().unwrap();
        while program.resolved.get().is_none() {
            program.resolve_shim(child.id());
        }
        drop(child.stdin.take());
        child.wait().unwrap();
        fs::remove_dir_all(folder).unwrap();
        assert_eq!(program.command(false).get_program(), link);
    }

    #[test]
    fn a_missing_interpreter_is_named() {
        use std::os::unix::fs::PermissionsExt;

        let script = std::env::temp_dir().join(format!("misrule-interpreter-{}", std::process::id()));
        for (line, missing) in [
            ("#!/no/such -u", Some(r#""/no/such""#)),
            ("#! /usr/bin/env no-such", Some(r#""no-such""#)),
            ("#!/bin/sh\r", Some(r#""/bin/sh\r""#)),
            ("#!/usr/bin/env sh", None),
            ("#!/usr/bin/env -S sh -u", None),
            ("no such line", None),
        ] {
            std::fs::write(&script, format!("{line}\n")).unwrap();
            std::fs::set_permissions(&script, std::fs::Permissions::from_mode(0o755)).unwrap();
            let error = parse(script.to_str().unwrap()).err();
            assert_eq!(error.is_some(), missing.is_some(), "{line}: {error:?}");
            assert!(error.zip(missing).is_none_or(|(error, missing)| error.contains(missing)), "{line}");
        }
        std::fs::remove_file(script).unwrap();
    }
}
