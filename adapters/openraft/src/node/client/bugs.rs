//! The faulty behavior of the [planted bugs](crate::bugs) in answering clients.

use super::{Outcome, Outcomes};
use crate::bugs::Bug;
use crate::command::{Action, Command};
use crate::image::{Image, lock};
use crate::node::Node;
use misrule_world::{Answer, Call};
use openraft::LogIdOptionExt;

/// A made-up answer to a write. The library never answers a write once a snapshot covers its index.
#[derive(Clone, Copy, Debug)]
pub(super) struct Guess {
    /// The length of the log with the write.
    length: u64,
    pub(super) answer: Answer,
}

impl Guess {
    pub(super) fn is_due(self, image: &Image) -> bool {
        image.purged.next_index() >= self.length
    }
}

/// May queue a [`Guess`]. Returns its call and its queue, for [`after_write`].
pub(super) fn before_write(node: &Node, command: Command) -> Option<(Call, Outcomes)> {
    let answer = match node.store.bug {
        Bug::SnapshotFailsWrites => Answer::Failed,
        Bug::SnapshotAcknowledgesWrites if command.action == Action::Put => Answer::Nothing,
        _ => return None,
    };
    let call = command.call.filter(|_| node.is_leader())?;
    let length = lock(&node.store.image).length() + 1;
    node.outcomes.push(call, Outcome::Guess(Guess { length, answer }));
    Some((call, node.outcomes.clone()))
}

/// Withdraws the guess, because the library has answered the write.
pub(super) fn after_write(guessed: Option<(Call, Outcomes)>) {
    let Some((call, outcomes)) = guessed else { return };
    lock(&outcomes.open).retain(|&(known, outcome)| known != call || !matches!(outcome, Outcome::Guess(_)));
}

/// Returns true if a bug answers the read without asking the library.
pub(super) fn intercepts_read(node: &Node, call: Call, key: u8) -> bool {
    let is_local = node.store.bug == Bug::LocalRead;
    if is_local {
        node.outcomes.push(call, Outcome::Read(key, 0));
    }
    is_local
}
