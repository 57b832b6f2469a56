//! Views and messages for a TLA+ specification. The mappings in `tla/` read them.

use crate::state::{Lane, Message, Txn, View};
use misrule_world::observe::Datum;

/// A transaction is `<<lane, round>>`, and lanes count from 1.
pub(crate) fn message(message: Message) -> Datum {
    let (tag, yes) = match message {
        Message::Submit => ("Submit", None),
        Message::Prepare(_) => ("Prepare", None),
        Message::Vote(_, yes) => ("Vote", Some(yes)),
        Message::Decision(_, commit) => ("Decision", Some(commit)),
        Message::Ack(_) => ("Ack", None),
        Message::Ask(_) => ("Ask", None),
    };
    let txn = message.txn().map(|Txn { lane, round }| Datum::sequence([u32::from(lane) + 1, round]));
    let args = txn.into_iter().chain(yes.map(Datum::Bool));
    Datum::record([("tag", tag.into()), ("args", Datum::sequence(args))])
}

/// Each lane shows what its synced records say.
pub(crate) fn view(view: &View) -> Datum {
    let lane = |lane: &Lane| {
        Datum::record([("round", lane.round.into()), ("phase", format!("{:?}", lane.phase).into())])
    };
    Datum::record([("lanes", Datum::sequence(view.lanes().iter().map(lane)))])
}
