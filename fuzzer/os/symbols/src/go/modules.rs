//! Tells a Go program's own packages from libraries.
//!
//! Projects split themselves into modules, such as `go.etcd.io/etcd/server` and `go.etcd.io/raft`. So a
//! package is the program's own if it has the same publisher as the main package.

use super::names;
use super::pclntab::Row;
use crate::elf::Elf;
use crate::function::Origin;

/// On these hosts, the next element of a path names the publisher.
const SHARED_HOSTS: [&str; 7] =
    ["github.com", "gitlab.com", "bitbucket.org", "codeberg.org", "gitee.com", "git.sr.ht", "gopkg.in"];

fn publisher(path: &str) -> &str {
    let mut ends = path.match_indices('/').map(|(end, _)| &path[..end]);
    ends.find(|start| !SHARED_HOSTS.contains(start)).unwrap_or(path)
}

/// Whether an account on a shared host has the name of a domain, as `github.com/temporalio` has that of
/// `go.temporal.io`. A publisher often uses both.
fn is_named_after(account: &str, domain: &str) -> bool {
    let Some((_, name)) = account.split_once('/') else { return false };
    let letters = |text: &str| text.replace('-', "").to_ascii_lowercase();
    match domain.rsplit('.').collect::<Vec<_>>()[..] {
        [top, own, ..] if !domain.contains('/') => {
            [letters(own), letters(own) + top].contains(&letters(name))
        }
        _ => false,
    }
}

/// The text that `go version -m` prints, amid other bytes.
fn build_info<'a>(elf: &Elf<'a>) -> Option<&'a [u8]> {
    const FLAGS: usize = 15;
    const IS_INLINE: u8 = 2;
    const MODULES_WORD: u64 = 3;
    let section = elf.section(".go.buildinfo")?;
    if section.get(FLAGS)? & IS_INLINE != 0 {
        return Some(section);
    }
    // Before Go 1.18, the section points to a string.
    let string = elf.word(elf.address_of(".go.buildinfo")?, MODULES_WORD)?;
    elf.bytes_at(elf.word(string, 0)?)?.get(..elf.word(string, 1)? as usize)
}

/// In a GOPATH, the directory of `main.main` ends in its import path. Elsewhere, look for a package whose
/// source lies beside or below that directory.
fn main_path_by_files(rows: &[Row<'_>]) -> Option<String> {
    let (directory, _) = rows.iter().find(|row| row.name == "main.main")?.file.rsplit_once('/')?;
    let mut paths = directory.match_indices("/src/").map(|(at, found)| &directory[at + found.len()..]);
    if let Some(path) = paths.find(|path| publisher(path).contains('.')) {
        return Some(path.to_owned());
    }
    let root = directory.split("/cmd/").next()?;
    let near = rows.iter().filter(|row| row.file.starts_with(root) && !row.file.contains("/vendor/"));
    let packages = near.filter(|row| !row.file.contains('@')).map(|row| names::package(row.name));
    packages.rev().find(|package| publisher(package).contains('.'))
}

pub(super) struct Modules {
    main: String,
    /// The dependencies that look like the standard library, because their paths name no host.
    local: Vec<String>,
}

impl Modules {
    pub(super) fn of(elf: &Elf<'_>, rows: &[Row<'_>]) -> Self {
        let info = String::from_utf8_lossy(build_info(elf).unwrap_or_default());
        let values = |key| info.split(key).skip(1).filter_map(|rest: &str| rest.split(['\t', '\n']).next());
        let main = values("\nmod\t").chain(values("path\t")).find(|it| *it != "command-line-arguments");
        let main = main.map(str::to_owned).or_else(|| main_path_by_files(rows));
        let local = values("\ndep\t").map(publisher).filter(|it| !it.contains('.'));
        Self {
            main: publisher(main.as_deref().unwrap_or("main")).to_owned(),
            local: local.map(str::to_owned).collect(),
        }
    }

    pub(super) fn origin(&self, package: &str) -> Origin {
        let publisher = publisher(package);
        let is_alias = is_named_after(&self.main, publisher) || is_named_after(publisher, &self.main);
        if package == "main"
            || publisher == self.main
            || is_alias
            || self.local.iter().any(|it| it == publisher)
        {
            Origin::Own
        } else if publisher.contains('.') {
            Origin::Library
        } else {
            Origin::Runtime
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Modules, Origin};

    #[test]
    fn a_publisher_may_use_an_account_and_a_domain() {
        let origin = |main: &str, package| Modules { main: main.into(), local: Vec::new() }.origin(package);
        assert_eq!(origin("github.com/temporalio", "go.temporal.io/server/history"), Origin::Own);
        assert_eq!(origin("go.etcd.io", "github.com/etcd-io/gofail"), Origin::Own);
        assert_eq!(origin("github.com/example", "example.org/server"), Origin::Own);
        assert_eq!(origin("github.com/temporalio", "go.uber.org/zap"), Origin::Library);
        assert_eq!(origin("github.com/github", "github.com/other/module"), Origin::Library);
    }
}
