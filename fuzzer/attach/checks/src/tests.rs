//! The checkers over clusters made by hand: what each must fail, and what it must pass.

use crate::cluster::Cluster;
use crate::safety::{PROPERTIES, Safety, violation};
use crate::states::States;
use crate::{Durable, Entry, Facts, Members, Promise, Replica};
use misrule_models::{LogRelation, NodeId, Replicas};

/// A follower whose log has entries of these terms, all on its disk, of which so many are committed.
fn follower(terms: &[u64], commit: u64) -> (Replica, Vec<u64>) {
    let (length, term) = (terms.len() as u64, terms.last().copied().unwrap_or_default());
    let durable = Durable { term, vote: None, length, commit: 0 };
    let replica =
        Replica { term, log_term: term, length, commit, electable: true, durable, ..Replica::default() };
    (replica, terms.to_vec())
}

fn leader(terms: &[u64], commit: u64, term: u64) -> (Replica, Vec<u64>) {
    let (replica, terms) = follower(terms, commit);
    let durable = Durable { term, ..replica.durable };
    (Replica { term, leads: true, durable, ..replica }, terms)
}

/// An entry of a log with these terms; up to `hidden` a snapshot stands for them.
fn entry(terms: &[u64], hidden: u64, index: u64) -> Option<Entry> {
    let hash = terms[..index as usize].iter().fold(7, |hash: u64, term| hash * 31 + term);
    (index > hidden).then(|| Entry { term: terms[index as usize - 1], hash })
}

struct Checked {
    cluster: Cluster,
    safety: Safety,
}

impl Checked {
    fn new(nodes: usize) -> Self {
        let mut cluster = Cluster::default();
        cluster.reset(nodes);
        Self { cluster, safety: Safety::default() }
    }

    /// A node shows this. Returns the property that fails.
    fn shows(&mut self, node: NodeId, replica: (Replica, Vec<u64>)) -> Option<&'static str> {
        self.shows_behind(node, replica, 0)
    }

    fn shows_behind(
        &mut self,
        node: NodeId,
        (replica, terms): (Replica, Vec<u64>),
        hidden: u64,
    ) -> Option<&'static str> {
        let changed = self.cluster.update(node, replica, |index| entry(&terms, hidden, index))?;
        let (property, _) = self.safety.check(&self.cluster, &changed)?;
        Some(PROPERTIES[property as usize].0)
    }

    /// Each node shows what is given, and nothing fails.
    fn all(shown: &[(Replica, Vec<u64>)]) -> Self {
        let mut checked = Self::new(shown.len());
        for (node, shown) in (0..).zip(shown) {
            assert_eq!(checked.shows(node, shown.clone()), None, "n{}", node + 1);
        }
        checked
    }
}

#[test]
fn a_term_has_one_leader() {
    let mut checked = Checked::all(&[leader(&[1], 0, 2), follower(&[1], 0)]);
    assert_eq!(checked.shows(1, leader(&[1], 0, 3)), None);
    assert_eq!(checked.shows(1, leader(&[1], 0, 2)), Some("one-leader-per-term"));
    checked = Checked { safety: Safety::without(1 << 3), ..Checked::new(2) };
    assert_eq!(checked.shows(0, leader(&[], 0, 2)), None);
    assert_eq!(checked.shows(1, leader(&[], 0, 2)), None, "the property is switched off");
}

#[test]
fn logs_match_up_to_entries_of_one_term() {
    let mut checked = Checked::all(&[follower(&[1, 1, 2], 0), follower(&[1, 1], 0), follower(&[], 0)]);
    assert_eq!(checked.shows(2, follower(&[1, 3], 0)), None);
    assert_eq!(checked.shows(2, follower(&[1, 3, 2], 0)), Some("logs-match"));
}

