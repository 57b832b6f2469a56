//! The pages of a run directory: that of the campaign, and those of its failures.

use super::charts::charts;
use super::forecast::{SECONDS_MIN, outlook};
use super::text::{count, duration, faults, moment, rate, short, time};
use crate::verdict::{Standing, Verdict};
use misrule_engine::Source;
use misrule_files::folder::Folder;
use misrule_files::functions::read_packages;
use misrule_files::migrate::Layout;
use misrule_files::progress::{Samples, about, read, read_samples, read_status};
use misrule_files::shown;
use misrule_files::status::{FailureStatus, Sample, Status, WorkerStatus};
use misrule_host::exit::Error;
use misrule_host::files::{quoted, write};
use misrule_host::session::Session;
use misrule_report::Exercised;
use misrule_report::{Campaign, FailureEntry, campaign_page};
use serde_json::Value;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The page of the campaign, in its run directory.
pub const REPORT: &str = "report.html";

/// Renders the pages of a run directory.
#[derive(Clone, Debug)]
pub struct Pages {
    /// The path of the run directory.
    pub folder: PathBuf,
    /// The path as commands show it, quoted for a shell.
    pub shown: String,
    /// The program's name, for commands to paste.
    pub program: String,
}

/// Writes the page of a campaign, from what is in its directory.
pub fn write_report(session: &Session<'_>, folder: &Folder) -> Result<(), Error> {
    let page = Pages::of(session, folder).campaign(false).map_err(|error| Error::Input(error.to_string()))?;
    write(&folder.path.join(REPORT), &page)
}

impl Pages {
    /// The pages in a run directory.
    pub fn of(session: &Session<'_>, folder: &Folder) -> Self {
        let shown = quoted(&folder.shown.display().to_string());
        Self { folder: folder.path.clone(), shown, program: session.name.clone() }
    }

    /// The page of the campaign, made from the files in the directory. It says which of them it cannot read.
    /// A `live` page follows the campaign.
    ///
    /// # Errors
    /// This is no run directory: it has no directory for failures.
    pub fn campaign(&self, live: bool) -> io::Result<String> {
        let mut notices = Vec::new();
        let (status, age) = read_status(&self.folder).unwrap_or_else(|error| {
            notices.push(format!("{error}. Most figures are missing here."));
            Default::default()
        });
        let Samples { samples, damaged } = read_samples(&self.folder).unwrap_or_else(|error| {
            notices.push(format!("{error}. There is nothing to draw."));
            Samples::default()
        });
        if damaged > 0 {
            notices
                .push(format!("`stats.jsonl` has {}, left out here.", count(damaged as u64, "damaged line")));
        }
        let manifest = self.json("manifest.json").unwrap_or_else(|error| {
            notices.push(format!("{error}. Seed and versions are missing here."));
            Value::Null
        });
        let settings = read(&self.folder.join("campaign.toml")).unwrap_or_else(|error| {
            notices
                .push(format!("{error}. The options are missing here, and the campaign cannot be resumed."));
            Vec::new()
        });
        let packages = read_packages(&self.folder).unwrap_or_else(|error| {
            notices.push(format!("{error}. The servers' functions are missing here."));
            Vec::new()
        });
        let failures = self.failures(&status)?;
        let new = failures.iter().filter(|(failure, at)| !failure.known && *at > 0.0);
        let mut found: Vec<_> = new.map(|(failure, at)| (*at, failure.number.to_string())).collect();
        found.sort_by(|a, b| a.0.total_cmp(&b.0));
        let failures: Vec<FailureEntry> = failures.into_iter().map(|(failure, _)| failure).collect();
        // Without workers nothing is kept to resume from.
        let is_kept = !settings.is_empty() && self.folder.join("state").exists();
        let can_resume = is_kept && !status.exhausted && !status.is_running(age);
        let is_unknown = manifest["verdict"] == Verdict::Unknown.word_and_code().0;
        let label = if is_unknown { "Inconclusive" } else { "Not checked" };
        notices.extend(obligations(&manifest, Standing::Unmet).map(|it| format!("{label}: {}.", it.2)));
        let met = obligations(&manifest, Standing::Met).chain(obligations(&manifest, Standing::Weak));
        let counts: Vec<_> = met.chain(obligations(&manifest, Standing::Waived)).collect();
        let checked = (!counts.is_empty()).then(|| Exercised { what: "What was checked".to_owned(), counts });
        Ok(campaign_page(&Campaign {
            about: self.about(&manifest),
            title: title(&status, &failures) + if is_unknown { ", but inconclusive" } else { "" },
            state: state(&status, age),
            notices,
            figures: figures(&status, &samples),
            resume: if can_resume { self.resume(&status, !failures.is_empty()) } else { String::new() },
            failures,
            bugs: status.bugs.iter().map(|bug| (bug.name.clone(), bug.in_words(&self.program))).collect(),
            advice: outlook(&status, &samples),
            charts: charts(&samples, &found),
            workers: if status.ended.is_some() { Vec::new() } else { workers(&status) },
            exercised: checked.into_iter().chain(status.exercised).collect(),
            packages,
            settings: (
                String::from_utf8_lossy(&settings).into_owned(),
                format!("{} fuzz campaign", self.program),
            ),
            live: live.then(|| format!("{}/{REPORT}", self.shown)),
        }))
    }

