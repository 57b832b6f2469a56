//! A specification in campaigns: which executions it follows, and that workers and caches change nothing.

use crate::gossip::{BY_EVENTS, campaign, followed, gossip, setup, sources};
use misrule_engine::{Budget, Class, Source};
use misrule_search::{CampaignError, Conformance, FOLLOWED_ONE_IN, Options, Outcome, SnapshotUse};
use misrule_spec::attach;

fn options(executions: u64, conformance: Conformance) -> Options {
    Options {
        shards: 2,
        steps_max: 40,
        stop_after_executions: Some(executions),
        conformance,
        ..Options::default()
    }
}

#[test]
fn a_sample_is_followed_and_the_search_goes_as_without_it() {
    let target = followed(BY_EVENTS, "", false);
    let setup = setup(&target, "none", &["shape"]);
    let run = |target, conformance| campaign(target, &setup, &options(500, conformance), 1).unwrap().summary;
    let (plain, sampled) = (run(&target, Conformance::Off), run(&target, Conformance::Sampled));
    assert_eq!((plain.tally.spec.clone(), plain.corpus_digest), (None, sampled.corpus_digest));
    let counts = sampled.tally.spec.clone().unwrap();
    let share = sampled.steps / FOLLOWED_ONE_IN;
    assert!((share / 2..share * 2).contains(&counts.steps), "{counts:?} of {} steps", sampled.steps);
    let never: Vec<_> = counts.actions.iter().filter(|(_, count)| *count == 0).collect();
    assert_eq!((counts.actions.len(), never), (3, vec![&("Forget", 0)]));
}

#[test]
fn a_costly_specification_follows_less() {
    let target = followed(r"Agrees(s) == \A i \in 1..2000 : i + s.node > 0", "", false);
    let setup = setup(&target, "none", &[]);
    let options = Options { guidance: "random".to_owned(), ..options(500, Conformance::Sampled) };
    let summary = campaign(&target, &setup, &options, 1).unwrap().summary;
    let counts = summary.tally.spec.clone().unwrap();
    assert!(counts.work > 2_000 * counts.steps, "{counts:?}");
    assert!(
        (1..summary.steps / FOLLOWED_ONE_IN / 3).contains(&counts.steps),
        "{counts:?} of {}",
        summary.steps
    );
}

/// The sample alone would follow few of these executions, since the specification is costly.
#[test]
fn every_execution_with_new_coverage_is_followed() {
    let target = followed(r"Agrees(s) == \A i \in 1..500 : i + s.node > 0", "", false);
    let options = Options { guidance: "random".to_owned(), ..options(200, Conformance::Sampled) };
    let followed = |lenses: &[&str]| {
        let summary = campaign(&target, &setup(&target, "none", lenses), &options, 1).unwrap().summary;
        summary.tally.spec.clone().unwrap().executions
    };
    let counts = [followed(&[]), followed(&["happens-before"])];
    assert!(counts[0] < 5 && counts[1] > 40, "{counts:?}");
}

/// Without workers no mark outlives a task.
#[test]
#[ignore = "slow"]
fn marks_change_no_count_and_no_verdict() {
    let options = Options {
        guidance: "frontier".to_owned(),
        stop_after_failures: 0,
        steps_max: 120,
        minimize: Budget { stop_after_executions: 10, ..Budget::default() },
        ..options(400, Conformance::Sampled)
    };
    for bug in ["none", "overwrites"] {
        let run = |workers| {
            let target = followed(BY_EVENTS, "", true);
            let Outcome { summary, failures, .. } =
                campaign(&target, &setup(&target, bug, &["happens-before"]), &options, workers).unwrap();
            (summary.tally.spec.clone().unwrap(), failures)
        };
        let (counts, failures) = run(1);
        assert_eq!((counts.refused == 0, failures.is_empty()), (bug == "none", bug == "none"), "{counts:?}");
        assert_eq!(run(0), (counts, failures));
    }
}

#[test]
fn always_processes_and_a_lens_follow_every_execution() {
    let target = followed(BY_EVENTS, "VIEW Order", false);
    for (target, lens, conformance) in [
        (target.clone(), "shape", Conformance::Always),
        (target.clone().processes(), "shape", Conformance::Sampled),
        (target, "view@spec", Conformance::Sampled),
    ] {
        let outcome =
            campaign(&target, &setup(&target, "none", &[lens]), &options(30, conformance), 1).unwrap();
        assert_eq!(
            (outcome.summary.tally.spec.clone().unwrap().executions, outcome.failures),
            (30, Vec::new())
        );
    }
}

#[test]
fn a_refusal_is_minimized_and_blamed() {
    let found = |alone| {
        let target = followed(BY_EVENTS, "", alone);
        let setup = setup(&target, "overwrites", &["shape"]);
        campaign(&target, &setup, &options(5_000, Conformance::Sampled), 1).unwrap().failures.remove(0)
    };
    let alone = found(true);
    assert_eq!(Source::of(&alone.violation), Some(Source::SpecRefusal));
    assert_eq!((alone.class, alone.minimal), (Class::ImplementationOrMapping, true));
    assert!(alone.minimized.len() < 8 && alone.minimized.len() <= alone.found.len(), "{:?}", alone.minimized);
    let own = found(false);
    assert_eq!((own.violation.checker, own.class), ("gossip", Class::Implementation));
    assert!(own.evidence.starts_with("the specification objects too"), "{}", own.evidence);
}

#[test]
fn an_error_of_the_mapping_ends_the_campaign() {
    let target = followed("Agrees(s) == s.now.worth = 0", "", false);
    for conformance in [Conformance::Sampled, Conformance::Always] {
        let result = campaign(&target, &setup(&target, "none", &[]), &options(2, conformance), 1);
        assert!(matches!(result, Err(CampaignError::Mapping(text)) if text.starts_with("Map.tla:3:")));
    }
}

#[test]
#[ignore = "slow"]
fn workers_snapshots_and_the_table_do_not_change_a_campaign() {
    let sources = sources(BY_EVENTS, "VIEW Order");
    let options = Options {
        guidance: "frontier".to_owned(),
        stop_after_failures: 0,
        steps_max: 12,
        minimize: Budget { stop_after_executions: 10, ..Budget::default() },
        ..options(300, Conformance::Sampled)
    };
    for lenses in [&["view@spec", "shape"][..], &["shape"]] {
        let run = |workers, table, snapshots| {
            let options = Options { snapshots, ..options.clone() };
            let target = attach(
                &gossip(),
                misrule_tla::Spec::load(&sources).unwrap(),
                &misrule_spec::Options { table, alone: true, ..Default::default() },
            )
            .unwrap();
            let Outcome { summary, failures, .. } =
                campaign(&target, &setup(&target, "overwrites", lenses), &options, workers).unwrap();
            assert!(summary.kept > 0 && summary.steps_returning == 0, "it returns by snapshots");
            (summary.corpus_digest, summary.cells, summary.tally.spec.clone().unwrap(), failures)
        };
        let one = run(1, true, SnapshotUse::On);
        assert_eq!(run(2, true, SnapshotUse::On), one, "two workers");
        assert_eq!(run(0, false, SnapshotUse::On), one, "no table, and no snapshot outlives a task");
        assert_eq!(run(1, true, SnapshotUse::Off), one, "no snapshots");
    }
}
