//! The target as a whole: determinism, controls that stay silent, and failures that drawn executions show.

use misrule_engine::replay;
use misrule_omnipaxos::omnipaxos;
use misrule_testing::{Drive, Driver, assert_deterministic, open};
use misrule_world::{ChoiceKind, FaultProfile, Schedule, Tail, Watch};

const QUIET: Watch = Watch { keys: false, model: false, conformance: false, trace: false };

#[test]
#[ignore = "slow"]
fn the_same_choices_give_the_same_trace() {
    assert_deterministic(&omnipaxos(), &[("nodes", "4")], "reorder+loss+dup", &misrule_checks::LENSES, 2_000);
}

#[test]
#[ignore = "slow"]
fn a_trace_has_the_log_of_the_crate() {
    let tail = Tail { seed: 1, steps: 500, faults: FaultProfile::None };
    let schedule = Schedule { choices: Vec::new(), tail: Some(tail) };
    let mut run = open(&omnipaxos(), &[], "fifo", &[]);
    let steps = replay(&mut *run, 1, &schedule, QUIET, true, &mut |_, _| {}).trace.steps;
    let lines: usize = steps.iter().map(|step| step.details.log.len()).sum();
    assert!(lines > 100, "{lines}");
}

#[test]
#[ignore = "slow"]
fn ordered_links_without_trimming_are_silent() {
    for (settings, steps) in [(("nodes", "3"), 400_000), (("nodes", "5"), 100_000), (("batch", "4"), 100_000)]
    {
        let mut run = open(&omnipaxos(), &[("trim", "off"), settings], "fifo", &[]);
        let drive = Drive { seed: 7, steps, watch: QUIET, ..Drive::default() };
        assert_eq!(Driver::default().drive(&mut *run, drive).violation, None, "{settings:?}");
        let met = |kind: ChoiceKind| run.about().faults[kind as usize].applied;
        let (crashes, cuts) = (met(ChoiceKind::Crash), met(ChoiceKind::Cut));
        assert!(crashes > 20 && cuts > 20, "faults must have an effect: {crashes} crashes, {cuts} cuts");
    }
}

#[test]
#[ignore = "slow"]
fn trimming_panics_with_ordered_links() {
    let mut run = open(&omnipaxos(), &[("trim", "on")], "fifo", &[]);
    let drive = Drive { steps: 10_000_000, watch: QUIET, ..Drive::default() };
    let violation = Driver::default().drive(&mut *run, drive).violation.expect("a failure");
    assert_eq!((violation.checker, violation.property.as_str()), ("panic", "no-panic"));
    assert!(violation.detail.starts_with("omnipaxos/src/sequence_paxos/"), "{}", violation.detail);
}

#[test]
#[ignore = "slow"]
fn a_trace_grows_linearly_with_its_steps() {
    let bytes_per_step = |steps| {
        let schedule =
            Schedule { choices: Vec::new(), tail: Some(Tail { seed: 1, steps, faults: FaultProfile::None }) };
        let mut run = open(&omnipaxos(), &[("trim", "off")], "fifo", &[]);
        let mut bytes = 0;
        let replayed =
            replay(&mut *run, 1, &schedule, Watch { model: true, ..QUIET }, false, &mut |_, step| {
                let changes = step.details.changes.iter().chain(&step.details.model);
                bytes += changes.map(|change| change.after.len()).sum::<usize>();
            });
        assert_eq!(replayed.steps(), steps);
        bytes / steps as usize
    };
    let (short, long) = (bytes_per_step(1_000), bytes_per_step(4_000));
    assert!(long < short * 3 / 2, "{short} bytes per step, then {long}");
}

#[test]
#[ignore = "slow"]
fn flexible_quorums_and_takeovers_are_silent() {
    let given =
        [("trim", "off"), ("nodes", "5"), ("flexible-quorums", "on"), ("takeovers", "on"), ("reads", "on")];
    let mut run = open(&omnipaxos(), &given, "fifo", &[]);
    let drive = Drive { seed: 7, steps: 30_000, watch: QUIET, ..Drive::default() };
    assert_eq!(Driver::default().drive(&mut *run, drive).violation, None);
}
