//! The comparison of granularities as text, as JSON and on the page.

use super::commands::Commands;
use super::rare::Rare;
use super::scores::{Score, Scored, Test, mean};
use super::{Granularities, Verdict, milestones};
use crate::experiment::milestone::Milestone;
use crate::experiment::reach::PERIODS;
use crate::experiment::row::{AT_ONCE, End, Row};
use crate::experiment::{Arm, Bug, Cell};
use crate::page::{Experiment as Page, Table};
use crate::report::verdict::{median, probability, short};
use misrule_report::chart::{Chart, Curve, CurvePoint, Vertical};
use misrule_report::terminal::{clean, table};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use std::fmt::Write;

/// The length of the longest bar.
const BAR: u8 = 16;

impl<'a> Score<'a> {
    /// Its name in JSON.
    fn word(self) -> &'static str {
        match self {
            Self::Failures => "failures",
            Self::FirstFailure => "first_failure",
            Self::TimeTo(Milestone::Scenario(_)) => "scenario",
            Self::TimeTo(Milestone::OpenBug(_)) => "open_bug",
            Self::Goals => "goals",
            Self::RareStates => "rare_states",
        }
    }

    /// The name of its scenario or open bug.
    fn name(self) -> Option<&'a str> {
        if let Self::TimeTo(milestone) = self { Some(milestone.name()) } else { None }
    }

    /// What the arm that is ahead did.
    fn deed(self) -> String {
        match self {
            Self::Failures => "found more failures".to_owned(),
            Self::FirstFailure => "found a failure sooner".to_owned(),
            Self::TimeTo(milestone) => format!("reached the {} sooner", clean(&milestone.to_string())),
            Self::Goals => "reached more goals".to_owned(),
            Self::RareStates => "reached more rare coverage".to_owned(),
        }
    }
}

fn figure(value: Option<f64>) -> String {
    value.map_or_else(|| "-".to_owned(), |value| format!("{value:.1}"))
}

