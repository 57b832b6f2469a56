//! Views and messages for a TLA+ specification. `tla/RaftMap.tla` reads them.

use crate::compat;
use crate::machine::chain;
use crate::message::{KINDS, Wire};
use crate::view::View;
use misrule_world::bits;
use misrule_world::observe::Datum;
use raft::eraftpb::{Entry, MessageType};

/// An entry's content is a hash that fits into an integer of TLA+.
fn entries(entries: &[Entry]) -> Datum {
    let entry = |entry: &Entry| [("term", entry.term.into()), ("value", (chain(0, entry) >> 33).into())];
    Datum::sequence(entries.iter().map(entry).map(Datum::record))
}

/// For a snapshot, `index` and `log_term` name its last entry.
pub(crate) fn message(message: &Wire) -> Datum {
    let snapshot = message.get_snapshot().get_metadata();
    let is_snapshot = message.msg_type == MessageType::MsgSnapshot;
    let (index, log_term) =
        if is_snapshot { (snapshot.index, snapshot.term) } else { (message.index, message.log_term) };
    Datum::record([
        ("tag", KINDS.split(' ').nth(message.msg_type as usize).unwrap_or_default().into()),
        ("term", message.term.into()),
        ("index", index.into()),
        ("log_term", log_term.into()),
        ("entries", entries(&message.entries)),
        ("commit", message.commit.into()),
        ("commit_term", compat::commit_term(message).into()),
        ("reject", message.reject.into()),
    ])
}

/// `log` has the entries after the snapshot, which ends at `base`.
pub(crate) fn view(view: &View) -> Datum {
    let state = &view.state;
    let image = view.image.borrow();
    let synced = image.durable;
    let vote = synced.vote.map_or(0, |node| u64::from(node) + 1);
    let is_synced = (synced.term, vote, synced.length) == (state.term, state.vote, state.last);
    Datum::record([
        ("role", format!("{:?}", state.role).into()),
        ("term", state.term.into()),
        ("vote", state.vote.into()),
        ("leader", state.leader.into()),
        ("base", image.base().into()),
        ("base_term", image.base.get_metadata().term.into()),
        ("log", entries(&image.entries)),
        ("commit", state.commit.into()),
        ("applied", state.applied.into()),
        ("voters", Datum::set(bits(state.conf.voters).map(|node| node + 1))),
        ("joint", state.conf.is_joint().into()),
        ("dirty", (state.unsynced || !is_synced).into()),
        ("synced", Datum::record([("last", synced.length.into()), ("commit", synced.commit.into())])),
        ("halted", state.halted.into()),
    ])
}