/// Entries have no term here, as in Sequence Paxos.
#[test]
fn logs_of_one_round_match() {
    let mut cluster = Cluster::default();
    cluster.reset(2);
    let mut shows = |node, log_term, hashes: &[u64]| {
        let replica = Replica { log_term, length: hashes.len() as u64, ..Replica::default() };
        let entry = |index| Some(Entry { term: 0, hash: hashes[index as usize - 1] });
        let changed = cluster.update(node, replica, entry).unwrap();
        Safety::default().check(&cluster, &changed).map(|(property, _)| PROPERTIES[property as usize].0)
    };
    assert_eq!(shows(0, 1, &[7, 8]), None);
    assert_eq!(shows(1, 1, &[7, 8, 9]), None);
    assert_eq!(shows(0, 2, &[7, 5]), None, "another round");
    assert_eq!(shows(1, 2, &[7, 8, 9]), Some("logs-match"));
}

#[test]
fn what_is_committed_is_committed_everywhere_and_stays() {
    let mut checked = Checked::all(&[follower(&[1, 1], 2), follower(&[1, 1], 1), follower(&[1], 1)]);
    assert_eq!(checked.shows(2, follower(&[1, 2], 2)), Some("committed-logs-agree"));
    assert_eq!(checked.shows(1, follower(&[1, 1], 0)), Some("commit-never-shrinks"));
    assert_eq!(checked.shows(1, follower(&[1], 2)), Some("commit-never-shrinks"));
    // After a start it may know of less.
    let mut restarted = Checked::all(&[follower(&[1, 1], 2), follower(&[1, 1], 1)]);
    restarted.cluster.stop(0, false);
    assert_eq!(restarted.shows(0, follower(&[1, 1], 0)), None);
}

#[test]
fn a_snapshot_hides_an_entry_that_a_crash_brought_back() {
    let mut replaced = follower(&[1, 2], 2);
    replaced.0.durable = Durable { term: 1, length: 1, ..Durable::default() };
    let mut checked = Checked::all(&[follower(&[1, 2], 2), replaced, follower(&[1, 2], 0)]);
    checked.cluster.stop(1, true);
    assert_eq!(checked.shows(1, follower(&[1, 1], 0)), None);
    assert_eq!(checked.shows_behind(1, follower(&[1, 2], 2), 2), None);
}

#[test]
fn a_leader_commits_what_a_majority_has_on_its_disks() {
    let others = [follower(&[1], 0), follower(&[], 0)];
    let mut checked = Checked::all(&[leader(&[1], 0, 1), others[0].clone(), others[1].clone()]);
    assert_eq!(checked.shows(0, leader(&[1], 1, 1)), None);
    let mut unsynced = others[0].clone();
    unsynced.0.durable.length = 0;
    let mut checked = Checked::all(&[leader(&[1], 0, 1), unsynced.clone(), others[1].clone()]);
    assert_eq!(checked.shows(0, leader(&[1], 1, 1)), Some("commit-has-quorum"));
    // Nobody knows what is on the disk of a node that stopped in the middle of a step.
    let mut checked = Checked::all(&[leader(&[1], 0, 1), unsynced, others[1].clone()]);
    checked.cluster.stop(1, true);
    assert_eq!(checked.shows(0, leader(&[1], 1, 1)), None);
    // Two of four are no majority, and learners do not count.
    let members = Members { voters: 0b1110, outgoing: 0, learners: 1 };
    let mut two = leader(&[1], 1, 1);
    two.0.members = members;
    let mut checked =
        Checked::all(&[follower(&[1], 0), follower(&[1], 0), follower(&[], 0), follower(&[], 0)]);
    assert_eq!(checked.shows(1, two), Some("commit-has-quorum"));
}

#[test]
fn a_new_leader_has_what_is_committed() {
    let mut checked = Checked::all(&[follower(&[1, 1], 0), follower(&[1, 1], 0), follower(&[1], 0)]);
    assert_eq!(checked.shows(0, leader(&[1, 1], 2, 1)), None);
    assert_eq!(checked.shows(1, leader(&[1, 1], 0, 2)), None);
    assert_eq!(checked.shows(2, leader(&[1], 0, 3)), Some("leader-has-committed"));
}

