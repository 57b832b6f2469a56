//! How directories are kept on a disk whose names are flat.
//!
//! Each directory has an id, which is the name that it was made with unless that is taken. A file `log` in
//! the directory `data` is `data/log`. A directory `old` in it is the empty file `data/old/`, or
//! `data/old=ID/` if it has another id. So renaming a directory changes one name, and a crash cannot tear it.
//! The root's id is empty.

use std::fmt::Write;

/// A name on the disk, taken apart.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Entry<'a> {
    /// The id of its directory.
    pub(super) parent: &'a str,
    /// Its name there, escaped.
    pub(super) name: &'a str,
    /// Its own id, if it is a directory.
    pub(super) id: Option<&'a str>,
}

impl<'a> Entry<'a> {
    pub(super) fn parse(whole: &'a str) -> Self {
        let bare = whole.strip_suffix('/');
        let rest = bare.unwrap_or(whole);
        let (parent, last) = rest.split_once('/').unwrap_or(("", rest));
        let (name, id) = last.split_once('=').unwrap_or((last, last));
        Self { parent, name, id: bare.map(|_| id) }
    }

    pub(super) fn print(&self) -> String {
        let Self { parent, name, id } = self;
        let slash = if self.parent.is_empty() { "" } else { "/" };
        match id {
            None => format!("{parent}{slash}{name}"),
            Some(id) if id == name => format!("{parent}{slash}{name}/"),
            Some(id) => format!("{parent}{slash}{name}={id}/"),
        }
    }
}

/// A name as one printable word, without `=`.
pub(super) fn escape(name: &[u8]) -> String {
    let mut word = String::with_capacity(name.len());
    for byte in name {
        if byte.is_ascii_graphic() && !b"%=".contains(byte) {
            word.push(char::from(*byte));
        } else {
            let _ = write!(word, "%{byte:02X}");
        }
    }
    word
}

pub(super) fn unescape(word: &str) -> Vec<u8> {
    let mut parts = word.split('%');
    let mut name = parts.next().unwrap_or_default().as_bytes().to_vec();
    for part in parts {
        let (digits, rest) = part.split_at_checked(2).unwrap_or((part, ""));
        name.extend(u8::from_str_radix(digits, 16).into_iter().chain(rest.bytes()));
    }
    name
}
