//! Hosts: machines that a service depends on.

use crate::views::first_failure;
use misrule_test::{Campaign, RecoveryWhen};
use misrule_tokio::net::{TcpListener, TcpStream};
use misrule_tokio::{Answer, Host, Node, Service, fault_strikes, per_execution};
use std::io;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

#[derive(serde::Deserialize)]
enum Request {
    Next,
}

/// Hands out rising numbers from memory, so a crash repeats them. So does the fault `repeats`.
async fn count(_: Node) -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7").await?;
    let mut last = 0;
    loop {
        let (mut stream, _) = listener.accept().await?;
        last += u32::from(!fault_strikes("repeats") || last == 0);
        let _ = stream.write_u32(last).await;
    }
}

async fn ask(node: Node, Request::Next: Request) -> io::Result<Answer> {
    assert!(node.names() == ["n1", "n2"] && node.number() < 2, "a host is no node");
    let number = TcpStream::connect("counter.internal:7").await?.read_u32().await?;
    let is_new = per_execution(|seen: &mut std::collections::BTreeSet<u32>| seen.insert(number));
    assert_ne!(is_new, Some(false), "{number} came twice");
    Ok(Answer::Number(number))
}

fn counter() -> Host {
    Host::new("counter.internal", count)
}

fn service(host: Host) -> Service {
    Service::new("numbers", 2, |_| std::future::pending::<()>())
        .on_request(2, ask)
        .host(host)
        .may_stay_down(1)
}

fn campaign(target: misrule_world::Target) -> Campaign {
    Campaign::new(target.steps_max(120)).seed(1).executions(60).faults("crash=300")
}

#[test]
fn a_host_crashes_only_if_it_may_and_runs_in_each_liveness_phase() {
    for strategy in ["mixed", "random"] {
        let spared = campaign(service(counter()).target()).strategy(strategy);
        spared.recovery(RecoveryWhen::Always).run().assert_ok();
    }
    assert_eq!(first_failure(campaign(service(counter().faults(&["crash"])).target())), "no-panic");
}

#[test]
fn a_fault_of_a_host_is_a_choice_that_the_report_names() {
    let target = || service(counter().own_faults(&["repeats"])).target();
    let result = campaign(target()).run();
    let failure = &result.failures()[0];
    assert_eq!(failure.schedule.matches("\ndraw 3 repeats ").count(), 1, "{}", failure.schedule);
    for words in ["the host has the fault `repeats`", "a fault of a host (repeats at n3)"] {
        assert!(failure.report.contains(words), "{}", failure.report);
    }
    assert_eq!(first_failure(campaign(target()).faults("none")), "none");
}

#[test]
fn properties_and_lenses_see_only_the_nodes() {
    let target = service(counter())
        .view(|| async { true })
        .invariant("two-views", |all| all.len() == 2)
        .eventually("all-have-views", |all| all.iter().all(|has_view| **has_view))
        .cover("has-view", |has_view| assert!(**has_view, "a host has only the default view"));
    let target = target.target();
    let campaign = Campaign::new(target.steps_max(40)).seed(1).executions(10).faults("none");
    campaign.recovery(RecoveryWhen::Always).run().assert_ok();
}

#[test]
fn a_wrong_name_or_fault_is_refused() {
    let wrong: [fn() -> Host; 7] = [
        || Host::new("n2", count),
        || Host::new("Store", count),
        || counter().faults(&["crush"]),
        || counter().own_faults(&["seed"]),
        || counter().own_faults(&["crash"]),
        || counter().own_faults(&["repeats"]).own_faults(&["repeets"]),
        || counter().own_faults(&["two words"]),
    ];
    assert!(wrong.into_iter().all(|make| std::panic::catch_unwind(make).is_err()));
}

#[test]
fn a_fault_of_a_host_counts_once_it_strikes() {
    use misrule_world::Choice;
    let mut world = crate::world::World::of(service(counter().own_faults(&["repeats"])), "");
    world.step(Choice::Draw { node: 2, name: 2, value: 0 });
    world.step(Choice::Request { node: 0, operation: 0, argument: 0, client: 0 });
    assert!(world.run.about().tally.service.host_faults.is_empty());
    world.settle();
    assert_eq!(world.run.about().tally.service.host_faults, [("repeats".to_owned(), 1)].into());
}
