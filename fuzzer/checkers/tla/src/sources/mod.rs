//! The source files of a specification. The supervisor reads them once, and passes them to workers and run
//! directories.

mod gather;
mod order;

use crate::error::{Error, Place, Problem, Span};
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::Xxh3;

/// One module or configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct File {
    /// The file name without a directory, such as `Map.tla`.
    pub name: String,
    /// The text, without a byte order mark and with `\n` line endings.
    pub text: String,
    /// Whether it is one of misrule's own modules.
    pub built_in: bool,
}

/// A module, its configuration, and every module that it extends or instantiates.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sources {
    files: Vec<File>,
}

impl Sources {
    /// The index of the module that the user named.
    pub const ROOT: u32 = 0;
    /// The index of the configuration.
    pub const CONFIG: u32 = 1;

    /// The root module, the configuration, then the other modules in the order in which TLC loads them.
    pub fn files(&self) -> &[File] {
        &self.files
    }

    /// A hash of the user's texts. Encoding, line ends, blank lines at the end and the configuration's name
    /// do not count.
    pub fn digest(&self) -> u64 {
        let mut hash = Xxh3::new();
        for text in self.files.iter().filter(|file| !file.built_in).map(|file| file.text.trim_end()) {
            hash.update(&(text.len() as u64).to_le_bytes());
            hash.update(text.as_bytes());
        }
        hash.digest()
    }

    /// The text of a span.
    pub fn text(&self, span: Span) -> &str {
        &self.files[span.file as usize].text[span.start as usize..span.end as usize]
    }

    /// Where a span starts.
    pub fn place(&self, span: Span) -> Place {
        let file = &self.files[span.file as usize];
        let before = &file.text[..span.start as usize];
        let last = before.rsplit('\n').next().unwrap_or_default();
        let line = before.matches('\n').count() + 1;
        let column = last.chars().count() + 1;
        Place { file: file.name.clone(), line: line as u32, column: column as u32 }
    }

    /// The problem with its line and column.
    pub fn locate(&self, problem: &Problem) -> Error {
        Error { kind: problem.kind, place: self.place(problem.span), message: problem.message.clone() }
    }
}
