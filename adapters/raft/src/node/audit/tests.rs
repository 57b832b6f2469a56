//! The crate keeps these rules, so each test breaks one through the crate's public fields.

use super::{
    APPLIED, AUTO_LEAVE, BACKS_OFF, CHECK_QUORUM, COMMIT_BY_VOTE, GROUPS, HEARTBEATS, PERSISTED, PROMPT,
    READS,
};
use crate::bugs::Bug;
use crate::image::Image;
use crate::machine::Machine;
use crate::node::{Flush, Node, Options};
use crate::store::Store;
use misrule_models::raft::Configuration;
use misrule_world::DiskHandle;
use raft::eraftpb::{Entry, Message, MessageType};
use std::cell::RefCell;
use std::rc::Rc;

/// A new leader of three nodes, in term 1.
fn leader(heartbeat_tick: usize) -> Node {
    let image = Rc::new(RefCell::new(Image::new(Configuration::of_voters(3), Bug::None)));
    let store = Store {
        image: Rc::clone(&image),
        shown: None,
        disk: DiskHandle::default(),
        lacks_snapshot: None,
        fetches: None,
    };
    let config =
        raft::Config { election_tick: 3, heartbeat_tick, check_quorum: true, ..raft::Config::new(1) };
    let options = Options {
        election_ticks: 3,
        applies_later: false,
        flush: Flush::AtOnce,
        syncs_all: true,
        leaver_steps_down: true,
        bug: Bug::None,
    };
    let mut node =
        Node::new(crate::compat::open(&config, store, 3).unwrap(), image, Machine::default(), options);
    node.raft.raft.become_candidate();
    node.raft.raft.become_leader();
    node
}

/// The property that it breaks, if this happens before each of its ticks.
fn broken(heartbeat_tick: usize, before_tick: impl Fn(&mut Node)) -> Option<&'static str> {
    let mut node = leader(heartbeat_tick);
    for _ in 0..10 {
        before_tick(&mut node);
        node.tick();
    }
    node.audit.broken.map(|(property, _)| property)
}

fn answer(node: &mut Node) {
    node.step(Message {
        msg_type: MessageType::MsgHeartbeatResponse,
        from: 2,
        term: 1,
        ..Message::default()
    });
}

fn believe_active(node: &mut Node, is_active: bool) {
    node.raft.raft.mut_prs().get_mut(2).unwrap().recent_active = is_active;
}

#[test]
fn a_leader_stays_exactly_while_a_majority_answers() {
    assert_eq!(broken(1, answer), None);
    assert_eq!(broken(1, |_| {}), None);
    assert_eq!(broken(1, |node| believe_active(node, true)), Some(CHECK_QUORUM));
    let forgets = |node: &mut Node| {
        answer(node);
        believe_active(node, false);
    };
    assert_eq!(broken(1, forgets), Some(CHECK_QUORUM));
}

#[test]
fn a_tick_without_heartbeats_fails() {
    assert_eq!(broken(2, answer), Some(HEARTBEATS));
}

#[test]
fn an_idle_leader_of_a_joint_configuration_fails() {
    let lingers = |node: &mut Node| {
        node.image.borrow_mut().conf.0.leaves_itself = true;
        node.raft.raft.raft_log.applied = 1;
        answer(node);
    };
    assert_eq!(broken(1, lingers), Some(AUTO_LEAVE));
}

#[test]
fn a_leader_that_sits_on_a_majority_fails() {
    let is_replicated = |node: &mut Node| {
        for id in [2, 3] {
            node.raft.raft.mut_prs().get_mut(id).unwrap().matched = 1;
        }
    };
    assert_eq!(broken(1, is_replicated), Some(PROMPT));
}

#[test]
fn a_commit_within_one_group_fails() {
    let commits_with = |follower| {
        broken(1, |node| {
            let raft = &mut node.raft.raft;
            raft.enable_group_commit(true);
            raft.assign_commit_groups(&[(1, 1), (2, 2), (3, 1)]);
            for id in [1, follower] {
                raft.mut_prs().get_mut(id).unwrap().matched = 1;
            }
            raft.raft_log.committed = 1;
            node.audit_answer(MessageType::MsgAppendResponse, follower, 0);
        })
    };
    assert_eq!(commits_with(2), None);
    assert_eq!(commits_with(3), Some(GROUPS));
}

#[test]
fn an_unwritten_entry_that_counts_as_persisted_fails() {
    let overcounts = |node: &mut Node| {
        node.raft.raft.raft_log.persisted = 1;
        answer(node);
    };
    assert_eq!(broken(1, overcounts), Some(PERSISTED));
}

