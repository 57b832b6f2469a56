//! Views and messages for a TLA+ specification. The mappings in `tla/` read them. An entry is just its term.

use crate::message::Message;
use crate::server::Role;
use crate::view::View;
use misrule_world::bits;
use misrule_world::observe::Datum;

/// Unlike in traces, a heartbeat is an `Append` without entries.
pub(crate) fn message(message: &Message) -> Datum {
    let Message::Append { term, prev_index, prev_term, commit, round, count, entries } = *message else {
        return Datum::debug(message);
    };
    Datum::record([
        ("tag", "Append".into()),
        ("term", term.into()),
        ("prev_index", prev_index.into()),
        ("prev_term", prev_term.into()),
        ("commit", commit.into()),
        ("round", round.into()),
        ("entries", Datum::sequence(entries[..usize::from(count)].iter().map(|entry| entry.term))),
    ])
}

/// Unlike in traces, the log is complete.
pub(crate) fn view(view: &View) -> Datum {
    let seen = view.state();
    let role = match seen.role {
        Role::Follower => "Follower",
        Role::Candidate => "Candidate",
        Role::Leader => "Leader",
    };
    Datum::record([
        ("role", role.into()),
        ("term", seen.term.into()),
        ("vote", seen.vote.map_or(0, |node| node + 1).into()),
        ("log", Datum::sequence(view.log().iter().map(|slot| slot.entry.term))),
        ("commit", seen.commit.into()),
        ("dirty", seen.dirty.into()),
        ("members", Datum::set(bits(seen.members).map(|node| node + 1))),
        ("halted", seen.halted.into()),
    ])
}
