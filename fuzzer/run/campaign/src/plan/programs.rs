//! Finds the files of a node program, to notice when it changes.
//!
//! These are the code and configuration files that its command names, the code in directories that it names,
//! and the code that a script mentions, as it does in an import or an `exec`. An interpreter on `PATH` is
//! none of them: it may differ between machines.

use crate::plan::Plan;
use misrule_files::commands;
use misrule_host::session::Session;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Read};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use xxhash_rust::xxh3::Xxh3;

/// Endings of files that hold code. Other files near a program may be its logs or data.
const CODE: [&str; 24] = [
    "c", "class", "clj", "cpp", "cs", "dll", "erl", "ex", "exs", "go", "h", "hs", "jar", "java", "js", "lua",
    "mjs", "php", "pl", "pm", "py", "rb", "sh", "ts",
];
/// Endings of configuration files.
const CONFIGURATION: [&str; 7] = ["conf", "edn", "ini", "json", "toml", "yaml", "yml"];
/// Directories that hold results or downloads.
const SKIPPED: [&str; 5] = ["corpus", "node_modules", "runs", "target", "venv"];
/// Larger files are not searched for names.
const SCRIPT_BYTES_MAX: u64 = 1 << 20;
/// The search ends after this many files and directories.
const PATHS_MAX: usize = 10_000;

/// A hash of a file's content.
pub(crate) fn hash(path: &Path) -> io::Result<u64> {
    let mut file = File::open(path)?;
    let mut hasher = Xxh3::new();
    let mut buffer = vec![0; 1 << 16];
    loop {
        match file.read(&mut buffer)? {
            0 => return Ok(hasher.digest()),
            length => hasher.update(&buffer[..length]),
        }
    }
}

/// The [`files`] of a campaign's nodes.
pub(crate) fn of_nodes(session: &Session<'_>, plan: &Plan<'_>) -> BTreeMap<String, u64> {
    let mut out = io::sink();
    let mut err = io::sink();
    let folder = session.at(plan.options.project());
    let in_project = Session { folder, ..Session::silent(&[], &mut out, &mut err) };
    files(&in_project, &commands::of(plan.target, &plan.options.set))
}

/// The hash of each file of these commands, by its path as the command would name it.
fn files(session: &Session<'_>, commands: &[&str]) -> BTreeMap<String, u64> {
    let mut open: Vec<PathBuf> = commands.iter().flat_map(|text| in_setting(session, text)).collect();
    let mut seen = BTreeSet::new();
    let mut hashes = BTreeMap::new();
    while let Some(path) = open.pop().filter(|_| seen.len() < PATHS_MAX) {
        let Ok(real) = session.at(&path).canonicalize() else { continue };
        if !seen.insert(real.clone()) {
            continue;
        }
        if real.is_dir() {
            open.extend(code_in(session, &path));
        } else if real.is_file() {
            hashes.extend(hash(&real).map(|hash| (path.display().to_string(), hash)));
            open.extend(mentioned(session, &path));
        }
    }
    hashes
}

/// The paths in a setting, which is a command or a table, such as that of a server's roles.
fn in_setting(session: &Session<'_>, text: &str) -> Vec<PathBuf> {
    let Ok(table @ (Value::Object(_) | Value::Array(_))) = serde_json::from_str(text) else {
        return named(session, text);
    };
    let mut paths = Vec::new();
    let mut open = vec![table];
    while let Some(value) = open.pop() {
        match value {
            Value::String(text) => paths.extend(named(session, &text)),
            Value::Array(values) => open.extend(values),
            Value::Object(fields) => open.extend(fields.into_values()),
            _ => {}
        }
    }
    // Tables also hold variables and mount points, which may name a directory such as `/tmp`.
    paths.retain(|path| path.is_relative() || path.is_file());
    paths
}

