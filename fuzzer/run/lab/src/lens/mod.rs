//! `lens`: how well the lenses of a run fit.

mod onlooker;
mod repeat;
mod second_world;
mod verdict;

use clap::Args;
use misrule_files::lenses::{Facet, Record};
use misrule_host::exit::{Error, OK, UNKNOWN};
use misrule_host::session::{Session, write_json};
use misrule_report::terminal::{clean, grouped, table};
use repeat::Scenarios;
use serde_json::{Map, Value, json};
use std::fmt::Write;
use std::path::PathBuf;
use verdict::Assessment;

/// The step counts at which the table shows coverage, with their column headings.
const COLUMNS: [(u64, &str); 5] =
    [(1_000, "1k"), (10_000, "10k"), (100_000, "100k"), (1_000_000, "1M"), (10_000_000, "10M")];

/// Explains the columns of the table.
const LEGEND: &str = "
part          a lens that counts several kinds of points has a row for each, in the order of its code
1k, 10k, ...  coverage points at the last sample within that many steps; - if there is none
points        coverage points at the end
steps to 90%  how long the run took to reach 90% of those points
growth        how fast coverage grew at the end: 0 is flat, 1 is linear
once          points that only one measured execution reached
median, max   measured executions that reached a point; a strategy may run others without lenses
";

/// Shows whether the lenses of a campaign were too coarse or too fine, and what it never reached
///
/// A lens is too fine if it has more than 5,000 coverage points, or if coverage still
/// grows almost linearly after a million steps. It is too coarse if half of its points were each reached by
/// half of the measured executions. For servers and Maelstrom programs, 20 measured executions are enough.
///
/// Exits with 2 if a run had no lens, or was too short to judge one.
#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  misrule lens runs/omnipaxos/latest\n  \
                  misrule lens --json runs/first runs/second")]
pub struct Arguments {
    /// Run directories of finished campaigns
    #[arg(required = true, value_name = "RUN")]
    runs: Vec<PathBuf>,
    /// Print one JSON object
    ///
    /// `growth` is the exponent of coverage over steps (0 is flat, 1 linear). `steps_half` and `steps_most`
    /// count steps until 50% and 90% of the coverage.
    #[arg(long)]
    json: bool,
    /// For `experiment`: repeat the run, and print the states that these lenses see
    #[arg(long, hide = true)]
    measure: Option<String>,
    /// Repeat only this many steps
    #[arg(long, hide = true, requires = "measure")]
    measure_steps: Option<u64>,
    /// Also print when the run matched these scenarios: a JSON object with the stages of each
    #[arg(long, hide = true, requires = "measure", value_parser = scenarios)]
    measure_scenarios: Option<Scenarios>,
}

fn scenarios(json: &str) -> Result<Scenarios, serde_json::Error> {
    serde_json::from_str(json)
}

/// Reports on the lenses of runs. Returns the exit code.
///
/// # Errors
/// Bad arguments or files, or output that cannot be written.
pub fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    if let Some(lenses) = &arguments.measure {
        let steps = arguments.measure_steps.unwrap_or(u64::MAX);
        let scenarios = arguments.measure_scenarios.clone().unwrap_or_default();
        let reach = repeat::measure(session, &arguments.runs[0], lenses, &scenarios, steps)?;
        write_json(session, &json!(reach))?;
        return Ok(OK);
    }
    let read = |shown: &PathBuf| {
        let record = Record::read(&session.at(shown), shown)?;
        let is_slow = session.target(&record.run.target).is_ok_and(|it| it.capabilities().is_slow);
        Ok(RunReport::of(shown.display().to_string(), record, is_slow))
    };
    let runs = arguments.runs.iter().map(read).collect::<Result<Vec<RunReport>, Error>>()?;
    let code = if runs.iter().any(RunReport::is_inconclusive) { UNKNOWN } else { OK };
    if arguments.json {
        let runs: Vec<Value> = runs.iter().map(RunReport::as_json).collect();
        write_json(session, &json!({ "command": "lens", "runs": runs }))?;
        return Ok(code);
    }
    for report in &runs {
        write!(session.out, "{}", report.in_words())?;
    }
    let lenses = runs.iter().flat_map(|run| &run.lenses);
    let count = |word: &str| lenses.clone().filter(|lens| lens.assessment.verdict.word() == word).count();
    writeln!(
        session.out,
        "runs={} lenses={} fit={} too_fine={} too_coarse={} never={} unknown={}",
        runs.len(),
        lenses.clone().count(),
        count("fits"),
        count("too-fine"),
        count("too-coarse"),
        count("never"),
        count("unknown")
    )?;
    Ok(code)
}

/// The report on one lens of a run.
struct LensReport {
    name: String,
    keys_beyond: u64,
    assessment: Assessment,
    facets: Vec<(Facet, Assessment)>,
}

