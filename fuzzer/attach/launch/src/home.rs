//! The parts of the user's home directory that programs get: installed software, and what settings name. The
//! rest holds passwords, and the configuration and data of real installations.

use crate::program::Program;
use crate::variables::search_paths;
use misrule_world::programs::search_path;
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::symlink;
use std::path::{Component, Path, PathBuf};
use std::process::Command;
use std::{env, fs, io};

/// Where package and version managers put code. Where one keeps its passwords beside the code, as in
/// `.cargo`, `.gem` and `.m2`, only the code is listed.
#[rustfmt::skip]
const INSTALLED: &[&str] = &[
    ".local/bin", ".local/lib", ".asdf", ".tool-versions", ".local/share/mise", ".nix-profile",
    // Python.
    ".pyenv", ".python-version", ".virtualenvs", ".conda/envs", ".local/pipx", ".local/share/pipx",
    ".local/share/virtualenvs", ".local/share/uv/python", ".local/share/uv/tools",
    ".cache/pypoetry/virtualenvs",
    // JavaScript.
    ".nvm", ".volta", ".bun", ".node_modules", ".npm-global", ".local/share/fnm", ".local/share/pnpm",
    ".cache/deno",
    // Ruby.
    ".rbenv", ".rvm", ".rubies", ".ruby-version", ".gem/ruby", ".local/share/gem/ruby",
    // The JVM.
    ".sdkman", ".jdks", ".jenv", ".m2/repository", ".gradle/caches/modules-2", ".gradle/jdks", ".gitlibs",
    ".ivy2/cache", ".cache/coursier",
    // Others.
    ".rustup", ".cargo/bin", ".dotnet/shared", ".dotnet/host", ".nuget/packages", ".ghcup", ".opam",
    ".luarocks/lib", ".luarocks/share",
];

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

    /// Adds a directory of code. Programs in `bin` need what was installed with them.
    fn share_installation(&mut self, directory: &Path) {
        self.share(directory);
        let is_bin = directory.ends_with("bin") || directory.ends_with("sbin");
        let Some(prefix) = directory.parent().filter(|_| is_bin) else { return };
        let holds_configuration = prefix.parent() == Some(&self.real)
            && prefix.file_name().is_some_and(is_dotted)
            && !prefix.join("pyvenv.cfg").exists();
        if !holds_configuration {
            self.share(prefix);
        }
        for name in ["lib", "lib64", "libexec"] {
            self.share(&prefix.join(name));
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

    /// Adds the absolute paths in a text, such as a script or a configuration file.
    pub fn share_paths_in(&mut self, text: &str) {
        let start = format!("{}/", self.real.to_string_lossy().trim_end_matches('/'));
        for (at, _) in text.match_indices(&start) {
            let path = text[at..].split(|c: char| c.is_whitespace() || "\"'\\:,;)*".contains(c)).next();
            self.share(Path::new(path.unwrap_or_default()));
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
            if project == self.real {
                let entries = fs::read_dir(&project).into_iter().flatten().flatten();
                entries.filter(|it| !is_dotted(&it.file_name())).for_each(|it| self.share(&it.path()));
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
