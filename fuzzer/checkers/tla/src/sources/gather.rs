//! Finds the modules that a root module needs.

use super::{File, Sources};
use crate::config::Config;
use crate::error::{Error, ErrorKind, Fallible, Span};
use crate::library;
use crate::syntax::{self, MAX_MODULES, Name, Need, Parsed};
use std::collections::BTreeMap;

/// The maximum total size of the user's files.
const MAX_BYTES: usize = 4 << 20;

/// The modules after the first in the root's file, by name. As in TLC, they stand in for missing files.
type Further = BTreeMap<String, Fallible<Parsed>>;

impl Sources {
    /// Reads a module and a configuration, each given by the name of its file and its bytes, and all modules
    /// that the module needs. `read("M.tla")` returns the bytes of that file beside the root module, or
    /// `None` if there is none.
    ///
    /// A file wins over a built-in module of its name, except for `Naturals`, `Integers`, `Sequences`,
    /// `FiniteSets`, `Bags`, `TLC` and `Misrule`.
    ///
    /// # Errors
    /// A file does not parse or cannot be read; a module is missing, needs itself, or is not named like its
    /// file; or there are more than 256 modules or 4 MiB.
    pub fn gather(
        root: (&str, &[u8]),
        config: (&str, &[u8]),
        read: impl FnMut(&str) -> Result<Option<Vec<u8>>, String>,
    ) -> Result<Self, Error> {
        let mut gathering =
            Gathering { files: Vec::new(), bytes: 0, modules: Vec::new(), index: BTreeMap::new() };
        let result = gathering.run(root, config, read);
        let sources = Self { files: gathering.files };
        match result {
            Ok(()) => Ok(sources),
            Err(problem) => Err(sources.locate(&problem)),
        }
    }

    /// The tree of each file, with an empty one at [`Self::CONFIG`], and the configuration. No two outermost
    /// modules have the same name: a further module of a file is left out unless it is needed.
    ///
    /// # Errors
    /// A syntax error, which sources from [`Self::gather`] do not have.
    pub fn parse(&self) -> Fallible<(Vec<Parsed>, Config)> {
        let mut trees = Vec::new();
        let mut needs = Vec::<Need>::new();
        let mut config = Config::default();
        let mut further = Further::new();
        for (index, file) in (0..).zip(&self.files) {
            if index == Self::CONFIG {
                config = Config::parse(&file.text, index)?;
                trees.push(Parsed::default());
                continue;
            }
            let parsed = parse_file(file, index, &mut further)?;
            further.remove(&parsed.modules[0].name.text);
            needs.extend_from_slice(&parsed.needs);
            trees.push(parsed);
        }
        let mut used = Vec::new();
        while let Some(need) = needs.pop() {
            if let Some(parsed) = further.remove(&need.module.text).transpose()? {
                needs.extend_from_slice(&parsed.needs);
                used.push(parsed);
            }
        }
        if !used.is_empty() {
            used.sort_by_key(|parsed| parsed.modules[0].name.span);
            let root = trees.remove(0);
            trees.insert(0, syntax::join(root, used.into_iter()));
        }
        Ok((trees, config))
    }
}

/// The file's own module. Fills `further` if it is the root.
fn parse_file(file: &File, index: u32, further: &mut Further) -> Fallible<Parsed> {
    let (parsed, rest) = syntax::parse_each(&file.text, index)?;
    let name = &parsed.modules[0].name;
    if file.name.rsplit_once('.').map_or(file.name.as_str(), |(stem, _)| stem) != name.text {
        let message = format!("the module `{0}` must be in a file named {0}.tla", name.text);
        return Err(ErrorKind::Name.at(name.span, message));
    }
    if index == Sources::ROOT {
        for (name, module) in rest {
            further.entry(name.text).or_insert(module);
        }
    }
    Ok(parsed)
}

struct Gathering {
    files: Vec<File>,
    bytes: usize,
    /// The dependencies of each module, starting with the root.
    modules: Vec<Vec<Need>>,
    /// Each module's index in `modules`, by name.
    index: BTreeMap<String, usize>,
}

