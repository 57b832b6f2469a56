use super::{DatagramFaults, Requests, ServerCounts, ServiceCounts, SpecCounts, Tally, Traffic};
use crate::{NodeFault, ServerFault};

/// Each count has its own factor, so that a sum into the wrong field shows.
fn counts(times: u64) -> Tally {
    let traffic = Traffic {
        requests: vec![Requests { name: "send", asked: 3 * times, succeeded: times }],
        messages: 9 * times,
        between_nodes: 5 * times,
        real_time: true,
        simulated: (7 * times, 4 * times),
        after_fault: 6 * times,
        inexact: vec![("a thread spun", 8 * times)],
        stable_after: vec![(0, times), (120, 2 * times)],
    };
    let servers = ServerCounts {
        faults: [(ServerFault::Kill, 10 * times)].into(),
        allowed: [(NodeFault::Crash, 11 * times)].into(),
        packets: 12 * times,
        overlapping: 13 * times,
        patterns: [("view.role".to_owned(), 14 * times)].into(),
        matched: [("view.role".to_owned(), 15 * times)].into(),
        stayed_out: [(2, 16 * times)].into(),
        doubts: [("busy".to_owned(), 17 * times)].into(),
        to_check: 18 * times,
        checked: 19 * times,
        overtimes_begun: 27 * times,
        overtimes_ended: 28 * times,
        passed_after_skips: 29 * times,
        errors_without_fault: [("exit".to_owned(), 24 * times)].into(),
        apps: [("api".to_owned(), 38 * times)].into(),
        active_apps: [("api".to_owned(), 39 * times)].into(),
        listening_apps: [("api".to_owned(), 40 * times)].into(),
        accepted_by_apps: 41 * times,
        app_exits: [("api ended".to_owned(), 42 * times)].into(),
        outboxes: 25 * times,
        outbox_writes: 26 * times,
    };
    let datagrams = DatagramFaults { lost: 20 * times, delayed: 21 * times, duplicated: 22 * times };
    let service = ServiceCounts {
        has_file_write: true,
        has_threads: true,
        has_preemption: true,
        datagrams,
        host_faults: [("delay".to_owned(), 23 * times)].into(),
    };
    let spec = SpecCounts {
        executions: 30 * times,
        steps: 31 * times,
        refused: 32 * times,
        work: 33 * times,
        actions: vec![("Vote", 34 * times), ("Abort", 0)],
        deviations: vec![("network", 35 * times)],
        out_of_bounds: vec![("too many candidates", 36 * times)],
    };
    let transitions = vec![("Vote", 37 * times)];
    let asked = vec![("read", 43 * times)];
    let served = vec![("read", 44 * times)];
    Tally { transitions, asked, served, spec: Some(spec), traffic, servers, service, ..Tally::default() }
}

#[test]
fn each_count_adds_up_and_has_its_increase() {
    let mut sum = Tally::default();
    sum.add(&counts(1));
    sum.add(&counts(2));
    assert_eq!(sum, counts(3));
    assert_eq!(sum.since(&counts(1)), counts(2));
}

#[test]
fn an_increase_leaves_out_the_entries_that_did_not_grow() {
    let Tally { traffic, servers, .. } = counts(2).since(&counts(2));
    assert_eq!(traffic, Traffic { real_time: true, ..Traffic::default() });
    assert_eq!(servers, ServerCounts::default());
}

#[test]
fn a_reply_counts_in_a_branch_that_began_after_its_request() {
    let mut later = counts(1);
    later.traffic.requests[0].succeeded += 1;
    let requests = later.since(&counts(1)).traffic.requests;
    assert_eq!(requests, [Requests { name: "send", asked: 0, succeeded: 1 }]);
}
