//! Whole campaigns: reproducible, and what they find replays.

use crate::common::{executions, run, setup, two_phase_commit};
use misrule_engine::{Class, Execution, PLAIN, replay};
use misrule_search::{CampaignError, Conformance, Options, RecoveryWhen, STRATEGIES};
use misrule_world::{ChoiceKind, FaultKind, FaultProfile, Rng, Schedule, Watch, mix};

fn options(seed: u64, guidance: &str, budget: u64) -> Options {
    Options { seed, stop_after_failures: 0, steps_max: 300, ..executions(guidance, budget) }
}

#[test]
#[ignore = "slow"]
fn nightly_equal_seeds_give_equal_campaigns_and_other_seeds_others() {
    let target = two_phase_commit();
    for guidance in STRATEGIES.iter().map(|strategy| strategy.name) {
        let lenses = if guidance == "random" { vec![] } else { vec!["pairs@model", "waiting@impl", "trace"] };
        let setup = setup(&target, &[], &lenses);
        let first = run(&target, &setup, &options(7, guidance, 300)).summary;
        let second = run(&target, &setup, &options(7, guidance, 300)).summary;
        let other = run(&target, &setup, &options(8, guidance, 300)).summary;
        assert_eq!((first.corpus_digest, first.steps), (second.corpus_digest, second.steps), "{guidance}");
        // In `exhaustive` only what the target draws depends on the seed.
        assert_ne!(first.corpus_digest, other.corpus_digest, "{guidance}");
        assert_eq!(first.executions, 300);
    }
}

#[test]
#[ignore = "slow"]
fn nightly_no_strategy_draws_faults_that_the_profile_leaves_out() {
    let target = two_phase_commit();
    let none = FaultProfile::None.weights(&mut Rng::new(0));
    let single = FaultKind::all().map(|kind| FaultProfile::of(none.with(kind, 100)));
    for strategy in STRATEGIES.map(|strategy| strategy.name) {
        // All kinds for those that mutate or decide about faults themselves.
        let many = matches!(strategy, "frontier" | "rounds" | "modelfuzz" | "mallory");
        let profiles = single.clone().filter(|_| many).chain([FaultProfile::None]);
        for faults in profiles {
            let options = Options { faults, ..options(1, strategy, 100) };
            let counted = run(&target, &setup(&target, &[], &["pairs@impl"]), &options).summary.choices;
            for (kind, word) in ChoiceKind::all().map(|kind| (kind, kind.word())) {
                assert!(
                    faults.draws(kind) || counted[kind as usize].drawn == 0,
                    "{strategy}, {faults}: {word}"
                );
            }
        }
    }
}

#[test]
#[ignore = "slow"]
fn most_executions_of_frontier_are_mutants_and_each_mutator_finds_cells() {
    let target = misrule_kv::kv();
    let setup = setup(&target, &[], &["delivery@impl", "shape"]);
    let summary = run(&target, &setup, &Options { steps_max: 1_000, ..options(1, "frontier", 400) }).summary;
    assert!(summary.kept > 100 && summary.cells.iter().all(|cells| *cells > 20), "{summary:?}");
    assert!(summary.mutators[0].executions * 4 > summary.executions * 3, "{:?}", summary.mutators);
    // A general lens gets few climbs; `benches/depth` tests what they find.
    for row in summary.mutators.iter().filter(|row| row.name != "climb") {
        // `extend` is for targets without snapshots, and `aim` for scenarios.
        let is_used = !["extend", "aim"].contains(&row.name.as_str());
        assert_eq!(row.executions > 0 && row.new_cells > 0, is_used, "{row:?}");
    }
}

#[test]
fn without_snapshots_frontier_replays_its_way_back() {
    let target = misrule_omnipaxos::omnipaxos();
    let setup = target.setup(&[("trim", "off")], "fifo", &["shape"]).unwrap();
    let summary = run(&target, &setup, &options(1, "frontier-without-snapshots", 200)).summary;
    assert!(summary.steps_returning > 0);
    assert!(summary.steps_returning * 3 <= summary.steps * 2, "a branch is at least half as long as its way");
}