    /// The page of a failure; none if no directory of a failure has that name.
    pub fn failure(&self, name: &str) -> Option<String> {
        let layout = Layout::of(&self.folder);
        let page = Path::new(layout.failures).join(name).join(layout.page);
        let path = self.folder.canonicalize().ok()?.join(page);
        // Refuse names like `..` and links, which could lead to another file.
        let is_there = is_name(name) && path.canonicalize().is_ok_and(|real| real == path);
        if is_there { fs::read_to_string(path).ok() } else { None }
    }

    fn json(&self, file: &str) -> io::Result<Value> {
        let path = self.folder.join(file);
        serde_json::from_slice(&read(&path)?).map_err(|error| about("read", &path, &error.into()))
    }

    /// What ran, and where its files are.
    fn about(&self, manifest: &Value) -> String {
        let text = |key: &str| manifest[key].as_str().unwrap_or("?");
        if manifest.is_null() {
            return self.shown.clone();
        }
        format!(
            "{} {} · seed {} · {} · misrule {} ({})",
            text("target"),
            text("target_version"),
            manifest["seed"],
            self.shown,
            text("misrule"),
            text("commit")
        )
    }

    /// All failures that have a directory, by number, and how many seconds after the start each was found.
    fn failures(&self, status: &Status) -> io::Result<Vec<(FailureEntry, f64)>> {
        let path = self.folder.join(Layout::of(&self.folder).failures);
        let names = fs::read_dir(&path).map_err(|error| about("read", &path, &error))?;
        let names = names.flatten().map(|entry| entry.file_name().to_string_lossy().into_owned());
        let mut names: Vec<String> = names.filter(|name| is_name(name)).collect();
        names.sort();
        let mut reported = status.failures.clone();
        let mut failures = Vec::new();
        for name in &names {
            let parts = name
                .split_once('-')
                .and_then(|(number, rest)| Some((number.parse().ok()?, rest.rsplit_once('-')?)));
            let Some((number, (property, id))) = parts else { continue };
            // The status has the failures with one fingerprint in the order of their numbers.
            let reported = reported.iter().position(|failure| failure.id == id).map(|at| reported.remove(at));
            let reported = reported
                .unwrap_or_else(|| FailureStatus { property: property.to_owned(), ..Default::default() });
            let (failure, seconds) = self.entry(name, &reported, status.ended.is_some());
            failures.push((FailureEntry { number, ..failure }, seconds));
        }
        Ok(failures)
    }

    /// Describes a failure from its directory and, while the campaign runs, from its status.
    fn entry(&self, name: &str, reported: &FailureStatus, is_over: bool) -> (FailureEntry, f64) {
        let Layout { failures, json, page } = Layout::of(&self.folder);
        let within = format!("{failures}/{name}");
        let has_page = self.folder.join(&within).join(page).exists();
        let json = self.json(&format!("{within}/{json}")).unwrap_or_default();
        let text = |key: &str, other: &str| json[key].as_str().unwrap_or(other).to_owned();
        let number = |key: &str, other: u64| json[key].as_u64().unwrap_or(other);
        let times =
            if is_over || reported.count == 0 { number("count", reported.count) } else { reported.count };
        let steps = number("steps_minimized", reported.steps);
        let seconds = json["seconds_found"].as_f64().unwrap_or(reported.seconds_found);
        let needed: Vec<&str> =
            json["settings_needed"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
        let facts = [
            (json["class"].is_string(), format!("cause: {}", text("class", ""))),
            (json["bug"].is_string(), format!("bug: {}", text("bug", ""))),
            (json["unlike"].is_string(), text("unlike", "")),
            (json["base"].is_string(), text("base", "")),
            (json["first_seen"].is_string(), format!("first seen {}", text("first_seen", ""))),
            (seconds > 0.0, format!("found {}", moment(seconds))),
            (times > 0, if times == 1 { "once".to_owned() } else { count(times, "time") }),
            (steps > 0, count(steps, "step")),
            (
                json["minimal"] == true,
                faults(json["faults"].as_array().into_iter().flatten().filter_map(Value::as_str)),
            ),
            (!needed.is_empty(), format!("needs {}", needed.join(", "))),
            (reported.minimizing, "being minimized".to_owned()),
            (is_over && json.is_null(), "found after the end, not minimized".to_owned()),
        ];
        // A failure that ends its process would end `replay` too.
        let command = if json["checker"] == Source::Process.checker() { "minimize" } else { "replay" };
        let entry = FailureEntry {
            property: text("property", &reported.property),
            message: shown::split(&text("checker", ""), &text("message", "")).0.to_owned(),
            link: has_page.then(|| format!("{within}/{page}")),
            facts: facts.into_iter().filter_map(|(is_known, fact)| is_known.then_some(fact)).collect(),
            command: format!("{} {command} {}/{}", self.program, self.shown, quoted(&within)),
            known: reported.known || json["known"] == true,
            ..FailureEntry::default()
        };
        (entry, seconds)
    }

    /// The command that resumes the campaign, with larger budgets where they ran out.
    fn resume(&self, status: &Status, has_failed: bool) -> String {
        let mut words = vec![format!("{} fuzz --resume {}", self.program, self.shown)];
        if has_failed {
            words.push("--stop-after 0".to_owned());
        }
        if status.seconds_left.is_some_and(|left| left <= 0.0) {
            words.push(format!("--time {:.0}m", (status.seconds * 2.0).max(SECONDS_MIN) / 60.0));
        }
        let steps = ("steps", status.steps_limit, status.steps);
        for (flag, limit, done) in [steps, ("executions", status.executions_limit, status.executions)] {
            if let Some(limit) = limit.filter(|limit| done >= *limit) {
                words.push(format!("--{flag} {}", limit.saturating_mul(2)));
            }
        }
        words.join(" ")
    }
}

/// The name, the count and the message of each obligation in a manifest that stands like this.
fn obligations(manifest: &Value, standing: Standing) -> impl Iterator<Item = (String, u64, String)> {
    let all = manifest["obligations"].as_array().into_iter().flatten();
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let row = move |it: &Value| (text(&it["name"]), it["count"].as_u64().unwrap_or(0), text(&it["message"]));
    all.filter(move |it| it["state"] == standing.word()).map(row)
}

/// Whether this can be the name of a failure's directory: it leads nowhere else, and needs no quotes.
fn is_name(name: &str) -> bool {
    !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '-' || c == '_')
}

