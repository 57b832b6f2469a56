//! The statistics of a campaign's specification, for the terminal, JSON and the campaign's page.

use crate::plan::Plan;
use crate::watch::count;
use misrule_report::Exercised;
use misrule_report::terminal::{clean, grouped};
use misrule_search::Summary;
use misrule_world::observe::SpecCounts;
use serde_json::{Map, Value, json};
use std::fmt::Write;

/// How far a specification followed a campaign.
#[derive(Clone, Debug)]
pub struct Followed {
    counts: SpecCounts,
    /// Notes on the parts of the specification that misrule skips.
    notes: Vec<String>,
}

impl Followed {
    /// Takes the specification's counts out of a summary, which keeps those of the target and its model. None
    /// without a specification.
    pub(crate) fn take(summary: &mut Summary, plan: &Plan<'_>) -> Option<Self> {
        plan.spec()?;
        let counts = summary.tally.spec.take().unwrap_or_default();
        Some(Self { counts, notes: plan.skipped.sentences() })
    }

    /// How many executions it has followed.
    pub(crate) fn executions(&self) -> u64 {
        self.counts.executions
    }

    /// The actions that no followed execution took.
    pub fn never_taken(&self) -> Vec<&'static str> {
        self.counts.actions.iter().filter(|(_, count)| *count == 0).map(|(name, _)| *name).collect()
    }

    /// Each reason why it has given up, with the number of such executions.
    pub(crate) fn inconclusive(&self) -> impl Iterator<Item = (&'static str, u64)> {
        self.counts.out_of_bounds.iter().copied().filter(|(_, count)| *count > 0)
    }

    /// Whether the specification took no action. A deviation is taken as given, so it checks nothing.
    pub(crate) fn was_idle(&self) -> bool {
        let mut counts = self.counts.actions.iter().peekable();
        let is_idle =
            self.counts.steps == 0 || counts.peek().is_some() && counts.all(|(_, count)| *count == 0);
        is_idle && self.counts.refused == 0
    }

    /// Lines of the summary.
    pub fn in_words(&self) -> String {
        let counts = &self.counts;
        let followed = count(counts.executions, "execution");
        let steps = count(counts.steps, "step");
        let refused =
            if counts.refused > 0 { format!("; refused {}", grouped(counts.refused)) } else { String::new() };
        let mut lines = vec![format!("followed {followed}, {steps}{refused}")];
        match self.never_taken() {
            _ if counts.actions.is_empty() => {}
            never if never.is_empty() => lines.push("took every action".to_owned()),
            never => lines.push(format!("never took {}", never.join(", "))),
        }
        let deviations: Vec<String> =
            counts.deviations.iter().map(|(name, count)| format!("{name} {}", grouped(*count))).collect();
        lines.extend((!deviations.is_empty()).then(|| format!("deviations: {}", deviations.join(", "))));
        lines.extend(
            self.inconclusive().map(|(why, count)| format!("inconclusive in {}: {why}", grouped(count))),
        );
        lines.extend(self.notes.iter().map(|note| format!("note: {note}")));
        let mut out = String::new();
        for (at, line) in lines.iter().enumerate() {
            let _ = writeln!(out, "{:<11}{}", if at == 0 { "spec" } else { "" }, clean(line));
        }
        out
    }

    /// The fields of `spec` in `fuzz --json`.
    pub fn json(&self) -> Value {
        let object = |counts: &[(&str, u64)]| {
            counts.iter().map(|(name, count)| ((*name).to_owned(), (*count).into())).collect::<Map<_, _>>()
        };
        json!({
            "executions": self.counts.executions,
            "steps": self.counts.steps,
            "refused": self.counts.refused,
            "actions": object(&self.counts.actions),
            "never_taken": self.never_taken(),
            "deviations": object(&self.counts.deviations),
            "inconclusive": object(&self.inconclusive().collect::<Vec<_>>()),
            "notes": self.notes,
        })
    }

    /// Groups of the campaign's page.
    pub(crate) fn exercised(&self) -> Vec<Exercised> {
        let row = |(name, count): (&str, u64)| (name.to_owned(), count, String::new());
        let rows = |counts: &[(&str, u64)]| counts.iter().copied().map(row).collect();
        let inconclusive =
            self.inconclusive().map(|(why, count)| row((&format!("inconclusive: {why}"), count)));
        let executions = [row(("followed", self.counts.executions))].into_iter().chain(inconclusive);
        let skipped = self.notes.iter().map(|note| ("checked".to_owned(), 0, note.clone()));
        let groups: [(&str, Vec<_>); 4] = [
            ("Executions under the specification", executions.collect()),
            ("Actions of the specification", rows(&self.counts.actions)),
            ("Deviations from the specification", rows(&self.counts.deviations)),
            ("Skipped parts of the specification", skipped.collect()),
        ];
        let groups = groups.into_iter().filter(|(_, counts)| !counts.is_empty());
        groups.map(|(what, counts)| Exercised { what: what.to_owned(), counts }).collect()
    }
}