#[test]
fn failures_are_minimal_classified_and_replay() {
    let target = two_phase_commit();
    let setup = setup(&target, &[("bug", "presume-commit-in-doubt")], &["pairs@impl"]);
    let outcome = run(
        &target,
        &setup,
        &Options { stop_after_failures: 1, conformance: Conformance::Off, ..options(3, "frontier", 100_000) },
    );
    let failure = outcome.failures.first().expect("the planted bug is found");
    assert_eq!(failure.class, Class::Implementation, "{}", failure.evidence);
    assert!(failure.minimal && failure.minimized.len() <= failure.found.len());

    let mut world = target.open(&setup).unwrap();
    // The model may see another failure, before a checker sees this one.
    let by_model = matches!(failure.violation.checker, "model" | "conformance");
    let watch = Watch { model: by_model, conformance: by_model, ..Watch::default() };
    let schedule = Schedule { choices: failure.minimized.clone(), tail: None };
    let replayed = replay(&mut *world, mix(3), &schedule, watch, true, &mut |_, _| {});
    let untold = replay(&mut *world, mix(3), &schedule, watch, false, &mut |_, _| {});
    assert_eq!(replayed.trace_hash, untold.trace_hash);
    assert_eq!((replayed.fingerprint(), replayed.skipped), (Some(failure.fingerprint), 0));
    assert_eq!(replayed.choices, failure.minimized);
    assert_eq!(replayed.trace.steps.len(), failure.minimized.len() + 1);

    // No single choice can be left out.
    for at in 0..failure.minimized.len() {
        let mut choices = failure.minimized.clone();
        choices.remove(at);
        let execution = Execution::of(&mut *world, mix(3), PLAIN, &choices);
        assert_ne!(execution.fingerprint(), Some(failure.fingerprint), "choice {at} can be left out");
    }
}

#[test]
fn duplicates_are_counted_not_stored() {
    let target = two_phase_commit();
    let setup = setup(&target, &[("bug", "commit-on-first-yes")], &[]);
    let off = Options { conformance: Conformance::Off, ..options(1, "random", 800) };
    let outcome = run(&target, &setup, &off);
    let total: u64 = outcome.failures.iter().map(|failure| failure.count).sum();
    assert!(
        outcome.failures.len() <= 3 && total > 30,
        "{} failures, {total} violations",
        outcome.failures.len()
    );
}

/// Fails the test when anything runs.
struct Never;
impl misrule_search::Observer for Never {
    fn progress(&mut self, _: &misrule_search::Progress) -> bool {
        panic!("something ran")
    }
}

#[test]
fn an_unknown_strategy_is_an_error_before_anything_runs() {
    let target = two_phase_commit();
    let setup = setup(&target, &[], &[]);
    let campaign = misrule_search::Campaign {
        target: &target,
        setup: &setup,
        options: &options(1, "fronteer", 1),
        corpus: &[],
    };
    let result = misrule_testing::campaign(&campaign, &mut Never);
    assert!(matches!(result, Err(CampaignError::Strategy(name)) if name == "fronteer"));
}

#[test]
fn edges_are_refused_by_a_program_that_counts_none() {
    let target = two_phase_commit();
    let setup = setup(&target, &[], &["pairs@impl", "edges"]);
    let refused = misrule_search::open(&target, &setup).err().expect("these tests are built without");
    assert!(refused.0.contains("RUSTC_WRAPPER=$PWD/fuzzer/edges/rustc"), "{}", refused.0);
}

#[test]
fn a_long_log_that_loses_an_election_is_no_stall() {
    let target = misrule_omnipaxos::omnipaxos();
    let setup = target.setup(&[("trim", "off")], "tcp", &[]).unwrap();
    let always = |seed| Options {
        faults: FaultProfile::None,
        recovery: RecoveryWhen::Always,
        steps_max: 3_000,
        ..options(seed, "random", 60)
    };
    for seed in 1..=4 {
        let outcome = run(&target, &setup, &always(seed));
        let violation = outcome.failures.first().map(|failure| &failure.violation);
        assert_eq!((violation, outcome.summary.recovery.executions), (None, 60), "seed {seed}");
    }
}
