//! The anomalies that need no cycle.

use super::Txn;

/// An anomaly that needs no cycle, from most to least severe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Flaw {
    Garbage,
    Duplicate,
    Aborted,
    Intermediate,
    Future,
    Internal,
    Incompatible,
    LostUpdate,
    Fractured,
}

impl Flaw {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Garbage => "garbage-read",
            Self::Duplicate => "duplicate-elements",
            Self::Aborted => "G1a",
            Self::Intermediate => "G1b",
            Self::Future => "future-read",
            Self::Internal => "internal",
            Self::Incompatible => "incompatible-order",
            Self::LostUpdate => "lost-update",
            Self::Fractured => "fractured-read",
        }
    }
}

/// One occurrence of a flaw.
pub(super) struct Example {
    pub(super) flaw: Flaw,
    pub(super) txns: Vec<Txn>,
    pub(super) text: String,
}

/// The first example of each flaw, from most to least severe.
#[derive(Default)]
pub(super) struct Flaws(Vec<Example>);

impl Flaws {
    pub(super) fn add(&mut self, flaw: Flaw, txns: &[Txn], text: impl FnOnce() -> String) {
        if let Err(at) = self.find(flaw) {
            let mut txns = txns.to_vec();
            txns.dedup();
            self.0.insert(at, Example { flaw, txns, text: text() });
        }
    }

    pub(super) fn take(&mut self, flaw: Flaw) -> Option<Example> {
        let at = self.find(flaw).ok()?;
        Some(self.0.remove(at))
    }

    pub(super) fn into_examples(self) -> Vec<Example> {
        self.0
    }

    fn find(&self, flaw: Flaw) -> Result<usize, usize> {
        self.0.binary_search_by_key(&flaw, |example| example.flaw)
    }
}
