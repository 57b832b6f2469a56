//! The properties, lenses and requests of a cluster, on a service.

use misrule_models::{Model, Refusal, Step};
use misrule_test::{Campaign, Conformance, RecoveryWhen};
use misrule_tokio::net::UdpSocket;
use misrule_tokio::{Answer, Node, Service, ServiceNodes, per_node};
use misrule_world::{Below, Checker, Report, Seen, TargetBuilder, Violation};
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;

pub(crate) fn first_failure(campaign: Campaign) -> String {
    let result = campaign.minimize(false).run();
    result.failures().first().map_or("none", |failure| &failure.property).to_owned()
}

#[derive(serde::Deserialize)]
enum Request {
    Raise(Below<4>),
    Read,
}

#[derive(Clone, Debug, Default)]
struct State {
    highest: u8,
}

type Shared = Arc<Mutex<State>>;

/// Nodes tell each other their highest number every `period`.
async fn gossip(node: Node, period: Duration) -> io::Result<()> {
    let socket = UdpSocket::bind("0.0.0.0:7").await?;
    let state = per_node(Shared::default);
    let mut ticks = tokio::time::interval(period);
    let mut heard = [0];
    loop {
        misrule_tokio::select! {
            _ = ticks.tick() => for peer in node.peers() {
                let highest = state.lock().await.highest;
                socket.send_to(&[highest], (peer.as_str(), 7)).await?;
            },
            Ok(_) = socket.recv_from(&mut heard) => raise(heard[0]).await,
        }
    }
}

async fn raise(to: u8) {
    let state = per_node(Shared::default);
    let highest = &mut state.lock().await.highest;
    *highest = to.max(*highest);
}

fn service(seconds: u64) -> TargetBuilder<ServiceNodes<State>> {
    let ask = |_, request| async move {
        if let Request::Raise(to) = request {
            raise(to.0 as u8).await;
        }
        Ok(Answer::Number(per_node(Shared::default).lock().await.highest.into()))
    };
    Service::new("gossip", 2, move |node| gossip(node, Duration::from_secs(seconds)))
        .on_request(2, ask)
        .view(|| async { per_node(Shared::default).lock().await.clone() })
}

fn campaign(target: misrule_world::Target) -> Campaign {
    Campaign::new(target.steps_max(40)).seed(1).executions(20).recovery(RecoveryWhen::Always)
}

#[test]
fn an_invariant_and_a_lens_see_all_nodes() {
    let target = |most| {
        let bounded = service(1).invariant("bounded", move |all| all.iter().any(|it| it.highest <= most));
        bounded.cover_pairs("lag", |one, other| one.highest.cmp(&other.highest)).target()
    };
    assert_eq!(target(3).default_lenses, ["lag@impl"]);
    campaign(target(3)).run().assert_ok();
    let result = campaign(target(0)).run();
    assert!(result.failures()[0].message.contains("n1 (highest="), "{}", result.failures()[0].message);
}

#[test]
fn an_eventual_property_gets_as_much_time_as_it_states() {
    let target = |period, within| {
        let agrees = service(period).eventually("agree", |all| all.agree(|node| node.highest));
        agrees.within(Duration::from_secs(within)).target()
    };
    campaign(target(2, 7)).run().assert_ok();
    assert_eq!(first_failure(campaign(target(1_000, 7))), "agree");
}

#[test]
fn a_campaign_counts_the_datagrams_that_it_disturbs() {
    let mut run = misrule_testing::open(&service(1).target(), &[], "", &[]);
    let report = &mut Report::default();
    run.reset(1, misrule_world::Watch::default(), report);
    for _ in 0..400 {
        run.step(misrule_world::Choice::Timer { node: 0, timer: 0 }, report);
        while let Some(id) = run.enabled().links.message(0, 1, 0) {
            run.step(misrule_world::Choice::Deliver(id), report);
        }
    }
    let counts = run.about().tally.service.datagrams;
    assert!(
        [counts.lost, counts.delayed, counts.duplicated].iter().all(|count| (1..40).contains(count)),
        "{counts:?}"
    );
}

#[test]
fn a_checker_of_the_user_adds_to_that_of_the_service() {
    #[derive(Clone)]
    struct Never(u8);
    impl Checker<ServiceNodes<State>> for Never {
        fn reset(&mut self, _: &Seen<'_, ServiceNodes<State>>, _: &mut Report) {}

        fn after(&mut self, seen: &Seen<'_, ServiceNodes<State>>, report: &mut Report) {
            if seen.views[0].highest == self.0 {
                report.violation = Some(Violation::new("own", "never", "it has come"));
            }
        }
    }
    assert_eq!(first_failure(campaign(service(1).checker(Never(3)).target())), "never");
    // An interval of no length panics.
    assert_eq!(first_failure(campaign(service(0).checker(Never(9)).target())), "no-panic");
}

#[test]
fn a_model_follows_the_views() {
    /// The highest number that any node has had. A step raises it by at most this much.
    #[derive(Clone)]
    struct Highest(u8);
    #[derive(Clone, PartialEq, Eq, Hash)]
    struct Known {
        highest: u8,
    }
    misrule_models::fields!(Known { highest });
    impl Model for Highest {
        type State = Known;
        type Action = u8;

        fn initial(&self, out: &mut Vec<Known>) {
            out.push(Known { highest: 0 });
        }

        fn step(&self, state: &mut Known, to: &u8) -> Step<Known> {
            if *to > state.highest + self.0 {
                return Step::Refused(Refusal("too far"));
            }
            state.highest = state.highest.max(*to);
            Step::Taken
        }
    }
    let target = |most| service(1).model(Highest(most), |step, take| take(step.after.highest)).target();
    assert_eq!(first_failure(campaign(target(3))), "none");
    assert_eq!(first_failure(campaign(target(1)).conformance(Conformance::Always)), "too-far");
}

#[test]
fn a_scenario_and_a_convergence_read_the_views() {
    let target = service(1).scenario("forgets", &["highest = 3 at a", "crash at a"]).target();
    assert!(campaign(target).executions(200).goal("forgets").run().goal_schedule().is_some());
    let target = service(1).converges("same", |_| Some(0), |node| node.highest).target();
    assert_eq!(first_failure(campaign(target)), "same");
}

#[test]
fn nodes_that_have_seen_the_same_converge() {
    let target = service(1).converges("same", |node| Some(node.highest), |node| node.highest * 2).target();
    campaign(target).run().assert_ok();
}

#[test]
fn a_quantity_is_a_lens() {
    let target = service(1).maximize("highest", |node, _| node.highest).target();
    assert_eq!(target.default_lenses, ["highest@impl"]);
    let mut run = misrule_testing::open(&target, &[], "", &["highest@impl"]);
    let report = &mut Report::default();
    run.reset(1, misrule_world::Watch { keys: true, ..Default::default() }, report);
    let keys = [1, 3].map(|argument| {
        run.step(misrule_world::Choice::Request { node: 0, operation: 0, argument, client: 0 }, report);
        report.keys.clone()
    });
    assert!(!keys[1].is_empty() && keys[0] != keys[1], "{keys:?}");
}
