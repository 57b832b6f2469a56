//! The progress files of a run directory: `stats.jsonl` has samples over time, and `status.json` the current
//! state.

use crate::migrate::early_run;
use crate::status::{Sample, Status};
use misrule_host::exit::Error;
use misrule_host::files;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// How the campaign went: one [`Sample`] a line.
pub const STATS: &str = "stats.jsonl";
/// The current state: the whole [`Status`].
pub const STATUS: &str = "status.json";

/// Samples are a second apart at first, then this fraction of the elapsed time: about 4,000 lines in a week.
const PART_BETWEEN: f64 = 1.0 / 500.0;
/// Each of the first failures gets a sample of its own, so that charts show when it was found.
const FAILURES_MARKED: u64 = 100;
/// At most this many bytes of a file are read. misrule's own files are much smaller.
const BYTES_MAX: u64 = 16 << 20;

/// Replaces a file, with or without syncs.
type Writer = fn(&Path, &str) -> Result<(), Error>;

/// Writes both files.
#[derive(Debug)]
pub struct Recorder {
    folder: PathBuf,
    /// The last sample in the file.
    last: Option<Sample>,
    /// The time of the status in the file.
    written: Option<f64>,
}

impl Recorder {
    /// Continues the files in this directory, or starts them.
    ///
    /// # Errors
    /// There is a `stats.jsonl` that cannot be read.
    pub fn open(folder: &Path) -> io::Result<Self> {
        let last = match read_samples(folder) {
            Ok(read) => read.samples.last().copied(),
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            Err(error) => return Err(error),
        };
        Ok(Self { folder: folder.to_owned(), last, written: None })
    }

    /// Call it with each status. Writes `status.json` once a second, and a sample when one is due.
    ///
    /// # Errors
    /// A file cannot be written. The next call tries again.
    pub fn record(&mut self, status: &Status) -> io::Result<()> {
        if self.written.is_none_or(|written| (status.seconds - written).abs() >= 1.0) {
            self.write_status(status, files::write_unsynced)?;
        }
        let sample = Sample::from(status);
        if self.is_due(&sample) { self.write_sample(sample) } else { Ok(()) }
    }

    /// Writes how a session ended.
    ///
    /// # Errors
    /// A file cannot be written.
    pub fn end(mut self, status: &Status) -> io::Result<()> {
        self.write_status(status, files::write)?;
        let sample = Sample::from(status);
        if self.last == Some(sample) { Ok(()) } else { self.write_sample(sample) }
    }

    fn is_due(&self, sample: &Sample) -> bool {
        self.last.is_none_or(|last| {
            let passed = sample.seconds - last.seconds;
            let found = last.failures < sample.failures && sample.failures <= FAILURES_MARKED;
            // A campaign that was killed resumes from an earlier moment.
            found || passed < 0.0 || passed >= (sample.seconds * PART_BETWEEN).max(1.0)
        })
    }

    fn write_sample(&mut self, sample: Sample) -> io::Result<()> {
        let path = self.folder.join(STATS);
        append(&path, &serde_json::to_string(&sample)?).map_err(|error| about("write", &path, &error))?;
        self.last = Some(sample);
        Ok(())
    }

    fn write_status(&mut self, status: &Status, write: Writer) -> io::Result<()> {
        let text = serde_json::to_string_pretty(status)? + "\n";
        write(&self.folder.join(STATUS), &text).map_err(|error| io::Error::other(error.to_string()))?;
        self.written = Some(status.seconds);
        Ok(())
    }
}

/// Appends a line. First ends the previous line, if a crash or a full disk has truncated it.
fn append(path: &Path, line: &str) -> io::Result<()> {
    let mut file = OpenOptions::new().read(true).append(true).create(true).open(path)?;
    let mut last = *b"\n";
    if file.seek(SeekFrom::End(0))? > 0 {
        file.seek(SeekFrom::End(-1))?;
        file.read_exact(&mut last)?;
    }
    let end = if last == *b"\n" { "" } else { "\n" };
    file.write_all(format!("{end}{line}\n").as_bytes())
}

/// The content of `stats.jsonl`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Samples {
    /// The samples, ordered by time.
    pub samples: Vec<Sample>,
    /// How many lines were skipped because they could not be parsed.
    pub damaged: usize,
}

/// Reads `stats.jsonl` in a run directory.
///
/// # Errors
/// The file cannot be read. A damaged line is no error.
pub fn read_samples(folder: &Path) -> io::Result<Samples> {
    if let Some((_, samples)) = early_run::progress(folder) {
        return Ok(Samples { samples, damaged: 0 });
    }
    let bytes = read(&folder.join(STATS))?;
    let mut read = Samples::default();
    for line in bytes.split(|byte| *byte == b'\n').filter(|line| !line.is_empty()) {
        let Ok(sample) = serde_json::from_slice::<Sample>(line) else {
            read.damaged += 1;
            continue;
        };
        // A campaign that was killed resumes from an earlier moment. What it did after that moment is lost.
        while read.samples.last().is_some_and(|last| last.seconds >= sample.seconds) {
            read.samples.pop();
        }
        read.samples.push(sample);
    }
    Ok(read)
}

/// Reads `status.json` in a run directory, and returns it with its age. A running campaign writes it each
/// second.
///
/// # Errors
/// The file cannot be read, or is damaged.
pub fn read_status(folder: &Path) -> io::Result<(Status, Duration)> {
    if let Some((status, _)) = early_run::progress(folder) {
        return Ok((status, Duration::ZERO));
    }
    let path = folder.join(STATUS);
    let bytes = read(&path)?;
    let status = serde_json::from_slice(&bytes).map_err(|error| about("read", &path, &error.into()))?;
    let written = fs::metadata(&path).and_then(|data| data.modified());
    let written = written.map_err(|error| about("read", &path, &error))?;
    Ok((status, written.elapsed().unwrap_or_default()))
}

/// Reads a file of a run directory, up to a size that ours never reach.
pub fn read(path: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let read = File::open(path).and_then(|file| file.take(BYTES_MAX).read_to_end(&mut bytes));
    read.map_err(|error| about("read", path, &error))?;
    Ok(bytes)
}

/// Adds the failed action and the path to an I/O error.
pub fn about(what: &str, path: &Path, error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("cannot {what} {}: {error}", path.display()))
}

#[cfg(test)]
mod tests;
