//! The parts of the user's home directory that programs get: installed software, and what settings name. The
//! rest holds passwords, and the configuration and data of real installations.

use crate::program::{Program, has_ending_of_script};
use crate::variables::search_paths;
use misrule_world::programs::search_path;
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Component, Path, PathBuf};
use std::process::Command;
use std::{env, fs, io};

/// Where package and version managers put code. Where one keeps its passwords beside the code, as in
/// `.cargo`, `.gem` and `.m2`, only the code is listed.
#[rustfmt::skip]
const INSTALLED: &[&str] = &[
    ".local/bin", ".local/lib", ".asdf", ".tool-versions", ".nix-profile",
    ".local/share/mise", ".local/state/mise/trusted-configs", ".config/mise/config.toml", ".mise.toml",
    // Python.
    ".pyenv", ".python-version", ".virtualenvs", ".conda/envs", ".local/pipx", ".local/share/pipx",
    ".local/share/virtualenvs", ".local/share/uv/python", ".local/share/uv/tools",
    ".cache/pypoetry/virtualenvs",
    // JavaScript.
    ".nvm", ".volta", ".bun", ".node_modules", ".npm-global", ".local/share/fnm", ".local/share/pnpm",
    ".cache/deno", ".nodenv", ".node-version",
    // Ruby.
    ".rbenv", ".rvm", ".rubies", ".ruby-version", ".gem/ruby", ".local/share/gem/ruby",
    // The JVM.
    ".sdkman", ".jdks", ".jenv", ".m2/repository", ".gradle/caches/modules-2", ".gradle/jdks", ".gitlibs",
    ".ivy2/cache", ".cache/coursier",
    // Others.
    ".rustup", ".cargo/bin", ".dotnet/shared", ".dotnet/host", ".nuget/packages", ".ghcup", ".opam",
    ".luarocks/lib", ".luarocks/share", ".goenv", ".go-version", ".plenv", ".perl-version",
];

/// The names that hold code in a directory that may also hold configuration and data.
#[rustfmt::skip]
const CODE: &[&str] = &[
    "bin", "sbin", "lib", "lib64", "libexec", "node_modules",
    // Of version managers.
    "shims", "version", "versions", "plugins", "installs", "toolchains",
    // Of Ruby.
    "gems", "specifications", "extensions", "bundler", "ruby",
];

/// Keys that belong to the user, even if the home directory is the project.
const KEYS: [&str; 8] =
    [".ssh", ".gnupg", ".aws", ".azure", ".kube", ".docker", ".netrc", ".git-credentials"];

/// The ways in which a shell's command names the home directory. Settings may hold it in JSON.
const SPELLINGS: [&str; 5] = ["~", "$HOME", "${HOME}", "$HOME\"", "$HOME\\\""];

/// What programs see of the real home directory.
#[derive(Clone)]
pub struct Home {
    real: PathBuf,
    /// Paths that exist, from `real`.
    shared: BTreeSet<PathBuf>,
}

fn is_below(path: &Path) -> bool {
    path.components().next().is_some() && path.components().all(|part| matches!(part, Component::Normal(_)))
}

fn is_dotted(name: &OsStr) -> bool {
    name.as_bytes().starts_with(b".")
}

fn entries(directory: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path())
}

fn has_name(path: &Path, names: &[&str]) -> bool {
    names.iter().any(|name| path.ends_with(name))
}

fn is_code(path: &Path) -> bool {
    let is_program = path.metadata().is_ok_and(|it| it.is_file() && it.permissions().mode() & 0o111 != 0);
    is_program
        || has_name(path, CODE)
        || has_ending_of_script(&path.to_string_lossy())
        || path.extension().is_some_and(|ending| ending == "so" || ending == "pm")
        || path.join("__init__.py").exists()
}

impl Home {
    /// `named` is the setting `home`: further paths, separated by commas.
    ///
    /// # Errors
    /// One of them is missing, or not below the home directory.
    pub fn new(named: &str) -> Result<Self, String> {
        let real = PathBuf::from(env::var_os("HOME").unwrap_or_default());
        let mut home = Self { real: real.clone(), shared: BTreeSet::new() };
        for path in INSTALLED {
            home.share(&real.join(path));
        }
        for directory in search_paths() {
            home.share_installation(&directory);
        }
        for given in named.split(',').map(str::trim).filter(|given| !given.is_empty()) {
            let path = Path::new(given.strip_prefix("~/").unwrap_or(given));
            if !is_below(path) {
                return Err(format!("`{given}` must lead below the home directory, as `.config/app` does"));
            }
            if !real.join(path).exists() {
                return Err(format!("the home directory has no `{}`", path.display()));
            }
            home.share(&real.join(path));
        }
        Ok(home)
    }

