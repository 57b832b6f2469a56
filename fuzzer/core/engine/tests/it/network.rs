//! Faults of links and time as they are drawn: swarms, own profiles, slow links, bounded distances, and a
//! clock.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use crate::common::{SEED, drawn, executed, open, two_phase_commit};
use misrule_engine::ChoiceGenerator;
use misrule_world::{Choice, ChoiceKind, FaultKind, FaultProfile, FaultWeights, Report, Rng, Run, Watch};

/// No faults but this one, and what ends it.
fn only(kind: FaultKind, weight: u16) -> FaultProfile {
    FaultProfile::Custom(FaultProfile::None.weights(&mut Rng::new(0)).with(kind, weight))
}

/// From how far behind the front of a link the choices take a message, counted from 1.
fn farthest_position(run: &mut dyn Run, choices: &[Choice]) -> usize {
    let mut report = Report::default();
    let mut farthest = 0;
    run.reset(SEED, Watch::default(), &mut report);
    for choice in choices {
        let position = choice.message().map(|id| run.enabled().links.position(id).unwrap() + 1);
        farthest = farthest.max(position.unwrap_or(0));
        run.step(*choice, &mut report);
    }
    farthest
}

#[test]
fn tails_of_every_profile_replay() {
    let mut run = open(&two_phase_commit(), &[], "reorder+loss+dup");
    let own =
        FaultProfile::of(FaultWeights::default().with(FaultKind::Swizzle, 90).with(FaultKind::Slow, 3_000));
    for (faults, _) in FaultProfile::ALL.into_iter().chain([(own, "own")]) {
        for seed in 0..20 {
            let first = drawn(&mut *run, &[], faults, seed, 500);
            assert_eq!(drawn(&mut *run, &[], faults, seed, 500).choices, first.choices, "{faults}");
            let explicit = executed(&mut *run, &first.choices);
            assert_eq!((explicit.choices, explicit.skipped), (first.choices, 0), "{faults}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn executions_of_a_swarm_have_different_faults() {
    let mut run = open(&two_phase_commit(), &[], "reorder+loss+dup");
    for kind in
        [ChoiceKind::Drop, ChoiceKind::Duplicate, ChoiceKind::Crash, ChoiceKind::Cut, ChoiceKind::Clog]
    {
        let mut with = |faults| {
            let tails = (0..100).map(|seed| drawn(&mut *run, &[], faults, seed, 2_000));
            tails.filter(|tail| tail.choices.iter().any(|choice| choice.kind() == kind)).count()
        };
        let swarm = with(FaultProfile::Swarm);
        let default = with(FaultProfile::Default);
        assert!((20..80).contains(&swarm) && default > 80, "{kind:?}: {swarm} and {default} of 100");
    }
}

#[test]
fn slow_links_deliver_less_and_end_nothing() {
    let mut run = open(&two_phase_commit(), &[], "fifo");
    let mut deliveries = |faults| {
        (0..20).fold(0, |sum, seed| {
            let tail = drawn(&mut *run, &[], faults, seed, 2_000);
            assert_eq!(tail.steps() + tail.skipped, 2_000);
            sum + tail.choices.iter().filter(|choice| choice.kind() == ChoiceKind::Deliver).count()
        })
    };
    let (none, third, all) = (
        deliveries(FaultProfile::None),
        deliveries(only(FaultKind::Slow, 3_333)),
        deliveries(only(FaultKind::Slow, FaultWeights::MAX)),
    );
    assert!(
        all > 0 && all * 2 < third && third < none,
        "{all} with slow links only, {third}, {none} with none"
    );
}

#[test]
fn bounded_distances_are_kept_by_whatever_draws() {
    for (contract, reach) in [("reorder=3+loss+dup=2", 3), ("fifo+dup=1", 1), ("reorder+dup", usize::MAX)] {
        let mut run = open(&two_phase_commit(), &[], contract);
        let mut farthest = 0;
        for seed in 0..20 {
            let tail = drawn(&mut *run, &[], FaultProfile::Heavy, seed, 1_000);
            assert!(
                tail.skipped < 50,
                "{contract}: {} skipped, more than duplicates on full links",
                tail.skipped
            );
            farthest = farthest.max(farthest_position(&mut *run, &tail.choices));
        }
        assert!(farthest <= reach && (farthest == reach || farthest > 4), "{contract}: {farthest}");
    }
}

const WALKS: u64 = 8;

/// How often a server of omnipaxos becomes leader in some walks, and how many entries all of them decide.
fn elections(contract: &str, faults: FaultProfile) -> (usize, usize) {
    let mut run = open(&misrule_omnipaxos::omnipaxos(), &[("trim", "off")], contract);
    let mut report = Report::default();
    let mut rng = Rng::new(1);
    let mut generator = ChoiceGenerator::new(faults);
    let mut elections = 0;
    let mut decided = 0;
    for step in 0..WALKS * 5_000 {
        if step % 5_000 == 0 {
            run.reset(1, Watch { trace: true, ..Watch::default() }, &mut report);
            generator.reset(run.enabled(), &mut rng);
        }
        let choice = generator.pick(run.enabled(), &mut rng).unwrap();
        run.step(choice, &mut report);
        assert_eq!(report.violation, None, "{contract}");
        for change in report.trace.iter().flat_map(|step| &step.changes) {
            elections += usize::from(change.field == "role" && change.after == "leading");
            decided += usize::from(change.field == "decided");
        }
    }
    (elections, decided)
}

#[test]
#[ignore = "slow"]
fn nightly_leaders_change_less_often_where_clocks_and_delays_are_bounded() {
    let bounded = "fifo,clock=within-10%,delay=3";
    let ((free, few), (stable, many)) =
        (elections("fifo", FaultProfile::None), elections(bounded, FaultProfile::None));
    let walks = WALKS as usize;
    assert!(stable == walks && free > walks, "the first leader stays: {stable} with a clock, {free} without");
    assert!(many > 10 * few, "decided {many} times with a clock, {few} times without");
    // With faults leaders change, but more is decided under each of them.
    let ((free, few), (bounded, many)) =
        (elections("fifo", FaultProfile::Default), elections(bounded, FaultProfile::Default));
    assert!(many * free > 4 * few * bounded, "{many} decisions under {bounded} leaders, {few} under {free}");
}
