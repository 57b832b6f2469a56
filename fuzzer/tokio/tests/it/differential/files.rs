//! Sequences of calls on a few paths and open files.

use super::show;
use misrule_world::Rng;
use std::fs::{self, File};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::time::Duration;

const CALLS: usize = 80;
const NAMES: [&str; 5] = ["a", "a", "b", "b", "é =%41\\"];

pub(super) fn sequence(seed: u64, _: Duration) -> Vec<String> {
    let root = tempfile::tempdir().unwrap();
    let (mut rng, mut open) = (Rng::new(seed), Vec::new());
    let root = root.path().canonicalize().unwrap();
    let mut call = || match rng.below(2) as usize * open.len() {
        0 => on_path(&mut rng, &root, &mut open),
        count => {
            let at = rng.below(count as u32) as usize;
            format!("{at}: {}", on_file(&mut rng, at, &mut open))
        }
    };
    (0..CALLS).map(|_| call()).collect()
}

fn path(rng: &mut Rng) -> PathBuf {
    let depth = 1 + rng.below(5) / 2;
    let names: Vec<_> = (0..depth).map(|_| NAMES[rng.below(NAMES.len() as u32) as usize]).collect();
    let end = ["/", "/.", "/../a", &format!("/{}", "x".repeat(256))]
        .get(rng.below(40) as usize)
        .map(ToString::to_string);
    (names.join("/") + &end.unwrap_or_default()).into()
}

fn describe(found: &fs::Metadata) -> String {
    if found.is_dir() {
        "directory".to_owned()
    } else {
        format!("{} bytes, {} names", found.len(), found.nlink())
    }
}

fn list(path: &Path) -> io::Result<Vec<String>> {
    let entry = |entry: io::Result<fs::DirEntry>| {
        let entry = entry?;
        Ok(format!(
            "{:?} {} {}",
            entry.file_name().display(),
            entry.file_type()?.is_dir(),
            describe(&entry.metadata()?)
        ))
    };
    let mut entries = fs::read_dir(path)?.map(entry).collect::<io::Result<Vec<_>>>()?;
    entries.sort();
    Ok(entries)
}

fn on_path(rng: &mut Rng, root: &Path, open: &mut Vec<File>) -> String {
    let (name, other) = (path(rng), path(rng));
    let (path, to) = (root.join(&name), root.join(&other));
    let said = match rng.below(20) {
        0..5 => {
            let [reads, writes, creates] = [(); 3].map(|()| rng.chance(3, 4));
            let [appends, truncates, is_new] = [(); 3].map(|()| rng.chance(1, 6));
            let mut options = File::options();
            options
                .read(reads)
                .write(writes)
                .append(appends)
                .create(creates)
                .truncate(truncates)
                .create_new(is_new);
            format!("open {options:?} {}", show(options.open(path).map(|file| open.push(file))))
        }
        5 => format!("open to read {}", show(File::open(path).map(|file| open.push(file)))),
        6..9 => format!("create_dir {}", show(fs::create_dir(path))),
        9 => format!("create_dir_all {}", show(fs::create_dir_all(path))),
        10 => format!("remove_file {}", show(fs::remove_file(path))),
        11 => format!("remove_dir {}", show(fs::remove_dir(path))),
        12 => format!("remove_dir_all {}", show(fs::remove_dir_all(path))),
        13..16 => format!("rename to {:.30} {}", other.display().to_string(), show(fs::rename(path, to))),
        16 => format!("metadata {}", show(fs::metadata(path).map(|found| describe(&found)))),
        17 => format!("read_dir {} {}", show(list(&path)), show(list(root))),
        18 => format!("copy to {} {}", other.display(), show(fs::copy(path, &to).and_then(|_| fs::read(to)))),
        _ => format!(
            "canonicalize {}",
            show(path.canonicalize().map(|path| path.strip_prefix(root).map(Path::to_owned)))
        ),
    };
    format!("{:.30}: {said}", name.display().to_string())
}

fn on_file(rng: &mut Rng, at: usize, open: &mut Vec<File>) -> String {
    let (mut file, place) = (&open[at], u64::from(rng.below(12)));
    let mut bytes = vec![rng.below(9) as u8 + 1; rng.below(6) as usize];
    let is_directory = file.metadata().unwrap().is_dir();
    match rng.below(14) {
        0..3 => format!("write {bytes:?} {}", show(file.write(&bytes))),
        3 => format!("write at {place} {}", show(file.write_at(&bytes, place))),
        4 | 5 => format!("read {} {bytes:?}", show(file.read(&mut bytes))),
        6 => format!("read at {place} {} {bytes:?}", show(file.read_at(&mut bytes, place))),
        // Positions in a directory depend on the file system.
        7 if !is_directory => {
            let by = place.cast_signed() - 6;
            let to =
                [SeekFrom::Start(place), SeekFrom::Current(by), SeekFrom::End(by)][rng.below(3) as usize];
            format!("seek {to:?} {}", show(file.seek(to)))
        }
        8 => format!("set_len {place} {}", show(file.set_len(place))),
        9 => format!("sync {} {}", show(file.sync_data()), show(file.sync_all())),
        10 => match rng.below(3) {
            0 => format!("lock {}", show(file.try_lock().map_err(io::Error::from))),
            1 => format!("lock shared {}", show(file.try_lock_shared().map_err(io::Error::from))),
            _ => format!("unlock {}", show(file.unlock())),
        },
        11 => format!("clone {}", show(file.try_clone().map(|copy| open.push(copy)))),
        12 => format!("close {}", open.remove(at).metadata().is_ok()),
        _ => format!("metadata {}", show(file.metadata().map(|found| describe(&found)))),
    }
}