#[test]
fn an_unwritten_entry_behind_a_snapshot_fails() {
    let keeps = |node: &mut Node| {
        node.raft.raft.raft_log.unstable.offset = 5;
        node.audit_persisted();
        node.raft.raft.raft_log.unstable.offset = 1;
    };
    assert_eq!(broken(1, keeps), Some(PERSISTED));
}

/// Each message is audited twice: after the crate has taken it, and as if the crate had done nothing.
#[test]
fn a_message_that_is_not_heeded_fails() {
    type Prepare = fn(&mut Node);
    let message =
        |msg_type, index, reject| Message { msg_type, from: 2, term: 1, index, reject, ..Message::default() };
    let probes: Prepare = |node| node.raft.raft.mut_prs().get_mut(2).unwrap().next_idx = 2;
    let candidate: Prepare = |node| node.raft.raft.state = raft::StateRole::Candidate;
    let refusal =
        Message { commit: 1, commit_term: 1, ..message(MessageType::MsgRequestVoteResponse, 0, true) };
    let cases: [(Prepare, _, _); 4] = [
        (|node| node.raft.raft.term = 2, message(MessageType::MsgHeartbeat, 0, false), HEARTBEATS),
        (probes, message(MessageType::MsgAppendResponse, 1, true), BACKS_OFF),
        (
            |node| node.raft.raft.lead_transferee = Some(2),
            message(MessageType::MsgAppendResponse, 1, false),
            PROMPT,
        ),
        (candidate, refusal, COMMIT_BY_VOTE),
    ];
    for (prepare, message, property) in cases {
        let mut follows = leader(1);
        prepare(&mut follows);
        follows.step(message.clone());
        assert_eq!(follows.audit.broken, None, "{property}");

        let mut ignores = leader(1);
        prepare(&mut ignores);
        ignores.audit_reaction(ignores.required_reaction(&message), 2, ignores.raft.raft.msgs.len());
        assert_eq!(ignores.audit.broken.map(|(broken, _)| broken), Some(property));
    }
}

#[test]
fn a_plain_heartbeat_that_confirms_a_read_fails() {
    let mut node = leader(1);
    let mut read = Message::default();
    read.entries.push(Entry::default());
    node.raft.raft.read_only.add_request(0, read, 1);
    answer(&mut node);
    assert_eq!(
        (node.audit.broken, node.raft.raft.pending_read_count(), node.reads_of_clients()),
        (None, 1, 0)
    );

    let reaction = node.required_reaction(&Message {
        msg_type: MessageType::MsgHeartbeatResponse,
        term: 1,
        ..Message::default()
    });
    node.raft.raft.read_only.advance(&[], &crate::logger::shared());
    node.audit_reaction(reaction, 2, 0);
    assert_eq!(node.audit.broken.map(|(broken, _)| broken), Some(READS));
}

#[test]
fn a_snapshot_that_outlives_its_report_fails() {
    let reports = |is_heard: bool| {
        broken(1, |node| {
            node.raft.raft.mut_prs().get_mut(3).unwrap().become_snapshot(1);
            if is_heard {
                node.raft.report_snapshot(3, raft::SnapshotStatus::Failure);
            }
            node.audit_call("snapshot-lost", 3);
        })
    };
    assert_eq!(reports(true), None);
    assert_eq!(reports(false), Some(BACKS_OFF));
}

#[test]
fn a_message_that_does_not_fit_its_sender_fails() {
    let sends = |msg_type, commit, commit_term| {
        let mut node = leader(1);
        node.raft.raft.msgs.push(Message { msg_type, to: 2, commit, commit_term, ..Message::default() });
        node.audit_sent(0, 1);
        node.audit.broken.map(|(property, _)| property)
    };
    assert_eq!(sends(MessageType::MsgRequestVote, 1, 1), None);
    assert_eq!(sends(MessageType::MsgRequestVote, 1, 0), Some(COMMIT_BY_VOTE));
    assert_eq!(sends(MessageType::MsgRequestPreVote, 0, 0), Some(COMMIT_BY_VOTE));
    assert_eq!(sends(MessageType::MsgSnapshot, 0, 0), Some(BACKS_OFF));
}

#[test]
fn a_start_that_forgets_what_is_applied_fails() {
    assert_eq!(broken(1, |node| node.audit_start(0)), None);
    assert_eq!(broken(1, |node| node.audit_start(1)), Some(APPLIED));
}
