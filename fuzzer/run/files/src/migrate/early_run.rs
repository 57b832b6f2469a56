//! Run folders of the first release. They call failures findings, and have neither `status.json` nor
//! `stats.jsonl`.

use super::Layout;
use crate::status::{FailureStatus, Sample, Status};
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};

/// The status and the samples of an early run, from its manifest, its findings and its `lenses.jsonl`. `None`
/// if the folder is not of an early run.
pub(crate) fn progress(run: &Path) -> Option<(Status, Vec<Sample>)> {
    let manifest = json(&run.join("manifest.json")).filter(|_| Layout::of(run) == Layout::EARLY)?;
    let mut folders: Vec<PathBuf> =
        fs::read_dir(run.join(Layout::EARLY.failures)).ok()?.flatten().map(|entry| entry.path()).collect();
    folders.sort();
    let failures: Vec<FailureStatus> = folders
        .iter()
        .filter_map(|folder| json(&folder.join(Layout::EARLY.json)))
        .map(|it| failure(&it))
        .collect();
    let lenses = fs::read_to_string(run.join("lenses.jsonl")).unwrap_or_default();
    let lines = lenses.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    let samples: Vec<Sample> =
        lines.filter(|line| line["type"] == "sample").map(|it| sample(&it, &failures)).collect();
    let last = samples.last().copied().unwrap_or_default();
    let last_new =
        samples.iter().find(|sample| sample.cells == last.cells).map_or(0.0, |sample| sample.seconds);
    let missing = "this run did not record its executions, steps and states";
    let status = Status {
        target: manifest["target"].as_str()?.to_owned(),
        seconds: last.seconds,
        executions: last.executions,
        steps: last.steps,
        cells: last.cells,
        seconds_since_new: last.seconds - last_new,
        failures,
        ended: Some(match manifest["verdict"].as_str() {
            Some(verdict) => format!("its verdict is `{verdict}`"),
            None => "it left no verdict".to_owned(),
        }),
        warnings: samples.is_empty().then(|| missing.to_owned()).into_iter().collect(),
        ..Status::default()
    };
    Some((status, samples))
}

fn json(path: &Path) -> Option<Value> {
    serde_json::from_slice(&fs::read(path).ok()?).ok()
}

fn number(value: &Value) -> u64 {
    value.as_u64().unwrap_or_default()
}

fn failure(finding: &Value) -> FailureStatus {
    let text = |key: &str| finding[key].as_str().unwrap_or_default();
    FailureStatus {
        id: text("fingerprint").chars().take(8).collect(),
        property: text("property").to_owned(),
        seconds_found: finding["seconds_found"].as_f64().unwrap_or_default(),
        count: number(&finding["count"]),
        known: finding["known"] == true,
        steps_found: number(&finding["steps_execution"]),
        steps: number(&finding["steps_minimized"]),
        ..FailureStatus::default()
    }
}

fn sample(line: &Value, failures: &[FailureStatus]) -> Sample {
    let seconds = line["seconds"].as_f64().unwrap_or_default();
    // Each entry is a lens, a facet and its number of coverage points.
    let cells = line["cells"].as_array().into_iter().flatten().map(|entry| number(&entry[2]));
    Sample {
        seconds,
        executions: number(&line["executions"]),
        steps: number(&line["steps"]),
        cells: cells.fold(0, u64::saturating_add),
        failures: failures.iter().filter(|it| !it.known && it.seconds_found <= seconds).count() as u64,
        ..Sample::default()
    }
}
