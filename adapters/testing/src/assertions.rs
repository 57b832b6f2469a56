//! Short forms of what the tests of several adapters run and assert. Each panics if the target refuses the
//! settings, the contract or the lenses.

#![expect(clippy::missing_panics_doc, reason = "assertions")]

use crate::{Also, Drive, Driver, campaign, open};
use misrule_models::Outcome as Followed;
use misrule_search::{Campaign, Options, Outcome};
use misrule_world::{Choice, DiskOutcome, FaultProfile, Keep, Run, Tally, Target, Violation};
use std::path::Path;

/// Names and values of settings.
pub type Given<'a> = &'a [(&'a str, &'a str)];

/// A crash at one of the next five disk operations.
pub const CRASH_AT: Also = |node, rng| {
    let keep = Keep::prefix(rng.below(4) as u16);
    Choice::CrashAt { node, at: rng.below(5) as u16, keep }
};

/// The next sync reports success and does nothing.
pub const LIE: Also = |node, _| Choice::Disk { node, outcome: DiskOutcome::SyncLies, at: 1 };

/// Runs a campaign.
pub fn fuzz(target: &Target, given: Given, contract: &str, lenses: &[&str], options: &Options) -> Outcome {
    let setup = &target.setup(given, contract, lenses).expect("the target takes this setup");
    campaign(&Campaign { target, setup, options, corpus: &[] }, &mut ()).expect("the campaign runs")
}

/// The violation of a campaign's first failure.
pub fn first_violation(outcome: &Outcome) -> Option<&Violation> {
    outcome.failures.first().map(|failure| &failure.violation)
}

/// Whether a failure of the campaign violates this property.
pub fn violates(outcome: &Outcome, property: &str) -> bool {
    outcome.failures.iter().any(|failure| failure.violation.property == property)
}

/// Drives executions of 2,000 steps, for so many steps in all or until a violation.
pub fn drive(run: &mut dyn Run, seed: u64, steps: u64, also: Option<Also>) -> Option<Violation> {
    Driver::default().drive(run, Drive { seed, steps, length: 2_000, also, ..Drive::default() }).violation
}

/// Asserts that the model has accepted some events and ignored others, and that there were no more.
#[track_caller]
pub fn assert_accepted_or_ignored(tally: &Tally, context: &str) {
    for (outcome, name) in Followed::ALL {
        let expected = matches!(outcome, Followed::Accepted | Followed::Ignored);
        assert_eq!(tally.events.count(outcome) > 0, expected, "{context}: {name}");
    }
}

/// Asserts that two worlds give the same traces for 20 executions of so many steps, with heavy faults.
#[track_caller]
pub fn assert_deterministic(target: &Target, given: Given, contract: &str, lenses: &[&str], steps: u32) {
    let world = || open(target, given, contract, lenses);
    let digest = misrule_engine::check(&mut *world(), &mut *world(), 1, 20, steps, FaultProfile::Heavy);
    assert!(digest.is_ok(), "{given:?} {contract}: {digest:?}");
}

/// Asserts that each planted bug is either among `tested`, or has a schedule in `adapters/tests/planted/`,
/// for which `adapters/tests/it/planted.rs` has the campaigns.
#[track_caller]
pub fn assert_each_bug_is_tested(target: &Target, tested: &[&str]) {
    let planted = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/planted");
    for (bug, _) in &target.bugs {
        assert_ne!(tested.contains(bug), planted.join(format!("{bug}.schedule")).exists(), "{bug}");
    }
}
