//! The state of the node that checkers, lenses and reports see.

use crate::contents::State;
use misrule_models::Fields;
use std::fmt::{self, Display};

/// The result of the last call.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Answer {
    /// The node started, and there is no file yet.
    #[default]
    Closed,
    /// The database was opened, and [`View::found`] has its contents.
    Opened,
    /// The request was served.
    Done,
    /// The request cannot be served now.
    Refused,
    /// The database was given up after an error, until it is opened again.
    Stopped,
    /// [`View::latest`] was committed.
    Committed {
        /// Whether the commit is acknowledged as durable.
        durable: bool,
    },
    /// A commit of [`View::working`] ended in an error.
    Unsure,
    /// The call has read [`View::found`], which must equal [`View::expected`].
    Read,
    /// Whether the integrity check passed. [`View::found`] has the contents after it.
    Checked(bool),
    /// The last commit was saved persistently, under this number in [`State::saved`].
    Saved(u64),
    /// The persistent savepoint with this number was restored, and [`View::found`] has its contents.
    Restored(u64),
}

/// The write transaction of the client.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Phase {
    /// No transaction is open.
    #[default]
    Idle,
    /// The transaction has not touched a table, so it can make savepoints.
    Clean,
    /// The transaction has touched a table.
    Dirty,
}

/// An error of redb.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Trouble {
    /// The kind of error, without values that vary between executions.
    pub detail: String,
    /// redb's full error.
    pub text: String,
}

/// What checkers, lenses and reports see.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct View {
    /// The result of the last call.
    pub answer: Answer,
    /// The error that the last call met.
    pub trouble: Option<Trouble>,
    /// Whether the disk has reported an error since the database was opened.
    pub disk_failed: bool,
    /// Whether redb repaired the file when it was opened last.
    pub repaired: bool,
    /// Whether the last call has closed the database without trouble, and opened it again.
    pub was_closed: bool,
    /// What was committed last, as far as the client knows.
    pub latest: State,
    /// What a commit now would leave.
    pub working: State,
    /// What the last call has read.
    pub found: State,
    /// What it should have read.
    pub expected: State,
    /// The write transaction.
    pub phase: Phase,
    /// Commits since the node started, and those of them since the last durable one.
    pub commits: (u32, u32),
    /// Ephemeral savepoints and read transactions that live.
    pub kept: (u8, u8),
    /// Writes to the file since its last sync.
    pub writes: u32,
}

impl Fields for View {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        visit("answer", &Shown(&self.answer));
        visit("transaction", &Shown(&self.phase));
        visit("commits", &self.commits.0);
        visit("not durable", &self.commits.1);
        for (table, name) in ["a", "b", "c"].into_iter().enumerate() {
            visit(name, &self.latest.entries(table));
        }
        visit("persistent", &self.latest.saved.iter().filter(|id| **id != 0).count());
        visit("savepoints", &self.kept.0);
        visit("reads", &self.kept.1);
        visit("writes not synced", &self.writes);
        visit("repaired", &self.repaired);
        visit("error", &self.trouble.as_ref().map_or("none", |trouble| &trouble.text));
    }
}

/// Shows a value by its name in the code.
struct Shown<'a, T>(&'a T);

impl<T: fmt::Debug> Display for Shown<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.0)
    }
}