/// Figure 8 of the paper: an entry of an old term is on a majority, and a node with a newer one can still
/// win.
#[test]
fn nobody_can_win_an_election_who_lacks_what_is_committed() {
    let nodes = [follower(&[1, 2], 0), follower(&[1, 2], 0), follower(&[1, 3], 0)];
    let mut checked = Checked::all(&nodes);
    assert_eq!(checked.shows(0, leader(&[1, 2], 2, 4)), Some("election-keeps-committed"));
    let mut checked = Checked::all(&nodes);
    checked.shows(1, follower(&[1, 2, 4], 0));
    assert_eq!(checked.shows(0, leader(&[1, 2, 4], 3, 4)), None);
}

#[test]
fn a_start_finds_what_was_on_the_disk() {
    let restarted = |change: fn(&mut Replica), cut_short| {
        let (mut replica, terms) = follower(&[1, 2], 0);
        (replica.vote, replica.durable.vote) = (Some(2), Some(2));
        let mut checked = Checked::all(&[(replica, terms)]);
        checked.cluster.stop(0, cut_short);
        change(&mut replica);
        let terms = [1, 2][..replica.length as usize].to_vec();
        checked.shows(0, (replica, terms))
    };
    let forgets = Some("restart-forgets-nothing");
    assert_eq!(restarted(|_| {}, false), None);
    assert_eq!(restarted(|replica| replica.term = 3, false), None);
    assert_eq!(restarted(|replica| replica.term = 1, false), forgets);
    assert_eq!(restarted(|replica| replica.vote = None, false), forgets);
    assert_eq!(restarted(|replica| replica.length = 1, false), forgets);
    assert_eq!(restarted(|replica| replica.length = 1, true), None);
}

#[test]
fn promises_are_on_the_disk() {
    let (mut replica, terms) = follower(&[1, 2], 0);
    replica.durable.vote = Some(1);
    let mut checked = Checked::all(&[(replica, terms), follower(&[], 0), follower(&[], 0)]);
    let mut check_promise = |to, term, promise| {
        let facts = Facts { term: Some(term), promise, ..Facts::default() };
        checked.cluster.check_promise(0, to, &facts, false)
    };
    assert_eq!((check_promise(1, 2, Promise::Vote), check_promise(1, 2, Promise::Term)), (None, None));
    assert_eq!(check_promise(2, 2, Promise::Vote).as_deref(), Some("has no such vote on its disk"));
    assert_eq!(check_promise(1, 3, Promise::Term).as_deref(), Some("has term 2 on its disk"));
    assert_eq!(check_promise(1, 2, Promise::Stored(2)), None);
    assert_eq!(check_promise(1, 2, Promise::Stored(3)).as_deref(), Some("has 2 entries on its disk"));
    // A node that stops right after it has announced term 4 starts in term 4.
    let facts = Facts { term: Some(4), promise: Promise::Vote, ..Facts::default() };
    assert_eq!(checked.cluster.check_promise(0, 2, &facts, true), None);
    checked.cluster.stop(0, true);
    assert_eq!(checked.shows(0, follower(&[1, 2], 0)), Some("restart-forgets-nothing"));
}

#[test]
fn what_a_snapshot_hides_agrees_with_everything() {
    let mut checked = Checked::all(&[follower(&[1, 1, 2, 2], 4), follower(&[1, 1, 1, 1], 1)]);
    // The second node takes a snapshot of the first in place of its own entries.
    assert_eq!(checked.shows_behind(1, follower(&[1, 1, 2, 2], 4), 3), None);
    assert_eq!(checked.cluster.logs(0, 1), LogRelation::Equal);
    // The first makes one itself, and still knows what it stands for.
    assert_eq!(checked.shows_behind(0, follower(&[1, 1, 2, 2, 2], 4), 3), None);
    assert_eq!(checked.cluster.logs(0, 1), LogRelation::Prefix);
    assert_eq!(checked.shows(1, follower(&[1, 1, 4], 4)), Some("commit-never-shrinks"));
}