/// The report on one run.
struct RunReport {
    shown: String,
    record: Record,
    lenses: Vec<LensReport>,
}

impl RunReport {
    fn of(shown: String, record: Record, is_slow: bool) -> Self {
        let lens = |(position, name): (usize, &String)| {
            let own = record.facets.iter().filter(|facet| usize::from(facet.lens) == position);
            let facets: Vec<(Facet, Assessment)> =
                own.map(|facet| (facet.clone(), verdict::facet(&record, facet, is_slow))).collect();
            LensReport {
                name: name.clone(),
                keys_beyond: record.run.keys_beyond[position],
                assessment: verdict::lens(&record, position, is_slow),
                facets,
            }
        };
        let lenses = record.run.lens.iter().enumerate().map(lens).collect();
        Self { shown, record, lenses }
    }

    fn is_inconclusive(&self) -> bool {
        self.lenses.is_empty() || self.lenses.iter().any(|lens| lens.assessment.verdict.is_inconclusive())
    }

    /// The model's transitions that were never taken. Empty if the model followed no step, since nothing is
    /// known then.
    fn transitions_never(&self) -> Vec<&str> {
        let run = &self.record.run;
        let followed = run.steps_followed > 0;
        let never = run.transitions.iter().filter(|(_, taken)| followed && *taken == 0);
        never.map(|(name, _)| name.as_str()).collect()
    }

    fn as_json(&self) -> Value {
        let run = &self.record.run;
        let transitions: Map<String, Value> =
            run.transitions.iter().map(|(name, taken)| (name.clone(), (*taken).into())).collect();
        json!({
            "run": self.shown,
            "target": run.target,
            "guidance": run.guidance,
            "executions": run.executions,
            "executions_entering": run.executions_entering,
            "steps": run.steps,
            "lenses": self.lenses.iter().map(LensReport::as_json).collect::<Vec<_>>(),
            "steps_followed": run.steps_followed,
            "transitions": transitions,
            "transitions_never": self.transitions_never(),
        })
    }

    fn in_words(&self) -> String {
        let run = &self.record.run;
        let mut out = format!(
            "run        {}\ntarget     {}, strategy {}, {} executions, {} steps\n",
            clean(&self.shown),
            clean(&run.target),
            clean(&run.guidance),
            grouped(run.executions),
            grouped(run.steps)
        );
        if self.lenses.is_empty() {
            out.push_str("no lens was on\n");
        } else {
            self.table(&mut out);
        }
        let width = self.lenses.iter().map(|lens| lens.assessment.verdict.label().len()).fold(10, usize::max);
        for lens in &self.lenses {
            let verdict = lens.assessment.verdict;
            let _ = writeln!(out, "{:<width$} {}: {}", verdict.label(), clean(&lens.name), verdict.reason());
            if lens.keys_beyond > 0 {
                let beyond = grouped(lens.keys_beyond);
                let _ =
                    writeln!(out, "{:<width$} it was full: coverage points were dropped {beyond} times", "");
            }
        }
        if !run.transitions.is_empty() {
            let _ = writeln!(out, "model      {}", clean(&self.transitions_in_words()));
        }
        out.push('\n');
        out
    }

    fn transitions_in_words(&self) -> String {
        let run = &self.record.run;
        let never = self.transitions_never();
        let all = run.transitions.len();
        match (run.steps_followed, never.len()) {
            (0, _) => "it followed no step, so nothing is known of its transitions".to_owned(),
            (_, 0) => format!("each of its {all} transitions was taken"),
            (followed, count) => format!(
                "{} of {all} transitions were taken in the {} steps that it followed; never: {}",
                all - count,
                grouped(followed),
                never.join(", ")
            ),
        }
    }

    /// Writes a row for each facet, with its coverage over time and its executions per coverage point, and a
    /// legend.
    fn table(&self, out: &mut String) {
        let steps = self.record.run.steps;
        let or_dash = |count: Option<u64>| count.map_or_else(|| "-".to_owned(), grouped);
        let columns: Vec<(u64, &str)> = COLUMNS.into_iter().filter(|(at, _)| *at < steps).collect();
        let mut rows = vec![vec!["lens".to_owned(), "part".to_owned()]];
        rows[0].extend(columns.iter().map(|(_, name)| (*name).to_owned()));
        rows[0].extend(["points", "steps to 90%", "growth", "once", "median", "max"].map(str::to_owned));
        for lens in &self.lenses {
            for (at, (facet, assessment)) in lens.facets.iter().enumerate() {
                let mut row = vec![clean(&lens.name), format!("{}/{}", at + 1, lens.facets.len())];
                row.extend(columns.iter().map(|(at, _)| or_dash(assessment.points_at(*at))));
                row.push(grouped(assessment.points()));
                row.push(or_dash(assessment.steps_until(90)));
                row.push(assessment.growth.map_or_else(|| "-".to_owned(), |power| format!("{power:.2}")));
                row.push(grouped(facet.executions.first().copied().unwrap_or(0)));
                row.extend([grouped(facet.median), grouped(facet.max)]);
                rows.push(row);
            }
        }
        out.push_str("\nCoverage points of each lens:\n\n");
        out.push_str(&table(&rows, 2));
        out.push_str(LEGEND);
        out.push('\n');
    }
}

