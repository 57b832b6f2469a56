//! The warnings and the summary that `experiment` prints.

use super::probe::Resolved;
use super::{Arguments, pool};
use crate::experiment::Bug;
use crate::experiment::directory::ExperimentDirectory;
use crate::experiment::file::File;
use crate::experiment::machine::Record;
use crate::experiment::row::{End, Row, overruns};
use misrule_host::exit::Error;
use misrule_host::files::quoted;
use misrule_host::session::{Session, word};
use misrule_report::terminal::{clean, table};
use serde_json::{Value, json};
use std::time::Duration;

/// `3 found, 1 missed, 0 lost`.
pub(super) fn counts(count: impl Fn(End) -> usize) -> String {
    format!("{} found, {} missed, {} lost", count(End::Found), count(End::Censored), count(End::Lost))
}

pub(super) fn shown_time(time: Duration) -> String {
    match time.as_secs() {
        seconds @ 0..120 => format!("{seconds} s"),
        seconds @ 120..7200 => format!("{} min", seconds / 60),
        seconds => format!("{:.1} h", hours(Duration::from_secs(seconds))),
    }
}

fn hours(time: Duration) -> f64 {
    time.as_secs_f64() / 3600.0
}

/// The state of an experiment, ready to print.
pub(super) struct Summary<'a> {
    pub(super) arguments: &'a Arguments,
    pub(super) file: &'a File,
    pub(super) cells: &'a [Resolved<'a>],
    pub(super) record: &'a Record,
    pub(super) folder: &'a ExperimentDirectory,
    pub(super) rows: Vec<Row>,
    /// Why the budget is too small.
    pub(super) budget_warnings: Vec<String>,
}

