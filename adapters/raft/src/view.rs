//! The state of a node that checkers, lenses and reports see.

use crate::image::SharedImage;
use crate::machine::Machine;
use crate::message::Shown;
use misrule_checks::Applied;
use misrule_models::Fields;
use misrule_models::raft::Configuration;
use raft::StateRole;
use std::fmt::Display;

/// The bits of [`State::done`].
pub(crate) const READ_SERVED: u8 = 1;
pub(crate) const SNAPSHOT_INSTALLED: u8 = 2;
pub(crate) const LEADER_TRANSFERRED: u8 = 4;
pub(crate) const CONFIGURATION_JOINT: u8 = 8;

/// The name of a property, and how a node has violated it.
pub(crate) type Broken = (&'static str, &'static str);

/// A node's view. It shares the node's image, to avoid a copy.
#[derive(Clone, Debug, Default)]
pub(crate) struct View {
    pub(crate) image: SharedImage,
    pub(crate) state: State,
    pub(crate) machine: Machine,
    /// The hashes of the machine, computed when it changes.
    pub(crate) hashed: Option<Applied>,
}

/// A node's volatile state. Node IDs are the crate's, with 0 for none.
#[derive(Clone, Copy, Debug, Default)]
#[allow(clippy::struct_excessive_bools, reason = "independent facts, each read alone")]
pub(crate) struct State {
    pub(crate) role: StateRole,
    /// Whether it leads and hands over to another node.
    pub(crate) leaves: bool,
    /// Whether it may ask for votes.
    pub(crate) electable: bool,
    pub(crate) term: u64,
    pub(crate) vote: u64,
    pub(crate) leader: u64,
    /// Index of the last entry.
    pub(crate) last: u64,
    pub(crate) commit: u64,
    /// The index of the last applied entry. After a restart, the entries after the snapshot are applied
    /// again.
    pub(crate) applied: u64,
    /// The node's current configuration.
    pub(crate) conf: Configuration,
    /// Ticks since the node heard from a leader or began to campaign, and its election timeout.
    pub(crate) elapsed: (usize, usize),
    /// How many reads a leader has taken and not confirmed.
    pub(crate) reads: usize,
    /// The goals that the node has reached since it started: [`READ_SERVED`] and the other bits.
    pub(crate) done: u8,
    pub(crate) broken: Option<Broken>,
    /// Whether it does nothing any more, since its disk refused an operation.
    pub(crate) halted: bool,
    /// Whether something waits for a sync.
    pub(crate) unsynced: bool,
    /// Whether the node has handled inputs whose effects it has not written yet.
    pub(crate) is_in_batch: bool,
    /// Whether it has asked for a snapshot, and takes no entries until one comes.
    pub(crate) wants_snapshot: bool,
}

impl State {
    pub(crate) fn leads(&self) -> bool {
        self.role == StateRole::Leader
    }
}

/// How many of a log's last entries a report shows.
const SHOWN: usize = 12;

impl Fields for View {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        let state = &self.state;
        let image = self.image.borrow();
        let hidden = image.entries.len().saturating_sub(SHOWN);
        let log: Vec<String> = image.entries[hidden..].iter().map(|entry| Shown(entry).to_string()).collect();
        visit("role", &format_args!("{:?}", state.role));
        visit("term", &state.term);
        visit("vote", &state.vote);
        visit("leader", &state.leader);
        visit("last", &state.last);
        visit("log", &format_args!("{}{}", if hidden > 0 { "... " } else { "" }, log.join(" ")));
        visit("log_hash", &format_args!("{:016x}", image.hash(state.last)));
        visit("base", &image.base());
        visit("conf", &state.conf);
        visit("commit", &state.commit);
        visit("applied", &state.applied);
        visit("timeout", &format_args!("{}/{}", state.elapsed.0, state.elapsed.1));
        visit("halted", &state.halted);
    }
}
