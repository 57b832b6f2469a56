//! The page of an experiment: plain values in, one string out.

mod html;

pub(crate) use html::experiment_page;

use misrule_report::chart::Chart;

/// An experiment as its page shows it.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Experiment {
    /// What it was to answer.
    pub(crate) question: String,
    /// What makes it worth less, a sentence each.
    pub(crate) notices: Vec<String>,
    /// Tables over all bugs, which come first.
    pub(crate) summary: Vec<Table>,
    /// One for each comparison.
    pub(crate) verdicts: Vec<Verdict>,
    /// Curves of the share that has not been found yet.
    pub(crate) survival: Vec<Chart>,
    /// Tables about bugs, then about everything else.
    pub(crate) tables: Vec<Table>,
    /// Cells over time.
    pub(crate) coverage: Vec<Chart>,
    /// Names and values: machine, builds, registration.
    pub(crate) environment: Vec<(String, String)>,
    /// Commands to paste, each with what it does.
    pub(crate) commands: Vec<(String, String)>,
}

/// What a comparison says.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum VerdictKind {
    /// The first one is sooner.
    Sooner,
    /// The first one is later.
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
    /// What it says.
    pub(crate) kind: VerdictKind,
    /// What was compared.
    pub(crate) about: String,
    /// The sentence.
    pub(crate) text: String,
}

/// A table.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Table {
    /// What it shows.
    pub(crate) title: String,
    /// How to read it.
    pub(crate) caption: String,
    /// Heads of columns.
    pub(crate) columns: Vec<String>,
    /// Rows, as long as the heads. A row is faint where a cell of it is [`MISSING`].
    pub(crate) rows: Vec<Vec<String>>,
    /// This many columns at the left are words; the others are numbers.
    pub(crate) words: usize,
}

/// The placeholder for what has not run.
pub(crate) const MISSING: &str = "missing";