/// The paths in a command, also inside an argument such as that of `sh -c` or a class path.
fn named(session: &Session<'_>, command: &str) -> Vec<PathBuf> {
    let words = shlex::split(command).unwrap_or_default();
    let Some((program, arguments)) = words.split_first() else { return Vec::new() };
    let parts = arguments
        .iter()
        .flat_map(|word| [word.as_str()].into_iter().chain(word.split([' ', ':', '=', ';', '"', '\''])));
    // A directory that is named without a slash may be a subcommand.
    let is_path = |word: &&str| {
        let path = session.at(Path::new(word));
        // Any other file may be a log, which changes by itself. The first argument is a script, whatever its
        // name.
        let is_input = is_code(&path)
            || has_ending(&path, &CONFIGURATION)
            || arguments.first().is_some_and(|first| first == word);
        (path.is_file() && is_input)
            || (path.is_dir() && *word != "/" && (word.contains('/') || *word == "."))
    };
    let mut paths: Vec<PathBuf> = parts.filter(is_path).map(PathBuf::from).collect();
    let is_interpreted = paths.iter().any(|path| is_code(&session.at(path)));
    let is_template = arguments.is_empty() && !program.is_empty() && session.at(Path::new(program)).is_dir();
    if program.contains('/') || is_template {
        paths.push(program.into());
    } else if !is_interpreted {
        let places = std::env::var_os("PATH").unwrap_or_default();
        paths.extend(
            std::env::split_paths(&places).map(|place| place.join(program)).find(|path| path.is_file()),
        );
        // `python3 -m node` and `java Node` name no file.
        let is_named = |path: &PathBuf| {
            arguments.iter().any(|word| Some(word.split('.').next().unwrap_or(word)) == stem(path))
        };
        paths.extend(code_in(session, Path::new("")).into_iter().filter(is_named));
    }
    paths
}

pub(crate) fn is_code(path: &Path) -> bool {
    let is_executable =
        || path.metadata().is_ok_and(|found| found.is_dir() || found.permissions().mode() & 0o111 != 0);
    if path.extension().is_some() {
        has_ending(path, &CODE) || (path.is_file() && is_executable())
    } else {
        is_executable()
    }
}

pub(crate) fn has_ending(path: &Path, endings: &[&str]) -> bool {
    path.extension().is_some_and(|ending| endings.iter().any(|known| ending == *known))
}

/// Whether a file is a program of the system: it is in a directory of `PATH`, or below `/usr`.
fn is_of_system(path: &Path) -> bool {
    let places = std::env::var_os("PATH").unwrap_or_default();
    path.starts_with("/usr")
        || path.starts_with("/bin")
        || std::env::split_paths(&places).any(|place| path.parent() == Some(&place))
}

fn stem(path: &Path) -> Option<&str> {
    path.file_stem()?.to_str()
}

/// The code files and the directories directly in a directory, sorted.
fn code_in(session: &Session<'_>, directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(session.at(&Path::new(".").join(directory))).into_iter().flatten().flatten();
    let names = entries.filter_map(|entry| entry.file_name().into_string().ok());
    let names = names.filter(|name| !name.starts_with('.') && !SKIPPED.contains(&name.as_str()));
    let mut paths: Vec<PathBuf> =
        names.map(|name| directory.join(name)).filter(|path| is_code(&session.at(path))).collect();
    paths.sort();
    paths
}

/// The code files that a script mentions: by stem if they are beside the script, or else by path. System
/// scripts are not read, because all of the system's programs are beside them.
fn mentioned(session: &Session<'_>, script: &Path) -> Vec<PathBuf> {
    let path = session.at(script);
    let directory = script.parent().unwrap_or(Path::new(""));
    let is_small = path.metadata().is_ok_and(|found| found.len() <= SCRIPT_BYTES_MAX);
    let text = if is_small && !is_of_system(script) {
        fs::read_to_string(path).unwrap_or_default()
    } else {
        String::new()
    };
    let words: BTreeSet<&str> = text.split(|c: char| !c.is_alphanumeric() && c != '_' && c != '-').collect();
    let mut beside = code_in(session, directory);
    beside.retain(|path| stem(path).is_some_and(|stem| words.contains(stem)));
    // A path may begin with a variable, so each of its tails is tried: from the script's directory, and from
    // ours.
    let paths =
        text.split(|c: char| !c.is_alphanumeric() && !"/._-+".contains(c)).filter(|word| word.contains('/'));
    for word in paths.collect::<BTreeSet<_>>() {
        let tails = [word].into_iter().chain(word.match_indices('/').map(|(at, _)| &word[at + 1..]));
        let mut places = tails.flat_map(|tail| [directory.join(tail), PathBuf::from(tail)]);
        let found = places.find(|path| session.at(path).is_file());
        beside.extend(found.filter(|path| is_code(&session.at(path)) && !is_of_system(path)));
    }
    beside
}
