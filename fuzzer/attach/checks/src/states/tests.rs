//! States made by hand: what each property must fail, and what it must pass.

use super::{NodeStates, Property, States};
use crate::{Applied, Members};

const COMMITTED: u64 = 9;

fn states() -> States {
    let mut states = States::default();
    states.reset(3);
    for node in 0..3 {
        assert_eq!(shows(&mut states, node, machine(0, 0)), "");
    }
    states
}

fn machine(index: u64, data: u32) -> NodeStates {
    NodeStates { machine: Some(Applied::new(index, &data)), snapshot: None }
}

fn snapshot(index: u64, data: u32) -> NodeStates {
    NodeStates { machine: None, snapshot: Some(Applied::new(index, &data)) }
}

/// The failure, or an empty text.
fn shows(states: &mut States, node: u8, shown: NodeStates) -> String {
    let violation = states.check(node, &shown, COMMITTED);
    violation.map_or_default(|it| format!("{}: {}", it.property, it.message))
}

#[test]
fn a_node_is_compared_with_one_that_has_moved_on() {
    let mut states = states();
    assert_eq!(shows(&mut states, 0, machine(2, 7)), "");
    assert_eq!(shows(&mut states, 0, machine(3, 8)), "");
    assert_eq!(shows(&mut states, 1, machine(2, 7)), "");
    assert_eq!(
        shows(&mut states, 2, machine(2, 8)),
        "applied-states-agree: at applied index 2, n3 has different data than n1 had"
    );
}

#[test]
fn a_restart_brings_back_the_sessions() {
    let with = |call: u32| NodeStates { machine: Some(Applied::new(2, &7).sessions(&call)), snapshot: None };
    let mut states = states();
    assert_eq!(shows(&mut states, 0, with(5)), "");
    states.stop(0);
    assert_eq!(
        shows(&mut states, 0, with(0)),
        "applied-states-agree: at applied index 2, n1 starts with different client sessions than n1 had"
    );
}

#[test]
fn a_part_that_is_left_out_agrees() {
    let with = |nodes| Some(Applied::new(2, &7_u32).members(Members::first(nodes)));
    let mut states = states();
    assert_eq!(shows(&mut states, 0, machine(2, 7)), "");
    assert_eq!(shows(&mut states, 1, NodeStates { machine: with(3), snapshot: with(3) }), "");
    assert_eq!(
        shows(&mut states, 2, NodeStates { snapshot: with(2), ..machine(2, 7) }),
        "snapshots-match-state: at applied index 2, n3's snapshot has different members than n2 had"
    );
}

#[test]
fn only_a_start_may_be_ahead_of_all_commits() {
    let mut states = states();
    assert_eq!(shows(&mut states, 0, machine(COMMITTED, 1)), "");
    assert_eq!(
        shows(&mut states, 0, machine(COMMITTED + 1, 1)),
        "applied-is-committed: n1 has applied entry 10, which no node has committed"
    );
    states.stop(1);
    assert_eq!(shows(&mut states, 1, machine(u64::MAX, 1)), "");
}

#[test]
fn only_a_crash_may_bring_back_an_older_snapshot() {
    let mut states = states();
    assert_eq!(shows(&mut states, 0, snapshot(5, 1)), "");
    states.stop(0);
    assert_eq!(shows(&mut states, 0, snapshot(3, 1)), "");
    assert_eq!(
        shows(&mut states, 0, snapshot(1, 1)),
        "snapshot-never-shrinks: n1 replaces its snapshot of 3 entries with one of 1 entry"
    );
}

#[test]
fn a_copy_remembers_only_its_own_past() {
    let mut states = states();
    assert_eq!(shows(&mut states, 0, machine(1, 1)), "");
    let saved = states.clone();
    assert_eq!(shows(&mut states, 0, machine(2, 2)), "");
    states.clone_from(&saved);
    assert_eq!(shows(&mut states, 0, machine(2, 3)), "");
    assert_ne!(shows(&mut states, 1, machine(1, 4)), "");
    states.reset(3);
    assert_eq!(shows(&mut states, 1, machine(1, 4)), "");
}

#[test]
fn a_property_can_be_switched_off_alone() {
    let mut states = States::without(1 << Property::AppliedStatesAgree as u16);
    states.reset(3);
    assert_eq!(shows(&mut states, 0, machine(1, 1)), "");
    assert_eq!(shows(&mut states, 1, machine(1, 2)), "");
    assert_ne!(shows(&mut states, 2, snapshot(1, 2)), "");
}
