//! A service follows a TLA+ specification through its events and reports.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use misrule_spec::{Options, attach};
use misrule_testing::{Drive, Driver, open};
use misrule_tla::Sources;
use misrule_tokio::net::UdpSocket;
use misrule_tokio::time::{Duration, interval};
use misrule_tokio::{Node, Service, event, report, select};
use misrule_world::{FaultProfile, Target, Violation};
use std::io;

const COUNTER: &[u8] = include_bytes!("../../../../adapters/process/tla/Counter.tla");
const CONFIG: &[u8] = include_bytes!("../../../../adapters/process/tla/Counter.cfg");
const MAP: &[u8] = b"---- MODULE Map ----
EXTENDS Counter
Agrees(s) == \"known\" \\in DOMAIN s.now => known[s.node] = s.now.known
====";

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    None,
    TakesOldCounts,
    AddsTwice,
}

/// Each node adds 1 every second and tells the others its count.
async fn count(node: Node, bug: Bug) -> io::Result<()> {
    let socket = UdpSocket::bind("0.0.0.0:7").await?;
    let (me, mut known) = (node.name()[1..].parse::<usize>().unwrap(), [0_u8; 3]);
    let (mut seconds, mut bytes) = (interval(Duration::from_secs(1)), [0; 2]);
    // The first tick comes at once, and `Driver` reports no failure of a first boot.
    seconds.tick().await;
    loop {
        select! {
            _ = seconds.tick(), if known[me - 1] < 200 => {
                known[me - 1] += if bug == Bug::AddsTwice { 2 } else { 1 };
                event("Add", (me, 1));
                for peer in node.peers() {
                    socket.send_to(&[me as u8, known[me - 1]], format!("{peer}:7")).await?;
                }
            }
            received = socket.recv(&mut bytes) => {
                received?;
                let [other, count] = bytes;
                let last = &mut known[usize::from(other) - 1];
                if count > *last || bug == Bug::TakesOldCounts {
                    *last = count;
                    event("Merge", (me, other, count));
                }
            }
        }
        report("known", format!("{known:?}"));
    }
}

/// Follows random executions without crashes, and returns how often each action was taken.
fn follow(target: &Target, map: &[u8], steps: u64) -> (Option<Violation>, Vec<(&'static str, u64)>) {
    let read = |name: &str| Ok((name == "Counter.tla").then(|| COUNTER.to_vec()));
    let sources = Sources::gather(("Map.tla", map), ("Map.cfg", CONFIG), read).unwrap();
    let target = attach(
        target,
        misrule_tla::Spec::load(&sources).unwrap(),
        &Options { alone: true, ..Options::default() },
    )
    .unwrap();
    let mut run = open(&target, &[], "no-crash", &[]);
    let drive = Drive { steps, length: 200, ..Drive::default() };
    let violation = Driver::new(FaultProfile::None).drive(&mut *run, drive).violation;
    let counts = run.about().tally.spec.unwrap();
    assert_eq!(counts.out_of_bounds, []);
    (violation, counts.actions)
}

fn counter(bug: Bug) -> (Option<Violation>, Vec<(&'static str, u64)>) {
    // Datagrams seldom overtake each other.
    let steps = if bug == Bug::None { 1_000 } else { 50_000 };
    follow(&Service::new("counter", 3, move |node| count(node, bug)).target(), MAP, steps)
}

#[test]
fn a_correct_service_takes_every_action() {
    let (violation, actions) = counter(Bug::None);
    assert_eq!(violation, None);
    for name in ["Add", "Merge"] {
        assert!(actions.iter().any(|(action, count)| *action == name && *count > 20), "{actions:?}");
    }
}

#[test]
fn a_wrong_event_and_a_wrong_report_are_refused() {
    for (bug, conjunct) in
        [(Bug::TakesOldCounts, "count >= known[n][m]"), (Bug::AddsTwice, "known[s.node] = s.now.known")]
    {
        let violation = counter(bug).0.unwrap_or_else(|| panic!("not refused: {conjunct}"));
        assert_eq!(violation.property, "specification");
        assert!(violation.message.contains(conjunct), "{}", violation.message);
    }
}

#[test]
fn a_tuple_lists_arguments_and_another_value_is_the_only_one() {
    let service = Service::new("events", 1, |_| async {
        event("None", ());
        event("One", "a \"b\"");
        event("Two", (Some(2), vec![true]));
        std::future::pending::<()>().await;
    });
    let map = br#"---- MODULE Map ----
EXTENDS Counter
Step(s) == /\ s.kind = "start"
           /\ [k \in DOMAIN s.events |-> s.events[k].args] = << <<>>, <<"a \"b\"">>, <<2, <<TRUE>>>> >>
           /\ Add(1, 1)
===="#;
    let (violation, actions) = follow(&service.target(), map, 1);
    assert!(actions.contains(&("Add", 1)), "{actions:?} {violation:?}");
}
