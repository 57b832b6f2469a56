//! Memberships and entries, in the words of the model.

use crate::types::{Entry, LogId, Membership, StoredMembership};
use misrule_models::raft::{Change, Configuration};
use misrule_world::mix;
use openraft::EntryPayload;

/// A membership, and the entry that holds it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Members {
    /// The entry; none where there is no membership yet.
    pub(crate) id: Option<LogId>,
    /// The voters and learners.
    pub(crate) configuration: Configuration,
    /// Whether it has more than two sets of voters, as 0.10 allows. Its configuration has only the first and
    /// the last.
    pub(crate) is_wider: bool,
}

impl Members {
    pub(crate) fn new(id: Option<LogId>, membership: &Membership) -> Self {
        Self {
            id,
            configuration: configuration(membership),
            is_wider: membership.get_joint_config().len() > 2,
        }
    }

    pub(crate) fn of(stored: &StoredMembership) -> Self {
        Self::new(*stored.log_id(), stored.membership())
    }
}

/// Converts a membership of the library. It has one set of voters, or an old and a new set if it is joint.
/// All other nodes are learners.
fn configuration(membership: &Membership) -> Configuration {
    // Nodes beyond the eighth are learners, which the model does not follow.
    let set = |ids: &mut dyn Iterator<Item = &u64>| {
        ids.fold(0, |set, id| set | 1_u8.checked_shl(*id as u32 - 1).unwrap_or(0))
    };
    let sets = membership.get_joint_config();
    let voters = sets.last().map_or(0, |ids| set(&mut ids.iter()));
    let outgoing = if sets.len() > 1 { set(&mut sets[0].iter()) } else { 0 };
    let all = set(&mut membership.nodes().map(|(id, _)| id));
    Configuration { voters, outgoing, learners: all & !(voters | outgoing), ..Configuration::default() }
}

/// An entry's value in the model: 0 if it is blank, a change if it is a membership, and otherwise a hash of
/// its content.
pub(crate) fn value(entry: &Entry) -> u32 {
    match &entry.payload {
        EntryPayload::Blank => 0,
        EntryPayload::Normal(command) => {
            let call = command.call.map_or(0, |call| u64::from(call.number()));
            mix(mix(u64::from(command.argument) << 1 | command.action as u64) ^ call) as u32 | 1
        }
        EntryPayload::Membership(membership) => Change::whole(configuration(membership)).value(),
    }
}

#[cfg(test)]
mod tests {
    use super::configuration;
    use crate::types::Membership;
    use std::collections::BTreeSet;

    #[test]
    fn a_joint_membership_is_read_with_the_voters_before_it() {
        let sets = vec![BTreeSet::from([1, 2, 3]), BTreeSet::from([3, 4])];
        for (sets, expected) in [(sets.clone(), "3,4&1,2,3+5"), (sets[1..].to_vec(), "3,4+5")] {
            let membership = Membership::new(sets, BTreeSet::from([5]));
            assert_eq!(configuration(&membership).to_string(), expected);
        }
    }
}