impl Gathering {
    fn run(
        &mut self,
        root: (&str, &[u8]),
        config: (&str, &[u8]),
        mut read: impl FnMut(&str) -> Result<Option<Vec<u8>>, String>,
    ) -> Fallible<()> {
        let mut further = Further::new();
        self.add_file(root.0, root.1)?;
        self.add_file(config.0, config.1)?;
        self.add_module(parse_file(&self.files[0], Sources::ROOT, &mut further)?)?;
        Config::parse(&self.files[1].text, Sources::CONFIG)?;
        while let Some(module) = self.next_missing() {
            let name = format!("{}.tla", module.text);
            let bytes = if library::is_fixed(&module.text) { Ok(None) } else { read(&name) };
            let bytes =
                bytes.map_err(|why| ErrorKind::Name.at(module.span, format!("cannot read {name}: {why}")))?;
            if let Some(bytes) = bytes {
                self.add_file(&name, &bytes)?;
            } else if let Some(found) =
                further.remove(&module.text).filter(|_| !library::is_fixed(&module.text))
            {
                self.add_module(found?)?;
                continue;
            } else if let Some(text) = library::text(&module.text) {
                self.files.push(File { name, text: text.to_owned(), built_in: true });
            } else {
                let text = &module.text;
                let root = &self.files[0].name;
                let message =
                    format!("the module `{text}` is not built in, and there is no {name} beside {root}");
                return Err(ErrorKind::Name.at(module.span, message));
            }
            let last = self.files.len() - 1;
            self.add_module(parse_file(&self.files[last], last as u32, &mut further)?)?;
        }
        self.refuse_cycles(0, &mut Vec::new(), &mut vec![false; self.modules.len()])
    }

    fn add_file(&mut self, path: &str, bytes: &[u8]) -> Fallible<()> {
        let name = path.rsplit('/').next().unwrap_or(path).to_owned();
        let span = Span { file: self.files.len() as u32, start: 0, end: 0 };
        self.bytes += bytes.len();
        let fits = self.bytes <= MAX_BYTES;
        self.files.push(File {
            name,
            text: if fits { with_plain_line_ends(bytes) } else { String::new() },
            built_in: false,
        });
        if fits {
            return Ok(());
        }
        Err(ErrorKind::Limit
            .at(span, format!("with this file the specification has more than {} MiB", MAX_BYTES >> 20)))
    }

    fn add_module(&mut self, Parsed { modules, mut needs, .. }: Parsed) -> Fallible<()> {
        let name = &modules[0].name;
        if self.modules.len() == MAX_MODULES {
            return Err(ErrorKind::Limit
                .at(name.span, format!("the specification has more than {MAX_MODULES} modules")));
        }
        let mut seen = std::collections::BTreeSet::new();
        needs.retain(|need| seen.insert((need.module.text.clone(), need.extends)));
        self.index.insert(name.text.clone(), self.modules.len());
        self.modules.push(needs);
        Ok(())
    }

    /// The module that SANY would load next. Extended modules come before instantiated ones.
    fn next_missing(&self) -> Option<Name> {
        let search = |extends| self.missing(0, extends, &mut vec![false; self.modules.len()]);
        search(true).or_else(|| search(false)).cloned()
    }

    /// The first missing dependency. Direct dependencies of `module` come before indirect ones.
    fn missing(&self, module: usize, extends: bool, seen: &mut [bool]) -> Option<&Name> {
        if std::mem::replace(&mut seen[module], true) {
            return None;
        }
        let needs = &self.modules[module];
        let own =
            needs.iter().find(|need| need.extends == extends && !self.index.contains_key(&need.module.text));
        own.map(|need| &need.module).or_else(|| {
            needs.iter().find_map(|need| self.missing(*self.index.get(&need.module.text)?, extends, seen))
        })
    }

    /// `path` leads from the root to `module`.
    fn refuse_cycles(&self, module: usize, path: &mut Vec<usize>, done: &mut [bool]) -> Fallible<()> {
        path.push(module);
        for need in &self.modules[module] {
            let next = self.index[&need.module.text];
            if let Some(first) = path.iter().position(|&earlier| earlier == next) {
                let name = |module| {
                    self.index.iter().find(|(_, index)| *index == module).map(|(name, _)| name.as_str())
                };
                let cycle: Vec<_> = path[first..].iter().chain([&next]).filter_map(name).collect();
                let message =
                    format!("the module `{}` needs itself: {}", need.module.text, cycle.join(" -> "));
                return Err(ErrorKind::Name.at(need.module.span, message));
            }
            if !done[next] {
                self.refuse_cycles(next, path, done)?;
            }
        }
        path.pop();
        done[module] = true;
        Ok(())
    }
}

/// Normalizes line endings, so that the digest does not depend on them. The caller has already converted the
/// file to UTF-8.
fn with_plain_line_ends(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).replace("\r\n", "\n").replace('\r', "\n")
}
