//! The page of an experiment: plain values in, one string out.

mod html;

pub(crate) use html::experiment_page;

use misrule_report::chart::Chart;

/// An experiment as its page shows it.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Experiment {
    /// The question that the experiment should answer.
    pub(crate) question: String,
    /// The answer, if the experiment gives a recommendation; a paragraph each.
    pub(crate) advice: Vec<String>,
    /// Caveats about the results, a sentence each.
    pub(crate) notices: Vec<String>,
    /// Tables over all bugs, which come first.
    pub(crate) summary: Vec<Table>,
    /// One for each comparison.
    pub(crate) verdicts: Vec<Verdict>,
    /// Survival curves: the share of campaigns that have not yet found a bug.
    pub(crate) survival: Vec<Chart>,
    /// Tables about bugs, then about everything else.
    pub(crate) tables: Vec<Table>,
    /// Coverage over time.
    pub(crate) coverage: Vec<Chart>,
    /// Names and values: machine, builds, registration.
    pub(crate) environment: Vec<(String, String)>,
    /// Commands to paste, each with what it does.
    pub(crate) commands: Vec<(String, String)>,
}

/// The outcome of comparing an arm with the baseline.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum VerdictKind {
    /// The arm finds the bug sooner.
    Sooner,
    /// The arm finds the bug later.
    Later,
    /// Not enough to tell.
    Unknown,
    /// It has not been run.
    Missing,
}

impl VerdictKind {
    /// In a word or two.
    pub(crate) fn words(self) -> &'static str {
        match self {
            Self::Sooner => "sooner",
            Self::Later => "later",
            Self::Unknown => "not enough to tell",
            Self::Missing => "missing",
        }
    }
}

/// A comparison in a sentence.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Verdict {
    /// The outcome.
    pub(crate) kind: VerdictKind,
    /// The name of the bug.
    pub(crate) about: String,
    /// The sentence.
    pub(crate) text: String,
}

/// A table.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Table {
    /// The heading above the table.
    pub(crate) title: String,
    /// How to read it.
    pub(crate) caption: String,
    /// The column headings.
    pub(crate) columns: Vec<String>,
    /// The rows, with one value per column. A row that contains [`MISSING`] is dimmed.
    pub(crate) rows: Vec<Vec<String>>,
    /// This many columns at the left are words; the others are numbers.
    pub(crate) words: usize,
}

/// The placeholder for what has not run.
pub(crate) const MISSING: &str = "missing";