#[test]
fn a_snapshot_replaces_as_many_other_entries() {
    let mut checked = Checked::all(&[leader(&[1, 2], 0, 2), follower(&[1, 1], 0), follower(&[1, 2], 0)]);
    assert_eq!(checked.shows(0, leader(&[1, 2], 2, 2)), None);
    assert_eq!(checked.shows_behind(1, follower(&[1, 2], 2), 2), None);
}

#[test]
fn an_interrupted_step_may_lose_only_entries_that_a_leader_can_replace() {
    for (before, after, committed, fails) in [
        (&[1, 3, 3][..], &[1, 3][..], 2, false),
        (&[1, 3, 3], &[1], 2, true),
        (&[1, 3], &[1, 4], 2, true),
        // A late append of term 2 may replace an entry that was committed in term 3.
        (&[1], &[], 2, false),
        // The others have committed a later entry, and a snapshot of it may replace the whole log.
        (&[1, 3], &[], 3, false),
    ] {
        let log = &[1, 3, 3][..committed as usize];
        let mut checked = Checked::all(&[follower(before, 0), follower(log, 0), leader(log, committed, 3)]);
        let mut states = States::default();
        states.reset(3);
        states.interrupt(0, &checked.cluster.nodes[0], &checked.safety);
        checked.cluster.stop(0, true);
        checked.shows(0, follower(after, 0));
        let violation = states.check_start(0, &checked.cluster.nodes[0], committed);
        assert_eq!(violation.is_some(), fails, "{before:?} {after:?}");
    }
}

#[test]
fn a_commit_inside_an_interrupted_step_is_checked_when_a_follower_shows_it() {
    for (restarted, witness, third, voters, fails) in [
        (&[][..], &[1][..], &[][..], 0b111, true),
        (&[1], &[1], &[], 0b111, false),
        // The leader has committed by other members than the follower knows.
        (&[], &[1], &[], 0b010, false),
        // The other two disks are a quorum.
        (&[], &[1], &[1], 0b111, false),
        // A later leader has committed the entry, and one before that may have removed it from n1.
        (&[], &[1, 3], &[], 0b111, false),
    ] {
        for compacted in [0, 1] {
            let mut first = leader(&[1, 1], 0, 1);
            first.0.members.voters = voters;
            let mut checked = Checked::all(&[first, follower(&[], 0), follower(third, 0)]);
            let mut states = States::default();
            states.reset(3);
            states.interrupt(0, &checked.cluster.nodes[0], &checked.safety);
            checked.cluster.stop(0, true);
            checked.shows(0, follower(restarted, 0));
            assert!(states.check_start(0, &checked.cluster.nodes[0], 0).is_none());
            checked.shows_behind(1, follower(witness, 1), compacted);
            let violation = states.check_commit(1, &checked.cluster, 1);
            assert_eq!(violation.is_some(), fails, "{restarted:?} {witness:?} {third:?}");
        }
    }
}

#[test]
fn a_halted_node_may_forget_only_the_term_that_its_disk_refused() {
    for (term, expected) in [(2, None), (1, Some("restart-forgets-nothing"))] {
        let in_term = |term, halted| (Replica { term, halted, ..Replica::default() }.synced(), Vec::new());
        let mut checked = Checked::all(&[in_term(2, false)]);
        assert_eq!(checked.shows(0, in_term(3, true)), None);
        checked.cluster.stop(0, false);
        assert_eq!(checked.shows(0, in_term(term, false)), expected);
    }
}

#[test]
fn every_property_has_a_name_and_a_sentence() {
    for (at, (name, sentence)) in PROPERTIES.iter().enumerate() {
        assert!(name.chars().all(|c| c.is_ascii_lowercase() || c == '-'), "{name}");
        assert!(sentence.ends_with('.') && at < 16, "{sentence}");
    }
    let broken = (crate::safety::SafetyProperty::ElectionKeepsCommitted, String::new());
    assert_eq!(violation(broken).property, PROPERTIES[PROPERTIES.len() - 1].0);
}