impl Granularities<'_> {
    /// The verdict in one word.
    pub(crate) fn word(&self) -> &'static str {
        match self.verdict() {
            Verdict::Recommended(_) => "recommended",
            Verdict::Narrowed => "narrowed",
            Verdict::CannotTell => "cannot-tell",
            Verdict::FailsAtOnce => "fails-at-once",
        }
    }

    fn names(&self, arms: impl Iterator<Item = usize>) -> String {
        arms.map(|arm| self.arms[arm].name()).collect::<Vec<_>>().join(", ")
    }

    fn reason(&self, test: &Test<'_>) -> String {
        let factor = test.ratio.map_or_else(String::new, |ratio| format!("{} times, ", short(ratio)));
        format!(
            "{} {} ({factor}p = {})",
            self.arms[test.ahead].name(),
            test.score.deed(),
            probability(test.p)
        )
    }

    /// The arms that are ruled out, and then the recommendation; one line each.
    fn advice(&self) -> Vec<String> {
        let losses = (0..self.arms.len()).filter_map(|arm| self.ruled_out_by(arm));
        let line =
            |test: &Test<'_>| format!("Ruled out {}: {}.", self.arms[test.behind].name(), self.reason(test));
        let mut lines: Vec<String> = losses.map(line).collect();
        if !lines.is_empty() {
            let budget = self.bug().budget.shown();
            lines.push(format!(
                "That is the result for campaigns of {budget}, and may not hold for longer ones."
            ));
        }
        let incumbent = self.arms[self.incumbent()].name();
        let has_milestones = self.bug().milestones().next().is_some();
        let hint = (!has_milestones)
            .then(|| "A scenario or an open bug would give the arms more to find.".to_owned());
        let keep = "Recommendation: keep the default.".to_owned();
        match self.verdict() {
            Verdict::Recommended(arm) if Some(arm) == self.default => {
                lines.push("Recommendation: keep the default, which beat every other arm.".to_owned());
            }
            Verdict::Recommended(arm) => {
                let lead = |test: &Test<'_>| format!("Against {incumbent}, {}.", self.reason(test));
                lines.extend(self.leads(arm, self.incumbent()).map(lead));
                let rivals = self.names(self.remaining().filter(|other| *other != arm));
                if !rivals.is_empty() {
                    lines.push(format!("These may be as good: {rivals}."));
                }
                lines.push(format!("Recommendation: use {}.", self.arms[arm].name()));
            }
            Verdict::Narrowed => {
                lines.push(format!("Not ruled out: {}.", self.names(self.remaining())));
                lines.push(format!("No arm has a clear lead over {incumbent} in what it found."));
                lines.extend(hint.into_iter().chain([keep]));
            }
            Verdict::CannotTell => {
                let text =
                    "misrule cannot tell the arms apart. More time or fewer lenses may show a difference.";
                lines.push(text.to_owned());
                lines.extend(hint.into_iter().chain([keep]));
            }
            Verdict::FailsAtOnce => lines.extend([
                format!("Each arm failed twice within {AT_ONCE} executions, before a lens could matter."),
                "Recommendation: fix that failure, and run the experiment again.".to_owned(),
            ]),
        }
        lines
    }

    fn bug(&self) -> &Bug {
        self.arms[self.baseline].figures.cell.bug
    }

    /// The command to run next: that of an arm, or the default.
    fn next(&self, commands: &Commands) -> String {
        if let (Verdict::Recommended(arm), _) | (_, Some(arm)) = (self.verdict(), self.default) {
            return commands.short(self.arms[arm].figures.cell);
        }
        commands.short(Cell { bug: self.bug(), arm: &Arm::plain() })
    }

    /// Each property that was the first to fail in some campaign, with the command that finds it soonest.
    fn failures(&self, commands: &Commands) -> BTreeMap<&str, String> {
        let cells = self.arms.iter().map(|arm| arm.figures);
        let mut rows: Vec<(&Row, Cell<'_>)> =
            cells.flat_map(|figures| figures.rows.iter().map(|row| (*row, figures.cell))).collect();
        rows.sort_by_key(|(row, _)| row.steps);
        let mut failures = BTreeMap::new();
        for (row, cell) in rows {
            let Some(property) = row.property.as_deref() else { continue };
            let mut line = format!("{} --seed {}", commands.exact(cell), row.seed);
            // Tasks have other sizes in a campaign that counts executions.
            if cell.bug.budget.time().is_none() {
                let _ = write!(line, " {}", cell.bug.budget.words().join(" "));
            }
            failures.entry(property).or_insert(line);
        }
        failures
    }

    /// Caveats about the scores.
    pub(crate) fn notices(&self) -> Vec<String> {
        let short = self.names((0..self.arms.len()).filter(|arm| self.arms[*arm].is_too_short()));
        let short = (!short.is_empty()).then(|| {
            format!("The campaigns of {short} ran too few executions to compare coverage. Give more time.")
        });
        let untested = self.default.is_none().then(|| {
            "The default is no arm, so it may beat them all. Add an arm with `strategy = \"mixed\"`."
                .to_owned()
        });
        short.into_iter().chain(self.unmeasured()).chain(untested).collect()
    }

    fn unmeasured(&self) -> Option<String> {
        let unmeasured: Vec<&Row> = self.rows.iter().filter(|row| row.reach.is_none()).collect();
        let reason = unmeasured.first()?.reason.as_deref().unwrap_or("the target ended the process");
        let count = unmeasured.len();
        Some(format!(
            "Goals, coverage and scenarios are missing for {count} of {} campaigns: {reason}.",
            self.rows.len()
        ))
    }

    /// The arm's rare states as a multiple of the baseline's.
    fn rare_ratio(&self, arm: &Scored<'_>) -> Option<f64> {
        let baseline = &self.arms[self.baseline];
        arm.rare_ratio(baseline, &arm.basis(baseline, &self.lenses))
    }

    fn score_table(&self) -> Table {
        let row = |arm: &Scored<'_>| {
            let unit = arm.figures.cell.bug.budget.unit();
            let found = arm.figures.count(End::Found);
            vec![
                arm.name().to_owned(),
                format!("{found}/{}", arm.figures.rows.len()),
                if found == 0 { "-".to_owned() } else { format!("{} {unit}", median(arm.figures)) },
                figure(mean(&arm.values(Score::Failures, &[]))),
                figure(mean(&arm.values(Score::Goals, &[]))),
                self.rare_ratio(arm).map_or_else(|| "-".to_owned(), |ratio| format!("{ratio:.2}")),
            ]
        };
        Table {
            title: "Scores".to_owned(),
            caption: format!(
                "Each campaign had {}. `first failure` is a median, and the next two are means.\n\
                 `rare coverage` is a multiple of {}, by the lenses that guided neither arm.",
                self.arms[self.baseline].figures.cell.bug.budget.shown(),
                self.experiment.against
            ),
            columns: ["arm", "failed", "first failure", "failures", "goals", "rare coverage"]
                .map(str::to_owned)
                .to_vec(),
            rows: self.arms.iter().map(row).collect(),
            words: 1,
        }
    }

    /// The scores with a bar for each arm's rare states, the failures and the advice.
    pub(crate) fn in_words(&self, commands: &Commands) -> String {
        let Table { caption, columns, rows, words, .. } = self.score_table();
        let ratios = self.arms.iter().map(|arm| self.rare_ratio(arm).unwrap_or(0.0));
        let ratios: Vec<f64> = std::iter::once(0.0).chain(ratios).collect();
        let unit = ratios.iter().copied().fold(1.0, f64::max) / f64::from(BAR);
        let mut out = format!("{caption}\n\n");
        for (line, ratio) in table(&[vec![columns], rows].concat(), words).lines().zip(ratios) {
            let length = (1..=BAR).filter(|at| f64::from(*at) <= (ratio / unit).round()).count();
            let line = format!("{line}  {}", "#".repeat(length));
            let _ = writeln!(out, "{}", line.trim_end());
        }
        if let Some(Table { caption, columns, rows, words, .. }) = milestones::table(self.bug(), &self.arms) {
            let rows = rows.iter().map(|row| row.iter().map(|text| clean(text)).collect());
            let rows: Vec<Vec<String>> = std::iter::once(columns).chain(rows).collect();
            let _ = write!(out, "\n{caption}\n\n{}", table(&rows, words));
        }
        for (property, command) in self.failures(commands) {
            let _ = writeln!(out, "\nFAILED {property}. To minimize and explain it:\n  {command}");
        }
        let _ = writeln!(out, "\n{}\n  {}", self.advice().join("\n"), self.next(commands));
        out
    }

    pub(crate) fn as_json(&self, commands: &Commands) -> Value {
        let arm = |(at, arm): (usize, &Scored<'_>)| {
            let rare = self.lenses.iter().zip(&arm.rare);
            let rare = rare.map(|(rare, counts)| (rare.lens.to_owned(), json!(mean(counts))));
            json!({
                "arm": arm.name(),
                "campaigns": arm.figures.rows.len(),
                "failed": arm.figures.count(End::Found),
                "first_failure": arm.figures.median(),
                "failures": mean(&arm.values(Score::Failures, &[])),
                "goals": mean(&arm.values(Score::Goals, &[])),
                "rare_states": self.rare_ratio(arm),
                "rare_states_by_lens": rare.collect::<Map<_, _>>(),
                "scenarios": milestones::as_json(arm, |it| matches!(it, Milestone::Scenario(_))),
                "open_bugs": milestones::as_json(arm, |it| matches!(it, Milestone::OpenBug(_))),
                "ruled_out": self.ruled_out_by(at).map(|test| self.reason(test)),
            })
        };
        let test = |test: &Test<'_>| {
            json!({
                "ahead": self.arms[test.ahead].name(),
                "behind": self.arms[test.behind].name(),
                "score": test.score.word(),
                "name": test.score.name(),
                "a12": test.chance,
                "p": test.p,
                "lenses": test.basis.iter().map(|lens| self.lenses[*lens].lens).collect::<Vec<_>>(),
                "ratio": test.ratio,
                "clear": test.is_clear(),
            })
        };
        let recommended = match self.verdict() {
            Verdict::Recommended(arm) => Some(self.arms[arm].name()),
            _ => None,
        };
        json!({
            "verdict": self.word(),
            "recommended": recommended,
            "default": self.default.map(|arm| self.arms[arm].name()),
            "next": self.next(commands),
            "arms": self.arms.iter().enumerate().map(arm).collect::<Vec<_>>(),
            "tests": self.tests.iter().map(test).collect::<Vec<_>>(),
            "failures": self.failures(commands),
            "notices": self.notices(),
        })
    }

    /// The median and quartiles of a lens's rare states over time, for each arm that it did not guide.
    fn chart(&self, rare: &Rare<'_>) -> Chart {
        let budget = self.arms[self.baseline].figures.cell.bug.budget;
        let curve = |(look, arm): (usize, &Scored<'_>)| {
            let point = |periods: u8| {
                let mut counts: Vec<f64> =
                    arm.figures.rows.iter().filter_map(|row| rare.count(row, periods)).collect();
                counts.sort_by(f64::total_cmp);
                let last = counts.len().checked_sub(1)?;
                let x = budget.horizon() * f64::from(periods) / f64::from(PERIODS);
                Some(CurvePoint {
                    x,
                    y: counts[last / 2],
                    low: counts[last / 4],
                    high: counts[last - last / 4],
                })
            };
            let points = (0..=PERIODS).map(point).collect::<Option<_>>()?;
            Some(Curve { name: arm.name().to_owned(), look, points, marks: Vec::new() })
        };
        Chart {
            title: format!("Rare coverage of {}", rare.lens),
            horizontal: format!("{}, estimated from steps", budget.unit()),
            horizontal_end: budget.horizon(),
            linear: true,
            vertical: Vertical::Count,
            curves: self.arms.iter().enumerate().filter_map(curve).collect(),
            ..Chart::default()
        }
    }

    /// Replaces the parts of an experiment's page that are about known bugs.
    pub(crate) fn page(&self, page: Page, commands: &Commands) -> Page {
        let failures = self.failures(commands);
        let mut advice = self.advice();
        advice.push(format!("Run next: `{}`", self.next(commands)));
        let survival = if failures.is_empty() { Vec::new() } else { page.survival };
        let finds = failures.into_iter().map(|(property, command)| (format!("finds {property}"), command));
        Page {
            advice,
            summary: [self.score_table()]
                .into_iter()
                .chain(milestones::table(self.bug(), &self.arms))
                .collect(),
            verdicts: Vec::new(),
            survival,
            tables: Vec::new(),
            coverage: self
                .lenses
                .iter()
                .filter(|rare| !rare.is_empty())
                .map(|rare| self.chart(rare))
                .collect(),
            commands: finds.chain(page.commands).collect(),
            ..page
        }
    }
}