impl LensReport {
    fn as_json(&self) -> Value {
        let facet = |(facet, assessment): &(Facet, Assessment)| {
            let mut value = as_json(assessment);
            value["facet"] = facet.number.into();
            value["name"] = facet.number.to_string().into();
            value["once"] = facet.executions.first().copied().unwrap_or(0).into();
            value["median"] = facet.median.into();
            value["max"] = facet.max.into();
            value["executions"] = json!(facet.executions);
            value
        };
        let mut value = as_json(&self.assessment);
        value["lens"] = self.name.as_str().into();
        value["keys_beyond"] = self.keys_beyond.into();
        value["facets"] = self.facets.iter().map(facet).collect();
        value
    }
}

/// The JSON fields that a lens and a facet have in common.
fn as_json(assessment: &Assessment) -> Value {
    json!({
        "cells": assessment.points(),
        "steps_half": assessment.steps_until(50),
        "steps_most": assessment.steps_until(90),
        "growth": assessment.growth,
        "over_time": assessment.over_time,
        "verdict": assessment.verdict.word(),
        "reason": assessment.verdict.reason(),
    })
}

#[cfg(test)]
mod tests {
    use super::{Record, RunReport};
    use misrule_world::Rng;

    const FILE: &str = concat!(
        r#"{"type":"run","format":1,"target":"t","guidance":"g","lens":["pairs@impl"],"#,
        r#""keys_beyond":[0],"executions":9,"#,
        r#""executions_entering":9,"steps":2000000,"steps_followed":7,"#,
        r#""transitions":[["crash",0],["vote",3]]}"#,
        "\n",
        r#"{"type":"sample","executions":1,"steps":90,"seconds":0.1,"cells":[[0,0,2],[0,1,1]]}"#,
        "\n",
        r#"{"type":"sample","executions":9,"steps":2000000,"seconds":1.5,"cells":[[0,0,5],[0,1,7]]}"#,
        "\n",
        r#"{"type":"facet","lens":0,"facet":0,"cells":5,"median":2,"max":9,"executions":[1,2,1,1]}"#,
        "\n",
    );

    fn report(text: &str) -> bool {
        let Ok(record) = Record::parse(text) else { return false };
        let report = RunReport::of("r".to_owned(), record, false);
        !report.in_words().is_empty() && report.as_json().is_object()
    }

    #[test]
    fn the_legend_explains_the_columns() {
        let text = RunReport::of("r".to_owned(), Record::parse(FILE).unwrap(), false).in_words();
        let header = text.lines().find(|line| line.starts_with("lens ")).unwrap();
        for column in ["part", "1k", "points", "steps to 90%", "growth", "once", "median"] {
            assert!(header.contains(column), "{column}: {text}");
            assert!(text.lines().any(|line| line.starts_with(column)), "{column}: {text}");
        }
        assert!(!text.contains("cell"), "{text}");
    }

    #[test]
    fn columns_before_the_first_sample_have_no_number() {
        let record = Record::parse(&FILE.replace(":90,", ":12500,")).unwrap();
        let text = RunReport::of("r".to_owned(), record, false).in_words();
        let row = text.lines().find(|line| line.starts_with("pairs@impl")).unwrap();
        assert_eq!(row.split_whitespace().collect::<Vec<_>>()[2..5], ["-", "-", "2"]);
    }

    #[test]
    fn a_damaged_file_is_reported_or_refused() {
        assert!(report(FILE));
        let mut rng = Rng::new(1);
        let mut accepted = 0;
        for _ in 0..5_000 {
            let mut text = FILE.to_owned();
            for _ in 0..=rng.below(3) {
                let at = rng.below(text.len() as u32) as usize;
                let end = (at + 1 + rng.below(4) as usize).min(text.len());
                let numbers =
                    ["0", "7", "4294967295", "18446744073709551615", "-1", "1e308", "", ",", "\"", "\n"];
                text.replace_range(at..end, numbers[rng.below(numbers.len() as u32) as usize]);
            }
            accepted += u32::from(report(&text));
        }
        assert!(accepted > 100, "{accepted}");
        // Wider than a formatter can pad.
        assert!(report(&FILE.replace("pairs@impl", &"x".repeat(70_000))));
    }
}
