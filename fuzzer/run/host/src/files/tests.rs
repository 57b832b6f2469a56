use super::{rename_new, replace, rewrite, write, write_new, write_unsynced};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

/// A new directory that holds `file` with the text `old`.
fn with_file() -> (TempDir, PathBuf) {
    let directory = TempDir::new().unwrap();
    let file = directory.path().join("file");
    fs::write(&file, "old").unwrap();
    (directory, file)
}

fn files(directory: &TempDir) -> usize {
    fs::read_dir(directory).unwrap().count()
}

fn text(path: &Path) -> String {
    fs::read_to_string(path).unwrap()
}

#[test]
#[cfg(unix)]
fn the_data_is_synced_before_the_rename_and_the_directory_after_it() {
    let (_directory, path) = with_file();
    let mut syncs = Vec::new();
    let mut sync = |file: &fs::File| {
        let data = file.metadata()?;
        syncs.push((data.is_file().then_some(data.len()), text(&path)));
        Ok(())
    };
    replace(&path, "newer", &mut sync).unwrap();
    assert_eq!(syncs, [(Some(5), "old".to_owned()), (None, "newer".to_owned())]);
}

#[test]
fn a_failed_sync_keeps_the_old_file_and_leaves_no_other() {
    let (directory, path) = with_file();
    assert!(replace(&path, "new", &mut |_| Err(io::ErrorKind::StorageFull.into())).is_err());
    assert_eq!((text(&path), files(&directory)), ("old".to_owned(), 1));
}

#[test]
fn concurrent_writers_never_mix_their_texts() {
    let (directory, path) = with_file();
    let texts = ["a".repeat(50_000), "b".repeat(10), "c".repeat(9_000)];
    write(&path, &texts[0]).unwrap();
    std::thread::scope(|scope| {
        for own in &texts {
            scope.spawn(|| {
                for _ in 0..100 {
                    write_unsynced(&path, own).unwrap();
                    assert!(texts.contains(&text(&path)));
                }
            });
        }
    });
    assert_eq!(files(&directory), 1);
}

#[test]
fn rewriting_keeps_links_and_permissions() {
    use std::os::unix::fs::{PermissionsExt, symlink};

    let (directory, file) = with_file();
    fs::set_permissions(&file, fs::Permissions::from_mode(0o600)).unwrap();
    let link = directory.path().join("link");
    symlink(&file, &link).unwrap();
    rewrite(&link, "new").unwrap();
    assert!(link.is_symlink());
    assert_eq!(fs::read_to_string(&file).unwrap(), "new");
    assert_eq!(file.metadata().unwrap().permissions().mode() & 0o777, 0o600);
}

#[test]
fn a_new_file_replaces_nothing() {
    let (directory, file) = with_file();
    let [link, empty, full] = ["link", "empty", "full"].map(|name| directory.path().join(name));
    std::os::unix::fs::symlink("nowhere", &link).unwrap();
    assert!(write_new(&file, "new").is_err() && write_new(&link, "new").is_err());
    assert_eq!((text(&file), link.is_symlink(), files(&directory)), ("old".to_owned(), true, 2));
    fs::create_dir(&empty).unwrap();
    fs::create_dir(&full).unwrap();
    write_new(&full.join("file"), "new").unwrap();
    assert_eq!(rename_new(&full, &empty).unwrap_err().kind(), io::ErrorKind::AlreadyExists);
}