impl Summary<'_> {
    /// Warns of conditions that weaken the results.
    pub(super) fn warn(&self, session: &mut Session<'_>) -> Result<(), Error> {
        // A plan without known bugs has none that could have been picked after seeing the results.
        if self.record.file_state != "committed" && !self.file.experiment.measures() {
            let name = &self.file.name;
            let state = &self.record.file_state;
            session.warn(&format!(
                "{name} is {state}, so this experiment is not preregistered; commit the file before \
                 the first run"
            ))?;
        }
        self.budget_warnings.iter().try_for_each(|text| session.warn(text))?;
        if !self.record.pinned {
            session.warn("there is no `taskset`: campaigns are not bound to cores")?;
        }
        let of_other_build = |row: &Row| {
            let cell = self.cells.iter().find(|cell| cell.cell.has(row));
            cell.is_some_and(|cell| cell.build != row.build)
        };
        if let Some(row) = self.rows.iter().find(|row| of_other_build(row)) {
            session
                .warn(&format!("rows of another build are there ({}): builds will be mixed", row.build))?;
        }
        Ok(())
    }

    fn rows_of<'r>(&'r self, cell: &'r Resolved<'_>) -> impl Iterator<Item = &'r Row> {
        self.rows.iter().filter(|row| cell.cell.has(row))
    }

    /// The number of campaigns without a row, the sum of their time budgets, and whether all have a time
    /// budget.
    fn left(&self) -> (usize, Duration, bool) {
        let experiment = &self.file.experiment;
        let planned = pool::plan(self.cells, experiment.seed, experiment.campaigns, &self.rows);
        let times = planned.iter().map(|planned| planned.cell.cell.bug.budget.time());
        let known = times.clone().all(|time| time.is_some());
        (planned.len(), times.flatten().sum(), known)
    }

    pub(super) fn as_json(&self, verdict: &str) -> Value {
        let cells = self.cells.iter().map(|cell| {
            let count = |end: End| end.count(self.rows_of(cell));
            json!({
                "bug": cell.cell.bug.name,
                "arm": cell.cell.arm.name,
                "tier": cell.cell.bug.tier,
                "target": cell.cell.bug.target,
                "target_version": cell.target_version,
                "contract": cell.contract,
                "lens": cell.lens,
                "budget": cell.cell.bug.budget,
                "found": count(End::Found),
                "censored": count(End::Censored),
                "lost": count(End::Lost),
                "overran": overruns(self.rows_of(cell)),
            })
        });
        let (left, time, known) = self.left();
        json!({
            "command": "experiment",
            "file": self.file.name,
            "file_state": self.record.file_state,
            "file_commit": self.record.file_commit,
            "question": self.file.experiment.question,
            "registration": self.record.registration,
            "campaigns": self.file.experiment.campaigns,
            "cells": cells.collect::<Vec<_>>(),
            "campaigns_left": left,
            "cpu_hours_left": known.then(|| hours(time)),
            "budget_warnings": self.budget_warnings,
            "workers": self.record.workers,
            "pinned": self.record.pinned,
            "out": self.folder.shown.display().to_string(),
            "verdict": verdict,
        })
    }

    pub(super) fn write(&self, session: &mut Session<'_>, verdict: &str) -> Result<(), Error> {
        let experiment = &self.file.experiment;
        let record = self.record;
        let commit = record.file_commit.as_deref().map_or_else(String::new, |commit| format!(" ({commit})"));
        writeln!(session.out, "question  {}", experiment.question)?;
        writeln!(session.out, "file      {}, {}{commit}", self.file.name, record.file_state)?;
        let pinned = if record.pinned { "each bound to a core" } else { "not bound to cores" };
        writeln!(session.out, "workers   {}, {pinned}\n", record.workers)?;
        let mut rows = vec![["bug", "arm", "budget", "campaigns"].map(str::to_owned).to_vec()];
        for cell in self.cells {
            let bug = cell.cell.bug;
            let arm = &cell.cell.arm.name;
            let done = format!(
                "{} of {}: {}",
                self.rows_of(cell).count(),
                experiment.campaigns,
                counts(|end| end.count(self.rows_of(cell)))
            );
            rows.push(vec![clean(&bug.name), clean(arm), bug.budget.shown(), done]);
        }
        write!(session.out, "{}", table(&rows, rows[0].len()))?;
        let milestones = experiment.bugs.iter().flat_map(Bug::milestones);
        let milestones: Vec<String> = milestones.map(|milestone| clean(&milestone.to_string())).collect();
        if !milestones.is_empty() {
            writeln!(session.out, "\nalso scored by the time to: {}", milestones.join(", "))?;
        }
        let (left, time, known) = self.left();
        if left > 0 {
            let more = if known { "at most" } else { "without the campaigns whose budget is in executions" };
            let cpu = hours(time);
            let wall = hours(time / record.workers as u32);
            writeln!(
                session.out,
                "\n{left} campaigns to go: {more} {cpu:.2} CPU hours, {wall:.2} hours on this machine"
            )?;
        }
        if left > 0 && experiment.measures() {
            writeln!(session.out, "Measuring them takes at least as long again.")?;
        }
        for row in self.rows.iter().filter(|row| row.end == End::Lost || row.overran) {
            let what = if row.overran { "overran" } else { "lost" };
            let reason = clean(row.reason.as_deref().unwrap_or_default());
            writeln!(session.out, "{what}: {} {} campaign {}: {reason}", row.bug, row.arm, row.campaign)?;
        }
        if verdict == "interrupted" {
            writeln!(session.out, "\ninterrupted; resume with\n  {}", record.command)?;
        } else if verdict == "complete" {
            writeln!(
                session.out,
                "\n{} report {}",
                session.name,
                quoted(&self.folder.shown.display().to_string())
            )?;
        }
        let count = |end: End| end.count(&self.rows);
        writeln!(
            session.out,
            "\nexperiment={} verdict={verdict} cells={} campaigns={} left={left} found={} censored={} \
             lost={} registration={} out={}",
            word(&self.file.name),
            self.cells.len(),
            self.rows.len(),
            count(End::Found),
            count(End::Censored),
            count(End::Lost),
            record.registration,
            word(&self.folder.shown.display().to_string())
        )?;
        Ok(())
    }
}
