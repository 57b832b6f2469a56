//! `failure.json`.

use crate::migrate::Layout;
use crate::progress;
use misrule_engine::{Failure, Shrunk, Source};
use misrule_report as report;
use misrule_search::Found;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::path::Path;

/// The name of the file.
pub(super) const RECORD: &str = "failure.json";

/// What `failure.json` and `--json` say of a failure.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
#[expect(missing_docs, reason = "`fuzz --help` describes the fields")]
pub struct Record {
    pub id: String,
    pub fingerprint: String,
    pub checker: String,
    pub property: String,
    pub detail: String,
    pub message: String,
    pub faults: Vec<String>,
    pub explanation: Explanation,
    pub class: String,
    pub evidence: String,
    pub known: bool,
    pub bug: Option<String>,
    pub unlike: Option<String>,
    pub base: Option<String>,
    pub on_base: bool,
    pub first_seen: Option<String>,
    pub count: u64,
    pub execution_found: u64,
    pub execution_key: Option<String>,
    pub steps_found: u64,
    pub seconds_found: Option<f64>,
    pub cpu_seconds_found: Option<f64>,
    pub steps_execution: usize,
    pub steps_minimized: usize,
    pub shrunk: Vec<Shrunk>,
    pub settings_drawn: Vec<String>,
    pub settings_needed: Option<Vec<String>>,
    pub executions_minimize: u64,
    pub minimal: bool,
    pub replayed: u32,
    pub replays: u32,
    pub target: String,
    pub build: String,
    pub path: String,
    pub specification: Option<String>,
}

/// Why a failure happened, for programs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Explanation {
    steps: Vec<usize>,
    fields: Vec<String>,
    requests: Vec<usize>,
    late: Option<[String; 2]>,
    passes: Option<String>,
    needs: Vec<String>,
}

impl From<&report::Explanation> for Explanation {
    fn from(explanation: &report::Explanation) -> Self {
        Self {
            steps: explanation.steps.clone(),
            fields: explanation.fields.clone(),
            requests: explanation.requests.clone(),
            late: explanation.late.as_ref().map(|late| late.names.clone()),
            passes: explanation.passing.as_ref().map(|passing| passing.change.clone()),
            needs: explanation.needs.clone(),
        }
    }
}

fn execution_key(failure: &Failure) -> String {
    format!("{:016x}", Found::key(failure.fingerprint, &failure.found))
}

impl Record {
    pub(super) fn new(failure: &Failure, report: &report::Failure, id: String, path: String) -> Self {
        Self {
            id,
            fingerprint: report.fingerprint.clone(),
            checker: report.checker.clone(),
            property: report.property.clone(),
            detail: failure.violation.detail.clone(),
            message: failure.violation.message.clone(),
            faults: failure.needs().into_iter().map(str::to_owned).collect(),
            explanation: (&report.explanation).into(),
            class: report.class.clone(),
            evidence: report.evidence.clone(),
            known: report.known,
            bug: report.bug.clone(),
            unlike: report.unlike.clone(),
            base: report.base.clone(),
            on_base: failure.is_on_base(),
            execution_key: Some(execution_key(failure)),
            count: failure.count,
            execution_found: failure.execution_found,
            steps_found: failure.steps_found,
            steps_execution: report.steps_found,
            steps_minimized: failure.minimized.len(),
            shrunk: failure.shrunk.clone(),
            settings_drawn: report.settings_drawn.clone(),
            settings_needed: report.settings_needed.clone(),
            executions_minimize: report.executions_minimize,
            minimal: report.minimal,
            replayed: report.replayed.0,
            replays: report.replayed.1,
            target: report.target.clone(),
            build: report.build.clone(),
            path,
            ..Self::default()
        }
    }

    /// The record in a failure's directory, if it has one that can be read.
    pub fn read(directory: &Path) -> Option<Self> {
        let bytes =
            Layout::ALL.iter().find_map(|layout| progress::read(&directory.join(layout.json)).ok())?;
        serde_json::from_slice(&bytes).ok()
    }

    /// The JSON object.
    pub fn json(&self) -> Value {
        serde_json::json!(self)
    }

    /// The words for a failure that an earlier run had too.
    pub fn seen_before(&self) -> Option<String> {
        self.first_seen.as_ref().map(|day| format!("first seen {day}"))
    }

    /// Whether it is the record of this failure.
    pub fn is_of(&self, failure: &Failure) -> bool {
        // All schedules of a corpus fail in execution 0.
        self.execution_found == failure.execution_found
            && self.fingerprint == failure.fingerprint.to_string()
            && self.execution_key.as_ref().is_none_or(|key| *key == execution_key(failure))
    }

    /// The schedule of the corpus that no longer behaves as recorded, if that is the failure.
    pub fn corpus_entry(&self) -> Option<&str> {
        (Source::named(&self.checker, &self.property) == Some(Source::Regression)).then_some(&self.detail)
    }
}
