//! Reports at paths that the user names, and that each run of a command writes again.

use super::{check_directory_of, rewrite, unwritten, write};
use crate::exit::Error;
use crate::session::Session;
use std::fs::{self, File, Metadata};
use std::io::{self, ErrorKind, Read, Write};
use std::os::fd::AsFd;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// Each kind of report has its mark within this many bytes, after a prolog at most.
const HEAD_BYTES: u64 = 1024;
/// As many links in a row as Linux follows.
const LINKS_MAX: usize = 40;

/// A file that a command writes when its work is done. It replaces only an empty file or an earlier report,
/// and goes through a link, and into a pipe or a device.
pub struct Report(PathBuf);

impl Report {
    /// Checks that a report can be written there. Reports of its kind have `mark` near their start. This
    /// creates no directory yet, since one may be that of `--out`, which must be new.
    ///
    /// # Errors
    /// It is a directory or another kind of file, or the nearest directory above it is not writable.
    pub fn marked(session: &Session<'_>, shown: &Path, mark: &str) -> Result<Self, Error> {
        let path = session.at(shown);
        let problem = |error| unwritten(shown, &error);
        match path.metadata() {
            Ok(file) if file.is_dir() => return Err(problem(ErrorKind::IsADirectory.into())),
            Ok(file) if !file.is_file() || own_stream(&file).is_some() => return Ok(Self(path)),
            Ok(file) if file.len() > 0 && !head(&path).map_err(problem)?.contains(mark) => {
                let text = "it exists, and is no earlier report of misrule; move it, or name another";
                return Err(Error::Usage(format!("output file {}: {text}", shown.display())));
            }
            _ => {}
        }
        let real = behind_links(&path);
        let is_new = |it: &&Path| !it.as_os_str().is_empty() && !it.exists();
        check_directory_of(real.ancestors().take_while(is_new).last().unwrap_or(&real)).map_err(problem)?;
        Ok(Self(path))
    }

    /// Writes the file, and creates its directories.
    ///
    /// # Errors
    /// Writing failed.
    pub fn write(&self, text: &str) -> Result<(), Error> {
        let Self(path) = self;
        let problem = |error| unwritten(path, &error);
        let Ok(file) = path.metadata() else {
            let real = behind_links(path);
            real.parent().map_or(Ok(()), fs::create_dir_all).map_err(problem)?;
            return write(&real, text);
        };
        let mut stream = match own_stream(&file) {
            Some(stream) => stream,
            None if file.is_file() => return rewrite(path, text),
            None => File::options().write(true).open(path).map_err(problem)?,
        };
        stream.write_all(text.as_bytes()).map_err(problem)
    }
}

fn head(path: &Path) -> io::Result<String> {
    let mut bytes = Vec::new();
    File::open(path)?.take(HEAD_BYTES).read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// Where a link leads, even if nothing is there yet.
fn behind_links(path: &Path) -> PathBuf {
    let next = |link: &PathBuf| Some(link.parent()?.join(link.read_link().ok()?));
    std::iter::successors(Some(path.to_owned()), next).take(LINKS_MAX).last().unwrap_or_default()
}

/// Standard output or standard error, if it is this file. `/dev/stdout` may lead to a log that has more.
fn own_stream(file: &Metadata) -> Option<File> {
    let streams = [io::stdout().as_fd().try_clone_to_owned(), io::stderr().as_fd().try_clone_to_owned()];
    let is_same = |other: Metadata| (other.dev(), other.ino()) == (file.dev(), file.ino());
    streams.into_iter().flatten().map(File::from).find(|stream| stream.metadata().is_ok_and(is_same))
}
