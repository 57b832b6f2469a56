//! Minimizing beyond deletion: settings, arguments and draws. And the requests behind a panic.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

mod relay;

use crate::common::{SEED, drawn, executed, open, replayed, setup};
use misrule_engine::explain::explain;
use misrule_engine::{Attempts, Budget, Execution, Failure, Opened, ShouldContinue, settings_with};
use misrule_world::{Choice, ChoiceKind, FaultProfile, MessageId, NO_CLIENT, Setting, Setup, Target};
use relay::{LARGE, relay};

/// The first failure of a drawn execution, minimized. Checks that it replays under the settings that it
/// names.
fn minimized(
    target: &Target,
    settings: &[(&str, &str)],
    faults: FaultProfile,
    budget: Budget,
    should_continue: &mut ShouldContinue<'_>,
) -> Failure {
    let setup = &setup(target, settings, &[]);
    let mut run = target.open(setup).unwrap();
    let found =
        (0..100).map(|seed| drawn(&mut *run, &[], faults, seed, 4_000)).find(|it| it.violation.is_some());
    let Execution { violation, choices, .. } = found.unwrap();
    let opened = Opened { target, setup, run: &mut *run, drawn: None, keeps_end: false };
    let failure =
        Failure::examine_captured(opened, SEED, violation.unwrap(), choices, None, budget, should_continue);

    let changes = failure.shrunk.iter().map(|it| (&*it.name, &*it.to));
    let smaller =
        Setup { settings: settings_with(target, &setup.settings, changes).unwrap(), ..setup.clone() };
    let execution = executed(&mut *target.open(&smaller).unwrap(), &failure.minimized);
    assert_eq!(
        (execution.fingerprint(), &execution.choices),
        (Some(failure.fingerprint), &failure.minimized)
    );
    failure
}

fn fully(settings: &[(&str, &str)], faults: FaultProfile) -> Failure {
    minimized(&relay(), settings, faults, Budget::default(), &mut |_| true)
}

fn shrunk(failure: &Failure) -> String {
    failure
        .shrunk
        .iter()
        .map(|it| format!("{} {}->{}", it.name, it.from, it.to))
        .collect::<Vec<_>>()
        .join(", ")
}

const WIDE: [(&str, &str); 5] =
    [("nodes", "7"), ("clients", "9"), ("batch", "6"), ("audit", "strict"), ("motto", "hi")];

#[test]
fn nodes_clients_batches_and_payloads_shrink_and_other_settings_stay() {
    let failure = fully(&WIDE, FaultProfile::None);
    assert_eq!(shrunk(&failure), "batch 6->2, clients 9->1, nodes 7->2, padding 50->1, pings on->off");
    let size =
        |choice: &Choice| if let Choice::Request { argument, .. } = choice { Some(*argument) } else { None };
    // The one client asks twice.
    assert_eq!(failure.minimized.iter().filter_map(size).collect::<Vec<_>>(), [LARGE]);
    assert_eq!(failure.minimized[1].kind(), ChoiceKind::Retry);
    assert_eq!((failure.minimized.len(), failure.minimal), (4, true));
    assert_eq!(failure, fully(&WIDE, FaultProfile::None));
}

#[test]
fn a_number_goes_below_its_default_only_where_the_target_promises_to_survive_that() {
    let large_batches = || {
        let mut target = relay();
        target.settings.retain(|setting| setting.name != "batch");
        target.setting(Setting::integer("batch", 1, 16, 8, "sizes in a batch"))
    };
    let length = |target: &Target| {
        let failure =
            minimized(target, &[("clients", "9")], FaultProfile::None, Budget::default(), &mut |_| true);
        (failure.minimized.len(), shrunk(&failure).contains("batch 8->3"))
    };
    assert_eq!(length(&large_batches()), (10, false));
    // The failure does not show with batches of 1.
    assert_eq!(length(&large_batches().survives("batch", &["1", "3", "5", "12"])), (5, true));
}

#[test]
#[ignore = "slow"]
fn nightly_a_number_that_keeps_every_schedule_long_is_lowered_before_the_budget_ends() {
    let mut target = relay();
    target.settings.retain(|setting| setting.name != "batch");
    let target = target
        .setting(Setting::integer("batch", 1, 1_000, 300, "sizes in a batch"))
        .survives("batch", &["2"])
        .survives("spare", &["0"]);
    // A lower `spare` is tried first, and saves only a few steps.
    for (spare, steps) in [("0", 1_100_000), ("5", 2_100_000)] {
        let budget = Budget { stop_after_steps: steps, ..Budget::default() };
        let settings = [("nodes", "2"), ("spare", spare)];
        let failure = minimized(&target, &settings, FaultProfile::None, budget, &mut |_| true);
        assert_eq!((failure.minimized.len(), failure.minimal), (4, true), "{steps}");
    }
}

#[test]
fn a_setting_stays_if_the_failure_would_need_other_faults() {
    let failure = fully(&[("nodes", "5"), ("batch", "2"), ("guard", "on")], FaultProfile::Default);
    assert_eq!(shrunk(&failure), "nodes 5->3, padding 50->1, pings on->off");
    assert_eq!(failure.needs(), [ChoiceKind::Crash.word()]);
}

#[test]
fn every_limit_leaves_a_schedule_that_fits_its_settings() {
    let all = fully(&WIDE, FaultProfile::None).executions_minimize;
    let mut original = open(&relay(), &WIDE, "");
    for limit in (2..all).step_by(all as usize / 5) {
        let budget = Budget { stop_after_executions: limit, ..Budget::default() };
        let mut best = Vec::new();
        let mut asked = 0;
        let mut should_continue = |attempts: &Attempts<'_>| {
            (best, asked) = (attempts.choices(), asked + 1);
            asked < limit
        };
        let stopped = minimized(&relay(), &WIDE, FaultProfile::None, Budget::default(), &mut should_continue);
        for failure in [&stopped, &minimized(&relay(), &WIDE, FaultProfile::None, budget, &mut |_| true)] {
            assert!(failure.executions_minimize <= limit + 2, "{} of {limit}", failure.executions_minimize);
            assert!(!failure.minimal, "{limit} of {all}");
        }
        // Whoever saves the best schedule so far knows only the campaign's settings.
        assert_eq!(executed(&mut *original, &best).fingerprint(), Some(stopped.fingerprint));
    }
}

#[test]
fn steps_that_only_shift_later_draws_are_deleted_quickly() {
    let budget = Budget { stop_after_executions: 400, ..Budget::default() };
    let failure =
        minimized(&relay(), &[("batch", "2"), ("noise", "on")], FaultProfile::None, budget, &mut |_| true);
    // Two requests, a delivery and a tick, and a pin for each step that needs luck.
    assert!(failure.found.len() > 100 && failure.minimized.len() <= 7, "{:?}", failure.minimized);
}

#[test]
fn a_panic_names_the_requests_in_its_causal_past() {
    let add = |node, argument| Choice::Request { node, operation: 0, client: NO_CLIENT, argument };
    let batch = Choice::Deliver(MessageId::new(0, 1, 0, 1));
    let tick = Choice::Timer { node: 1, timer: 0 };
    let choices = [add(0, 50), add(2, 1), add(0, 60), add(0, 2), batch, add(2, 3), tick];
    let mut run = open(&relay(), &[("batch", "2")], "");
    let shown = replayed(&mut *run, &choices);
    let explanation = explain(&mut *run, SEED, &shown);
    assert_eq!(explanation.requests, [1, 3]);
    assert!(
        explanation.requests.iter().all(|step| explanation.steps.contains(step)),
        "{:?}",
        explanation.steps
    );
}
