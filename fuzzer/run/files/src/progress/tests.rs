//! What is written is read again, whatever happened to the file in between.

use super::{Recorder, STATS, STATUS, read_samples, read_status};
use crate::status::{FailureStatus, Sample, Status};
use std::fs;
use std::path::PathBuf;
use tempfile::TempDir;

fn status(seconds: u32) -> Status {
    Status { seconds: f64::from(seconds), executions: 100 * u64::from(seconds), ..Status::default() }
}

/// The whole seconds of all samples in the directory, and the number of damaged lines.
#[expect(clippy::cast_sign_loss, reason = "time does not go back here")]
fn read(folder: &TempDir) -> (Vec<u32>, usize) {
    let read = read_samples(folder.path()).unwrap();
    (read.samples.iter().map(|sample| sample.seconds as u32).collect(), read.damaged)
}

#[test]
fn a_week_fits_into_two_megabytes() {
    let mut recorder = Recorder { folder: PathBuf::new(), last: None, written: None };
    let mut bytes = 0;
    let big = u64::MAX;
    let mut samples = 0;
    for second in 0..7 * 86_400_u32 {
        // The longest line that there is, and a failure every minute.
        let failures = u64::from(second / 60);
        let seconds = f64::from(second) + 0.1;
        let sample = Sample {
            seconds,
            executions: big,
            steps: big,
            cells: big,
            failures,
            workers: big,
            restarts: big,
            generations: u32::MAX,
        };
        if recorder.is_due(&sample) {
            recorder.last = Some(sample);
            bytes += serde_json::to_string(&sample).unwrap().len() + 1;
            samples += 1;
        }
    }
    assert!(bytes < 2_000_000 && (2_000..5_000).contains(&samples), "{bytes} bytes, {samples} samples");
}

#[test]
fn a_resumed_campaign_goes_on_with_its_file() {
    let folder = TempDir::new().unwrap();
    for seconds in [0..5, 5..9] {
        let mut recorder = Recorder::open(folder.path()).unwrap();
        for second in seconds.clone() {
            recorder.record(&status(second)).unwrap();
            recorder.record(&status(second)).unwrap();
        }
        recorder.end(&status(seconds.end - 1)).unwrap();
    }
    assert_eq!(read(&folder), ((0..9).collect(), 0));
    // Killed, and back at an earlier generation: what came after it did not happen.
    Recorder::open(folder.path()).unwrap().record(&status(6)).unwrap();
    assert_eq!(read(&folder), ((0..7).collect(), 0));
    assert_eq!(read_status(folder.path()).unwrap().0, status(6));
}

#[test]
fn each_failure_has_a_sample() {
    let folder = TempDir::new().unwrap();
    let mut recorder = Recorder::open(folder.path()).unwrap();
    let mut status = status(1_000_000);
    for tenth in 0..5 {
        status.seconds += 0.1;
        status.failures.push(FailureStatus { known: tenth >= 3, ..FailureStatus::default() });
        recorder.record(&status).unwrap();
    }
    let failures: Vec<u64> =
        read_samples(folder.path()).unwrap().samples.iter().map(|sample| sample.failures).collect();
    assert_eq!(failures, [1, 2, 3]);
}

#[test]
fn damaged_lines_are_skipped_and_counted() {
    let folder = TempDir::new().unwrap();
    let mut recorder = Recorder::open(folder.path()).unwrap();
    for second in 0..3 {
        recorder.record(&status(second)).unwrap();
    }
    let path = folder.path().join(STATS);
    let whole = fs::read(&path).unwrap();
    // A full disk has cut the last line: the next one must not be glued to it.
    fs::write(&path, &whole[..whole.len() - 9]).unwrap();
    recorder.record(&status(3)).unwrap();
    assert_eq!(read(&folder), (vec![0, 1, 3], 1));
    let mut bytes = b"\xff\x00\n{}\n[]\n\n{\"seconds\":1e999}\n".to_vec();
    bytes.extend(&whole);
    fs::write(&path, &bytes).unwrap();
    assert_eq!(read(&folder), (vec![0, 1, 2], 4));
}

#[test]
fn any_mutation_is_read_without_a_panic() {
    let folder = TempDir::new().unwrap();
    let mut recorder = Recorder::open(folder.path()).unwrap();
    for second in 0..4 {
        recorder.record(&status(second)).unwrap();
    }
    for name in [STATS, STATUS] {
        let path = folder.path().join(name);
        let whole = fs::read(&path).unwrap();
        for at in 0..whole.len() {
            let mut bytes = whole.clone();
            bytes[at] ^= 1 << (at % 8);
            fs::write(&path, &bytes).unwrap();
            let read = read_samples(folder.path()).unwrap();
            assert!(read.samples.len() + read.damaged <= 5, "{read:?}");
            if let Err(error) = read_status(folder.path()) {
                assert!(error.to_string().contains(STATUS), "{error}");
            }
        }
        fs::write(&path, whole).unwrap();
    }
}

#[test]
fn a_missing_folder_is_named() {
    let folder = TempDir::new().unwrap();
    let gone = folder.path().join("gone");
    let error = Recorder::open(&gone).unwrap().record(&status(1)).unwrap_err().to_string();
    assert!(error.starts_with("cannot write ") && error.contains("gone"), "{error}");
    assert!(read_status(&gone).unwrap_err().to_string().starts_with("cannot read "));
}