    /// Adds a path and the file that it leads to, as far as they are below the home directory.
    pub fn share(&mut self, path: &Path) {
        let Some(target) = path.canonicalize().ok().filter(|_| self.real.is_absolute()) else { return };
        let both = [path, &target].into_iter().filter_map(|path| path.strip_prefix(&self.real).ok());
        self.shared.extend(both.filter(|path| is_below(path)).map(PathBuf::from));
    }

    /// Adds a directory of code. Programs in `bin` or `shims` need what was installed with them.
    fn share_installation(&mut self, given: &Path) {
        // The parent of a path with `..` or a link is not always that of the directory.
        for directory in [&given.canonicalize().unwrap_or_default(), given] {
            self.share_code(directory);
            if let Some(prefix) =
                directory.parent().filter(|_| has_name(directory, &["bin", "sbin", "shims"]))
            {
                self.share_code(prefix);
                for name in ["lib", "lib64", "libexec"] {
                    self.share(&prefix.join(name));
                }
            }
        }
    }

    /// Adds a directory, or only its code if it is like `.local` or `.gem`.
    fn share_code(&mut self, directory: &Path) {
        let holds_configuration = |path: &Path| {
            let Ok(rest) = path.strip_prefix(&self.real) else { return false };
            let is_above_code = INSTALLED.iter().any(|it| Path::new(it).starts_with(rest) && rest != *it);
            is_dotted(rest.as_os_str()) && (rest.iter().count() == 1 || is_above_code)
        };
        let Ok(target) = directory.canonicalize() else { return };
        // Its configuration is that of the interpreter.
        let is_runtime = ["pyvenv.cfg", "bin/java"].iter().any(|name| directory.join(name).exists());
        if directory.is_dir()
            && !is_runtime
            && (holds_configuration(directory) || holds_configuration(&target))
        {
            entries(directory).filter(|path| is_code(path)).for_each(|path| self.share(&path));
        } else {
            self.share(directory);
        }
    }

    /// Adds the files that a command names, and the directories of its code.
    pub fn share_program(&mut self, program: &Program) {
        for path in program.files() {
            self.share(path);
        }
        for path in program.code() {
            for path in [path.canonicalize().unwrap_or_default(), path] {
                self.share(&path);
                self.share_installation(path.parent().unwrap_or(&path));
            }
        }
    }

    /// Adds the paths in a text, such as a script, a configuration file or the value of a variable.
    pub fn share_paths_in(&mut self, text: &str) {
        let real = self.real.clone();
        for spelling in SPELLINGS.into_iter().chain([real.to_string_lossy().trim_end_matches('/')]) {
            let start = format!("{spelling}/");
            for (at, _) in text.match_indices(&start) {
                let rest = text[at + start.len()..].trim_start_matches('/');
                let word = rest.split(|c: char| c.is_whitespace() || "\"'\\:,;)*".contains(c)).next();
                // A value that is just a path may have any character.
                for path in word.into_iter().chain((at == 0).then_some(rest)) {
                    self.share(&real.join(path));
                }
            }
        }
    }

    /// Adds the project, with the rest of its repository.
    pub fn share_project(&mut self) {
        let known = search_path();
        let all: Vec<_> =
            known.before.iter().chain(&known.after).cloned().chain(env::current_dir()).collect();
        drop(known);
        for project in all {
            let mut above = project.ancestors().take_while(|it| *it != self.real);
            self.share(above.find(|it| it.join(".git").exists()).unwrap_or(&project));
            // A user may just as well stand there, and name a project elsewhere.
            if project == self.real && project.join("misrule.toml").exists() {
                entries(&project).filter(|path| !has_name(path, &KEYS)).for_each(|path| self.share(&path));
            }
        }
    }

    /// The paths that programs see, from the home directory. None lies inside another.
    pub fn shared(&self) -> impl Iterator<Item = &PathBuf> {
        self.shared.iter().filter(|path| !path.ancestors().skip(1).any(|above| self.shared.contains(above)))
    }

    /// Gives a program on the real machine `place` as its home directory. If that is missing, it is made with
    /// a link to each shared path.
    ///
    /// # Errors
    /// It cannot be made.
    pub fn give(&self, command: &mut Command, place: &Path) -> io::Result<()> {
        if !place.exists() {
            fs::create_dir(place)?;
            for path in self.shared() {
                let link = place.join(path);
                link.parent().map_or(Ok(()), fs::create_dir_all)?;
                symlink(self.real.join(path), link)?;
            }
        }
        // Java ignores `HOME`. It would also name a file in /tmp after its process ID, which nodes of other
        // executions have too.
        let of_java = format!("-XX:-UsePerfData -Duser.home=\"{}\"", place.display());
        command.env("HOME", place).env("JAVA_TOOL_OPTIONS", of_java);
        Ok(())
    }
}
