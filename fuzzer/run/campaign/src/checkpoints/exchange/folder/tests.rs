use super::*;
use crate::checkpoints::exchange::suite::{behaves, scratch};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::process::Command;
use xxhash_rust::xxh3::xxh3_64_with_seed;

#[test]
fn a_folder_behaves() {
    let scratch = scratch();
    behaves(&mut Folder::open(&scratch.path().join("made/when/missing")).unwrap());
}

#[test]
fn one_process_uses_a_folder_and_the_next_finds_its_values() {
    let scratch = scratch();
    let mut first = Folder::open(scratch.path()).unwrap();
    first.put("results-1", "0", b"kept").unwrap();
    let Err(error) = Folder::open(scratch.path()) else { panic!("two have it") };
    let wanted = format!("is in use by another misrule (process {})", std::process::id());
    assert!(error.text.contains(&wanted), "{error}");
    drop(first);
    assert_eq!(Folder::open(scratch.path()).unwrap().get("results-1", "0"), Ok(Some(b"kept".to_vec())));
}

#[test]
fn what_a_killed_process_left_behind_is_removed_and_harms_no_value() {
    let scratch = scratch();
    let mut folder = Folder::open(scratch.path()).unwrap();
    folder.put("results-1", "0", b"kept").unwrap();
    drop(folder);
    // Killed between giving the value its name and taking the temporary one away, and while it removed a
    // group.
    let unfinished = scratch.path().join(UNFINISHED);
    fs::hard_link(scratch.path().join("results-1/0"), unfinished.join("value")).unwrap();
    fs::create_dir(unfinished.join("results-0")).unwrap();
    fs::write(unfinished.join("results-0/3"), "rest").unwrap();
    let mut folder = Folder::open(scratch.path()).unwrap();
    assert!(!unfinished.exists());
    assert_eq!(folder.put("results-1", "1", b"new"), Ok(Put::First));
    assert_eq!(folder.get("results-1", "0"), Ok(Some(b"kept".to_vec())));
}

#[test]
fn a_file_in_the_place_of_a_group_is_moved_away() {
    let scratch = scratch();
    let mut folder = Folder::open(scratch.path()).unwrap();
    for group in ["listed", "read"] {
        fs::write(scratch.path().join(group), "foreign").unwrap();
    }
    assert!(folder.names("listed").unwrap_err().text.contains("listed is damaged"));
    assert!(folder.get("read", "0").unwrap_err().text.contains("read is damaged"));
    for group in ["listed", "read"] {
        assert_eq!(folder.put(group, "0", b"value"), Ok(Put::First));
        assert_eq!(fs::read(scratch.path().join(group).with_extension("damaged-1")).unwrap(), b"foreign");
    }
}

/// Damages a file in one of several ways.
fn damage(path: &Path, dice: u64) {
    let mut bytes = fs::read(path).unwrap();
    let at = (dice >> 8) as usize % bytes.len();
    match dice % 10 {
        0 => bytes.truncate(at),
        1 | 2 => bytes[at] ^= 1 << (dice >> 61),
        // A bit of the header.
        3 | 4 => bytes[at % 24] ^= 1 << (dice >> 61),
        5 => bytes.iter_mut().for_each(|byte| *byte = xxh3_64_with_seed(&[*byte], dice) as u8),
        6 => bytes.extend_from_slice(&dice.to_le_bytes()),
        7 => {
            fs::remove_file(path).unwrap();
            fs::create_dir(path).unwrap();
            return fs::write(path.join("inside"), "foreign").unwrap();
        }
        8 => {
            fs::remove_file(path).unwrap();
            return symlink("nowhere", path).unwrap();
        }
        // An administrator can still read it.
        _ => return fs::set_permissions(path, fs::Permissions::from_mode(0o000)).unwrap(),
    }
    fs::write(path, bytes).unwrap();
}

#[test]
fn damaged_files_are_named_and_can_be_put_again() {
    let scratch = scratch();
    let mut folder = Folder::open(scratch.path()).unwrap();
    let mut named = 0;
    for number in 0..1_000_u64 {
        let dice = xxh3_64_with_seed(b"damage", number);
        let value = vec![number as u8; (dice >> 32) as usize % 2_000];
        let name = (number % 20).to_string();
        let path = scratch.path().join("results-1").join(&name);
        let _ = fs::remove_file(&path);
        assert_eq!(folder.put("results-1", &name, &value), Ok(Put::First));
        damage(&path, dice);
        assert!(folder.names("results-1").unwrap().contains(&name));
        // Every third is put again without being read before.
        if number % 3 != 0 {
            match folder.get("results-1", &name) {
                Ok(read) => assert_eq!(read.as_ref(), Some(&value), "{dice}"),
                Err(error) => {
                    named += 1;
                    assert!(error.text.contains(path.to_str().unwrap()), "{error}");
                    assert!(error.text.contains("it is computed again"), "{error}");
                }
            }
        }
        assert_ne!(folder.put("results-1", &name, &value), Ok(Put::Different), "{dice}");
        assert_eq!(folder.get("results-1", &name), Ok(Some(value)), "{dice}");
    }
    assert!(named > 500, "{named}");
}

/// A file that may not grow fails as on a full disk. The limit holds for a whole process, so this test runs
/// in another one.
#[test]
fn a_full_disk_loses_nothing() {
    const FOLDER: &str = "MISRULE_TEST_FULL_DISK";
    let Some(path) = std::env::var_os(FOLDER) else {
        let scratch = scratch();
        let test = concat!(module_path!(), "::a_full_disk_loses_nothing").split_once("::").unwrap().1;
        let limited = Command::new("sh")
            .args(["-c", "trap '' XFSZ; ulimit -f 16; exec \"$0\" --exact \"$1\""])
            .arg(std::env::current_exe().unwrap())
            .arg(test)
            .env(FOLDER, scratch.path())
            .output()
            .unwrap();
        let output = String::from_utf8_lossy(&limited.stdout);
        return assert!(limited.status.success() && output.contains("1 passed"), "{output}");
    };
    let mut folder = Folder::open(Path::new(&path)).unwrap();
    assert_eq!(folder.put("results-1", "0", b"small"), Ok(Put::First));
    let error = folder.put("results-1", "1", &vec![1; 100_000]).unwrap_err();
    assert!(error.text.starts_with("cannot write ") && error.text.contains("results-1/1: "), "{error}");
    assert_eq!(folder.get("results-1", "1"), Ok(None));
    assert_eq!(folder.put("results-1", "1", b"smaller"), Ok(Put::First), "nothing is in the way");
    assert_eq!(folder.get("results-1", "0"), Ok(Some(b"small".to_vec())));
}