fn title(status: &Status, failures: &[FailureEntry]) -> String {
    let known = failures.iter().filter(|failure| failure.known).count() as u64;
    let found = match (failures.len() as u64 - known, known) {
        (0, 0) => "No failure".to_owned(),
        (0, known) => format!("No new failure, {known} known"),
        (new, 0) => count(new, "failure"),
        (new, known) => format!("{}, {known} known", count(new, "new failure")),
    };
    if status.seconds >= 1.0 { format!("{found} in {}", duration(status.seconds)) } else { found }
}

/// Whether the campaign runs, or why it ended. `age` is that of the status.
fn state(status: &Status, age: Duration) -> String {
    match &status.ended {
        Some(why) => format!("Ended: {why}."),
        None if status.is_running(age) => format!("Running for {}.", time(status)),
        None if status.seconds > 0.0 => {
            format!(
                "Not running: its last update is {} old. It was killed, or the machine stopped.",
                duration(age.as_secs_f64())
            )
        }
        None => String::new(),
    }
}

fn figures(status: &Status, samples: &[Sample]) -> Vec<(String, String)> {
    let speed = rate(status.executions, status.seconds).map_or_else(String::new, |rate| format!(", {rate}"));
    // The last status may list fewer workers than the campaign had.
    let most = |of: fn(&Sample) -> u64| samples.iter().map(of).max().unwrap_or(0);
    let workers = most(|sample| sample.workers).max(status.workers.len() as u64);
    let restarts = match most(|sample| sample.restarts) {
        0 => String::new(),
        restarts => format!(", {}", count(restarts, "restart")),
    };
    let guiding = if status.guiding.is_empty() {
        String::new()
    } else {
        format!(", guided by {}", status.guiding.join(", "))
    };
    let figures = [
        (status.executions, format!("executions{speed}")),
        (status.steps, "steps".to_owned()),
        (status.cells, format!("coverage points{guiding}")),
    ];
    // A campaign that runs inside one process has no workers.
    let workers =
        (workers > 0).then(|| (workers, format!("worker{}{restarts}", if workers == 1 { "" } else { "s" })));
    figures.into_iter().chain(workers).map(|(figure, what)| (short(figure), what)).collect()
}

fn workers(status: &Status) -> Vec<[String; 4]> {
    let row = |worker: &WorkerStatus| {
        [
            worker.name.clone(),
            format!("{:.0}/s", worker.rate),
            worker.task.clone(),
            worker.restarts.to_string(),
        ]
    };
    status.workers.iter().map(row).collect()
}

#[cfg(test)]
mod tests {
    use super::figures;
    use misrule_files::status::{Sample, Status, WorkerStatus};

    #[test]
    fn a_page_never_says_0_workers() {
        let workers = |listed: usize, sampled: u64| {
            let status = Status { workers: vec![WorkerStatus::default(); listed], ..Status::default() };
            let figures = figures(&status, &[Sample { workers: sampled, ..Sample::default() }]);
            figures.into_iter().find(|(_, what)| what.starts_with("worker")).map(|(count, _)| count)
        };
        assert_eq!([workers(0, 0), workers(2, 0), workers(0, 3)], [None, Some("2".into()), Some("3".into())]);
    }
}
