//! The crate keeps these rules, so each test breaks one through the crate's public fields.

use super::{AUTO_LEAVE, CHECK_QUORUM, GROUPS, HEARTBEATS, PERSISTED, PROMPT};
use crate::image::Image;
use crate::machine::Machine;
use crate::node::{Flush, Node, Options};
use crate::store::Store;
use misrule_models::raft::Configuration;
use misrule_world::DiskHandle;
use raft::eraftpb::{Message, MessageType};
use std::cell::RefCell;
use std::rc::Rc;

/// The property that a leader of three breaks, if this happens before each of its ticks.
fn broken(heartbeat_tick: usize, before_tick: impl Fn(&mut Node)) -> Option<&'static str> {
    let image = Rc::new(RefCell::new(Image::new(Configuration::of_voters(3), None)));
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
        shortest: 3,
        applies_later: false,
        flush: Flush::AtOnce,
        syncs_all: true,
        leaver_steps_down: true,
        bug: None,
    };
    let mut node =
        Node::new(crate::compat::open(&config, store, 3).unwrap(), image, Machine::default(), options);
    node.raft.raft.become_candidate();
    node.raft.raft.become_leader();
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
